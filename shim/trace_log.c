#include "shim/trace_log.h"
#include "shim/system/log.h"
#include "vfs/vfs.h"

#include <stdio.h>

#define TEXT_BYTES 256u

/* What is not of the level debug, and what to know about it. */
static const struct {
    enum octo_trace_kind kind;
    enum octo_shim_level level;
    const char *note;
} told[] = {
    {OCTO_TRACE_READY, OCTO_SHIM_INFO, ""},
    {OCTO_TRACE_ROLE, OCTO_SHIM_INFO, ""},
    {OCTO_TRACE_RECOVERING, OCTO_SHIM_WARNING,
     " why=\"acknowledged entries are damaged in both copies: the node fetches them from others\""},
    {OCTO_TRACE_RECOVERED, OCTO_SHIM_INFO, ""},
    {OCTO_TRACE_DISK_ERROR, OCTO_SHIM_WARNING, " do=\"See the system's log (dmesg).\""},
    {OCTO_TRACE_NO_SPACE, OCTO_SHIM_WARNING, " do=\"Free space on the node's file system.\""},
    {OCTO_TRACE_SNAPSHOT_SAVED, OCTO_SHIM_INFO, ""},
    {OCTO_TRACE_SNAPSHOT_FAILED, OCTO_SHIM_WARNING, ""},
    {OCTO_TRACE_SNAPSHOT_INSTALLED, OCTO_SHIM_INFO, ""},
};

static const char *word_text(const struct octo_trace *trace, uint32_t word, char text[32])
{
    const uint64_t value = trace->words[word];
    const char *name = octo_trace_word_text((enum octo_trace_kind)trace->kind, word);

    if (trace->kind == OCTO_TRACE_ROLE && word < 2)
        return octo_role_text((enum octo_role)value);
    if (trace->kind == OCTO_TRACE_DISK_ERROR && word == 2)
        return octo_file_kind_text((enum octo_file_kind)value);
    if (strcmp(name, "error") == 0)
        return octo_err_text((enum octo_err) - (int)value);
    (void)snprintf(text, 32, "%llu", (unsigned long long)value);
    return text;
}

void octo_trace_log(const struct octo_trace *trace)
{
    const enum octo_trace_kind kind = (enum octo_trace_kind)trace->kind;
    enum octo_shim_level level = OCTO_SHIM_DEBUG;
    const char *note = "";
    char text[TEXT_BYTES] = "";
    size_t size = 0;

    for (uint32_t i = 0; i < sizeof told / sizeof *told; i++) {
        if (told[i].kind == kind) {
            level = told[i].level;
            note = told[i].note;
        }
    }
    if (!octo_logged(level))
        return;
    for (uint32_t i = 0; i < 4 && octo_trace_word_text(kind, i)[0] != 0; i++) {
        char number[32];
        const char *word = word_text(trace, i, number);
        const char *quote = strchr(word, ' ') == NULL ? "" : "\"";
        size += (size_t)snprintf(text + size, sizeof text - size, "%s%s=%s%s%s", i == 0 ? "" : " ",
                                 octo_trace_word_text(kind, i), quote, word, quote);
        octo_assert(size < sizeof text);
    }
    octo_log(level, octo_trace_text(kind), "%s%s", text, note);
}
