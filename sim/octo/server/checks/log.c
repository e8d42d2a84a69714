/* A server's log is what its operator and other programs see of it. Each line must be well formed.
 * Each notable event of its kernel must be logged once, in the same step, with its values. */
#include "sim/octo/server/state.h"

#include <inttypes.h>
#include <stdio.h>

#define LINE_BYTES 192u

/* Returns what follows one `key=value` or `key="some words"`, or NULL if the text is neither. */
static const char *field_skip(const char *at)
{
    const size_t key = strspn(at, "abcdefghijklmnopqrstuvwxyz0123456789-_");

    if (key == 0 || at[key] != '=')
        return NULL;
    const char *const value = at + key + 1;
    const bool quoted = *value == '"';
    for (at = value + quoted; *at >= (quoted ? ' ' : '!') && *at <= '~' && *at != '"';)
        at++;
    return at == value || quoted != (*at == '"') ? NULL : at + quoted;
}

/* ---- What is owed ---------------------------------------------------------------------------- */

static const uint8_t levels[OCTO_TRACE_COUNT] = {
    [OCTO_TRACE_READY] = OCTO_SHIM_INFO,
    [OCTO_TRACE_ROLE] = OCTO_SHIM_INFO,
    [OCTO_TRACE_RECOVERING] = OCTO_SHIM_WARNING,
    [OCTO_TRACE_RECOVERED] = OCTO_SHIM_INFO,
    [OCTO_TRACE_DISK_ERROR] = OCTO_SHIM_WARNING,
    [OCTO_TRACE_NO_SPACE] = OCTO_SHIM_WARNING,
    [OCTO_TRACE_SNAPSHOT_SAVED] = OCTO_SHIM_INFO,
    [OCTO_TRACE_SNAPSHOT_FAILED] = OCTO_SHIM_WARNING,
    [OCTO_TRACE_SNAPSHOT_INSTALLED] = OCTO_SHIM_INFO,
    [OCTO_TRACE_ROLLED_BACK] = OCTO_SHIM_ERROR,
    [OCTO_TRACE_COMMIT_CONFLICT] = OCTO_SHIM_ERROR,
    [OCTO_TRACE_APPLY_CRASHED] = OCTO_SHIM_WARNING,
    [OCTO_TRACE_APPLY_SAVED] = OCTO_SHIM_INFO,
    [OCTO_TRACE_APPLY_RETRY] = OCTO_SHIM_WARNING,
    [OCTO_TRACE_APPLY_FAILED] = OCTO_SHIM_ERROR,
    [OCTO_TRACE_SLOW_APPLY] = OCTO_SHIM_WARNING,
    [OCTO_TRACE_COMPACT_FAILED] = OCTO_SHIM_ERROR,
    [OCTO_TRACE_SLOW_COMPACT] = OCTO_SHIM_WARNING,
};

/* A step may owe any number of lines, so only the sum of their hashes is kept. */
static uint64_t line_hash(uint32_t level, const char *event, const char *fields, size_t size)
{
    return octo_hash(fields, size, octo_hash(event, strlen(event), level));
}

static void owe(struct machine *machine, uint32_t level, const char *event, const char *fields)
{
    machine->process.log_owed += line_hash(level, event, fields, strlen(fields));
    machine->process.log_event = event;
}

/* Returns the name of a word's value, or NULL if it is a number. */
static const char *value_name(const struct octo_trace *trace, uint32_t word)
{
#define FILE_TEXT(name, value, text) [value] = (text),
    static const char *const files[] = {"none", OCTO_FILES(FILE_TEXT)};
#undef FILE_TEXT
    const uint64_t value = trace->words[word];

    if (trace->kind == OCTO_TRACE_ROLE && word < 2)
        return octo_role_text((enum octo_role)value);
    if (trace->kind == OCTO_TRACE_DISK_ERROR && word == 2)
        return files[value];
    return strcmp(octo_trace_word_text((enum octo_trace_kind)trace->kind, word), "error") == 0
               ? octo_err_text((enum octo_err) - (int)value)
               : NULL;
}

static void trace_owe(struct machine *machine, const struct octo_trace *trace)
{
    const enum octo_trace_kind kind = (enum octo_trace_kind)trace->kind;
    const bool again = kind == OCTO_TRACE_APPLY_CRASHED && trace->words[3] > 1;
    char text[LINE_BYTES] = " ";
    struct octo_buffer line = {.bytes = (uint8_t *)text, .capacity = sizeof text};

    for (uint32_t word = 0; word < 4 && *octo_trace_word_text(kind, word) != '\0'; word++) {
        const char *const name = value_name(trace, word);
        if (name == NULL)
            octo_put(&line, " %s=%" PRIu64, octo_trace_word_text(kind, word), trace->words[word]);
        else
            octo_put(&line, strchr(name, ' ') != NULL ? " %s=\"%s\"" : " %s=%s",
                     octo_trace_word_text(kind, word), name);
    }
    owe(machine, again ? OCTO_SHIM_ERROR : levels[kind], octo_trace_text(kind), text + 1);
}

void log_kernel_stepped(struct machine *machine, const struct octo_node *node,
                        const struct octo_effects *effects)
{
    char text[LINE_BYTES];

    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_trace *const trace = &effects->items[i].trace;
        if (effects->items[i].kind != OCTO_EFFECT_TRACE)
            continue;
        if (levels[trace->kind] != 0)
            trace_owe(machine, trace);
        if (trace->kind == OCTO_TRACE_ROLE && trace->words[0] == OCTO_ROLE_LEADER &&
            trace->words[1] != OCTO_ROLE_LEADER) {
            (void)snprintf(text, sizeof text, "term=%" PRIu64, trace->words[2]);
            owe(machine, OCTO_SHIM_INFO, "stepped-down", text);
        } else if (trace->kind == OCTO_TRACE_TERM &&
                   trace->words[2] == machine->process.settings.options.node_id) {
            (void)snprintf(text, sizeof text, "term=%" PRIu64 " cause=%s", trace->words[1],
                           octo_cause_text(octo_node_cause(node)));
            owe(machine, OCTO_SHIM_INFO, "election", text);
        }
    }
}

/* ---- What is logged -------------------------------------------------------------------------- */

static bool is_of_kernel(const char *event)
{
    for (enum octo_trace_kind kind = OCTO_TRACE_READY; kind < OCTO_TRACE_COUNT; kind++) {
        const char *const text = octo_trace_text(kind);
        if (*event == *text && strcmp(event, text) == 0)
            return true;
    }
    return strcmp(event, "stepped-down") == 0 || strcmp(event, "election") == 0;
}

/* The values of a line end where its explanations begin. */
void log_judge(struct machine *machine, const struct octo_server_effect *effect)
{
    const char *const event = effect->log.event, *const fields = effect->log.fields;
    const char *at = *fields == '\0' ? fields : field_skip(fields), *end = NULL;

    for (; at != NULL && *at == ' '; at = field_skip(at + 1)) {
        if (end == NULL && (strncmp(at, " why=", 5) == 0 || strncmp(at, " do=", 4) == 0 ||
                            strncmp(at, " reason=", 8) == 0))
            end = at;
    }
    if (at == NULL || *at != '\0') {
        BREACH(machine, ASSERT, SAY_NODE " logs '%s' with malformed fields", machine->id, event);
    } else if (is_of_kernel(event)) {
        machine->process.log_owed -= line_hash(effect->log.level, event, fields,
                                               (size_t)((end != NULL ? end : at) - fields));
        machine->process.log_event = event;
    }
}

void log_stepped(struct machine *machine)
{
    if (machine->process.log_owed != 0)
        BREACH(machine, ASSERT, "the log of " SAY_NODE " is not what its kernel did, near '%s'",
               machine->id, machine->process.log_event);
}
