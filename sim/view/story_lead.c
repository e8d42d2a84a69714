/* The first lines of a story: what went wrong, what it took, and where to look. */
#include "sim/base/fault_kinds.h"
#include "sim/view/story_programs.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define GROUPS_MAX  64u
#define NAMES_BYTES 100u
#define MORE_BYTES  16u /* for the end of a list that is too long */
#define CALLERS_MAX 5u
#define PLACES_MAX  2u /* lines that say where to look */

/* Returns the text of a new line, or one that is discarded if the lead is full. */
static char *lead_add(const struct choice *choice, uint32_t line, const char *label)
{
    static _Thread_local struct sentence spare;
    struct story *const story = choice->story;
    struct sentence *const sentence =
        story->lead_count < LEAD_MAX ? &story->lead[story->lead_count++] : &spare;

    *sentence = (struct sentence){.line = line};
    story_add(sentence->text, "%s", label);
    return sentence->text;
}

static void lead_quote(const struct choice *choice, uint32_t line, const char *label)
{
    char text[SENTENCE_BYTES] = "";

    if (line == VIEW_NONE)
        return;
    line_write(choice, line, text);
    story_add(lead_add(choice, line, label), "%s", text);
}

/* ---- What went wrong ------------------------------------------------------------------------- */

/* A program that reports a violation may have printed a stack trace for another reason. */
static bool has_crashed(const struct choice *choice)
{
    const struct subject *const subject = &choice->story->subject;

    return choice->panic != VIEW_NONE &&
           (text_is(subject->property, "crash") || choice->test_fails != VIEW_NONE ||
            strstr(subject->why, " exits with ") != NULL ||
            strstr(subject->why, " dies of ") != NULL);
}

/* The text form has the whole verdict, even if that is longer than a sentence. */
static void why_add(struct story *story, char *text)
{
    const char *const why = story->subject.why;
    const size_t size = story->states != NULL ? (size_t)(story->states - why) : strlen(why);
    const size_t used = strlen(text);

    story_add(text, "%.*s", (int)size, why);
    const size_t written = strlen(text) - used;
    story->overflow = (struct text){why + written, size - written};
}

static void failure_add(const struct choice *choice)
{
    const char *const why = choice->story->subject.why;
    const char *const last = strstr(why, "; its last line: ");
    char *const text = lead_add(choice, choice->focus, "Failure: ");
    char message[SENTENCE_BYTES] = "";

    if (has_crashed(choice))
        panic_write(choice, message);
    if (message[0] == '\0' || choice->test_fails != VIEW_NONE) {
        why_add(choice->story, text);
        return;
    }
    const char *end = strstr(why, " after ");
    end = end != NULL && (last == NULL || end < last) ? end : last;
    story_add(text, "%.*s", (int)(end != NULL ? (size_t)(end - why) : strlen(why)), why);
    if (strstr(text, message) == NULL)
        story_add(text, ": %s", message);
}

/* ---- What it took ---------------------------------------------------------------------------- */

/* The faults of one kind. */
struct group {
    enum fault_kind kind;
    uint32_t count, last;
    uint32_t nodes;
    char clients[NAMES_BYTES], files[NAMES_BYTES]; /* lists with commas */
};

static void name_add(char list[NAMES_BYTES], const char *name)
{
    static const char more[] = " and others";
    const size_t used = strlen(list), size = strlen(name);

    for (const char *at = list; size > 0 && (at = strstr(at, name)) != NULL; at++) {
        if ((at == list || at[-1] == ' ') && (at[size] == '\0' || strchr(", ", at[size]) != NULL))
            return;
    }
    if (size == 0 || strstr(list, more) != NULL)
        return;
    if (used > 0 && used + 2 + size + sizeof more > NAMES_BYTES)
        (void)snprintf(list + used, NAMES_BYTES - used, "%s", more);
    else
        (void)snprintf(list + used, NAMES_BYTES - used, "%s%s", used > 0 ? ", " : "", name);
}

/* Returns the nodes that have lost the most links in the partition of a line. */
static uint32_t cut_nodes(const struct view *view, uint32_t line)
{
    const struct band_row *const bands = view->bands.rows;
    uint32_t nodes = 0, most = 1;

    for (const struct band_row *band = bands; band < bands + view->bands.count; band++) {
        for (uint32_t id = 1; band->line == line && id < VIEW_NODES && id <= view->node_count;
             id++) {
            uint32_t count = (uint32_t)__builtin_popcount(band->cuts[id]);
            for (uint32_t other = 0; other < VIEW_NODES; other++)
                count += band->cuts[other] >> id & 1u;
            nodes = (count > most ? 0 : nodes) | (count >= most ? 1u << id : 0);
            most = count > most ? count : most;
        }
    }
    return nodes;
}

static void files_take(struct story *story, uint32_t fault, struct group *group)
{
    const uint32_t call = failed_call_find(story, fault);
    char name[SENTENCE_BYTES] = "";

    if (call != VIEW_NONE || group->kind == FAULT_KIND_ACTION) {
        struct text rest = story_read(story, call != VIEW_NONE ? call : fault).detail;
        const struct text first = text_word(&rest),
                          word = call != VIEW_NONE ? text_word(&rest) : first;
        story_add(name, "%.*s", (int)word.size, word.at);
        name_add(group->files, name);
    }
    for (uint32_t line = outcomes_find(story, fault);
         line < story->end && story_is_file_outcome(story_read(story, line)); line++) {
        name[0] = '\0';
        if (story_file_harmed(story, line, name))
            name_add(group->files, name);
    }
}

static void group_take(struct story *story, uint32_t line, struct group *group)
{
    const bool is_reset =
        line + 1 < story->end && text_is(story_read(story, line + 1).word, "reset");
    struct parts parts = story_read(story, line + is_reset);
    const uint32_t cut = cut_nodes(story->view, line);
    const char *const loses = memmem(parts.detail.at, parts.detail.size, "loses ", 6);
    const size_t rest = loses != NULL ? parts.detail.size - (size_t)(loses - parts.detail.at) : 6;
    const uint64_t connections = loses != NULL && text_is(parts.word, "network")
                                     ? text_digits(&(struct text){loses + 6, rest - 6})
                                     : 0;

    group->count += connections > 0 ? (uint32_t)connections : 1;
    group->last = line;
    group->nodes |= cut != 0 ? cut : 1u << parts.node;
    /* The line of a link names its other end too. */
    for (struct text word; (word = text_word(&parts.detail)).size > 0;) {
        char name[WORD_BYTES];
        (void)snprintf(name, sizeof name, "%.*s", (int)word.size, word.at);
        name[strcspn(name, ",")] = '\0';
        if (parts.what != WHAT_FAULT && name[0] == 'c' && isdigit((unsigned char)name[1]))
            name_add(group->clients, name);
        if (is_reset || text_is(parts.word, "network"))
            group->nodes |= 1u << text_node(word);
    }
    if (story->view->of_programs)
        files_take(story, line, group);
}

/* The power loss of the final check counts only if it has harmed a change. Returns the number of
 * groups. */
static uint32_t groups_find(const struct choice *choice, struct group groups[GROUPS_MAX])
{
    uint32_t count = 0;

    for (uint32_t line = 0; line <= choice->focus; line++) {
        const bool checks = choice->parts[line] == PART_FAULT && choice_is_check(choice, line);
        struct group fresh = {.kind = FAULT_KIND_FINAL_POWER_LOSS};
        if (checks && choice->story->view->of_programs)
            files_take(choice->story, line, &fresh);
        if (checks ? fresh.files[0] == '\0' : !choice_is_fault(choice, line))
            continue;
        if (!checks)
            fresh.kind = line_fault_kind(story_read(choice->story, line));
        if (fresh.kind == FAULT_KIND_CRASH_AT_IO)
            fresh.kind = FAULT_KIND_POWER_LOSS;
        struct group *group = groups;
        while (group < groups + count && group->kind != fresh.kind)
            group++;
        if (group == groups + GROUPS_MAX)
            continue;
        if (group == groups + count)
            groups[count++] = fresh;
        group_take(choice->story, line, group);
    }
    return count;
}

/* Adds "2 power losses (n1, n2), which lost unsynced changes of meta.dat". */
static void group_write(const struct view *view, const struct group *group, char *text)
{
    const bool loses = view->of_programs && (group->kind == FAULT_KIND_POWER_LOSS ||
                                             group->kind == FAULT_KIND_FINAL_POWER_LOSS);
    const bool acts = group->kind == FAULT_KIND_ACTION;
    const struct fault_row *const row = &fault_rows[group->kind];
    char who[SENTENCE_BYTES] = "";

    for (uint32_t id = 1; id < VIEW_NODES && !view->of_test; id++) {
        if ((group->nodes >> id & 1) != 0)
            story_add(who, ", n%u", id);
    }
    story_add(who, "%s%s", group->clients[0] != '\0' ? ", " : "", group->clients);
    roles_rename(view, who, sizeof who);
    story_add(text, "%u %s", group->count, group->count == 1 ? row->one : row->many);
    if (group->files[0] != '\0' && !loses && view->of_test)
        story_add(text, " (%s)", group->files);
    else if (group->files[0] != '\0' && !loses)
        story_add(text, acts ? " of the action %s (%s)" : " (%s on %s)", group->files,
                  who[0] != '\0' ? who + 2 : "a client");
    else if (who[0] != '\0')
        story_add(text, " (%s)", who + 2);
    if (group->files[0] != '\0' && loses)
        story_add(text, ", which lost unsynced changes of %s", group->files);
    else if (loses)
        story_add(text, ", which lost no data");
}

/* The most serious kinds come first. */
static int by_kind(const void *a, const void *b)
{
    const struct group *const one = a, *const other = b;

    return (int)one->kind - (int)other->kind;
}

static bool has_last_restart(const struct choice *choice)
{
    for (uint32_t line = 0; choice->story->view->of_programs && line <= choice->focus; line++) {
        if (line > choice->calm && text_is(story_read(choice->story, line).word, "restart"))
            return true;
    }
    return false;
}

static void faults_add(const struct choice *choice)
{
    const struct view *const view = choice->story->view;
    struct group groups[GROUPS_MAX];
    const uint32_t count = groups_find(choice, groups);
    uint32_t written = 0, late = 0;

    qsort(groups, count, sizeof groups[0], by_kind);
    char *text = lead_add(choice, count > 0 ? groups[0].last : choice->focus, "Faults: ");
    if (!view->is_minimized && (count > 1 || (count == 1 && groups[0].count > 1)))
        story_add(text, "(perhaps not all needed) ");
    for (uint32_t first = 0; written < count; written++) {
        char words[SENTENCE_BYTES] = "";
        group_write(view, &groups[written], words);
        if (written > 0 && strlen(text) + strlen(words) > SENTENCE_BYTES - MORE_BYTES) {
            if (first > 0 || !view->of_programs) /* Only their lead has space for a second line. */
                break;
            first = written;
            text = lead_add(choice, groups[first].last, "Also: ");
        }
        story_add(text, "%s%s", written > first ? "; " : "", words);
    }
    if (written < count)
        story_add(text, "; and more");
    for (uint32_t row = 0; view->of_programs && count == 0 && row < view->attempts.count; row++)
        late += has_run_out(choice, row);
    if (late > 0)
        story_add(text, "only a short time limit, which %u operation%s exceeded", late,
                  late == 1 ? "" : "s");
    else if (count == 0)
        story_add(text, has_last_restart(choice) ? "only the last restart" : "none");
}

/* Returns the last told outcome of a power loss that has harmed a change, or VIEW_NONE. */
static uint32_t loss_find(const struct choice *choice)
{
    struct story *const story = choice->story;

    for (uint32_t line = choice->focus + 1; line-- > 0;) {
        for (uint32_t at = line;
             choice->told[line] && at < story->end && story_is_file_outcome(story_read(story, at));
             at++) {
            if (view_line_at(story->view, at)->what == WHAT_FAULT)
                return line;
        }
    }
    return VIEW_NONE;
}

/* Returns the last told fault up to `end`, or else one of the lesser kinds, or VIEW_NONE. */
static uint32_t fault_find(const struct choice *choice, uint32_t end)
{
    static const enum part parts[] = {PART_FAULT, PART_STALL, PART_SMALL_FAULT, PART_PREEMPTION};

    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        for (uint32_t line = end + 1; line-- > 0;) {
            if (choice->told[line] && choice->parts[line] == parts[i] &&
                choice_is_fault(choice, line))
                return line;
        }
    }
    return VIEW_NONE;
}

/* Returns the fault that has lost data, or else the one that hits_tell has chosen, or the last.
 * What follows a stuck client's first error has not caused that. */
static uint32_t decisive_find(const struct choice *choice, uint32_t loss)
{
    const uint32_t cause =
        choice->first_error != VIEW_NONE ? fault_find(choice, choice->first_error) : VIEW_NONE;

    if (cause != VIEW_NONE)
        return cause;
    if (loss == VIEW_NONE && choice->hit != VIEW_NONE && !choice_is_check(choice, choice->fault))
        return choice->fault;
    return fault_find(choice, loss != VIEW_NONE ? loss : choice->focus);
}

static void decisive_add(const struct choice *choice, uint32_t fault)
{
    struct story *const story = choice->story;
    char label[SENTENCE_BYTES] = "", hit[SENTENCE_BYTES] = "";

    if (fault == VIEW_NONE)
        return;
    story_add(label, "Fault at %.3f ms: ", story_time(story, fault) / 1000);
    lead_quote(choice, fault, label);
    if (fault != choice->fault || trigger_find(choice, fault) != VIEW_NONE)
        return;
    line_write(choice, choice->hit, hit);
    story_add(story->lead[story->lead_count - 1].text, "; just before, %s", hit);
}

/* ---- Where to look --------------------------------------------------------------------------- */

/* Returns the first call that a told fault has made fail, or VIEW_NONE. */
static uint32_t first_failed_find(const struct choice *choice)
{
    uint32_t call = VIEW_NONE;

    for (uint32_t line = 0; line <= choice->focus && call == VIEW_NONE; line++)
        call = choice->told[line] ? failed_call_find(choice->story, line) : VIEW_NONE;
    return call;
}

/* Returns the rename, deletion or truncation with which a program answers a failed call at once. */
static uint32_t cleanup_find(const struct choice *choice, uint32_t call)
{
    for (uint32_t line = call; line <= choice->focus &&
                               story_time(choice->story, line) == story_time(choice->story, call);
         line++) {
        if (choice->told[line] && choice->parts[line] == PART_FILE_NAME)
            return line;
    }
    return VIEW_NONE;
}

/* A remark says why the call matters. It precedes the functions, which may be cut off. */
static void call_place_add(const struct choice *choice, uint32_t line, const char *remark)
{
    const struct caller caller = caller_read(choice->story, line, CALLERS_MAX);
    char *const text = lead_add(choice, line, "Look at: ");
    char step[SENTENCE_BYTES] = "";

    step_write(choice, line, step);
    story_add(text, "where %s%s%s%s", step, remark, caller.functions[0] != '\0' ? ", in " : "",
              caller.functions);
}

static void thread_places_add(const struct choice *choice, uint32_t most)
{
    char place[SENTENCE_BYTES];

    for (uint32_t line = choice->focus + 1; line-- > 0 && most > 0;) {
        if (!choice->told[line] ||
            (choice->parts[line] != PART_STALL && choice->parts[line] != PART_PREEMPTION))
            continue;
        const struct caller caller = caller_read(choice->story, line, CALLERS_MAX);
        thread_place_read(choice->story, line, place);
        story_add(lead_add(choice, line, "Look at: "),
                  "what races with a thread that is delayed in %s",
                  caller.functions[0] != '\0' ? caller.functions : place);
        most--;
    }
}

static void places_add(const struct choice *choice, uint32_t fault, uint32_t loss)
{
    struct story *const story = choice->story;
    const uint32_t first = story->lead_count;
    const bool has_hit = fault == choice->fault && choice->hit != VIEW_NONE &&
                         choice->parts[choice->hit] >= PART_FILE;
    const uint32_t failed = first_failed_find(choice);
    const uint32_t calls[] = {failed, cleanup_find(choice, failed), lost_call_find(choice, loss),
                              has_hit ? choice->hit : VIEW_NONE};
    const bool of_thread = fault != VIEW_NONE && (choice->parts[fault] == PART_STALL ||
                                                  choice->parts[fault] == PART_PREEMPTION);
    char place[SENTENCE_BYTES] = "";

    if (has_crashed(choice))
        panic_place_write(choice, place);
    if (place[0] != '\0')
        story_add(lead_add(choice, choice->panic, "Look at: "), "where it crashes, in %s", place);
    if (choice->last_step != VIEW_NONE) /* Where it waits is only the result. */
        call_place_add(choice, choice->last_step, ", and never connects again");
    const uint32_t stuck = story_stacks_place(story, place);
    if (stuck != VIEW_NONE)
        story_add(lead_add(choice, stuck, "Look at: "), "%s", place);
    if (of_thread && story->lead_count < first + PLACES_MAX)
        thread_places_add(choice, first + PLACES_MAX - story->lead_count);
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        if (calls[i] != VIEW_NONE && story->lead_count < first + PLACES_MAX &&
            story->lead[story->lead_count - 1].line != calls[i])
            call_place_add(choice, calls[i], "");
    }
    if (choice->own_step != VIEW_NONE &&
        story->lead_count <
            first + (choice->parts[choice->own_step] == PART_SOCKET ? PLACES_MAX : 1))
        call_place_add(choice, choice->own_step, choice->own_remark);
    if (choice->cut != VIEW_NONE && story->lead_count < first + PLACES_MAX)
        call_place_add(choice, choice->cut, " as it recovers");
}

/* ---- The whole ------------------------------------------------------------------------------- */

void lead_write(const struct choice *choice)
{
    const uint32_t loss = loss_find(choice), fault = decisive_find(choice, loss);

    failure_add(choice);
    faults_add(choice);
    decisive_add(choice, fault);
    lead_quote(choice, loss, "Lost: ");
    places_add(choice, fault, loss);
    lead_quote(choice, choice->warnings[0], "Unusual: ");
    lead_quote(choice, choice->warnings[1], "Unusual: ");
}

/* ---- The kernel and engines ------------------------------------------------------------------ */

/* In a plan, clocks share an offset, which is then no fault. Returns that, or 0. */
static uint64_t common_offset_find(struct story *story)
{
    uint64_t offsets[VIEW_NODES] = {0};

    for (uint32_t line = 0; line < story->end; line++) {
        if (story->steps[line].kind != STEP_CLOCK)
            continue;
        const uint64_t offset = text_detail(story_read(story, line).detail);
        for (uint32_t id = 0; id < VIEW_NODES; id++) {
            if (story->view->node_count == 1 ||
                (offsets[id] == offset && id != story_node(story, line)))
                return offset;
        }
        offsets[story_node(story, line)] = offset;
    }
    return 0;
}

static void linked_faults_find(struct choice *choice)
{
    struct story *const story = choice->story;
    const uint64_t common = common_offset_find(story);
    uint64_t implied;

    for (uint32_t line = 0; line < story->end; line++) {
        const enum view_what what = (enum view_what)view_line_at(story->view, line)->what;
        choice->calm = what == WHAT_CALM ? line : choice->calm;
        if (what != WHAT_FAULT)
            continue;
        const struct parts parts = story_read(story, line);
        if (!is_void_fault(parts) && !text_number(parts.detail, "implied", &implied) &&
            (story->steps[line].kind != STEP_CLOCK || text_detail(parts.detail) != common))
            choice->parts[line] = PART_FAULT;
    }
}

/* Says whether a sentence shows the failure: a step that a stall repeats, the event at which a
 * check has failed, or else an event that the verdict names. */
static bool shows_failure(const struct story *story, const struct sentence *sentence)
{
    const struct subject *const subject = &story->subject;
    const struct line_row *const row = view_line_at(story->view, sentence->line);
    bool is_named = false;

    if (row->what == WHAT_FAULT || row->node == 0)
        return false;
    if (story_about(story, TOPIC_STALL))
        return strstr(sentence->text, " times since ") != NULL &&
               (subject->node == 0 || subject->node == row->node);
    if (subject->at_event)
        return row->event == view_line_at(story->view, story->view->broke_line)->event;
    for (uint32_t i = 0; i < subject->events.count; i++)
        is_named |= row->event == subject->events.items[i];
    return is_named;
}

/* When replicas differ, a restore is the first thing to suspect. */
static void linked_place_add(const struct choice *choice)
{
    const struct story *const story = choice->story;
    const struct subject *const subject = &story->subject;
    uint32_t line = 0, at = story->count;

    if (story_about(story, TOPIC_RESTORE) && subject->events.count > 0) {
        while (line < story->end &&
               view_line_at(story->view, line)->event < subject->events.items[0])
            line++;
        story_add(lead_add(choice, line, "Look at: "),
                  "how n%u restores its state from a snapshot, at %.3f ms", subject->node,
                  story_time(story, line) / 1000);
        return;
    }
    while (at > 0 && !shows_failure(story, &story->sentences[at - 1]))
        at--;
    if (at-- == 0)
        return;
    const struct sentence *const sentence = &story->sentences[at];
    const char *const end = strstr(sentence->text, "; "), *const repeats =
                                                              strrchr(sentence->text, '[');
    const char *const cut = end != NULL ? end : story_about(story, TOPIC_STALL) ? repeats : NULL;
    size_t size = cut != NULL ? (size_t)(cut - sentence->text) : strlen(sentence->text);
    size -= size > 0 && sentence->text[size - 1] == ' ';
    story_add(lead_add(choice, sentence->line, "Look at: "), "%s %.3f ms, where %.*s",
              story_about(story, TOPIC_STALL) ? "the step that repeats until" : "the step at",
              story_time(story, sentence->line) / 1000, (int)size, sentence->text);
}

bool story_linked_lead(struct story *story)
{
    const struct subject *const subject = &story->subject;
    struct choice choice = {story, .parts = calloc((size_t)story->end + 1, 1),
                            .focus = story->end - (story->end > 0), .calm = VIEW_NONE};

    if (choice.parts == NULL)
        return false;
    linked_faults_find(&choice);
    story->states = story_about(story, TOPIC_STALL) ? story_verdict_summary(subject->why) : NULL;
    char *const text = lead_add(&choice, story->end, "Failure: ");
    if (!text_among(subject->property, "always crash machine")) /* These names add nothing. */
        story_add(text, "%.*s: ", (int)subject->property.size, subject->property.at);
    why_add(story, text);
    faults_add(&choice);
    linked_place_add(&choice);
    free(choice.parts);
    return true;
}
