#include "sim/formats/sarif.h"

#include "kernel/kernel.h"
#include "sim/formats/markdown.h"
#include "sim/formats/markup.h"

#include <inttypes.h>
#include <octo_version.h>
#include <stdlib.h>
#include <string.h>

#define SCHEMA \
    "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json"
#define HELP                                                                                     \
    "Octo has seen this failure in a deterministic simulation. The result has the command that " \
    "repeats it. Add --html FILE to that for a diagram and all logs."

/* A brace would begin a placeholder (section 3.11.5), and "](" would make a link (3.11.6). */
static void string_write(struct octo_json *message, const char *name, const char *text)
{
    struct buffer buffer = {};
    FILE *const out = buffer_file(&buffer);

    for (const char *at = text; *at != '\0'; at++) {
        fputc(*at, out);
        if (*at == '{' || *at == '}' || (*at == ']' && at[1] == '('))
            fputc(*at == ']' ? ' ' : *at, out);
    }
    char *const escaped = buffer_take(&buffer);
    octo_json_text(message, name, escaped);
    free(escaped);
}

/* A reader that renders Markdown prefers that form, in which the text is code. */
static void message_write(struct octo_json *object, const char *name, const char *text,
                          bool has_markdown)
{
    struct octo_json message = octo_json_open(object, name);

    string_write(&message, "text", text);
    if (has_markdown) {
        struct buffer buffer = {};
        markdown_block(buffer_file(&buffer), text);
        char *const markdown = buffer_take(&buffer);
        string_write(&message, "markdown", markdown);
        free(markdown);
    }
    octo_json_close(&message);
}

static struct octo_json list_begin(struct buffer *buffer)
{
    return (struct octo_json){
        .put = octo_json_put_file, .sink = buffer_file(buffer), .is_list = true};
}

/* Returns the index of the result's rule, which it adds if that is new. */
static size_t rule_find(struct sarif_log *log, const struct sarif_result *result, uint64_t id)
{
    for (size_t i = 0; i < log->rule_count; i++) {
        if (log->ids[i] == id)
            return i;
    }
    uint64_t *const more = reallocarray(log->ids, log->rule_count + 1, sizeof *more);
    host_memory_require(more != nullptr);
    octo_assert(more != nullptr);
    (log->ids = more)[log->rule_count] = id;
    struct octo_json rule = octo_json_open(&log->rules, nullptr);
    octo_json_format(&rule, "id", "\"octo/%016" PRIx64 "\"", id);
    message_write(&rule, "shortDescription", result->title, false);
    message_write(&rule, "fullDescription", result->symptom, false);
    message_write(&rule, "help", HELP, false);
    octo_json_close(&rule);
    return log->rule_count++;
}

static void location_write(struct octo_json *item, const struct sarif_result *result)
{
    struct buffer buffer = {};

    fputs(result->file[0] == '/' ? "file://" : "", buffer_file(&buffer));
    markup_path(buffer_file(&buffer), result->file);
    char *const uri = buffer_take(&buffer);
    struct octo_json locations = octo_json_open_list(item, "locations");
    struct octo_json location = octo_json_open(&locations, nullptr);
    struct octo_json physical = octo_json_open(&location, "physicalLocation");
    struct octo_json artifact = octo_json_open(&physical, "artifactLocation");
    octo_json_text(&artifact, "uri", uri);
    octo_json_close(&artifact);
    struct octo_json region = octo_json_open(&physical, "region");
    octo_json_number(&region, "startLine", octo_max_u64(result->line, 1));
    octo_json_close(&region);
    octo_json_close(&physical);
    octo_json_close(&location);
    octo_json_close(&locations);
    free(uri);
}

static void suppression_write(struct octo_json *item, const char *acceptance)
{
    struct octo_json suppressions = octo_json_open_list(item, "suppressions");

    if (acceptance != nullptr) {
        struct octo_json suppression = octo_json_open(&suppressions, nullptr);
        octo_json_text(&suppression, "kind", "external");
        octo_json_text(&suppression, "status", "accepted");
        octo_json_text(&suppression, "justification", acceptance);
        octo_json_close(&suppression);
    }
    octo_json_close(&suppressions);
}

void sarif_result_add(struct sarif_log *log, const struct sarif_result *result)
{
    static const char *const levels[] = {"error", "warning", "note"};
    const uint64_t id =
        octo_mix(octo_hash(result->symptom, strlen(result->symptom), 0) ^ result->identity);

    if (log->rule_count == 0) {
        log->rules = list_begin(&log->rule_text);
        log->results = list_begin(&log->result_text);
    }
    struct octo_json item = octo_json_open(&log->results, nullptr);
    octo_json_format(&item, "ruleId", "\"octo/%016" PRIx64 "\"", id);
    octo_json_number(&item, "ruleIndex", rule_find(log, result, id));
    octo_json_text(&item, "level", levels[result->level]);
    octo_json_text(&item, "baselineState", result->is_new ? "new" : "unchanged");
    message_write(&item, "message", result->text, true);
    location_write(&item, result);
    /* GitHub reads only the fingerprint of this name. */
    struct octo_json fingerprints = octo_json_open(&item, "partialFingerprints");
    octo_json_format(&fingerprints, "primaryLocationLineHash", "\"%016" PRIx64 ":1\"", id);
    octo_json_close(&fingerprints);
    suppression_write(&item, result->acceptance);
    octo_json_close(&item);
}

static void list_end(struct octo_json *list, struct buffer *buffer, FILE *out)
{
    if (list->begun)
        octo_json_close(list);
    char *const text = buffer_take(buffer);
    fputs(text[0] != '\0' ? text : "[]", out);
    free(text);
}

void sarif_log_end(struct sarif_log *log, int status, const char *trouble, FILE *out)
{
    struct octo_json invocation = octo_json_to(out);

    fputs("{\"$schema\":\"" SCHEMA "\",\"version\":\"2.1.0\",\"runs\":[{\n"
          "\"tool\":{\"driver\":{\"name\":\"Octo\",\"version\":\"" OCTO_VERSION "\",\"rules\":",
          out);
    list_end(&log->rules, &log->rule_text, out);
    fputs("}},\n\"results\":", out);
    list_end(&log->results, &log->result_text, out);
    fputs(",\n\"invocations\":[", out);
    octo_json_bool(&invocation, "executionSuccessful", trouble == nullptr);
    octo_json_number(&invocation, "exitCode", (uint64_t)status);
    if (trouble != nullptr) {
        struct octo_json list = octo_json_open_list(&invocation, "toolExecutionNotifications");
        struct octo_json notification = octo_json_open(&list, nullptr);
        octo_json_text(&notification, "level", "error");
        message_write(&notification, "message", trouble, true);
        octo_json_close(&notification);
        octo_json_close(&list);
    }
    octo_json_close(&invocation);
    fputs("]}]}\n", out);
    free(log->ids);
}
