/* Where distributions install separate debug information. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_DEBUG_BUILD_ID_H
#define OCTO_SIM_PROGRAMS_DEBUG_BUILD_ID_H

#define BUILD_ID_BYTES_MAX  64
#define BUILD_ID_PATH_BYTES (64 + 2 * BUILD_ID_BYTES_MAX)

/* build_id_path returns false if the file has no build ID. */
struct Elf;
bool build_id_path(struct Elf *elf, char path[BUILD_ID_PATH_BYTES]);

#endif
