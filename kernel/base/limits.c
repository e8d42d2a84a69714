/* Replicated limits: docs/internals/formats.md, "Limits". */
#include "kernel/limits.h"

#include "kernel/memory.h"

#define SESSION_IDLE_DEFAULT_NS (3600 * OCTO_SECOND)

enum {
    AT_SESSIONS = 0,
    AT_RESULT = 4,
    AT_MEMORY = 8,
    AT_MEMORY_GIB = 12,
    AT_IDLE = 16,
};

struct octo_limits octo_limits_of(const struct octo_config *config)
{
    return (struct octo_limits){
        .sessions_max = config->sessions_max,
        .result_bytes_max = config->result_bytes_max,
        .machine_memory_bytes = config->machine_memory_bytes,
        .machine_memory_gib = config->machine_memory_gib,
        .session_idle_ns =
            config->session_idle_ns != 0 ? config->session_idle_ns : SESSION_IDLE_DEFAULT_NS,
    };
}

/* The placeholder limits: almost no sessions or results, and just enough memory to initialize a
 * state machine. */
static struct octo_limits none(const struct octo_config *config)
{
    return (struct octo_limits){
        .sessions_max = 1,
        .result_bytes_max = 64,
        .machine_memory_bytes =
            config->machine_memory_first != 0 ? config->machine_memory_first : 16384,
        .session_idle_ns = OCTO_MS,
    };
}

struct octo_limits octo_limits_first(const struct octo_config *config)
{
    return config->limits_from_log ? none(config) : octo_limits_of(config);
}

bool octo_limits_none(const struct octo_limits *limits, const struct octo_config *config)
{
    const struct octo_limits first = none(config);

    return config->limits_from_log && octo_limits_equal(limits, &first);
}

bool octo_limits_exceed_none(const struct octo_config *config)
{
    const struct octo_limits first = none(config);

    return config->sessions_max > first.sessions_max &&
           config->result_bytes_max > first.result_bytes_max &&
           octo_config_memory(config) >= first.machine_memory_bytes;
}

bool octo_limits_ok(const struct octo_limits *limits)
{
    const uint64_t memory = octo_limits_memory(limits);

    return octo_config_limits_ok(limits->sessions_max, limits->result_bytes_max,
                                 (uint32_t)octo_min_u64(memory, OCTO_LIMITS_MEMORY_NARROW)) &&
           limits->machine_memory_bytes != 0 &&
           limits->machine_memory_bytes <= OCTO_LIMITS_MEMORY_NARROW &&
           memory <= OCTO_ALLOCATOR_BYTES_MAX && memory % 64 == 0 && limits->session_idle_ns != 0 &&
           limits->session_idle_ns <= OCTO_SESSION_IDLE_MAX;
}

bool octo_limits_equal(const struct octo_limits *a, const struct octo_limits *b)
{
    return a->sessions_max == b->sessions_max && a->result_bytes_max == b->result_bytes_max &&
           octo_limits_memory(a) == octo_limits_memory(b) &&
           a->session_idle_ns == b->session_idle_ns;
}

enum octo_err octo_limits_room(const struct octo_limits *limits, const struct octo_config *config)
{
    if (config->sessions_max < limits->sessions_max)
        return OCTO_ERR_ROOM_SESSIONS;
    if (config->result_bytes_max < limits->result_bytes_max)
        return OCTO_ERR_ROOM_RESULTS;
    return octo_config_memory(config) < octo_limits_memory(limits) ? OCTO_ERR_ROOM_MEMORY
                                                                   : OCTO_ERR_OK;
}

void octo_limits_encode(uint8_t at[OCTO_LIMITS_BYTES], const struct octo_limits *limits)
{
    octo_put_u32(at + AT_SESSIONS, limits->sessions_max);
    octo_put_u32(at + AT_RESULT, limits->result_bytes_max);
    octo_put_u32(at + AT_MEMORY, limits->machine_memory_bytes);
    octo_put_u32(at + AT_MEMORY_GIB, limits->machine_memory_gib);
    octo_put_u64(at + AT_IDLE, limits->session_idle_ns);
}

enum octo_err octo_limits_decode(const uint8_t at[OCTO_LIMITS_BYTES], struct octo_limits *limits)
{
    *limits = (struct octo_limits){
        .sessions_max = octo_get_u32(at + AT_SESSIONS),
        .result_bytes_max = octo_get_u32(at + AT_RESULT),
        .machine_memory_bytes = octo_get_u32(at + AT_MEMORY),
        .session_idle_ns = octo_get_u64(at + AT_IDLE),
        .machine_memory_gib = octo_get_u32(at + AT_MEMORY_GIB),
    };
    return octo_limits_ok(limits) ? OCTO_ERR_OK : OCTO_ERR_MALFORMED;
}
