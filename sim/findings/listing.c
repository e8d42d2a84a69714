#include "sim/findings/listing.h"

#include "common/text/text.h"
#include "sim/defects/rank.h"
#include "sim/findings/session.h"
#include "sim/findings/source.h"
#include "sim/formats/markdown.h"

#include <inttypes.h>
#include <stdlib.h>

constexpr uint32_t STORIES_MAX = 10; /* in Markdown */

/* The present defect of a walk through a list, in the order of its rank. */
struct walk {
    const struct findings *findings;
    const struct defect **ranked, *defect;
    size_t count; /* so far */
    struct source_tree tree;
    struct defect_words words;
    enum gate gate;
    struct source_line source;
    char place[PATH_MAX + 16]; /* that line as "file:7", or "" */
    char replay[3 * PATH_MAX]; /* a command, or "" */
};

static void replay_word(struct walk *walk)
{
    char path[PATH_MAX], plan[PATH_MAX];

    sim_shell_word(walk->findings->program->path, walk->replay, PATH_MAX);
    sim_shell_word(folder_path(&walk->findings->folder, walk->defect, DEFECT_PLAN, path), plan,
                   sizeof plan);
    (void)octo_append(walk->replay, sizeof walk->replay, " %s", plan);
}

/* The walk must go on until this returns false. */
static bool walk_next(struct walk *walk)
{
    const struct defect_list *const list = &walk->findings->list;

    if (walk->ranked == nullptr)
        walk->ranked = list_ranked(list, true);
    if ((walk->defect = walk->ranked[walk->count]) == nullptr) {
        free(walk->ranked);
        source_tree_free(&walk->tree);
        return false;
    }
    walk->count++;
    walk->gate = defect_gate(list, walk->defect);
    defect_words(list, walk->defect, &walk->words);
    walk->place[0] = walk->replay[0] = '\0';
    if (source_find(walk->defect->story, &walk->tree, &walk->source))
        (void)snprintf(walk->place, sizeof walk->place, "%s:%u", walk->source.file,
                       walk->source.line);
    if (walk->defect->has_plan)
        replay_word(walk);
    return true;
}

static const char *status_of(const struct walk *walk)
{
    const enum defect_status status = defect_status(walk->defect);

    if (walk->defect->is_new)
        return "new";
    if (walk->gate != GATE_PASSES || (status != STATUS_OPEN && status != STATUS_UNVERIFIED))
        return defect_statuses[status];
    return status == STATUS_OPEN ? "open, but not new" : "unverified, but not due in this command";
}

/* Calls `write` for each thing that is known of the defect. */
static void facts_write(const struct walk *walk, FILE *out,
                        void (*write)(FILE *out, const char *label, const char *text))
{
    const struct defect *const defect = walk->defect;
    char status[256] = "";

    (void)octo_append(status, sizeof status, "%s; %" PRIu64 " run%s", status_of(walk), defect->runs,
                      defect->runs == 1 ? "" : "s");
    if (strcmp(walk->words.state, defect_statuses[defect_status(defect)]) != 0)
        (void)octo_append(status, sizeof status, "; %s", walk->words.state);
    const char *const facts[][2] = {
        {"source", walk->place},       {"status", status},
        {"needs", walk->words.faults}, {"triage", walk->words.mark},
        {"note", walk->words.note},    {"warning", defect->proof.warnings},
        {"history", walk->words.seen}, {"repeat it", walk->replay}};
    for (size_t i = 0; i < sizeof facts / sizeof facts[0]; i++) {
        if (facts[i][1][0] != '\0')
            write(out, facts[i][0], facts[i][1]);
    }
}

static void line_write(FILE *out, const char *label, const char *text)
{
    fprintf(out, "%s: %s\n", label, text);
}

/* Returns the facts and those parts of the story, as plain text that the caller frees. */
static char *walk_text(const struct walk *walk, uint32_t parts)
{
    struct buffer buffer = {};
    FILE *const out = buffer_file(&buffer);
    const char *gap = "\n";

    fprintf(out, "Defect %" PRIu64 ": %s\n\n", walk->defect->number, walk->words.title);
    facts_write(walk, out, line_write);
    for (const char *line = walk->defect->story; line != nullptr && *line != '\0';
         line = strchr(line, '\n') + 1) {
        if ((story_part_of(line) & parts) == 0)
            continue;
        fprintf(out, "%s%.*s\n", gap, (int)strcspn(line, "\n"), line);
        gap = "";
    }
    return buffer_take(&buffer);
}

const char *listing_name(const struct findings *findings)
{
    return findings->list.scenario;
}

/* A service follows a test by its name, so that has no status and no count. */
void listing_junit(const struct findings *findings, struct junit_suite *suite)
{
    for (struct walk walk = {.findings = findings}; walk_next(&walk);) {
        const bool is_fixed = defect_status(walk.defect) == STATUS_FIXED;
        char name[CAUSE_TEXT_BYTES + 32], message[CAUSE_TEXT_BYTES + sizeof walk.place + 64];
        char *const body = walk_text(&walk, is_fixed ? 0 : UINT32_MAX);
        (void)snprintf(name, sizeof name, "defect %" PRIu64 ": %s", walk.defect->number,
                       walk.words.title);
        (void)snprintf(message, sizeof message, "%s: %s%s%s", status_of(&walk), walk.words.title,
                       walk.place[0] != '\0' ? " at " : "", walk.place);
        junit_test_add(suite,
                       &(struct junit_test){.name = name,
                                            .outcome = walk.gate == GATE_FAILS ? JUNIT_FAILURE
                                                       : walk.gate == GATE_UNVERIFIED ? JUNIT_ERROR
                                                       : is_fixed ? JUNIT_PASSED
                                                                  : JUNIT_SKIPPED,
                                            .type = harm_names[harm_of(walk.defect->cause.symptom)],
                                            .message = message,
                                            .body = body});
        free(body);
    }
}

/* GitHub refuses a result without a place, so the bug report stands in for a source line. */
void listing_sarif(const struct findings *findings, struct sarif_log *log)
{
    const char *const scenario = findings->list.scenario;

    for (struct walk walk = {.findings = findings}; walk_next(&walk);) {
        const struct defect *const defect = walk.defect;
        const enum defect_status status = defect_status(defect);
        char path[PATH_MAX];
        if (status == STATUS_FIXED ||
            (status == STATUS_KNOWN && defect->triage.mark == MARK_DUPLICATE))
            continue;
        if (walk.place[0] == '\0') {
            source_name(&walk.tree, folder_path(&findings->folder, defect, DEFECT_REPORT, path),
                        walk.source.file);
            walk.source.line = 0;
        }
        char *const text = walk_text(&walk, ~(uint32_t)STORY_STEPS);
        sarif_result_add(log,
                         &(struct sarif_result){
                             .symptom = defect->cause.symptom,
                             .title = walk.words.title,
                             .text = text,
                             .level = walk.gate != GATE_PASSES ? SARIF_ERROR
                                      : status != STATUS_KNOWN ? SARIF_WARNING
                                                               : SARIF_NOTE,
                             .is_new = defect->is_new,
                             .acceptance = status != STATUS_KNOWN              ? nullptr
                                           : defect->triage.mark == MARK_KNOWN ? defect->triage.why
                                                                               : "--known lists it",
                             .identity = octo_hash(scenario, strlen(scenario), defect->number),
                             .file = walk.source.file,
                             .line = walk.source.line});
        free(text);
    }
}

static void item_write(FILE *out, const char *label, const char *text)
{
    fprintf(out, "- %s:", label);
    markdown_span(out, " ", text, "\n");
}

static void story_write(const char *story, FILE *out)
{
    struct buffer lead = {}, steps = {};

    for (const char *line = story; *line != '\0'; line = strchr(line, '\n') + 1)
        fprintf(buffer_file(story_part_of(line) == STORY_STEPS ? &steps : &lead), "%.*s\n",
                (int)strcspn(line, "\n"), line);
    char *const first = buffer_take(&lead), *const rest = buffer_take(&steps);
    if (first[0] != '\0')
        markdown_block(out, first);
    if (rest[0] != '\0') {
        fputs("<details><summary>Steps</summary>\n\n", out);
        markdown_block(out, rest);
        fputs("</details>\n\n", out);
    }
    free(first);
    free(rest);
}

void listing_markdown(const struct findings *findings, size_t bytes, FILE *out)
{
    struct buffer buffer = {};
    FILE *const page = buffer_file(&buffer);
    size_t stories = 0, omitted = 0;

    fputs("The list has ", page);
    report_headline(&findings->list, page);
    fputs(".\n\n", page);
    for (struct walk walk = {.findings = findings}; walk_next(&walk);) {
        if ((size_t)ftell(page) > bytes) {
            omitted++;
            continue;
        }
        fprintf(page, "### Defect %" PRIu64 " (%s):", walk.defect->number, status_of(&walk));
        markdown_span(page, " ", walk.words.title, "\n\n");
        facts_write(&walk, page, item_write);
        fputc('\n', page);
        if (walk.gate != GATE_PASSES && walk.defect->story != nullptr && stories++ < STORIES_MAX)
            story_write(walk.defect->story, page);
    }
    if (omitted > 0)
        fprintf(page, "The list has %zu more, for which there is no space here.\n\n", omitted);
    const struct gaps *const gaps = tested_gaps(findings);
    fprintf(page, "### Not tested\n\n%s", gaps->count == 0 ? TESTED_NO_GAP ".\n" : "");
    for (size_t i = 0; i < gaps->count; i++)
        markdown_span(page, "- ", gaps->texts[i], "\n");
    fputc('\n', page);
    char *const text = buffer_take(&buffer);
    fputs(text, out);
    free(text);
}

bool listing_explains(const struct findings *findings, enum sim_exit status)
{
    return (status == SIM_EXIT_BROKEN || status == SIM_EXIT_UNDECIDED) &&
           list_gate(&findings->list, status == SIM_EXIT_BROKEN ? GATE_FAILS : GATE_UNVERIFIED) > 0;
}
