/* Chooses the output that a story quotes. Each line gets points for its level, its rarity, its
 * words and its place, and the best are told. A line loses points as similar ones are told.
 *
 * A kind of line is routine if the run prints it before its first fault, or if the same plan prints
 * it without faults. Such a line is told only if it is no warning and describes a node's state. */
#include "sim/view/output.h"
#include "sim/base/texts.h"
#include "sim/view/routine.h"
#include "sim/view/story_programs.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define LAST_MAX     4u        /* last lines of the program that the verdict cites */
#define PANIC_MAX    7u        /* lines of its panic */
#define PLACES_MAX   4u        /* of those, in the lead */
#define PANIC_US     1000000.0 /* A panic begins at most so long before the last line. */
#define ORDINARY_MAX 6u        /* lines that only their rarity recommends */
#define NETWORK_MAX  2u        /* lines about connections */
#define SEQUEL_US    500000.0  /* What a node says so soon after a wrong answer may explain that. */
#define BURST_US     2000.0    /* Lines that are closer describe one step. */

#define GO_PACKAGES "bufio bytes container encoding internal io net os reflect sort strings sync"

enum points {
    POINTS_LEAST = 3, /* for a line to be told */
    POINTS_UNUSUAL = 5,
    POINTS_OTHER_NODE = 2, /* It is routine, but not on its node. */
    POINTS_WARNING = 4,
    POINTS_DATA = 5,
    POINTS_STATE = 3,
    POINTS_NETWORK = -8, /* Every fault breaks connections. */
    POINTS_CLIENT = -2,
    POINTS_SUSPECT = 2,   /* A fault has hit its node, or the verdict cites that. */
    POINTS_DURING = 3,    /* Its node works on a cited operation, or is about to be hit. */
    POINTS_START = 4,     /* It says in which state its node starts again. */
    POINTS_UNRELATED = -5 /* It follows no event of the story. */
};

struct kind {
    uint32_t hash;
    uint32_t count; /* of its lines that follow a fault */
    int topic;      /* points for its words */
    bool routine;
    uint32_t usual_on; /* the nodes that print it before the first fault, as bits */
};

struct clue {
    uint32_t line, kind, author;
    uint32_t period;  /* the latest fault or event before it, or VIEW_NONE */
    int points;       /* for its place */
    uint32_t figures; /* a hash of its first numbers; 0: it has none */
    bool warns;
};

struct clues {
    struct choice *choice;
    struct table kinds, lines;
    struct map by_hash;
    uint32_t told[VIEW_STORY_LINES], told_count; /* the other lines of the story */
    uint32_t fault;                              /* the first fault among them, or VIEW_NONE */
    uint32_t ordinary, network;                  /* So many such lines have been told. */
};

/* ---- Words ----------------------------------------------------------------------------------- */

/* Says whether a word of the text begins with one of the stems, each of which ends with a bar. */
static bool mentions(const char *text, const char *stems)
{
    for (const char *at = text; *at != '\0'; at++) {
        if (at > text && isalpha((unsigned char)at[-1]))
            continue;
        for (const char *stem = stems; *stem != '\0'; stem = strchr(stem, '|') + 1) {
            if (strncasecmp(at, stem, strcspn(stem, "|")) == 0)
                return true;
        }
    }
    return false;
}

static int topic_points(const char *text)
{
    const char *const dash = strstr(text, " - "); /* after the name of a logger */

    text = dash != NULL ? dash : text;
    if (mentions(text, "truncat|corrupt|diverg|"))
        return POINTS_DATA;
    if (mentions(text, "connect|disconnect|reconnect|socket|dial|eof|interrupt|unreachable|channel|"
                       "handshake|broken pipe|link|thread|tcp|goodbye|contact:|"))
        return POINTS_NETWORK;
    if (mentions(text, "discard|torn|conflict|overwrit|rollback|rolling back|"
                       "rolled back|rewind|full resync|full sync|missing|is lost|are "
                       "lost|was lost|data loss|stale|"
                       "skipp|duplicate|gap|inconsisten|checksum|repair|replac|"))
        return POINTS_DATA;
    if (strstr(text, " = ") == NULL && /* a setting */
        mentions(text, "leader|leading|primary|master|replica |vote|elect|term |term:|term=|epoch|"
                       "snapshot|restor|recover|replay|commit |committed|applied|member|lease|"
                       "promot|demot|compact|checkpoint|"
                       "index|empty|the log|wal |entries|"))
        return POINTS_STATE;
    return 0;
}

static uint32_t figures_of(const char *text)
{
    uint32_t hash = 0;

    for (uint32_t numbers = 0; *text != '\0' && numbers < 3; text++) {
        if (!isdigit((unsigned char)*text))
            continue;
        hash = 31 * hash + (uint8_t)*text;
        numbers += !isdigit((unsigned char)text[1]);
    }
    return hash;
}

/* These are the frames of Java, JavaScript, Python, Go, Rust, gdb and the sanitizers. */
static bool is_frame(const char *text)
{
    text += strspn(text, " ");
    const size_t digits = strspn(text, "0123456789"), word = strcspn(text, " ");
    const char *const place = strstr(text, ".go:");

    return begins_with(text, "at ") || begins_with(text, "File \"") || begins_with(text, "... ") ||
           begins_with(text, "goroutine ") || begins_with(text, "created by ") ||
           (text[0] == '#' && isdigit((unsigned char)text[1])) ||
           (digits > 0 && begins_with(text + digits, ": ") && strstr(text, "::") != NULL) ||
           (place != NULL && (text[word] == '\0' || begins_with(text + word, " +0x"))) ||
           (strcspn(text, "(") < word && text[strlen(text) - 1] == ')');
}

/* ---- Last words ------------------------------------------------------------------------------ */

static bool is_panic(const char *text, enum log_level level)
{
    return level == LEVEL_FATAL || strstr(text, "panicked at ") != NULL ||
           begins_with(text, "fatal error: ") || begins_with(text, "Exception in thread ") ||
           strstr(text, "Sanitizer: ") != NULL || strstr(text, "WARNING: DATA RACE") != NULL;
}

/* The innermost frames of a panic only raise it. */
static bool is_machinery(const char *text)
{
    return begins_with(text, "stack backtrace:") ||
           (is_frame(text) &&
            mentions(text,
                     "runtime.|runtime/|panic|goroutine |log/log.go|logger|zap|rustc/|unwind|"));
}

/* Returns false unless the cited author has printed that row of view->outputs. */
static bool cited_read(const struct choice *choice, uint32_t row, char text[OUTPUT_BYTES])
{
    const struct output_row *const outputs = choice->story->view->outputs.rows;
    const struct parts parts = story_read(choice->story, outputs[row].line);

    output_brief(parts, text);
    return outputs[row].line <= choice->focus && author_of(parts) == choice->cited;
}

/* Returns the line at which the cited author has last started. */
static uint32_t cited_start(const struct choice *choice)
{
    uint32_t line = choice->focus;

    while (line > 0 && (view_line_at(choice->story->view, line)->what != WHAT_BOOT ||
                        story_node(choice->story, line) != choice->cited))
        line--;
    return line;
}

/* Returns the row at which the last words begin to tell of a panic, or VIEW_NONE. An error that has
 * a stack trace counts as one. */
static uint32_t panic_find_head(const struct choice *choice, uint32_t end)
{
    const struct story *const story = choice->story;
    const struct output_row *const outputs = story->view->outputs.rows;
    const uint32_t start = cited_start(choice);
    const double from = story_time(story, outputs[end - 1].line) - PANIC_US;
    uint32_t error = VIEW_NONE, traced = VIEW_NONE, since = 0;
    char text[OUTPUT_BYTES];

    for (uint32_t row = 0; row < end; row++) {
        if (outputs[row].line < start || story_time(story, outputs[row].line) < from ||
            !cited_read(choice, row, text))
            continue;
        if (is_panic(text, outputs[row].level))
            return row;
        since = outputs[row].level == LEVEL_ERROR ? 0 : since + 1;
        error = since == 0 ? row : error;
        if (traced == VIEW_NONE && since <= 2 && begins_with(text, "at "))
            traced = error;
    }
    return traced;
}

/* Returns the line at which a last traceback of Python begins, or VIEW_NONE. */
static uint32_t traceback_find(const struct choice *choice, uint32_t end)
{
    const struct output_row *const outputs = choice->story->view->outputs.rows;
    const double from = story_time(choice->story, outputs[end - 1].line) - PANIC_US;
    const uint32_t start = cited_start(choice);
    char text[OUTPUT_BYTES];

    while (end-- > 0 && outputs[end].line > start &&
           story_time(choice->story, outputs[end].line) >= from) {
        if (cited_read(choice, end, text) && begins_with(text, "Traceback (most recent call"))
            return outputs[end].line;
    }
    return VIEW_NONE;
}

/* The verdict of a failed test is "NAME fails". Runners differ in all but the name's last part. */
uint32_t test_failure_find(const struct choice *choice)
{
    const struct view *const view = choice->story->view;
    const char *const why = choice->story->subject.why, *const end = strstr(why, " fails");
    char name[OUTPUT_BYTES], text[OUTPUT_BYTES];
    const char *start = end;

    if (end == NULL || choice->cited == 0 || (end[6] != ':' && end[6] != '\0') ||
        !text_is(choice->story->subject.property, "always"))
        return VIEW_NONE;
    while (start > why && start[-1] != '.' && start[-1] != ':')
        start--;
    const int size = snprintf(name, sizeof name, "%.*s", (int)(end - start), start);
    for (uint32_t row = 0; row < view->outputs.count && size > 0; row++) {
        const char *const at = cited_read(choice, row, text) ? strstr(text, name) : NULL;
        if (at != NULL && !isalnum((unsigned char)at[strlen(name)]) && at[strlen(name)] != '_' &&
            (strstr(text, "FAIL") != NULL || begins_with(text, "ERROR") ||
             begins_with(text, "not ok")))
            return ((const struct output_row *)view->outputs.rows)[row].line;
    }
    return VIEW_NONE;
}

/* Reads the next line of the panic after *row, which begins as 0. Returns false at its end. */
static bool panic_next(const struct choice *choice, uint32_t *row, char text[OUTPUT_BYTES])
{
    const struct view *const view = choice->story->view;

    while (*row < view->outputs.count) {
        const uint32_t line = ((const struct output_row *)view->outputs.rows)[*row].line;
        if (cited_read(choice, (*row)++, text) && line >= choice->panic)
            return true;
    }
    return false;
}

static bool is_exception(const char *text)
{
    return memmem(text, strcspn(text, " "), "Exception", 9) != NULL;
}

/* Rust has the message in the line after the place, and Python after all frames. Java's loggers
 * print the exception below their message. */
void panic_write(const struct choice *choice, char *text)
{
    char head[OUTPUT_BYTES], next[OUTPUT_BYTES];
    uint32_t row = 0;

    if (!panic_next(choice, &row, head))
        return;
    const bool traces = begins_with(head, "Traceback ");
    while (traces && panic_next(choice, &row, next)) {
        const size_t size = strcspn(next, " :(=");
        if (next[size] == ':' || (next[size] == '\0' && isupper((unsigned char)next[0])))
            memcpy(head, next, sizeof head);
    }
    const char *const place = strstr(head, " panicked at ");
    const bool has_next = head[0] != '\0' && panic_next(choice, &row, next);
    if (!has_next || (head[strlen(head) - 1] != ':' && !is_exception(next)))
        story_add(text, "%s", head);
    else if (head[strlen(head) - 1] != ':')
        story_add(text, "%s: %s", head, next);
    else
        story_add(text, "%.*s: %s", (int)(place != NULL ? place + 9 - head : (int)strlen(head) - 1),
                  head, next);
}

/* Writes the program's own frames of Java or Python, and returns false if there are none. Of Java's
 * chain of causes, the last with such frames counts. Python prints its innermost frame last. */
static bool own_frames_write(const struct choice *choice, char *text)
{
    char line[OUTPUT_BYTES], frame[LOG_FRAME_BYTES];

    for (uint32_t row = 0, count = 0; panic_next(choice, &row, line);) {
        const bool of_python = begins_with(line + strspn(line, " "), "File \"");
        if (log_frame_read(line, frame) && (of_python || count < PLACES_MAX)) {
            text[count == 0 ? 0 : strlen(text)] = '\0';
            story_add(text, "%s%s",
                      count == 0   ? ""
                      : count == 1 ? ", called from "
                                   : ", from ",
                      frame);
            count += !of_python;
        } else if (begins_with(line, "Caused by: ")) {
            count = 0;
        } else if (strstr(text, ".java:") != NULL && !is_frame(line)) {
            break;
        }
    }
    return text[0] != '\0';
}

void panic_place_write(const struct choice *choice, char *text)
{
    char line[OUTPUT_BYTES];
    bool skips = false; /* Go has two lines for each frame of its standard library. */

    if (own_frames_write(choice, text))
        return;
    for (uint32_t row = 0, count = 0; count < PLACES_MAX && panic_next(choice, &row, line);) {
        const char *const place = strstr(line, "panicked at "), *const crate =
                                                                    strstr(line, "/registry/src/");
        const char *const start = line + strspn(line, " ") + (begins_with(line, "at ") ? 3 : 0);
        if (place != NULL && line[strlen(line) - 1] == ':') {
            const char *const folder = crate != NULL ? strchr(crate + 14, '/') : NULL;
            const char *const file = folder != NULL ? folder + 1 : place + 12;
            story_add(text, "%.*s", (int)strlen(file) - 1, file);
            return;
        }
        const bool is_source = strstr(start, ".go:") != NULL;
        const bool is_standard =
            strstr(line, "node:") != NULL ||
            text_among((struct text){start, strcspn(start, "./")}, GO_PACKAGES);
        skips = is_source ? skips : is_standard || is_machinery(line);
        if (is_frame(line) && !skips && !is_machinery(line)) {
            const char *const arguments = strrchr(start, '(');
            story_add(text, "%s%.*s",
                      count++ == 0 ? ""
                      : is_source  ? " at "
                                   : ", called from ",
                      (int)(is_source ? strcspn(start, " ")
                            : arguments != NULL && strstr(arguments, ":") == NULL
                                ? (size_t)(arguments - start)
                                : strlen(start)),
                      start);
        }
    }
}

void last_words_tell(struct choice *choice)
{
    const struct output_row *const outputs = choice->story->view->outputs.rows;
    uint32_t end = choice->cited != 0 ? choice->story->view->outputs.count : 0;
    char text[OUTPUT_BYTES];

    while (end > 0 && !cited_read(choice, end - 1, text))
        end--;
    if (end == 0)
        return;
    const uint32_t head = panic_find_head(choice, end);
    if (head == VIEW_NONE && choice->test_fails < choice->focus) { /* Other tests may follow. */
        choice->focus = choice->test_fails;
        while (outputs[end - 1].line > choice->focus)
            end--;
    }
    choice_tell(choice, choice->test_fails);
    /* pytest marks the lines of an error, among much source code. */
    for (uint32_t row = end, count = 0; row-- > 0 && count < LAST_MAX;) {
        if (cited_read(choice, row, text) && begins_with(text, "E   ")) {
            choice_tell(choice, outputs[row].line);
            count++;
        }
    }
    for (uint32_t row = 0; row < end && choice->summary == VIEW_NONE; row++) {
        if (cited_read(choice, row, text) && begins_with(text, "====") &&
            (strstr(text, "= ERRORS =") != NULL || strstr(text, "= FAILURES =") != NULL))
            choice->summary = outputs[row].line;
    }
    choice->last_words = outputs[end - 1].line;
    for (uint32_t row = head, count = 0; row < end && count < PANIC_MAX; row++) {
        if (cited_read(choice, row, text) && (row == head || !is_machinery(text))) {
            choice_tell(choice, outputs[row].line);
            count++;
        }
    }
    choice->panic = head != VIEW_NONE ? outputs[head].line : traceback_find(choice, end);
    /* Only Python prints its innermost frame last. */
    for (uint32_t row = end, count = 0; row-- > 0 && count < LAST_MAX;) {
        if (!cited_read(choice, row, text))
            continue;
        if ((head == VIEW_NONE || !is_frame(text)) && outputs[row].line < choice->summary)
            choice_tell(choice, outputs[row].line);
        count++;
    }
}

/* ---- Points ---------------------------------------------------------------------------------- */

static struct kind *kind_of(const struct clues *clues, const struct clue *clue)
{
    return (struct kind *)clues->kinds.rows + clue->kind;
}

static uint32_t node_bit(const struct clue *clue)
{
    return clue->author < VIEW_NODES ? 1u << clue->author : 1;
}

static bool has_answered(const struct choice *choice, uint32_t author)
{
    for (uint32_t i = 0; i < choice->span_count; i++) {
        if (choice->spans[i].node == author)
            return true;
    }
    return false;
}

static int place_points(const struct clues *clues, const struct clue *clue)
{
    const struct choice *const choice = clues->choice;
    const struct story *const story = choice->story;
    bool suspect = clue->author == choice->cited, during = false, starts = false;
    const bool serves = has_answered(choice, clue->author);

    for (uint32_t i = 0; i < clues->told_count; i++) {
        const uint32_t line = clues->told[i];
        if (story_node(story, line) != clue->author)
            continue;
        const double later = story_time(story, clue->line) - story_time(story, line);
        const bool near = later > -HIT_US && later < HIT_US,
                   fault = choice->parts[line] == PART_FAULT;
        suspect |= fault;
        during |= near && (fault ? clue->line < line : choice->parts[line] >= PART_FILE);
        starts |= near && clue->line > line && view_line_at(story->view, line)->what == WHAT_BOOT;
    }
    for (uint32_t i = 0; i < choice->span_count; i++) {
        const struct span *const span = &choice->spans[i];
        during |= (span->asked & node_bit(clue)) > 1 && span->first < clue->line &&
                  clue->line < span->last;
    }
    if (clue->line > choice->focus)
        return serves ? 0 : 4 * POINTS_UNRELATED;
    const bool related = during || clues->fault == VIEW_NONE ||
                         (clue->line > clues->fault && choice->told[clue->period]);
    const int author = suspect || serves            ? POINTS_SUSPECT
                       : clue->author >= VIEW_NODES ? POINTS_CLIENT
                                                    : 0;
    return author +
           (during   ? POINTS_DURING
            : starts ? POINTS_START
                     : 0) +
           (related ? 0 : POINTS_UNRELATED);
}

static bool clue_add(struct clues *clues, struct clue clue, const char *text, bool routine)
{
    const uint32_t hash = routine_kind(text);
    uint32_t *const number = map_at(&clues->by_hash, (uint64_t)hash + 1);
    struct clue *const row = table_add(&clues->lines);

    if (number == NULL || row == NULL)
        return false;
    if (*number == VIEW_NONE) {
        struct kind *const kind = table_add(&clues->kinds);
        if (kind == NULL)
            return false;
        *kind = (struct kind){hash, .topic = topic_points(text), .routine = routine};
        *number = clues->kinds.count - 1;
    }
    *row = clue;
    row->kind = *number;
    row->figures = figures_of(text);
    kind_of(clues, row)->count += !routine;
    kind_of(clues, row)->usual_on |= routine ? node_bit(row) : 0;
    /* The exception below a warning says what that is about. */
    if (clues->lines.count > 1 && row[-1].warns && !row->warns && row[-1].author == row->author &&
        kind_of(clues, row)->topic < 0 && is_exception(text))
        kind_of(clues, row - 1)->topic = POINTS_NETWORK;
    return true;
}

/* Of stack traces, only the first frames of the cited author count. */
static bool clues_find(struct clues *clues)
{
    const struct choice *const choice = clues->choice;
    const struct view *const view = choice->story->view;
    const struct output_row *const outputs = view->outputs.rows;
    const double until = story_time(choice->story, choice->focus) + SEQUEL_US;
    uint32_t period = VIEW_NONE, row = 0;
    bool harmed = false, in_trace = false;
    char text[OUTPUT_BYTES];

    clues->fault = VIEW_NONE;
    for (uint32_t line = choice->focus + 1; line-- > 0;) {
        if (choice->told[line])
            clues->told[clues->told_count++] = line;
        if (choice->told[line] && choice->parts[line] == PART_FAULT)
            clues->fault = line;
    }
    for (uint32_t line = 0; line < choice->story->end && story_time(choice->story, line) <= until &&
                            row < view->outputs.count;
         line++) {
        harmed |= choice->parts[line] == PART_FAULT;
        if (choice->parts[line] == PART_FAULT || choice->parts[line] == PART_EVENT)
            period = line;
        if (outputs[row].line != line)
            continue;
        const struct parts parts = story_read(choice->story, line);
        const uint8_t level = outputs[row++].level;
        struct clue clue = {line, .author = author_of(parts), .period = period,
                            .warns = level != LEVEL_INFO && level != LEVEL_PLAIN};
        output_brief(parts, text);
        const bool cited = clue.author == choice->cited, frame = is_frame(text);
        const bool skipped = (cited && line >= choice->summary) ||
                             (frame && (!cited || in_trace || choice->panic != VIEW_NONE));
        in_trace = cited ? frame : in_trace;
        clue.points = place_points(clues, &clue);
        if (!skipped && !clue_add(clues, clue, text,
                                  !harmed && (clues->fault != VIEW_NONE || line < choice->serves)))
            return false;
    }
    return true;
}

static bool is_ordinary(const struct clues *clues, const struct clue *clue)
{
    const int topic = kind_of(clues, clue)->topic;

    return topic < 0 || (topic == 0 && !clue->warns);
}

static int points_of(const struct clues *clues, const struct clue *clue)
{
    const struct kind *const kind = kind_of(clues, clue);
    const int frequency =
        (31 - __builtin_clz(kind->count | 1)) / 2; /* a point for a factor of four */
    const bool elsewhere = kind->usual_on != 0 && (kind->usual_on & node_bit(clue)) == 0;
    const int novelty = !kind->routine ? POINTS_UNUSUAL : elsewhere ? POINTS_OTHER_NODE : 0;

    if (clues->choice->told[clue->line] || (kind->routine && (clue->warns || kind->topic <= 0)) ||
        (kind->topic < 0 && clues->network >= NETWORK_MAX) ||
        (is_ordinary(clues, clue) && !clue->warns && clues->ordinary >= ORDINARY_MAX))
        return 0;
    return clue->points + kind->topic + novelty + (clue->warns ? POINTS_WARNING : 0) - frequency;
}

/* A state is worth telling again for another node, or after another event. A warning is told once
 * for a node. */
static int repetition_points(const struct clues *clues, const struct clue *clue,
                             const struct clue *told)
{
    if (kind_of(clues, clue)->topic <= 0 || (clue->warns && clue->author == told->author))
        return 20;
    if (clue->author != told->author && has_answered(clues->choice, clue->author))
        return 1;
    return clue->period != told->period ? 2 : clue->author != told->author ? 5 : 8;
}

static void similar_demote(struct clues *clues, const struct clue *told)
{
    const struct story *const story = clues->choice->story;
    struct clue *const lines = clues->lines.rows;

    for (uint32_t i = 0; i < clues->lines.count; i++) {
        struct clue *const clue = &lines[i];
        const double apart = story_time(story, clue->line) - story_time(story, told->line);
        if (clue->kind == told->kind)
            clue->points -= repetition_points(clues, clue, told);
        else if (clue->author == told->author && apart > -BURST_US && apart < BURST_US &&
                 !clue->warns)
            clue->points -= clue->figures != 0 && clue->figures == told->figures ? 8 : 1;
    }
}

/* Of equals, the first is told: what follows it is more often a consequence. */
static const struct clue *clue_best(const struct clues *clues)
{
    const struct clue *const lines = clues->lines.rows, *best = NULL;
    int most = POINTS_LEAST - 1;

    for (uint32_t i = 0; i < clues->lines.count; i++) {
        const int points = points_of(clues, &lines[i]);
        if (points > most) {
            most = points;
            best = &lines[i];
        }
    }
    return best;
}

/* Only a line that would be told is looked up, which keeps the header `routine` of a plan short. */
bool clues_tell(struct choice *choice)
{
    struct clues clues = {choice, .kinds.row_bytes = sizeof(struct kind),
                          .lines.row_bytes = sizeof(struct clue)};
    const bool found = clues_find(&clues);
    const struct kind *led = NULL;

    for (const struct clue *best;
         found && choice->left > 0 && (best = clue_best(&clues)) != NULL;) {
        struct kind *const kind = kind_of(&clues, best);
        if (!kind->routine && routine_has(choice->story->view, kind->hash)) {
            kind->routine = true;
            continue;
        }
        if ((kind->topic == POINTS_DATA || (best->warns && kind->topic == 0)) && !kind->routine &&
            kind != led && best->line > choice->serves && choice->warnings[1] == VIEW_NONE) {
            choice->warnings[led != NULL] = best->line;
            led = kind;
        }
        choice_tell(choice, best->line);
        clues.ordinary += is_ordinary(&clues, best);
        clues.network += kind->topic < 0;
        similar_demote(&clues, best);
    }
    free(clues.kinds.rows);
    free(clues.lines.rows);
    free(clues.by_hash.slots);
    return found;
}
