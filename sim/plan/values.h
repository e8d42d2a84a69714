/* The named values of plan lines, such as `down=250ms`, and the lines that accept them. Private to
 * the simulator and the minimizer. docs/plans.md describes the syntax. */
#ifndef OCTO_SIM_PLAN_VALUES_H
#define OCTO_SIM_PLAN_VALUES_H

#include "sim/plan.h"

#define PLAN_DURATION_MAX   (3600 * OCTO_SECOND)
#define PLAN_CLOCK_MAX      (2 * 86400 * OCTO_SECOND)
#define PLAN_STEP_MAX       (30 * 86400 * OCTO_SECOND)
#define PLAN_TIME_MAX       (365 * 86400 * OCTO_SECOND)
#define PLAN_TIME_MAX_TEXT  "31536000s (365 days)"
#define PLAN_COMMAND_BYTES  4096u /* command_bytes_max of a simulated node */
#define PLAN_TEXT_BYTES     8192u /* limit on the text of a command */
#define PLAN_PATTERN_BYTES  256u  /* of a trigger, or a list of losses */
#define PLAN_RESULT_BYTES   64u   /* Longer results are not recorded. */
/* longest wait of the healing phase for a timed operation */
#define PLAN_IDLE_NS        (600 * OCTO_SECOND)
#define PLAN_OPERATIONS_MAX 100000u
#define PLAN_CLIENTS_MAX    200u

enum plan_type {
    PLAN_TYPE_DURATION, /* nanoseconds */
    PLAN_TYPE_SHIFT,    /* nanoseconds, signed; `most` limits the magnitude */
    PLAN_TYPE_NUMBER,
    PLAN_TYPE_SIGNED,
    PLAN_TYPE_HEX,
    PLAN_TYPE_FLAG,
    PLAN_TYPE_WORD, /* an index into the words of the line's form */
    PLAN_TYPE_NODE,
    PLAN_TYPE_NODES,  /* bit n is node n */
    PLAN_TYPE_LINKS,  /* see plan_line_links */
    PLAN_TYPE_CHANGE, /* see plan_change */
    PLAN_TYPE_BYTES,  /* offset << 32 | size, in the data of the plan */
    PLAN_TYPE_TEXT,   /* likewise */
};

/* Symbol, name in a plan, type, least, most. */
#define PLAN_VALUES(V)                                                        \
    V(HOW, "how", WORD, 0, 0)                                                 \
    V(CUT, "cut", LINKS, 0, 0)                                                \
    V(CUT_2, "", LINKS, 0, 0)                                                 \
    V(CUT_3, "", LINKS, 0, 0)                                                 \
    V(CUT_4, "", LINKS, 0, 0)                                                 \
    V(NODE, "node", NODE, 0, 0)                                               \
    V(NODES, "nodes", NODES, 0, 0)                                            \
    V(OUTSIDE, "outside", NODES, 0, 0)                                        \
    V(AFTER, "after", DURATION, 0, PLAN_DURATION_MAX)                         \
    V(DOWN, "down", DURATION, 1, PLAN_DURATION_MAX)                           \
    V(OTHER_DOWN, "other-down", DURATION, 1, PLAN_DURATION_MAX)               \
    V(AGAIN, "again", DURATION, 1, PLAN_DURATION_MAX)                         \
    V(FOR, "for", DURATION, 1, PLAN_DURATION_MAX)                             \
    V(DELAY, "delay", DURATION, 0, PLAN_DURATION_MAX)                         \
    V(TAKES, "takes", DURATION, 1, PLAN_DURATION_MAX)                         \
    V(STALL, "stall", DURATION, 0, PLAN_DURATION_MAX)                         \
    V(EVERY, "every", DURATION, OCTO_MS, PLAN_DURATION_MAX)                   \
    V(CAMPAIGN, "campaign-every", DURATION, OCTO_MS, PLAN_DURATION_MAX)       \
    V(OFFSET, "offset", DURATION, 0, PLAN_CLOCK_MAX)                          \
    V(STEP, "step", SHIFT, 0, PLAN_STEP_MAX)                                  \
    V(DRIFT, "drift-ppm", SIGNED, 0, OCTO_SIM_DRIFT_MAX_PPM)                  \
    V(SIZE, "size", NUMBER, 1, 65536)                                         \
    V(SECTORS, "sectors", NUMBER, 1, 1024)                                    \
    V(OPERATIONS, "operations", NUMBER, 1, PLAN_OPERATIONS_MAX)               \
    V(SESSIONS, "sessions", NUMBER, 1, 1024)                                  \
    V(FOUNDERS, vocabulary_founders, NUMBER, 1, OCTO_SIM_NODES_MAX)           \
    V(STEPS, "steps", NUMBER, 0, 65536)                                       \
    V(VALUE, "value", NUMBER, 0, UINT64_MAX - 1)                              \
    V(FROM, "from", DURATION, 0, PLAN_TIME_MAX)                               \
    V(SEED, "seed", HEX, 0, UINT64_MAX)                                       \
    V(MAJORITY, "majority", FLAG, 0, 1)                                       \
    V(LEADER, "leader", NODE, 0, 0)                                           \
    V(READ, "read", FLAG, 0, 1)                                               \
    V(NAME, "name", TEXT, 0, 64)                                              \
    V(IN, "in", TEXT, 0, 127)                                                 \
    V(CALLER, "caller", TEXT, 0, 127)                                         \
    V(COMMAND, "command", TEXT, 0, PLAN_TEXT_BYTES - 1)                       \
    V(BYTES, "bytes", BYTES, 0, PLAN_COMMAND_BYTES)                           \
    V(MALFORMED, "malformed", CHANGE, 0, PLAN_COMMAND_BYTES)                  \
    V(RESULT, "result", BYTES, 0, PLAN_RESULT_BYTES)                          \
    V(REPEAT, "repeat", NUMBER, 1,                                            \
      PLAN_OPERATIONS_MAX) /* only in the text: the reader copies the line */ \
    V(AIM, "aim", TEXT, 0, 127)                                               \
    V(TRIGGER, "trigger", TEXT, 0, PLAN_PATTERN_BYTES - 1)                    \
    V(LOSES, "loses", TEXT, 0, PLAN_PATTERN_BYTES - 1)                        \
    V(CONNECTIONS, "connections", NUMBER, 1, 65536)                           \
    V(SLOT, "slot", NUMBER, 1, 65536)                                         \
    V(ID, "id", NUMBER, 1, 999999999)                                         \
    V(TIMEOUT, "timeout", DURATION, 0, PLAN_DURATION_MAX)

enum plan_value {
    VALUE_UNUSED = 0,
#define PLAN_VALUE_ENUM(symbol, name, type, least, most) VALUE_##symbol,
    PLAN_VALUES(PLAN_VALUE_ENUM)
#undef PLAN_VALUE_ENUM
        VALUE_COUNT,
};

#define VALUE_ABSENT UINT64_MAX /* plan_line_value returns this for a missing value */

struct plan_value_info {
    const char *name;
    enum plan_type type;
    uint64_t least, most;
};
const struct plan_value_info *plan_value_info(enum plan_value value);

/* The values that a kind of line accepts, as bits by enum plan_value. */
struct plan_form {
    uint64_t accepted, required;
    const char *words; /* of `how=`, separated by spaces; NULL if there are none */
    /* The decision needs random bits that no value describes. The line keeps them as `seed=`. */
    bool random;
};
struct plan_form plan_form_of(const struct octo_plan_line *line);

/* plan_line_set adds or replaces a value; plan_line_unset removes it if it is there. */
bool plan_line_has(const struct octo_plan_line *line, enum plan_value name);
uint64_t plan_line_value(const struct octo_plan_line *line, enum plan_value name);
void plan_line_set(struct octo_plan_line *line, enum plan_value name, uint64_t value);
void plan_line_unset(struct octo_plan_line *line, enum plan_value name);

/* The links that a partition cuts: bit b of links[a] is a -> b, and endpoint 0 is the clients. */
void plan_line_links(const struct octo_plan_line *line, uint16_t links[OCTO_SIM_NODES_MAX + 1]);
void plan_line_set_links(struct octo_plan_line *line, const uint16_t links[OCTO_SIM_NODES_MAX + 1]);

/* plan_line_bytes returns a value of type BYTES or TEXT, which the line must have. The bytes stay
 * in `data`, the data of the line's plan. plan_line_set_bytes adds the bytes to the data of the
 * plan, and returns false if memory is exhausted. */
struct plan_bytes {
    const uint8_t *bytes;
    uint32_t size;
};
struct plan_bytes plan_line_bytes(const uint8_t *data, const struct octo_plan_line *line,
                                  enum plan_value name);
bool plan_line_set_bytes(struct octo_plan *plan, struct octo_plan_line *line, enum plan_value name,
                         const void *bytes, uint32_t size) OCTO_MUST_USE;

static inline bool plan_line_has_command(const struct octo_plan_line *line)
{
    return plan_line_has(line, VALUE_COMMAND) || plan_line_has(line, VALUE_BYTES);
}

static inline bool plan_line_is_wait(const struct octo_plan_line *line)
{
    return line->key.purpose == OCTO_DECIDE_WAIT;
}

/* A change makes a command malformed. It is never 0, and its lowest byte is `byte`. */
enum plan_change {
    PLAN_CHANGE_TRUNCATE = 1, /* keeps `number` bytes */
    PLAN_CHANGE_SET = 2,      /* stores `byte` at the offset `number` */
    PLAN_CHANGE_EXTEND = 3,   /* adds `number` bytes 0xff */
};

static inline uint64_t plan_change(enum plan_change kind, uint32_t number, uint8_t byte)
{
    return (uint64_t)kind << 40 | (uint64_t)number << 8 | byte;
}

static inline enum plan_change plan_change_kind(uint64_t change)
{
    return (enum plan_change)(change >> 40);
}

static inline uint32_t plan_change_number(uint64_t change)
{
    return (uint32_t)(change >> 8);
}

/* plan_timed_line begins the line of a fault that is injected at a given time. */
static inline struct octo_plan_line plan_timed_line(enum octo_decision purpose,
                                                    enum octo_fault fault, octo_node_id id)
{
    return (struct octo_plan_line){.key = {.purpose = (uint8_t)purpose, .actor = (uint8_t)id},
                                   .fault = (uint8_t)fault,
                                   .readable = true,
                                   .timed = true};
}

/* plan_operations counts the `op` lines. plan_commands does so if they are commands of a state
 * machine, and so set options.operations; for a workload of programs it returns 0. plan_hash covers
 * everything in the lines that can affect a run. */
uint32_t plan_operations(const struct octo_plan *plan);
uint32_t plan_commands(const struct octo_plan *plan);
uint64_t plan_hash(const struct octo_plan *plan);

/* ---- Settings and branches ------------------------------------------------------------------- */

/* A `setting` line replaces a size that the seed or the scenario chose. These are the values of its
 * `detail`. */
enum plan_setting_detail {
    PLAN_SETTING_BUILT_IN = 1, /* and the following: the sizes of Octo's own nodes */
    PLAN_SETTING_TUNABLE = 32, /* plus the number of a tunable of a user's engine */
};

/* These `drawing` lines switch kinds of fault for linked code. Each has one word of a struct
 * kind_set as its bits, and the index of that word as its identity. */
enum plan_kinds_detail {
    PLAN_KINDS_OFF = 240,
    PLAN_KINDS_ON,
    PLAN_KINDS_DENSE, /* They get a high rate. */
};

#define PLAN_SETTINGS_MAX 32u

struct plan_settings {
    uint32_t count;
    struct plan_setting {
        uint8_t detail;
        uint64_t value, least;
    } items[PLAN_SETTINGS_MAX];
};

/* After plan_settings_list, each world that this thread creates adds its settings to the list.
 * NULL ends that. */
void plan_settings_list(struct plan_settings *list);

/* A `preemption` line with this detail names a site, a period and a hit. One without names a thread
 * and its stop. */
#define PLAN_PREEMPTION_AT_SITE 1u

/* The values of a `branch` line's `detail`. Each concerns the virtual time after its `from=`. */
enum plan_branch_detail {
    PLAN_BRANCH_ALL = 0,           /* The line's seed decides, and the other lines are ignored. */
    PLAN_BRANCH_SCHEDULE_SEED = 1, /* Its seed decides only what no line can record: see `luck`. */
    PLAN_BRANCH_NO_RETURN = 2,     /* The trace marks this time. As text, the line is a header. */
};

/* plan_branch makes the plan follow `seed` after the virtual time `from_ns`, and clears the plan's
 * expectations. plan_no_return_set records the point of no return. Both return false if memory is
 * exhausted. plan_no_return returns the time of that point, or OCTO_NEVER. */
bool plan_branch(struct octo_plan *plan, octo_time_ns from_ns, uint64_t seed) OCTO_MUST_USE;
bool plan_no_return_set(struct octo_plan *plan, octo_time_ns at_ns) OCTO_MUST_USE;
octo_time_ns plan_no_return(const struct octo_plan *plan);

static inline bool plan_line_is_branch(const struct octo_plan_line *line,
                                       enum plan_branch_detail detail)
{
    return line->key.purpose == OCTO_DECIDE_BRANCH && line->key.detail == detail;
}

/* ---- Commands as text (command.c) ------------------------------------------------------------ */

/* plan_command_text writes the text of a command, without a terminating '\0', and returns its size.
 * The size is 0 if the state machine has no text for it. A running world passes itself as `world`,
 * so that a crash in `text` gets a verdict; other callers pass NULL. */
uint32_t plan_command_text(struct octo_world *world, const struct octo_machine *machine,
                           struct plan_bytes command, char text[PLAN_TEXT_BYTES]);

/* plan_command_parse converts text to a command with the parser of the state machine.
 * plan_command_find does the same, but if there is no parser it searches the output of the workload
 * for a command with that text. `command` needs a capacity of PLAN_COMMAND_BYTES. */
bool plan_command_parse(const struct octo_machine *machine, struct plan_bytes text,
                        struct octo_buffer *command) OCTO_MUST_USE;
bool plan_command_find(const struct octo_machine *machine, struct plan_bytes text,
                       struct octo_buffer *command) OCTO_MUST_USE;

/* plan_line_set_command stores a command in a line: its text, if it has one, and its bytes, unless
 * the text parses back to them. It returns false if memory is exhausted. */
bool plan_line_set_command(struct octo_plan *plan, struct octo_plan_line *line,
                           struct octo_world *world, struct plan_bytes command) OCTO_MUST_USE;

/* plan_quote formats bytes for a message, as a plan does. Long values are cut off. */
#define PLAN_QUOTE_BYTES 72u
const char *plan_quote(struct plan_bytes bytes, char quoted[PLAN_QUOTE_BYTES]);

/* plan_line_describe formats a line of the plan for a message. A long line is cut off. */
void plan_line_describe(const struct octo_plan *plan, const struct octo_plan_line *line,
                        char text[OCTO_PLAN_LINE_BYTES]);

/* plan_usual_choice derives the second random word of octo_machine.sample from the first. */
static inline uint64_t plan_usual_choice(uint64_t random)
{
    return octo_mix(random ^ 0x5851f42d4c957f2dull);
}

/* plan_node_parse reads the name of a node, n1 to n15, at the start of `text`. It returns the rest
 * of the text, or NULL if there is no such name. */
const char *plan_node_parse(const char *text, octo_node_id *id);

#define PLAN_HOW_RESET 4u /* `how=connection-reset` of a line `network` */

/* operator_decides says whether the timed lines of a purpose are only for programs. */
static inline bool operator_decides(enum octo_decision purpose)
{
    return (purpose >= OCTO_DECIDE_ACTION && purpose <= OCTO_DECIDE_CLIENT_FAULT) ||
           purpose == OCTO_DECIDE_NETWORK || purpose == OCTO_DECIDE_CLOCK;
}

/* The state of a client is the detail of its decisions. */
enum client_state {
    CLIENT_IDLE = 1,    /* thinks; its timer begins the next operation */
    CLIENT_WAITING = 2, /* for an answer; its timer is the timeout */
    CLIENT_PAUSING = 3, /* before it tries again */
    CLIENT_DONE = 4,    /* no operations are left */
};

#endif
