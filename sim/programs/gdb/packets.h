/* The syntax of gdb's remote serial protocol (gdb's manual, appendices E and F). These functions
 * make no system call, and accept any bytes. Private to sim/programs/gdb/. */
#ifndef OCTO_SIM_PROGRAMS_GDB_PACKETS_H
#define OCTO_SIM_PROGRAMS_GDB_PACKETS_H

#include <stddef.h>
#include <stdint.h>

#define PACKET_BYTES      0x20000u                /* at most, between '$' and '#' */
#define PACKET_DATA_BYTES (PACKET_BYTES / 2 - 32) /* So many fit in any encoding. */
#define PACKET_INTERRUPT  '\3'

struct packet {
    size_t size;
    char text[PACKET_BYTES + 1]; /* terminated */
};

/* It begins as zeros. */
struct packet_reader {
    enum { READS_GAP = 0, READS_TEXT, READS_SUM, READS_SUM_END } state;
    bool too_long;
    char sum[3];
    struct packet packet;
};

/* packet_take takes the next byte. After PACKET_WHOLE, reader->packet is valid until the next. */
enum packet_progress { PACKET_INCOMPLETE = 0, PACKET_WHOLE, PACKET_DAMAGED };
enum packet_progress packet_take(struct packet_reader *reader, char byte);
uint8_t packet_sum(const struct packet *packet);

/* These append to a packet, and cut off what does not fit. packet_add escapes nothing. */
__attribute__((format(printf, 2, 3))) void packet_add(struct packet *packet, const char *format,
                                                      ...);
void packet_add_hex(struct packet *packet, const void *bytes, size_t size);
void packet_add_binary(struct packet *packet, const void *bytes, size_t size);

/* These move *text behind what they read, and return false if it is not there. field_numbers reads
 * hexadecimal numbers with commas between them. field_thread gives 0 for "any" and "all".
 * field_bytes reads pairs of digits, and returns how many. */
bool field_word(const char **text, const char *word);
bool field_numbers(const char **text, uint64_t *numbers, size_t count);
bool field_thread(const char **text, int *thread);
size_t field_bytes(const char **text, void *bytes, size_t most);

/* ---- conditions.c ---- */

#define GENERAL_REGISTERS 17u /* rax to r15 and rip, in gdb's order */

struct condition_subject {
    uint64_t registers[GENERAL_REGISTERS];
    bool (*read)(uint64_t address, void *bytes, size_t size);
};

/* conditions_may_hold evaluates the agent expressions that follow a breakpoint, ";X3,220127X...".
 * It returns false only if there are some, and all give 0. gdb decides the other cases itself. */
bool conditions_may_hold(const char *text, const struct condition_subject *subject);

#endif
