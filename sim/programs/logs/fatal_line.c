#include "sim/programs/logs/fatal_line.h"

#include "common/text/text.h"
#include "sim/programs/logs/descriptions.h"

#include <ctype.h>
#include <stdio.h>

#define SERIES_NS     (100 * OCTO_MS) /* A line that follows an error so soon is its consequence, */
#define CASCADE_NS    OCTO_SECOND     /* for at most this long after the first. */
#define SHUTDOWN_NS   (5 * OCTO_SECOND)  /* A program may take this long to end. */
#define GIVEN_UP_NS   (30 * OCTO_SECOND) /* It may take this long once it has said that it does. */
#define RETRY_NS      (5 * OCTO_MS)      /* An error that recurs after this long was survived. */
#define LETTERS       "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
#define LOCATED_BYTES 8u /* A message is found in its line by so many of its bytes. */
#define RUST_PANIC    "panicked at "

static bool begins(const char *text, const char *prefix)
{
    return strncasecmp(text, prefix, strlen(prefix)) == 0;
}

/* ---- Names ----------------------------------------------------------------------------------- */

/* Each word with a digit becomes '#', so where a name is cut does not depend on its numbers. */
static void name_append(char name[FATAL_NAME_BYTES], const char *text, size_t size)
{
    size_t used = strlen(name);

    for (size_t at = 0, length; at < size && used + 1 < FATAL_NAME_BYTES; at += length) {
        length = strspn(text + at, LETTERS "0123456789");
        const bool masked = strspn(text + at, LETTERS) < length || text[at] == ';';
        if (!masked || length == 0)
            length = 1;
        name[used++] = (char)(masked ? '#' : text[at]);
    }
    name[used] = '\0';
}

/* Returns the size of a word, which includes what it has in quotes or brackets. *kept is the size
 * of its part that is no detail. Paths and settings are details too. */
static size_t word_size(const char *word, size_t *kept)
{
    static const char opening[] = "([{\"'`<", closing[] = ")]}\"''>";
    size_t size = 0;

    *kept = SIZE_MAX;
    for (; word[size] != '\0' && word[size] != ' ' && word[size] != ';'; size++) {
        const char *const opens = strchr(opening, word[size]);
        const bool apostrophe =
            word[size] == '\'' && size > 0 && isalpha((unsigned char)word[size - 1]);
        if (strchr(":,.", word[size]) != NULL && strchr(" ", word[size + 1]) != NULL)
            break;
        if (opens != NULL && !apostrophe &&
            (*opens != '<' || strchr(" =", word[size + 1]) == NULL)) {
            const char ends[] = {closing[opens - opening], *opens == '`' ? '`' : '\0', '\0'};
            *kept = octo_min_u64(*kept, size);
            size += strcspn(word + size + 1, ends);
            size += word[size + 1] != '\0';
        } else if (strchr("/\\", word[size]) != NULL ||
                   (word[size] == '=' && isalnum((unsigned char)word[0]))) {
            *kept = 0;
        }
    }
    *kept = octo_min_u64(*kept, size);
    return size;
}

/* A later clause counts if it is prose, as in "cannot start: the log has a gap", and not a value.
 * A comma may introduce a hexadecimal number that has no digit. */
static bool is_prose(const char *clause, bool after_comma)
{
    const size_t size = strspn(clause, LETTERS "'");

    return isalpha((unsigned char)*clause) && (clause[size] == ' ' || clause[size] == ':') &&
           (!after_comma || strspn(clause, "abcdef") < size);
}

/* Appends the first sentence of a message, without its details. */
static void message_append(char name[FATAL_NAME_BYTES], const char *text)
{
    const char *separator = "";
    uint32_t words = 0;
    bool counts = true;

    while (*(text += strspn(text, " ")) != '\0' && *text != ';') {
        size_t kept;
        const size_t size = word_size(text, &kept);
        if (counts && kept > 0) {
            name_append(name, separator, words++ > 0 ? strlen(separator) : 0);
            name_append(name, text, kept);
            separator = " ";
        }
        text += size;
        if (*text == '.' && strcasecmp(name, "fatal error") != 0)
            return;
        if (*text == ':' || *text == ',' || *text == '.') {
            separator = *text++ == ',' ? ", " : ": ";
            counts = words <= 1 || is_prose(text + strspn(text, " "), separator[0] == ',');
        }
    }
}

/* klog, and Rust for the error of `main`, put a whole message into quotes. */
static void message_unquote(char *text)
{
    char *const open = text + (begins(text, "Error: ") ? strlen("Error: ") : 0);
    char *const close = *open == '"' ? strchr(open + 1, '"') : NULL;

    if (close == NULL || !is_prose(open + 1, false))
        return;
    *open = ' ';
    *close = ' ';
}

size_t cargo_folder_size(const char *place)
{
    const char *const registry = strstr(place, "/registry/src/"), *const git = strstr(
                                                                      place, "/git/checkouts/");
    const char *const end = registry != NULL ? strchr(registry + strlen("/registry/src/"), '/')
                            : git != NULL    ? git + strlen("/git/checkouts")
                                             : NULL;

    return *place == '/' && end != NULL && end < place + strcspn(place, " ")
               ? (size_t)(end + 1 - place)
               : 0;
}

static void line_name(const struct log_line *line, char name[FATAL_NAME_BYTES])
{
    size_t from = 0, head = line->message;
    char message[LOG_TEXT_BYTES];

    name[0] = '\0';
    if (begins(line->text, RUST_PANIC)) { /* Its place follows or, in old releases, its message. */
        head = strlen(RUST_PANIC);
        name_append(name, line->text, head);
        from = head + cargo_folder_size(line->text + head);
        head += line->text[head] == '\'' ? 1 : strcspn(line->text + head, " ");
        head += line->text[head] == ' ';
    }
    name_append(name, line->text + from, head - from);
    (void)snprintf(message, sizeof message, "%s", line->text + head);
    message_unquote(message);
    message_append(name, message);
    if (name[0] == '\0')
        name_append(name, "#", 1);
}

void fatal_line_name(const struct fatal_line *fatal, char name[FATAL_NAME_BYTES])
{
    line_name(&fatal->line, name);
    if (fatal->function[0] == '\0')
        return;
    name_append(name, " in ", strlen(" in "));
    name_append(name, fatal->function, strlen(fatal->function));
}

static void descriptions_append(char description[FATAL_DESCRIPTION_BYTES], const char *name,
                                const char *message)
{
    if (begins(message, RUST_PANIC "'")) /* Old releases put the whole message into quotes. */
        message += strlen(RUST_PANIC "'");
    for (struct descriptions reader = {.start = message, .at = message};
         descriptions_next(&reader);) {
        char text[LOG_TEXT_BYTES], part[FATAL_NAME_BYTES] = "";
        (void)snprintf(text, sizeof text, "%.*s", (int)reader.size, reader.text);
        message_append(part, text);
        if (strpbrk(part, LETTERS) != NULL && strstr(name, part) == NULL &&
            strstr(description, part) == NULL)
            octo_append(description, FATAL_DESCRIPTION_BYTES, "%s%s",
                        description[0] != '\0' ? ": " : "", part);
    }
}

void fatal_line_describe(const struct fatal_line *fatal, char description[FATAL_DESCRIPTION_BYTES])
{
    char name[FATAL_NAME_BYTES], message[LOG_TEXT_BYTES] = "";
    size_t size = 0;

    description[0] = '\0';
    fatal_line_name(fatal, name);
    descriptions_append(description, name, fatal->whole);
    if (fatal->whole[0] != '"') /* JSON and logfmt quote a message, with any structure in it. */
        return;
    for (const char *at = fatal->line.text + fatal->line.message; *at != '\0'; at++) {
        at += at[0] == '\\' && at[1] != '\0';
        message[size++] = *at;
    }
    descriptions_append(description, name, message);
}

/* ---- Choosing the line ----------------------------------------------------------------------- */

/* PostgreSQL calls it fatal when it turns a client away. */
static bool is_routine(const char *message)
{
    return begins(message, "the database system is ") || begins(message, "terminating connection ");
}

static bool says_it_goes_on(const struct log_line *line)
{
    return line->level > LEVEL_WARNING && line->level < LEVEL_FATAL &&
           (strcasestr(line->text, "falling back to") != NULL ||
            strcasestr(line->text, "continuing without") != NULL);
}

/* A program says this after its reason, whatever that is. */
static bool is_farewell(const char *message)
{
    static const char *const starts[] = {
        "exiting",     "aborting",    "aborted", "shutting down", "shutdown complete",
        "terminating", "exit status", "bye",     "goodbye"};
    static const char *const reasons[] = {": ", ", ", " because ", " due to "};
    const char *const dash = strstr(message, " - "); /* after the name of a logger */
    bool farewell = false;

    for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++)
        farewell |= begins(message, starts[i]) || (dash != NULL && begins(dash + 3, starts[i]));
    for (size_t i = 0; farewell && i < sizeof reasons / sizeof reasons[0]; i++)
        farewell = strstr(message, reasons[i]) == NULL;
    return farewell;
}

static bool takes_over(const struct fatal_line *held, enum log_level level, octo_time_ns now)
{
    const enum log_level own = held->line.level;
    const octo_time_ns age = now - held->at;

    if (level > own || (level == own && (own < LEVEL_ERROR || held->outlived)))
        return true;
    if (held->gave_up && level < own)
        return age > GIVEN_UP_NS;
    if (level == LEVEL_INFO)
        return age > (own >= LEVEL_ERROR ? SHUTDOWN_NS : SERIES_NS);
    if (level == LEVEL_WARNING || (own == LEVEL_FATAL && level < own))
        return age > (own >= LEVEL_ERROR ? CASCADE_NS : SERIES_NS);
    return age > CASCADE_NS || now - held->series_at > SERIES_NS;
}

static bool recurs(const struct fatal_line *held, const struct log_line *line, octo_time_ns now)
{
    char before[FATAL_NAME_BYTES], name[FATAL_NAME_BYTES];

    if (line->level < LEVEL_ERROR || (!held->outlived && now - held->at < RETRY_NS))
        return false;
    line_name(&held->line, before);
    line_name(line, name);
    return strcmp(before, name) == 0;
}

/* Go prints "store/log.(*Log).append(0xc000012345)", and the place on the next line. A deferred
 * function that panics again, as that of WaitGroup.Go does, is above the first panic. */
static void go_frame_follow(struct fatal_line *fatal, const char *text)
{
    const char *const end = strrchr(text, '('), *const slash = strrchr(text, '/');

    if (begins(text, "panic(")) {
        fatal->function[0] = '\0';
    } else if (fatal->function[0] != '\0') {
        fatal->wants_frame = !begins(text, "goroutine ");
        return;
    }
    if (end == NULL || strcspn(text, " ") < (size_t)(end - text) || begins(text, "runtime.") ||
        begins(text, "panic("))
        return;
    text = slash != NULL && slash < end ? slash + 1 : text;
    (void)snprintf(fatal->function, sizeof fatal->function, "%.*s", (int)(end - text), text);
}

/* The held line lacks the fields after its message, and the end of a long one. The logger's prefix
 * stays out, because it may name a thread. */
static void whole_set(struct fatal_line *fatal, const char *text, bool continues)
{
    const char *const message = fatal->line.text + fatal->line.message;
    const char *const start =
        continues ? text : memmem(text, strlen(text), message, strnlen(message, LOCATED_BYTES));

    fatal->whole[0] = '\0';
    octo_append(fatal->whole, sizeof fatal->whole, "%s",
                start == NULL ? message : start - (start > text && start[-1] == '"'));
    fatal->has_open_fields = strchr("{(", text[strlen(text) - 1]) != NULL;
}

/* .NET indents a message below its category, and Rust's anyhow the causes of an error. Returns
 * whether the line is one of those. */
static bool cause_follow(struct fatal_line *fatal, const char *text)
{
    const size_t used = strlen(fatal->line.text);

    if (fatal->is_last && strcmp(text, "Caused by:") == 0) {
        fatal->wants_cause = true;
        return true;
    }
    fatal->wants_cause &= text[0] == ' ' && !begins(text + strspn(text, " "), "at ");
    if (!fatal->wants_cause)
        return false;
    text += strspn(text, " 0123456789:");
    (void)snprintf(fatal->line.text + used, sizeof fatal->line.text - used, ": %s", text);
    octo_append(fatal->whole, sizeof fatal->whole, ": %s", text);
    return true;
}

void fatal_line_follow(struct fatal_line *fatal, const char *text, octo_time_ns now)
{
    const bool continues = fatal->exception.continues, adjacent = fatal->is_last;
    struct log_line line;

    log_line_read(text, &line);
    if (is_routine(line.text + line.message))
        line.level = LEVEL_INFO;
    else if (says_it_goes_on(&line))
        line.level = LEVEL_WARNING;
    /* An exception that a warning mentions has been handled. */
    const bool is_exception = exception_follow(&fatal->exception, text, now) &&
                              (continues || (line.level >= LEVEL_PLAIN && text[0] != '{'));
    if (cause_follow(fatal, text))
        return;
    fatal->has_open_fields &= text[0] == ' ';
    if (fatal->has_open_fields)
        octo_append(fatal->whole, sizeof fatal->whole, " %s", text + strspn(text, " "));
    if (is_exception) {
        line.level = line.level == LEVEL_FATAL ? LEVEL_FATAL : LEVEL_ERROR;
        line.message = 0;
        (void)snprintf(line.text, sizeof line.text, "%s", fatal->exception.text);
    } else if (fatal->wants_frame) {
        go_frame_follow(fatal, text);
    }
    fatal->is_last &= begins(text, "Traceback ") || (text[0] == ' ' && !fatal->is_exception);
    const bool farewell = is_farewell(line.text + line.message);
    if (farewell && fatal_line_explains(fatal, now) &&
        fatal->line.level >= (line.level >= LEVEL_ERROR ? LEVEL_ERROR : LEVEL_WARNING)) {
        fatal->gave_up |=
            line.level >= LEVEL_ERROR && strchr(line.text + line.message, ' ') == NULL;
        return;
    }
    const bool again = recurs(fatal, &line, now);
    /* A trace belongs to the fatal line just before it. A later one comes from the shutdown. */
    const bool raised =
        is_exception && (adjacent || fatal->is_exception || fatal->line.level < LEVEL_FATAL);
    if (!raised && !again && !takes_over(fatal, line.level, now)) {
        fatal->outlived |=
            fatal->is_exception && line.level == LEVEL_INFO && !fatal->exception.in_trace;
        fatal->series_at = line.level == fatal->line.level ? now : fatal->series_at;
        return;
    }
    fatal->line = line;
    fatal->at = fatal->series_at = now;
    fatal->is_exception = is_exception;
    fatal->is_last = true;
    fatal->gave_up = false;
    fatal->outlived = again && !is_exception;
    fatal->wants_frame = begins(text, "panic: runtime error: ");
    fatal->wants_cause = begins(text, "crit: ") || begins(text, "fail: ");
    fatal->function[0] = '\0';
    whole_set(fatal, text, continues);
}

bool fatal_line_explains(const struct fatal_line *fatal, octo_time_ns now)
{
    if (fatal->line.text[0] == '\0')
        return false;
    if (fatal->line.level == LEVEL_FATAL && fatal->is_last)
        return true;
    if (fatal->gave_up)
        return now - fatal->at <= GIVEN_UP_NS;
    return now - fatal->at <= (fatal->line.level >= LEVEL_PLAIN ? SHUTDOWN_NS : SERIES_NS);
}
