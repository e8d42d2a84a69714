/* Finds the likely causes among the faults in a story of programs, and the events that faults have
 * hit. */
#include "sim/view/story_programs.h"

#include <string.h>

#define HITS_MAX   3u  /* For so many faults, the story tells what they hit. */
#define LOSSES_MAX 3u  /* So many power losses are told because they have harmed a file. */
#define RARE_MAX   32u /* A line that is printed more often precedes any fault. */

/* Returns the last line of a part shortly before a fault, or VIEW_NONE. Node 0 is any node. */
static uint32_t recent_find(const struct choice *choice, uint32_t fault, enum part part,
                            uint8_t node)
{
    const struct story *const story = choice->story;
    const double from = story_time(story, fault) - HIT_US;

    for (uint32_t line = fault; line-- > 0 && story_time(story, line) >= from;) {
        const uint8_t own = story_node(story, line);
        if (choice->parts[line] == part && own != 0 && (node == 0 || own == node))
            return line;
    }
    return VIEW_NONE;
}

/* Returns a line of output, or VIEW_NONE if its kind is common. */
static uint32_t if_rare(const struct view *view, uint32_t line)
{
    const struct output_row *const outputs = view->outputs.rows;
    uint32_t own = 0, count = 0;

    while (own < view->outputs.count && outputs[own].line != line)
        own++;
    for (uint32_t row = 0; own < view->outputs.count && row < view->outputs.count; row++)
        count += outputs[row].kind == outputs[own].kind;
    return count <= RARE_MAX ? line : VIEW_NONE;
}

/* A fault may follow its trigger after any delay, but before later faults. Those of one instant
 * share the first trigger. */
uint32_t trigger_find(const struct choice *choice, uint32_t fault)
{
    uint32_t found = VIEW_NONE;

    for (uint32_t line = choice_is_check(choice, fault) ? 0 : fault; line-- > 0;) {
        if (story_time(choice->story, line) < story_time(choice->story, fault) &&
            (found != VIEW_NONE || choice->parts[line] == PART_FAULT))
            break;
        /* An aim is traced with its fault, so an older one belongs to another. */
        if (choice->parts[line] == PART_TRIGGER &&
            (story_time(choice->story, fault) - story_time(choice->story, line) <= HIT_US ||
             !text_is(story_read(choice->story, line).word, "aim")))
            found = line;
    }
    return found;
}

/* The lost answers of the node come before them. */
uint32_t outcomes_find(struct story *story, uint32_t fault)
{
    uint32_t line = fault + 1;

    while (line < story->end && view_line_at(story->view, line)->what == WHAT_REPLY)
        line++;
    return line;
}

/* Writes how the call of a lost change begins: "write db offset=0 ", or "rename a to b". */
static void lost_call_read(struct parts parts, char call[SENTENCE_BYTES])
{
    (void)text_word(&parts.detail);
    for (struct text word; (word = text_word(&parts.detail)).size > 0;) {
        const bool offset = word.size > 7 && memcmp(word.at, "offset=", 7) == 0;
        if (!offset && memchr(word.at, '=', word.size) != NULL)
            break;
        if (call[0] == '\0' && text_is(word, "create"))
            word = (struct text){"open", strlen("open")};
        story_add(call, "%s%.*s%s", call[0] != '\0' ? " " : "", (int)word.size, word.at,
                  offset ? " " : "");
    }
}

uint32_t lost_call_find(const struct choice *choice, uint32_t outcomes)
{
    struct story *const story = choice->story;
    const uint32_t worst = story_file_worst(story, outcomes);
    char call[SENTENCE_BYTES] = "";

    if (worst == VIEW_NONE)
        return VIEW_NONE;
    lost_call_read(story_read(story, worst), call);
    /* A file that was written under a temporary name is found by its rename. */
    char target[SENTENCE_BYTES] = " to ";
    (void)story_file_harmed(story, worst, target);
    const size_t size = strlen(target);
    uint32_t found = VIEW_NONE, renamed = VIEW_NONE;
    for (uint32_t line = 0; line < outcomes; line++) {
        if (choice->parts[line] < PART_FILE || story_node(story, line) != story_node(story, worst))
            continue;
        const struct text detail = story_read(story, line).detail;
        if (detail.size >= strlen(call) && memcmp(detail.at, call, strlen(call)) == 0)
            found = line;
        if (detail.size >= size && memcmp(detail.at + detail.size - size, target, size) == 0)
            renamed = line;
    }
    return found != VIEW_NONE ? found : renamed;
}

/* A caller and the fate of the pages may come between them. */
uint32_t failed_call_find(struct story *story, uint32_t fault)
{
    struct parts parts = story_read(story, fault);

    if (parts.what != WHAT_FAULT ||
        !text_among(text_word(&parts.detail), "disk-write-error disk-sync-error disk-read-error "
                                              "disk-no-space open-failed allocation-failed"))
        return VIEW_NONE;
    for (uint32_t line = fault + 1;
         line < story->end && story_time(story, line) == story_time(story, fault); line++) {
        parts = story_read(story, line);
        const bool is_file = text_is(parts.word, "file");
        if (is_file && !text_among(text_word(&parts.detail), "unwritten evict"))
            return line;
        if (!is_file && !text_is(parts.word, "caller"))
            break;
    }
    return VIEW_NONE;
}

static bool harms_named_file(struct story *story, uint32_t line, const char *message)
{
    for (; line < story->end && story_is_file_outcome(story_read(story, line)); line++) {
        char path[SENTENCE_BYTES] = "";
        if (story_file_harmed(story, line, path) &&
            (story_names_file(story->subject.why, path) || story_names_file(message, path)))
            return true;
    }
    return false;
}

/* These are the last crash of the cited node, its loss of a file that the failure names, and the
 * last losses of different files. */
static void crashes_tell(struct choice *choice)
{
    struct story *const story = choice->story;
    char message[SENTENCE_BYTES] = "", files[SENTENCE_BYTES] = "";

    if (choice->panic != VIEW_NONE)
        panic_write(choice, message);
    for (uint32_t line = choice->focus + 1, own = 0, losses = 0; line-- > 0;) {
        if (choice->parts[line] != PART_FAULT || story->steps[line].kind != STEP_CRASH)
            continue;
        const uint32_t outcomes = outcomes_find(story, line),
                       worst = story_file_worst(story, outcomes);
        const bool is_own = story_node(story, line) == choice->cited;
        char file[SENTENCE_BYTES] = "";
        const bool is_new = worst != VIEW_NONE && story_file_harmed(story, worst, file) &&
                            !text_among((struct text){file, strlen(file)}, files) &&
                            losses++ < LOSSES_MAX;
        if (is_new)
            story_add(files, "%s ", file);
        if (is_own && choice->named_loss == VIEW_NONE && harms_named_file(story, outcomes, message))
            choice->named_loss = outcomes;
        if ((is_own && own++ == 0) || is_new || choice->named_loss == outcomes) {
            choice_tell(choice, line);
            choice_tell(choice, worst != VIEW_NONE ? outcomes : VIEW_NONE);
        }
    }
}

void suspects_tell(struct choice *choice)
{
    uint32_t nodes = choice->story->view->node_count == 1 ? 1u << 1 : 0;

    for (const struct span *span = choice->spans; span < choice->spans + choice->span_count; span++)
        nodes |= span->asked | 1u << span->node;
    for (uint32_t line = 0; line <= choice->focus && choice->cited_error == VIEW_NONE; line++) {
        if (choice->parts[line] == PART_FAULT && choice_cites(choice, line) &&
            (nodes >> story_node(choice->story, line) & 1) != 0 &&
            failed_call_find(choice->story, line) != VIEW_NONE)
            choice->cited_error = line;
    }
    choice_tell(choice, choice->cited_error);
    crashes_tell(choice);
}

/* Returns the next call on the file of a torn write, which shows how its node repairs that. */
static uint32_t repair_find(const struct choice *choice, uint32_t fault, uint32_t lost)
{
    struct story *const story = choice->story;
    char path[SENTENCE_BYTES] = "";
    bool torn = false;

    for (uint32_t line = outcomes_find(story, fault);
         line < story->end && story_is_file_outcome(story_read(story, line)); line++) {
        struct text detail = story_read(story, line).detail;
        torn |=
            text_among(text_word(&detail), "disk-sector-torn disk-sector-garbage disk-size-wrong");
    }
    for (uint32_t line = lost; torn && line <= choice->focus;
         line = line == lost ? fault : line + 1) {
        if (choice->parts[line] < PART_FILE || story_node(story, line) != story_node(story, fault))
            continue;
        struct text detail = story_read(story, line).detail;
        const struct text call = text_word(&detail), file = text_word(&detail);
        if (line == lost)
            story_add(path, "%.*s", (int)file.size, file.at);
        else if (text_is(file, path) && text_among(call, "write truncate rename unlink"))
            return line;
    }
    return VIEW_NONE;
}

/* A step of a protocol on any node is more telling than the writes that go on all the time. Returns
 * the event, or else the fault's trigger, or VIEW_NONE. */
static uint32_t hit_tell(struct choice *choice, uint32_t fault)
{
    const uint8_t node = story_node(choice->story, fault);
    const uint32_t lost = lost_call_find(choice, outcomes_find(choice->story, fault));
    const uint32_t trigger = trigger_find(choice, fault);
    const bool crashes = choice->story->steps[fault].kind == STEP_CRASH;
    /* No other fault comes between the steps of an update of files. */
    uint32_t hit = crashes ? recent_find(choice, fault, PART_FILE_NAME, 0) : VIEW_NONE;

    if (failed_call_find(choice->story, fault) != VIEW_NONE ||
        (lost == VIEW_NONE && choice_is_check(choice, fault)))
        return trigger;
    if (trigger != VIEW_NONE && trigger > 0 && choice->parts[trigger - 1] >= PART_FILE)
        hit = trigger - 1;
    if (hit == VIEW_NONE && lost == VIEW_NONE)
        hit = if_rare(choice->story->view, recent_find(choice, fault, PART_OUTPUT, node));
    if (hit == VIEW_NONE && lost == VIEW_NONE && crashes)
        hit = recent_find(choice, fault, PART_FILE, node);
    if (hit == VIEW_NONE)
        hit = lost;
    choice_tell(choice, lost);
    choice_tell(choice, hit);
    choice_tell(choice, repair_find(choice, fault, lost));
    return hit != VIEW_NONE ? hit : trigger;
}

/* The lead has the last fault that was aimed, or else the last that hit anything. */
void hits_tell(struct choice *choice)
{
    for (uint32_t line = choice->focus + 1, count = 0; line-- > 0 && count < HITS_MAX;) {
        if (!choice->told[line] || choice->parts[line] != PART_FAULT ||
            view_line_at(choice->story->view, line)->what != WHAT_FAULT)
            continue;
        const uint32_t left = choice->left, hit = hit_tell(choice, line);
        count += choice->left < left;
        if (hit != VIEW_NONE &&
            (choice->hit == VIEW_NONE || (trigger_find(choice, line) != VIEW_NONE &&
                                          trigger_find(choice, choice->fault) == VIEW_NONE))) {
            choice->fault = line;
            choice->hit = hit;
        }
    }
}
