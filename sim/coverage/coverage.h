/* The code coverage of unmodified programs. Private to sim/.
 *
 * A *module* is a program or a shared library. A *point* is an instruction of it that begins a
 * function or a source line. sim/programs/coverage/ finds the points, and the tracer notices when a
 * thread reaches one (sim/programs/tracer/traps.h). This folder keeps the lowest seed that has
 * reached each point, and makes the reports. */
#ifndef OCTO_SIM_COVERAGE_COVERAGE_H
#define OCTO_SIM_COVERAGE_COVERAGE_H

#include "common/json/json.h"

#define COVERAGE_NEVER UINT64_MAX /* in place of a seed */

/* Databases store arrays of these. Names are offsets in the module's text, which begins with "". */
struct coverage_point {
    uint32_t offset;       /* in the file; several points may have the same */
    uint32_t source, line; /* 0: unknown, which only a function's may be */
    uint32_t symbol;       /* of a function, or 0 */
    uint32_t bytes;        /* of a function; 0: the point is a line */
    uint32_t first_byte;   /* of the instruction */
};
static_assert(sizeof(struct coverage_point) == 24, "databases have this layout");

struct coverage_module {
    struct coverage_module *next;
    uint64_t digest; /* of the file */
    const char *path;
    const char *omission;                /* why it has no points, or "" */
    const struct coverage_point *points; /* by offset */
    const char *text;
    uint32_t count, text_bytes;
    uint64_t image_offset, image_bytes; /* its place in each file of coverage_images */
    _Atomic uint64_t *seeds;            /* of each point */
    /* These say where `seeds` has changed. The process that saves it clears them. */
    _Atomic bool *unsaved, has_unsaved;
};

/* ---- table.c: any process of a search may be killed, so they share this without a lock ---- */

/* coverage_open starts an empty table for this process and its later forks. False: errno. */
bool coverage_open(void);
void coverage_close(void);
bool coverage_is_open(void);

/* After coverage_limit, this process and its later forks measure only functions, and only in files
 * of up to `file_bytes`. coverage_file_limit returns that, or 0 if there is no limit. */
void coverage_limit(uint64_t file_bytes);
uint64_t coverage_file_limit(void);

/* coverage_images returns the descriptor of a file for the tracer's copies of code, or -1. A fork
 * that runs seeds beside others first calls coverage_images_renew, to get an empty one. */
int coverage_images(void);
void coverage_images_renew(void);

/* These need an open table, which owns the modules. coverage_add copies one, up to `image_bytes`,
 * unless its digest is known. It returns NULL if the table is full. */
struct coverage_module *coverage_modules(void);
struct coverage_module *coverage_find(uint64_t digest);
struct coverage_module *coverage_add(const struct coverage_module *module);
void coverage_reach(struct coverage_module *module, uint32_t point, uint64_t seed);
/* coverage_omit records that a file has run without being measured. */
void coverage_omit(const char *path, const char *why);

/* ---- summary.c ---- */

#define COVERAGE_NAME_BYTES 200u
#define COVERAGE_ROWS       12u
#define COVERAGE_DOUBLINGS  65u

struct coverage_count {
    uint64_t reached, total;
};

/* A module, or a part: a source file or, without one, the functions with one prefix. */
struct coverage_row {
    char name[COVERAGE_NAME_BYTES];
    char remark[COVERAGE_NAME_BYTES]; /* an omission, or the largest unreached function of a part */
    struct coverage_count functions;
    uint64_t weight; /* of a part, the bytes of its unreached functions */
};

struct coverage_rows {
    struct coverage_row items[COVERAGE_ROWS]; /* those with most weight */
    uint32_t count, dropped;
};

struct coverage_summary {
    struct coverage_count functions, lines;
    struct coverage_rows modules, omitted;
    struct coverage_rows parts,
        other_parts;                /* The latter are generated, or outside of a project. */
    uint64_t first_seed, last_seed; /* that reached anything new */
    struct coverage_gain {
        uint64_t functions, lines;
    } gains[COVERAGE_DOUBLINGS]; /* of the first seed, the next one, the next 2, 4, and so on */
    uint64_t runs, runs_after;   /* The caller sets these: all, and those above last_seed. */
};

/* coverage_summarize counts the code whose source file or module matches the shell pattern `only`,
 * or all if that is NULL. It also writes that to `lcov`, unless that is NULL. */
void coverage_summarize(const struct coverage_module *modules, const char *only, FILE *lcov,
                        struct coverage_summary *summary);

/* ---- print.c ---- */

void coverage_print(FILE *out, const struct coverage_summary *summary);
void coverage_json(struct octo_json *object, const struct coverage_summary *summary);

#endif
