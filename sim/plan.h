/* A plan lists the faults, delays and client requests of one run, in a text format that can be
 * read, edited and stored. docs/plans.md describes the format.
 *
 * A plan consists of a header, which describes the cluster and selects a base, and one line for
 * each decision that differs from that base. The base is one of the following:
 * - seeded: every decision follows from the seed.
 * - calm: no fault is injected or forced, delays are minimal, the workload is the default one, and
 *   a power loss discards all data that was not synced.
 * - steady: faults follow from the seed, and all other decisions are calm.
 *
 * The swarm configuration (limits, rates and durations) follows from the seed under every base. On
 * the calm base, a fault is injected if and only if the plan has a line for it. Named values such
 * as `down=250ms` give the parameters of the fault, and `none` suppresses a fault. Format 1 has no
 * named values: its parameters are derived from the field `bits=`. Both formats can be read.
 */
#ifndef OCTO_SIM_PLAN_H
#define OCTO_SIM_PLAN_H

#include "sim/decision.h"
#include "sim/sim.h"

#include <stdio.h>

OCTO_C_BEGIN

#define OCTO_PLAN_VERSION     2u
#define OCTO_PLAN_ERROR_BYTES 256u

enum octo_plan_base {
    OCTO_BASE_SEEDED = 0,
    OCTO_BASE_CALM = 1,
    OCTO_BASE_STEADY = 2, /* Only the faults follow from the seed. */
};

/* The form selects what a recording contains. */
enum octo_plan_form {
    OCTO_PLAN_READABLE = 0, /* Lines have named values, and every command is listed. */
    OCTO_PLAN_BITS = 1,     /* Lines have bits, unless the replayed plan gave their values. */
    /* This is like OCTO_PLAN_BITS, but the clients' commands and delays become `op` lines. The
     * identity of their keys holds the client id and the sequence number that the nodes saw. */
    OCTO_PLAN_OPERATIONS = 2,
};

/* This is the key.purpose of an `op` line. If a plan has such lines, the clients perform exactly
 * those operations, and options.operations must be their number. */
#define OCTO_PLAN_OP          255u
#define OCTO_PLAN_LINE_VALUES 6u
#define OCTO_PLAN_DATA_MAX    (1u << 30)

struct octo_plan_line {
    struct octo_key key;
    uint64_t bits;
    /* This is the enum octo_fault to inject. It applies to the CRASH, PARTITION, PAUSE and DAMAGE
     * decisions of a schedule window, and to STAGE. */
    uint8_t fault;
    bool none; /* The fault is suppressed. */
    /* These two fields are informational and are set by recording. `struck` has bit n set if the
     * line affected node n. `at_ns` is the virtual time at which the line took effect, or 0 if it
     * had no effect or the time was not recorded. */
    uint16_t struck;
    octo_time_ns at_ns;
    bool timed;    /* The line has `time=`: at_ns is not informational, but schedules the line. */
    bool readable; /* The line is written without `bits=`. */
    /* These hold the named values. Their encoding is private: set them by parsing a line. */
    uint8_t names[OCTO_PLAN_LINE_VALUES];
    uint64_t values[OCTO_PLAN_LINE_VALUES];
};

#define OCTO_PLAN_SCENARIO_BYTES 128u /* The buffer holds a name or a path. */
#define OCTO_PLAN_BUG_BYTES      64u
#define OCTO_PLAN_MACHINE_BYTES  48u

struct octo_plan {
    /* This scenario supplied the initial options. It is empty if there is none. */
    char scenario[OCTO_PLAN_SCENARIO_BYTES];
    struct octo_sim_options options;
    enum octo_plan_base base;
    /* On the seeded and steady bases, a nonzero value selects different random decisions under the
     * same swarm configuration. With 0, the decisions are those of the seed. */
    uint64_t luck;
    /* On the calm base, the healing phase begins at this virtual time. Other bases ignore it. */
    octo_time_ns quiet_ns;
    /* This names the planted bug (tests/bugs/) that causes the failure in `expect`. It is empty if
     * the plan needs no planted bug. */
    char bug[OCTO_PLAN_BUG_BYTES];
    /* This is the signature of the expected failure. It is empty if the run should pass. */
    char expect[OCTO_SIGNATURE_BYTES];
    /* A run without the planted bug must still hit these coverage probes. */
    bool marks[OCTO_MARK_COUNT];
    struct octo_plan_line *lines; /* The plan owns this malloc'ed array of `count` lines. */
    uint32_t count, capacity;
    /* On the calm base, the permanent-fault phase begins at this virtual time, provided that the
     * plan has a STAGE line. */
    octo_time_ns stage_ns;
    /* This names the state machine whose commands the clients send. It may be empty. */
    char machine[OCTO_PLAN_MACHINE_BYTES];
    enum octo_plan_form form; /* Set this before the plan is passed to octo_plan_record. */
    /* The plan owns this malloc'ed array, which holds the commands and results of its lines. A line
     * that has any is valid only in this plan and in copies made by octo_plan_copy. */
    uint8_t *data;
    uint32_t data_size, data_capacity;
};

/* octo_key_strikes returns true if the decision injects a fault or another deviation. It returns
 * false for routine decisions, such as ordinary latencies and the target or command of a client. */
bool octo_key_strikes(const struct octo_key *key);

/* octo_plan_free frees the lines of the plan and keeps its header. The plan can be reused. */
void octo_plan_free(struct octo_plan *plan);

/* octo_plan_copy overwrites *plan with an independent copy of `from`. It returns false, and leaves
 * *plan without lines, if memory is exhausted. */
bool octo_plan_copy(struct octo_plan *plan, const struct octo_plan *from) OCTO_MUST_USE;

/* octo_plan_named copies `scenario` (a name, a path or an empty string) to plan->scenario. It
 * returns false and changes nothing if the text format cannot represent the string: it is 128 bytes
 * or longer, contains '#' or a line break, or ends in a blank. */
bool octo_plan_named(struct octo_plan *plan, const char *scenario) OCTO_MUST_USE;
#define OCTO_PLAN_NAMED_WANTS "a plan names its scenario by less than 128 bytes without '#'"

/* octo_plan_add appends a copy of the line. It returns false if memory is exhausted. */
bool octo_plan_add(struct octo_plan *plan, const struct octo_plan_line *line) OCTO_MUST_USE;

/* octo_plan_write writes the plan as text. `build` identifies the program and appears in a comment.
 * The function returns false and leaves the cause in errno if writing fails. */
bool octo_plan_write(const struct octo_plan *plan, FILE *file, const char *build) OCTO_MUST_USE;

/* octo_plan_read parses a file into *plan. On failure it returns false, and `error` gives the line
 * number and what was expected. Call octo_plan_free afterwards, even after a failure. */
bool octo_plan_read(struct octo_plan *plan, FILE *file,
                    char error[OCTO_PLAN_ERROR_BYTES]) OCTO_MUST_USE;

/* octo_plan_load reads the plan at `path`, or from standard input if the path is "-". If the plan
 * names a scenario file without embedding it, the file may be in the plan's directory. The function
 * returns false if the plan cannot be read or parsed, and `error` gives the location and the cause.
 * Call octo_plan_free afterwards. */
bool octo_plan_load(struct octo_plan *plan, const char *path,
                    char error[OCTO_PLAN_ERROR_BYTES]) OCTO_MUST_USE;

/* octo_plan_fits returns true if the plan was made for this state machine or names none, and if
 * every command that it gives only as text is a command of this state machine. Otherwise it returns
 * false, and `error` says why. */
bool octo_plan_fits(const struct octo_plan *plan, const struct octo_machine *machine,
                    char error[OCTO_PLAN_ERROR_BYTES]) OCTO_MUST_USE;

/* octo_plan_line_text formats one line as it appears in a plan, without a newline. Commands and
 * results are omitted, and a line that does not fit is cut off. */
#define OCTO_PLAN_LINE_BYTES 192u
void octo_plan_line_text(const struct octo_plan_line *line, char text[OCTO_PLAN_LINE_BYTES]);

/* octo_plan_line_parse parses one line. On failure it returns false, and `error` says what was
 * expected. It refuses a line with a command or a result, which only octo_plan_read can store. */
bool octo_plan_line_parse(const char *text, struct octo_plan_line *line,
                          char error[OCTO_PLAN_ERROR_BYTES]) OCTO_MUST_USE;

/* octo_plan_room returns the bytes of address space that a world needs, in addition to
 * octo_world_bytes, for a plan of `lines` lines. The result is a multiple of 4096. */
size_t octo_plan_room(uint32_t lines);

/* octo_world_create_planned works like octo_world_create, but the world follows the plan and uses
 * its options. The world keeps a copy, so the caller may free the plan. The function returns NULL
 * if the block is too small, the options are out of range, or a command cannot be parsed. */
struct octo_world *octo_world_create_planned(void *block, size_t size, const struct octo_plan *plan,
                                             const struct octo_machine *machine) OCTO_MUST_USE;

/* octo_world_unmatched returns the number of plan lines that no decision has matched so far. It
 * sets *first to the zero-based index of the first such line, or to UINT32_MAX if there is none. */
uint32_t octo_world_unmatched(const struct octo_world *world, uint32_t *first);

/* octo_world_stale returns true if the run has not done what its plan says: a fault had no effect,
 * a command has changed its meaning, a result or a leader differs from the recorded one, or the run
 * is over and a line never matched. It then sets *line to the zero-based index of the first such
 * line, and `why` to the reason. */
bool octo_world_stale(const struct octo_world *world, uint32_t *line,
                      char why[OCTO_PLAN_ERROR_BYTES]);

/* octo_plan_record starts recording: worlds that this thread creates afterwards append to `plan`
 * every decision that differs from the calm base. The plan must stay valid until a call with NULL
 * stops the recording. The recorder is outside the world and does not affect the run. Running out
 * of memory while recording is an assertion failure. */
void octo_plan_record(struct octo_plan *plan);
/* octo_plan_record_end fills in the header of the plan after the run, except for the name of the
 * scenario. */
void octo_plan_record_end(struct octo_plan *plan, const struct octo_world *world);

OCTO_C_END

#endif
