/* Declarations shared by the files that read and write plans, and private to them. */
#ifndef OCTO_SIM_PLAN_PARSE_H
#define OCTO_SIM_PLAN_PARSE_H

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "common/text/text.h"
#include "sim/plan/values.h"

#define PLAN_TEXT_LINE_BYTES 65536u /* The longest command fits, with every byte escaped. */

/* plan_line_put formats a line, and plan_values_put its named values. Commands and results are
 * omitted if `plan` is NULL. */
void plan_line_put(struct octo_text *text, const struct octo_plan *plan,
                   const struct octo_plan_line *line);
void plan_values_put(struct octo_text *text, const struct octo_plan *plan,
                     const struct octo_plan_line *line);
void plan_duration_put(struct octo_text *text, uint64_t ns);

/* The clients of programs are c1, c2 and so on, but the key of a decision counts them from 0. So
 * did the text of its line before these rules, and so does plan_line_put, for stored digests.
 * plan_line_put_named counts from 1. plan_clients_take turns a line that has been read into one
 * with a key's numbers, or returns what is wrong with it. */
constexpr uint64_t PLAN_NAMED_CLIENTS_RULES = 7;
void plan_line_put_named(struct octo_text *text, const struct octo_plan *plan,
                         const struct octo_plan_line *line);
const char *plan_clients_take(const struct octo_plan *plan, struct octo_plan_line *line);

/* plan_line_read parses a line, and destroys its text. Commands and results go to the data of
 * `plan`, and are refused if that is NULL. plan_value_parse does so for one value, once the key of
 * the line is complete. */
bool plan_line_read(char *text, struct octo_plan *plan, struct octo_plan_line *line,
                    char error[OCTO_PLAN_ERROR_BYTES]) OCTO_MUST_USE;
bool plan_value_parse(enum plan_value name, const char *text, struct octo_plan *plan,
                      struct octo_plan_line *line, char error[OCTO_PLAN_ERROR_BYTES]) OCTO_MUST_USE;
/* plan_text_is_line says whether a text begins as a line does, and not as a header. */
bool plan_text_is_line(const char *text);
bool plan_duration_parse(const char *text, uint64_t most, uint64_t *ns) OCTO_MUST_USE;
const char *plan_base_text(enum octo_plan_base base);
enum plan_value plan_value_named(const char *name); /* VALUE_UNUSED: there is none */

/* write.c. plan_write_unbound is octo_plan_write for a plan that names neither a bundle nor a
 * folder, and has the translation of its compose file. */
bool plan_write_unbound(const struct octo_plan *plan, FILE *file, const char *build) OCTO_MUST_USE;

/* plan_write_told is octo_plan_write with comment lines that follow the faults and operations. */
[[nodiscard]] bool plan_write_told(const struct octo_plan *plan, FILE *file, const char *build,
                                   const char *story);

/* headers.c. plan_header_parse returns 1 if it has consumed the line, 0 if that is no header, and
 * -1 for an error. */
bool plan_is_header(const char *text, const char *name);
int plan_header_parse(const char *text, struct octo_plan *plan, octo_time_ns *no_return,
                      char error[OCTO_PLAN_ERROR_BYTES]);

/* plan_span returns the length of the text up to the first of `stops` outside double quotes. */
static inline size_t plan_span(const char *text, const char *stops)
{
    bool quoted = false;
    size_t at = 0;

    for (; text[at] != '\0' && (quoted || strchr(stops, text[at]) == NULL); at++) {
        if (text[at] == '"')
            quoted = !quoted;
        else if (quoted && text[at] == '\\' && text[at + 1] != '\0')
            at++;
    }
    return at;
}

static inline bool plan_refuse(char error[OCTO_PLAN_ERROR_BYTES], const char *word,
                               const char *expected)
{
    (void)snprintf(error, OCTO_PLAN_ERROR_BYTES, "%s, not '%.60s'", expected, word);
    return false;
}

static inline bool plan_number(const char *word, int base, uint64_t most, uint64_t *value)
{
    char *end = NULL;

    if ((*word < '0' || *word > '9') && !(base == 16 && *word >= 'a' && *word <= 'f'))
        return false;
    errno = 0;
    *value = strtoull(word, &end, base);
    return errno == 0 && *end == '\0' && *value <= most;
}

/* inputs.c and folder.c. These do nothing unless the plan is for programs. plan_programs_locate
 * looks for their scenario in the plan's folder. plan_programs_header returns 1 if it has consumed
 * the line, 0 if the line is not one of their headers, and -1 for an error. plan_programs_lost
 * returns true, and says why, if their files are not found. */
void plan_programs_write(const struct octo_sim_options *options, FILE *file);
void plan_inputs_write(const struct octo_sim_options *options, FILE *file);
/* plan_unescape replaces each %HH. False: one is malformed or 0, or the result does not fit. */
bool plan_unescape(const char *text, char *out, size_t bytes);
/* host_files.c: these write the headers `host-files`, and add to programs->changes what differs
 * from the value of one. False: that is malformed. */
struct programs;
void plan_host_files_write(const struct programs *programs, FILE *file);
bool plan_host_files_compare(struct programs *programs, const char *value);
void plan_programs_locate(const struct octo_plan *plan, const char *folder, bool embedded);
int plan_programs_header(const char *text, struct octo_plan *plan,
                         char error[OCTO_PLAN_ERROR_BYTES]);
bool plan_programs_lost(const struct octo_plan *plan, char error[OCTO_SCENARIO_ERROR_BYTES]);

#endif
