/* The list of --findings as text and as JSON, and the bug report of a defect. */
#include "sim/findings/session.h"

#include "common/text/text.h"
#include "sim/base/texts.h"
#include "sim/defects/rank.h"
#include "sim/defects/steering.h"
#include "sim/defects/title.h"
#include "sim/findings/source.h"
#include "sim/formats/markdown.h"
#include "sim/main/report/cases.h"
#include "sim/main/report/report.h"
#include "sim/view/story_stacks.h"

#include <octo_version.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>

#define TO_ADD "**TO ADD:** "

static const char *plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

static const char *status_text(const struct defect *defect)
{
    return defect_statuses[defect_status(defect)];
}

/* A defect on its way to `fixed` has the verifier's latest words as its note. */
static void note_write(const struct defect *defect, struct octo_text *out)
{
    if (defect->work.is_owed)
        octo_text_add(out, "the time has ended before Octo could tell whether its cause is listed");
    else if (defect_status(defect) == STATUS_SUSPECTED)
        octo_text_add(out, SIM_SUSPECTED);
    else if (defect->state == DEFECT_UNTRIED)
        octo_text_add(out, "its plan has not been replayed yet; the next command goes on");
    else if (defect->state == DEFECT_PASSED && defect->note[0] == '\0')
        octo_text_add(out, "its plan has passed once; the next command goes on");
    else if (defect_owes_seeds(defect))
        octo_text_add(out,
                      "its plan passes, but may have reached it only through defect %" PRIu64
                      "; %" PRIu64 " of %u seeds have aimed at it, and the next command goes on",
                      defect->through, defect->proof.aimed, DEFECT_AIMED_SEEDS);
    else if (defect->state == DEFECT_VERIFIED)
        octo_text_add(out, "its plan passes, but another failure may have its cause");
    else
        octo_text_add(out, "%s", defect->note);
}

static void mark_write(const struct triage *triage, struct octo_text *out)
{
    if (triage->mark == MARK_DUPLICATE)
        octo_text_add(out, "marked as a duplicate of %" PRIu64, triage->original);
    else if (triage->mark != MARK_NONE)
        octo_text_add(out, "marked %s", defect_marks[triage->mark]);
    if (triage->mark != MARK_NONE && triage->why[0] != '\0')
        octo_text_add(out, ": %s", triage->why);
}

static void sighting_write(const char *which, const struct sighting *seen, struct octo_text *out)
{
    if (seen->date[0] != '\0')
        octo_text_add(out, "%s%s seen %s%s%.12s", out->used > 0 ? ", " : "", which, seen->date,
                      seen->commit[0] != '\0' ? " at " : "", seen->commit);
}

bool report_warns(const struct defect_list *list)
{
    bool warns = false;

    for (size_t i = 0; i < list->count; i++)
        warns |= list->defects[i]->proof.warnings[0] != '\0' ||
                 defect_status(list->defects[i]) == STATUS_SUSPECTED;
    return warns;
}

void defect_words(const struct defect_list *list, const struct defect *defect,
                  struct defect_words *words)
{
    char faults[CAUSE_TEXT_BYTES];
    struct octo_text seen = {words->seen, sizeof words->seen, 0};
    const bool is_bound = defect->stage == DEFECT_EXAMINED && cause_need_count(&defect->cause) > 1;

    *words = (struct defect_words){.title = ""};
    (void)defect_title(list, defect, words->title);
    if (defect->stage != DEFECT_WAITING)
        (void)snprintf(words->faults, sizeof words->faults, "%s%.750s", is_bound ? "at most " : "",
                       cause_text(&defect->cause, faults));
    (void)list_left_out(list, defect, words->left_out);
    note_write(defect, &(struct octo_text){words->note, sizeof words->note, 0});
    mark_write(&defect->triage, &(struct octo_text){words->mark, sizeof words->mark, 0});
    sighting_write("first", &defect->first_seen, &seen);
    sighting_write("last", &defect->last_seen, &seen);
    if (defect->state != DEFECT_OPEN || defect_status(defect) != STATUS_OPEN)
        (void)snprintf(words->state, sizeof words->state, "%s", status_text(defect));
    else if (defect->tries > 0)
        (void)snprintf(words->state, sizeof words->state, "fails %" PRIu64 " of %" PRIu64,
                       defect->failed, defect->tries);
    else
        (void)snprintf(words->state, sizeof words->state, "%s",
                       defect->stage == DEFECT_WAITING ? "not minimized yet" : "partly minimized");
}

/* ---- The list -------------------------------------------------------------------------------- */

void report_headline(const struct defect_list *list, FILE *out)
{
    uint64_t open = 0, waiting = 0, others = 0, added = 0;

    for (size_t i = 0; i < list->count; i++) {
        const struct defect *const defect = list->defects[i];
        const bool is_open = defect_status(defect) == STATUS_OPEN;
        *(defect->stage == DEFECT_WAITING ? &waiting : &open) += is_open;
        others += !is_open && !defect->is_foreign;
        added += defect->is_new;
    }
    const char *const kind = others > 0 ? "open defect" : "defect";
    if (open > 0)
        fprintf(out, "%" PRIu64 " %s%s%s", open, kind, plural(open), waiting > 0 ? " and " : "");
    if (waiting > 0)
        fprintf(out, "%" PRIu64 " unminimized failure%s", waiting, plural(waiting));
    if (open + waiting == 0)
        fprintf(out, "no %s", kind);
    fprintf(out, " in %" PRIu64 " run%s", list->runs, plural(list->runs));
    if (list->undecided > 0)
        fprintf(out, ", %" PRIu64 " of them without a verdict", list->undecided);
    if (list->only_new || (added > 0 && added < open + waiting))
        fprintf(out, "; %" PRIu64 " new", added);
    for (enum defect_status status = STATUS_OPEN + 1; status < DEFECT_STATUSES; status++) {
        if (list_count(list, status) > 0)
            fprintf(out, "; %zu %s", list_count(list, status), defect_statuses[status]);
    }
    if (list->tests_left_out > 0)
        fprintf(out, "; about %u more failed test%s without an entry", list->tests_left_out,
                plural(list->tests_left_out));
}

void report_row(const struct defect_list *list, const struct defect *defect, FILE *out)
{
    struct defect_words words;

    defect_words(list, defect, &words);
    fprintf(out, "%3" PRIu64 "  %-64s  %-17s  %4" PRIu64 " run%s\n", defect->number, words.title,
            words.state, defect->runs, plural(defect->runs));
    if (words.faults[0] != '\0')
        fprintf(out, "       needs %s\n", words.faults);
    if (words.left_out[0] != '\0')
        fprintf(out, "       %s\n", words.left_out);
    if (words.mark[0] != '\0')
        fprintf(out, "       %s\n", words.mark);
    if (words.note[0] != '\0')
        fprintf(out, "       %s\n", words.note);
    if (defect->proof.warnings[0] != '\0')
        fprintf(out, "       warning: %s\n", defect->proof.warnings);
    if (words.seen[0] != '\0')
        fprintf(out, "       %s%s\n", defect->is_new ? "new: " : "", words.seen);
}

void report_rows(const struct defect_list *list, FILE *out)
{
    const struct defect **const ranked = list_ranked(list, true);

    for (size_t i = 0; ranked[i] != nullptr; i++)
        report_row(list, ranked[i], out);
    free(ranked);
}

void report_search(const struct findings *findings, FILE *out)
{
    struct sim_program program = *findings->program;
    struct sim_sums sums = findings->sums;
    const struct tested *const tested = &findings->tested;

    if (sums.runs == 0)
        return;
    program.out = out;
    program.colour = false;
    sums.complete = true;
    sums.wall_ns = sim_clock_ns() - program.began_ns;
    sim_report_sums(&program, &sums);
    fprintf(out, "  workers   %.0f s searching, %.0f s minimizing, %.0f s verifying\n",
            (double)(findings->searched_ns + findings->stepped_ns) / 1e9,
            (double)findings->minimized_ns / 1e9, (double)findings->verified_ns / 1e9);
    if (tested->reference == REFERENCE_ENDED)
        fprintf(out, "  also      1 run without faults, and %" PRIu64 " with a fault at a step\n",
                tested->step_runs);
    if (tested->cheap_runs > 0)
        fprintf(out, "  cheap     %" PRIu64 " seed%s had no disk faults, actions or long outages\n",
                tested->cheap_runs, plural(tested->cheap_runs));
    for (uint32_t i = 0; i < findings->doubt_count; i++) {
        const struct doubt *const doubt = &findings->doubts[i];
        fprintf(out, "  undecided %" PRIu64 " run%s", doubt->runs, plural(doubt->runs));
        if (doubt->repeats)
            fprintf(out, ", as with --seed %" PRIu64, doubt->seed);
        fprintf(out, ": %s\n", doubt->why);
    }
    for (size_t i = 0; i < findings->list.count; i++) {
        const struct defect *const defect = findings->list.defects[i];
        if (defect->is_foreign)
            fprintf(out, "  known     %" PRIu64 " run%s with the defect of %s\n", defect->runs,
                    plural(defect->runs), defect->rule.name);
    }
}

void report_list(const struct findings *findings, FILE *out)
{
    const struct defect_list *const list = &findings->list;
    const struct sim_arguments *const arguments = &findings->program->arguments;
    char path[PATH_MAX];
    bool is_bad = findings->doubt_count > 0 || evidence_lack(&list->evidence) != nullptr ||
                  (arguments->fail_on_warning && findings->sums.warned);

    if (!arguments->quiet && list->count > 0)
        fputc('\n', out);
    if (!arguments->quiet || is_bad)
        report_search(findings, out);
    is_bad |= list_gate(list, GATE_FAILS) + list_gate(list, GATE_UNVERIFIED) > 0 ||
              (arguments->fail_on_warning && report_warns(list));
    if (arguments->quiet && !is_bad)
        return;
    fputs(arguments->quiet ? "" : "\n", out);
    report_headline(list, out);
    fprintf(out, " (%s%s)\n", folder_path(&findings->folder, NULL, FOLDER_PAGE, path),
            folder_is_edited(&findings->folder, NULL, FOLDER_PAGE)
                ? " was edited, so it is not up to date"
                : "");
    report_rows(list, out);
    report_gaps(findings, out);
}

void report_gaps(const struct findings *findings, FILE *out)
{
    const struct gaps *const gaps = tested_gaps(findings);

    fprintf(out, "\nNot tested:%s\n", gaps->count == 0 ? " " TESTED_NO_GAP "." : "");
    for (size_t i = 0; i < gaps->count; i++)
        fprintf(out, "  - %s\n", gaps->texts[i]);
}

static const char *or_null(const char *text)
{
    return text[0] != '\0' ? text : NULL;
}

static void sighting_json(struct octo_json *item, const char *name, const struct sighting *seen)
{
    struct octo_json object = octo_json_open(item, name);

    octo_json_text(&object, "date", or_null(seen->date));
    octo_json_text(&object, "commit", or_null(seen->commit));
    octo_json_close(&object);
}

static void history_json(struct octo_json *item, const struct defect *defect)
{
    const struct triage *const triage = &defect->triage;

    octo_json_bool(item, "new", defect->is_new);
    octo_json_text(item, "mark", triage->mark != MARK_NONE ? defect_marks[triage->mark] : nullptr);
    octo_json_text(item, "why", or_null(triage->why));
    if (triage->mark == MARK_DUPLICATE)
        octo_json_number(item, "duplicate_of", triage->original);
    sighting_json(item, "first_seen", &defect->first_seen);
    sighting_json(item, "last_seen", &defect->last_seen);
}

static void source_json(struct octo_json *item, const struct defect *defect,
                        struct source_tree *tree)
{
    struct source_line source;

    if (!source_find(defect->story, tree, &source))
        return;
    struct octo_json object = octo_json_open(item, "source");
    octo_json_text(&object, "file", source.file);
    octo_json_number(&object, "line", source.line);
    octo_json_close(&object);
}

void findings_json(struct octo_json *object, const struct findings *findings)
{
    struct octo_json list = octo_json_open_list(object, "defects");
    char path[PATH_MAX], classes[FAULT_SET_BYTES];
    struct defect_words words;
    struct source_tree tree = {};
    const struct defect **const ranked = list_ranked(&findings->list, true);

    for (size_t i = 0; ranked[i] != nullptr; i++) {
        const struct defect *const defect = ranked[i];
        struct octo_json item = octo_json_open(&list, NULL);
        defect_words(&findings->list, defect, &words);
        octo_json_number(&item, "number", defect->number);
        octo_json_text(&item, "title", words.title);
        octo_json_text(&item, "status", status_text(defect));
        octo_json_text(&item, "stage", defect_stages[defect->stage]);
        octo_json_text(&item, "harm", harm_names[harm_of(defect->cause.symptom)]);
        octo_json_text(&item, "signature", defect->signature);
        octo_json_text(&item, "needs", or_null(words.faults));
        struct octo_json faults = octo_json_open_list(&item, "faults");
        (void)fault_set_text(defect->cause.classes, classes);
        for (char *rest = classes; rest != NULL && *rest != '\0';)
            octo_json_text(&faults, NULL, strsep(&rest, ","));
        octo_json_close(&faults);
        octo_json_text(&item, "left_out", or_null(words.left_out));
        octo_json_number(&item, "runs", defect->runs);
        octo_json_number(&item, "failed", defect->failed);
        octo_json_number(&item, "tries", defect->tries);
        octo_json_text(&item, "note", or_null(words.note));
        octo_json_text(&item, "warnings", or_null(defect->proof.warnings));
        octo_json_text(&item, "plan",
                       defect->has_plan ? folder_path(&findings->folder, defect, DEFECT_PLAN, path)
                                        : NULL);
        history_json(&item, defect);
        source_json(&item, defect, &tree);
        octo_json_close(&item);
    }
    free(ranked);
    source_tree_free(&tree);
    octo_json_close(&list);
    const struct gaps *const gaps = tested_gaps(findings);
    list = octo_json_open_list(object, "not_tested");
    for (size_t i = 0; i < gaps->count; i++)
        octo_json_text(&list, nullptr, gaps->texts[i]);
    octo_json_close(&list);
    octo_json_number(object, "step_runs", findings->tested.step_runs);
    octo_json_number(object, "cheap_runs", findings->tested.cheap_runs);
    octo_json_number(object, "searched_ns", findings->searched_ns + findings->stepped_ns);
    octo_json_number(object, "minimized_ns", findings->minimized_ns);
    octo_json_number(object, "verified_ns", findings->verified_ns);
    octo_json_number(object, "tests_left_out", findings->list.tests_left_out);
}

/* ---- The bug report -------------------------------------------------------------------------- */

enum story_part story_part_of(const char *line)
{
    const char *const text = line + strspn(line, " ");

    if (begins_with(line, "  Look at: "))
        return STORY_CAUSE;
    if (begins_with(line, "  Failure: ") || begins_with(line, "  Lost: ") ||
        begins_with(line, "  Unusual: "))
        return STORY_OBSERVED;
    return text == line                                                    ? STORY_SETTINGS
           : begins_with(line, "  Fault") || begins_with(line, "  Also: ") ? STORY_FAULTS
                                                                           : STORY_STEPS;
}

/* The programs' own text must not act as markup. */
static void plain_write(const char *text, FILE *out)
{
    for (; *text != '\0'; text++)
        fprintf(out, strchr("\\`*_[]<>&#|~!@", *text) != NULL ? "\\%c" : "%c", *text);
}

/* An indented block can hold any text. Returns whether it has a line. */
static bool block_write(const char *story, uint32_t parts, FILE *out)
{
    bool any = false;

    for (const char *line = story; *line != '\0'; line = strchr(line, '\n') + 1) {
        if ((story_part_of(line) & parts) == 0)
            continue;
        fprintf(out, "%s%.*s\n", begins_with(line, "  ") ? "  " : "    ", (int)strcspn(line, "\n"),
                line);
        any = true;
    }
    fputs(any ? "\n" : "", out);
    return any;
}

/* This has nothing that changes with each search, because the report is committed. */
static void evidence_write(const struct defect_list *list, const struct defect *defect,
                           const struct defect_words *words, FILE *out)
{
    const char *const note = words->note;

    fputs("## Evidence\n\nSeen only in Octo " OCTO_VERSION ", a deterministic simulator that runs "
          "the code under test on simulated disks, networks and clocks.\n",
          out);
    if (defect->tries > 0)
        fprintf(out, "The steps above failed under %" PRIu64 " of %" PRIu64 " other schedules.\n",
                defect->failed, defect->tries);
    if (note[0] != '\0') {
        fprintf(out, "Its status is %s (", status_text(defect));
        plain_write(note, out);
        fputs(").\n", out);
    }
    if (words->mark[0] != '\0')
        markdown_span(out, "It is ", words->mark, ".\n");
    const bool has_diagram = defect->has_story || defect->stage != DEFECT_WAITING;
    if (defect->has_plan)
        fprintf(out, "`%s " DEFECT_PLAN "` repeats the failure%s.\n",
                strstr(list->scenario, LINKED_MARK) != nullptr ? "PROGRAM" : "octo-sim",
                has_diagram ? ", and `" DEFECT_DIAGRAM "` has a diagram and all logs" : "");
    if (defect->has_plan && !defect->has_story && has_diagram)
        fputs("The plan is shorter than the run that this report and the diagram describe.\n", out);
    fputs("\n" TO_ADD "how you have reproduced it on real computers, if you have.\n\n", out);
}

void report_markdown(const struct findings *findings, const struct defect *defect, FILE *out)
{
    struct defect_words words;
    char *const story = text_copy(defect->story != nullptr ? defect->story : "");

    story_idle_stacks_remove(story);
    defect_words(&findings->list, defect, &words);
    if (begins_with(words.title, "a ") || begins_with(words.title, "an ") ||
        begins_with(words.title, "the ") || begins_with(words.title, "no ") ||
        begins_with(words.title, "two nodes "))
        words.title[0] = (char)toupper(words.title[0]);
    fputs("# ", out);
    plain_write(words.title, out);
    fputs(words.faults[0] != '\0' ? "\n\nIt needs " : "\n\n", out);
    plain_write(words.faults, out);
    fputs(words.faults[0] != '\0' ? ".\n" : "", out);
    if (defect->stage != DEFECT_MINIMIZED)
        fputs("The run is not fully minimized yet, so some of its faults may play no part.\n", out);
    fputs("\n## Version\n\n" TO_ADD "the release, and every setting that is not a default.\n\n",
          out);
    if (defect->settings[0] != '\0')
        fprintf(out, "    %s\n", defect->settings);
    if (!block_write(story, STORY_SETTINGS, out) && defect->settings[0] != '\0')
        fputc('\n', out);
    fputs("## Expected\n\n" TO_ADD "the promise, quoted from the manual.\n\n## Observed\n\n", out);
    (void)block_write(story, STORY_OBSERVED, out);
    fputs("## Steps\n\nThe computers n1, n2 ... are nodes, and c1, c2 ... are clients.\n\n", out);
    (void)block_write(story, STORY_FAULTS, out);
    (void)block_write(story, STORY_STEPS, out);
    fputs("## Cause\n\n", out);
    fputs(block_write(story, STORY_CAUSE, out)
              ? TO_ADD "why that code, or a caller, is wrong; say if that is a guess.\n\n"
              : TO_ADD "the function, and why it is wrong; say if that is a guess.\n\n",
          out);
    evidence_write(&findings->list, defect, &words, out);
    free(story);
}
