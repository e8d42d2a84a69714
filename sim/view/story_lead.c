/* The first lines of a story: what went wrong, what it took, and where to look. */
#include "sim/base/fault_kinds.h"
#include "sim/view/no_return.h"
#include "sim/view/story_programs.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define GROUPS_MAX  64u
#define NAMES_BYTES 100u
#define MORE_BYTES  16u /* for the end of a list that is too long */
#define CALLERS_MAX 5u
#define PLACES_MAX  2u /* lines that say where to look */

char *lead_add(const struct choice *choice, uint32_t line, const char *label)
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

void lead_why_add(struct story *story, char *text)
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
        lead_why_add(choice->story, text);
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
    const char *restart; /* the name of the restart after the faults that they belong to, or NULL */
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

/* Every run has the final check, so its power loss counts only if it has harmed a change. The other
 * restarts after the faults always count. Returns the number of groups. */
static uint32_t groups_find(const struct choice *choice, struct group groups[GROUPS_MAX])
{
    const char *restart = NULL;
    uint32_t count = 0;

    for (uint32_t line = 0; line <= choice->focus; line++) {
        const bool checks = choice->parts[line] == PART_FAULT && choice_is_check(choice, line);
        const struct parts event = choice->parts[line] == PART_EVENT
                                       ? story_read(choice->story, line)
                                       : (struct parts){.time = 0};
        if (event.word.size > 0 && text_is(event.word, "restart"))
            restart = memmem(event.detail.at, event.detail.size, "last restart", 12) != NULL
                          ? "the last restart"
                          : "a restart after errors of the disk";
        struct group fresh = {.kind = FAULT_KIND_FINAL_POWER_LOSS,
                              .restart = checks ? restart : NULL};
        if (checks && restart == NULL && choice->story->view->of_programs)
            files_take(choice->story, line, &fresh);
        if (checks ? restart == NULL && fresh.files[0] == '\0' : !choice_is_fault(choice, line))
            continue;
        if (!checks || restart != NULL)
            fresh.kind = line_fault_kind(story_read(choice->story, line));
        if (fresh.kind == FAULT_KIND_CRASH_AT_IO)
            fresh.kind = FAULT_KIND_POWER_LOSS;
        struct group *group = groups;
        while (group < groups + count &&
               (group->kind != fresh.kind || group->restart != fresh.restart))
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
    if (group->restart != NULL)
        story_add(text, "%s, by %s%s", group->restart,
                  group->kind == FAULT_KIND_TERMINATE ? "" : "a ",
                  group->kind == FAULT_KIND_TERMINATE ? "SIGTERM" : row->one);
    else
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

/* The most serious kinds come first, and the restarts after the faults last. */
static int by_kind(const void *a, const void *b)
{
    const struct group *const one = a, *const other = b;

    if ((one->restart == NULL) != (other->restart == NULL))
        return one->restart == NULL ? -1 : 1;
    return (int)one->kind - (int)other->kind;
}

void lead_faults_add(const struct choice *choice)
{
    const struct view *const view = choice->story->view;
    struct group groups[GROUPS_MAX];
    const uint32_t count = groups_find(choice, groups);
    uint32_t written = 0, late = 0;

    qsort(groups, count, sizeof groups[0], by_kind);
    char *text = lead_add(choice, count > 0 ? groups[0].last : choice->focus, "Faults: ");
    if (!view->is_minimized &&
        (count > 1 || (count == 1 && groups[0].count > 1 && groups[0].restart == NULL)))
        story_add(text, "(perhaps not all needed) ");
    if (count == 1 && groups[0].restart != NULL)
        story_add(text, "only ");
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
        story_add(text, "none");
}

/* Returns the last told outcome of a power loss that has harmed a change, or VIEW_NONE. Node 0 is
 * any node. */
static uint32_t loss_find(const struct choice *choice, uint32_t node)
{
    struct story *const story = choice->story;

    for (uint32_t line = choice->focus + 1; line-- > 0;) {
        for (uint32_t at = line;
             choice->told[line] && at < story->end && story_is_file_outcome(story_read(story, at));
             at++) {
            if (view_line_at(story->view, at)->what == WHAT_FAULT &&
                (node == 0 || story_node(story, at) == node))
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

/* What connects faults with the failure. Each line may be VIEW_NONE. */
struct blame {
    uint32_t fault;  /* the decisive one */
    uint32_t loss;   /* the outcomes of a power loss */
    uint32_t failed; /* a call on a file that a fault has made fail */
    bool is_whole;   /* No fault of the run is there by chance. */
};

/* Returns the first call that a told fault has made fail, or VIEW_NONE. */
static uint32_t first_failed_find(const struct choice *choice)
{
    uint32_t call = VIEW_NONE;

    for (uint32_t line = 0; line <= choice->focus && call == VIEW_NONE; line++)
        call = choice->told[line] ? failed_call_find(choice->story, line) : VIEW_NONE;
    return call;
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

/* Returns the only group up to `end` that does more than change the timing, or an empty one. */
static struct group sole_group_find(const struct choice *choice, uint32_t end)
{
    struct choice before = *choice;
    struct group groups[GROUPS_MAX], sole = {.count = 0};

    before.focus = end;
    for (uint32_t i = groups_find(&before, groups); i-- > 0;) {
        if (is_timing_fault(groups[i].kind))
            continue;
        if (sole.count > 0)
            return (struct group){.count = 0};
        sole = groups[i];
    }
    return sole;
}

/* Any fault of a minimized run is needed. In another run, a fault counts only if it has no rival,
 * if its loss is needed or named by the failure, or if it has failed a cited operation's call. */
static struct blame blame_find(const struct choice *choice)
{
    struct story *const story = choice->story;
    /* A node that exits has stumbled over its own files. */
    const uint32_t own = loss_find(choice, choice->cited),
                   last = own != VIEW_NONE ? own : loss_find(choice, 0), named = choice->named_loss,
                   loss = named != VIEW_NONE ? named : last;
    struct group groups[GROUPS_MAX];
    const uint32_t count = groups_find(choice, groups);

    if (story->view->is_minimized || count == 0 || (count == 1 && groups[0].count == 1))
        return (struct blame){decisive_find(choice, loss), loss, first_failed_find(choice), true};
    const struct group sole = sole_group_find(
        choice, choice->first_error != VIEW_NONE ? choice->first_error : choice->focus);
    struct blame blame = {sole.count == 1 ? sole.last : choice->cited_error, VIEW_NONE, VIEW_NONE,
                          false};
    if (blame.fault != VIEW_NONE)
        blame.failed = failed_call_find(story, blame.fault);
    else if (sole.count > 1 && strchr(sole.files, ' ') == NULL && /* All hit one file. */
             failed_call_find(story, sole.last) != VIEW_NONE)
        blame.failed = first_failed_find(choice);
    if (loss != VIEW_NONE && (story->view->needs_losses || loss == named ||
                              (sole.count == 1 && outcomes_find(story, sole.last) == loss))) {
        blame.loss = loss;
        for (blame.fault = loss; blame.fault > 0 && choice->parts[blame.fault] != PART_FAULT;)
            blame.fault--;
    }
    if (blame.fault != VIEW_NONE && !choice_is_fault(choice, blame.fault))
        blame.fault = VIEW_NONE;
    return blame;
}

/* Says whether the node of a line starts again before the line `end`. */
static bool has_booted(const struct story *story, uint32_t line, uint32_t end)
{
    return story_after(story, line, end,
                       (struct query){STEP_BOOT, .node = story_node(story, line)}) != VIEW_NONE;
}

static void decisive_add(const struct choice *choice, uint32_t fault)
{
    struct story *const story = choice->story;
    char label[SENTENCE_BYTES] = "", hit[SENTENCE_BYTES] = "";

    /* Without the point of no return, the last of several delays may be one of a final check. */
    if (fault == VIEW_NONE ||
        (story->view->of_test && is_told_delay(choice, fault) && no_return_time(story->view) == 0 &&
         other_delay_find(choice, fault) != VIEW_NONE))
        return;
    story_add(label, "Fault at %.3f ms: ", story_time(story, fault) / 1000);
    lead_quote(choice, fault, label);
    if (fault != choice->fault || trigger_find(choice, fault) != VIEW_NONE ||
        story_time(story, fault) - story_time(story, choice->hit) > HIT_US ||
        has_booted(story, choice->hit, fault))
        return;
    line_write(choice, choice->hit, hit);
    story_add(story->lead[story->lead_count - 1].text, "; just before, %s", hit);
}

/* ---- Where to look --------------------------------------------------------------------------- */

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
    uint32_t line = choice->focus;

    while (line != VIEW_NONE && !is_told_delay(choice, line))
        line = line > 0 ? line - 1 : VIEW_NONE;
    for (; line != VIEW_NONE && most > 0; line = other_delay_find(choice, line)) {

        const struct caller caller = caller_read(choice->story, line, CALLERS_MAX);
        thread_place_read(choice->story, line, place);
        story_add(lead_add(choice, line, "Look at: "),
                  "what races with a thread that is delayed in %s",
                  caller.functions[0] != '\0' ? caller.functions : place);
        most--;
    }
}

/* The verdict has the place of a signal as " at <function>". */
static void crash_place_add(const struct choice *choice)
{
    const char *const why = choice->story->subject.why, *const site = strstr(why, " at <");
    const char *const last = strstr(why, "; its last line: ");
    char place[SENTENCE_BYTES] = "";

    if (has_crashed(choice))
        panic_place_write(choice, place);
    if (place[0] == '\0' && site != NULL && (last == NULL || site < last) &&
        text_is(choice->story->subject.property, "crash")) {
        const char *const end = strstr(site, "> after ");
        story_add(place, "%.*s",
                  (int)(end != NULL ? (size_t)(end - site - 5) : strcspn(site + 5, ">")), site + 5);
    }
    if (place[0] != '\0')
        story_add(lead_add(choice, choice->panic != VIEW_NONE ? choice->panic : choice->focus,
                           "Look at: "),
                  "where it crashes, in %s", place);
}

/* Nodes of a cluster write all the time, so a write counts only if the fault was aimed at its node.
 */
static bool hit_is_lead(const struct choice *choice, uint32_t fault)
{
    if (fault != choice->fault || choice->hit == VIEW_NONE)
        return false;
    if (choice->parts[choice->hit] != PART_FILE || choice->story->view->node_count == 1)
        return choice->parts[choice->hit] >= PART_FILE;
    const uint32_t trigger = trigger_find(choice, fault);
    struct text rest =
        trigger != VIEW_NONE ? story_read(choice->story, trigger).detail : (struct text){"", 0};
    for (struct text word; (word = text_word(&rest)).size > 0;) {
        if (text_node(word) == story_node(choice->story, choice->hit))
            return true;
    }
    return false;
}

static void places_add(const struct choice *choice, const struct blame *blame)
{
    struct story *const story = choice->story;
    const uint32_t first = story->lead_count, most = first + PLACES_MAX;
    const uint32_t fault = blame->fault, loss = blame->loss, failed = blame->failed;
    const uint32_t lost = loss != VIEW_NONE ? lost_call_find(choice, loss) : VIEW_NONE;
    const uint32_t calls[] = {
        failed, cleanup_find(choice, failed), failed != VIEW_NONE ? lost : VIEW_NONE,
        hit_is_lead(choice, fault) && choice->hit != lost ? choice->hit : VIEW_NONE};
    const bool of_thread = fault != VIEW_NONE && (choice->parts[fault] == PART_STALL ||
                                                  choice->parts[fault] == PART_PREEMPTION);
    char place[SENTENCE_BYTES];

    /* A crash is only the result of a loss, and a loss may be that of a failed call. */
    if (lost != VIEW_NONE && failed == VIEW_NONE)
        call_place_add(choice, lost,
                       has_booted(story, lost, loss)
                           ? " (not synced before its restart, nor by its recovery)"
                           : " (not synced when the power fails)");
    crash_place_add(choice);
    if (choice->last_step != VIEW_NONE) /* Where it waits is only the result. */
        call_place_add(choice, choice->last_step, ", and never connects again");
    const uint32_t error = story_stacks_error(story, place);
    if (error != VIEW_NONE)
        story_add(lead_add(choice, error, "Look at: "), "%s", place + strlen("log: "));
    const uint32_t stuck = story_stacks_place(story, place);
    if (stuck != VIEW_NONE)
        story_add(lead_add(choice, stuck, "Look at: "), "%s", place);
    if (of_thread && story->lead_count < most)
        thread_places_add(choice, most - story->lead_count);
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        if (calls[i] != VIEW_NONE && story->lead_count < most &&
            story->lead[story->lead_count - 1].line != calls[i])
            call_place_add(choice, calls[i], "");
    }
    /* A client is no suspect for the error that it gets from a failed disk. */
    const bool of_client = choice->own_step != VIEW_NONE && failed == VIEW_NONE &&
                           choice->parts[choice->own_step] == PART_SOCKET;
    if (choice->own_step != VIEW_NONE && story->lead_count < (of_client ? most : first + 1) &&
        (blame->is_whole || (of_client && choice_cites(choice, choice->own_step))))
        call_place_add(choice, choice->own_step, choice->own_remark);
    if (choice->cut != VIEW_NONE && story->lead_count < most)
        call_place_add(choice, choice->cut, " as it recovers");
}

/* ---- The whole ------------------------------------------------------------------------------- */

void lead_write(const struct choice *choice)
{
    const struct blame blame = blame_find(choice);

    failure_add(choice);
    lead_faults_add(choice);
    decisive_add(choice, blame.fault);
    lead_quote(choice, blame.loss, "Lost: ");
    places_add(choice, &blame);
    lead_quote(choice, choice->warnings[0], "Unusual: ");
    lead_quote(choice, choice->warnings[1], "Unusual: ");
}
