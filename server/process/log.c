/* The log lines of a server, among them those for the kernel's trace records. */
#include "server/process/state.h"

#include <stdarg.h>
#include <stdio.h>

#define FREE_SPACE   " do=\"Free space on the node's file system.\""
#define TEXT_BYTES   256u
#define FIELDS_BYTES (2 * OCTO_LOG_QUOTE_BYTES)

static bool logged(const struct octo_server *server, enum octo_shim_level level)
{
    return !server->setup.silent && level <= server->options.log_level;
}

void server_log(const struct octo_server *server, enum octo_shim_level level, const char *event,
                const char *format, ...)
{
    char fields[FIELDS_BYTES];
    va_list arguments;

    if (!logged(server, level))
        return;
    va_start(arguments, format);
    (void)vsnprintf(fields, sizeof fields, format, arguments);
    va_end(arguments);
    server_emit(server, &(struct octo_server_effect){.kind = OCTO_SERVER_LOG,
                                                     .log = {level, event, fields}});
}

void server_log_why(const struct octo_server *server, enum octo_shim_level level, const char *event,
                    const char *why)
{
    char quoted[OCTO_LOG_QUOTE_BYTES];

    server_log(server, level, event, "why=%s", octo_log_quote(why, strlen(why), quoted));
}

/* ---- Trace records --------------------------------------------------------------------------- */

/* All other records have the level DEBUG. */
static const struct {
    enum octo_trace_kind kind;
    enum octo_shim_level level;
    const char *note;
} notable[] = {
    {OCTO_TRACE_READY, OCTO_SHIM_INFO, ""},
    {OCTO_TRACE_ROLE, OCTO_SHIM_INFO, ""},
    {OCTO_TRACE_RECOVERING, OCTO_SHIM_WARNING,
     " why=\"acknowledged entries are missing or damaged in both copies\" do=\"Wait if other nodes "
     "have them. If there is no such node, stop this one and run octoctl recover.\""},
    {OCTO_TRACE_RECOVERED, OCTO_SHIM_INFO, ""},
    {OCTO_TRACE_DISK_ERROR, OCTO_SHIM_WARNING, " do=\"See the system's log (dmesg).\""},
    {OCTO_TRACE_NO_SPACE, OCTO_SHIM_WARNING, FREE_SPACE},
    {OCTO_TRACE_SNAPSHOT_SAVED, OCTO_SHIM_INFO, ""},
    {OCTO_TRACE_SNAPSHOT_FAILED, OCTO_SHIM_WARNING, ""},
    {OCTO_TRACE_SNAPSHOT_INSTALLED, OCTO_SHIM_INFO, ""},
    {OCTO_TRACE_ROLLED_BACK, OCTO_SHIM_ERROR,
     " why=\"the node has lost entries that it acknowledged: its directory is an older copy, or "
     "was "
     "initialized again\" do=\"Remove the node, and add it again with an empty directory.\""},
    {OCTO_TRACE_COMMIT_CONFLICT, OCTO_SHIM_ERROR,
     " why=\"the leader's log lacks entries that this node knows to be committed\""},
    {OCTO_TRACE_APPLY_CRASHED, OCTO_SHIM_WARNING,
     " why=\"the last process died while it applied this entry\" do=\"If that happens again, "
     "start a program that can apply it. octo-wal explain shows the entry.\""},
    {OCTO_TRACE_APPLY_SAVED, OCTO_SHIM_INFO,
     " why=\"octoctl backup --before-crash can now save the state before that entry\""},
    {OCTO_TRACE_APPLY_RETRY, OCTO_SHIM_WARNING,
     " why=\"the entry in which the last process died is applied again now\""},
    {OCTO_TRACE_APPLY_FAILED, OCTO_SHIM_ERROR, ""},
    {OCTO_TRACE_SLOW_APPLY, OCTO_SHIM_WARNING,
     " do=\"Split the command, or raise election-timeout: the node is silent while it applies.\""},
    {OCTO_TRACE_COMPACT_FAILED, OCTO_SHIM_ERROR, ""},
    {OCTO_TRACE_SLOW_COMPACT, OCTO_SHIM_WARNING,
     " do=\"Do less in each call, or raise election-timeout: the node is silent meanwhile.\""},
};

static const char *file_text(uint64_t kind)
{
    switch (kind) {
#define FILE_TEXT(name, value, text) \
    case OCTO_FILE_##name:           \
        return text;
        OCTO_FILES(FILE_TEXT)
#undef FILE_TEXT
    default:
        return "none";
    }
}

static const char *word_text(const struct octo_trace *trace, uint32_t word, char text[32])
{
    const uint64_t value = trace->words[word];
    const char *name = octo_trace_word_text((enum octo_trace_kind)trace->kind, word);

    if (trace->kind == OCTO_TRACE_ROLE && word < 2)
        return octo_role_text((enum octo_role)value);
    if (trace->kind == OCTO_TRACE_DISK_ERROR && word == 2)
        return file_text(value);
    if (strcmp(name, "error") == 0)
        return octo_err_text((enum octo_err) - (int)value);
    (void)snprintf(text, 32, "%llu", (unsigned long long)value);
    return text;
}

void server_log_trace(const struct octo_server *server, const struct octo_trace *trace)
{
    const enum octo_trace_kind kind = (enum octo_trace_kind)trace->kind;
    enum octo_shim_level level = OCTO_SHIM_DEBUG;
    const char *note = "";

    if (server->setup.silent)
        return;
    for (uint32_t i = 0; i < sizeof notable / sizeof *notable; i++) {
        if (notable[i].kind == kind) {
            level = notable[i].level;
            note = notable[i].note;
        }
    }
    /* A kill explains only one crash. */
    if (kind == OCTO_TRACE_APPLY_CRASHED && trace->words[3] > 1)
        level = OCTO_SHIM_ERROR;
    if (kind == OCTO_TRACE_DISK_ERROR && trace->words[0] == (uint64_t)-OCTO_ERR_NO_SPACE)
        note = FREE_SPACE;
    if (!logged(server, level))
        return;
    char text[TEXT_BYTES] = "";
    size_t size = 0;
    for (uint32_t i = 0; i < 4 && octo_trace_word_text(kind, i)[0] != 0; i++) {
        char number[32];
        const char *word = word_text(trace, i, number);
        const char *quote = strchr(word, ' ') == NULL ? "" : "\"";
        size += (size_t)snprintf(text + size, sizeof text - size, "%s%s=%s%s%s", i == 0 ? "" : " ",
                                 octo_trace_word_text(kind, i), quote, word, quote);
        octo_assert(size < sizeof text);
    }
    server_log(server, level, octo_trace_text(kind), "%s%s", text, note);
}
