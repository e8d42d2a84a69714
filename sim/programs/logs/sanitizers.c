/* A report has a heading, stacks and a last line. Its cause is the kind of error and the innermost
 * function outside the runtimes. Most tools let the program go on, so its exit does not show it. */
#include "sim/programs/logs/sanitizers.h"

#include "sim/base/texts.h"

#include <stdio.h>
#include <string.h>

#define DIGITS    "0123456789"
#define TOOL_END  "Sanitizer: "
#define UNDEFINED ": runtime error: "

static void words_set(char words[SANITIZER_WORDS_BYTES], const char *text, size_t size)
{
    while (size > 0 && text[size - 1] == ' ')
        size--;
    (void)snprintf(words, SANITIZER_WORDS_BYTES, "%.*s",
                   (int)(size < SANITIZER_WORDS_BYTES ? size : SANITIZER_WORDS_BYTES - 1), text);
}

/* Returns where the name of the file begins in the first `size` bytes of a path. */
static const char *base_name(const char *path, size_t size)
{
    while (size > 0 && path[size - 1] != '/')
        size--;
    return path + size;
}

static void place_set(struct sanitizer_report *report, const char *path, size_t size)
{
    const char *const name = base_name(path, size);

    words_set(report->place, name, size - (size_t)(name - path));
}

/* ---- Headings -------------------------------------------------------------------------------- */

/* "==7==ERROR: AddressSanitizer: SEGV on unknown address", "WARNING: ThreadSanitizer: data race" */
static bool heading_read(struct sanitizer_report *report, const char *line)
{
    if (strcmp(line, "WARNING: DATA RACE") == 0) {
        *report = (struct sanitizer_report){
            .tool = "Go's race detector", .kind = "data race", .of_go = true};
        return true;
    }
    line += strspn(line, "=" DIGITS);
    if (!begins_with(line, "ERROR: ") && !begins_with(line, "WARNING: "))
        return false;
    const char *const tool = strchr(line, ' ') + 1, *const end = strstr(tool, TOOL_END);
    if (end == NULL || end > tool + strcspn(tool, " "))
        return false;
    const char *kind = end + strlen(TOOL_END);
    kind += begins_with(kind, "detected ") ? strlen("detected ") : 0; /* "memory leaks" */
    const char *const on = strstr(kind, " on ");
    const size_t size = strcspn(kind, "(:;");
    *report = (struct sanitizer_report){.of_go = false};
    (void)snprintf(report->tool, sizeof report->tool, "%.*s", (int)strcspn(tool, ":"), tool);
    words_set(report->kind, kind, on != NULL && on < kind + size ? (size_t)(on - kind) : size);
    return true;
}

/* UBSan needs one line: "store.c:12:5: runtime error: division by zero". It names no function. */
static bool undefined_read(struct sanitizer_report *report, const char *line,
                           char cause[SANITIZER_CAUSE_BYTES])
{
    const char *const end = strstr(line, UNDEFINED), *path_end = end;

    for (int numbers = 0; numbers < 2; numbers++) {
        const char *const number_end = path_end;
        while (path_end != NULL && path_end > line && strchr(DIGITS, path_end[-1]) != NULL)
            path_end--;
        if (path_end == number_end || path_end <= line + 1 || *--path_end != ':')
            return false;
    }
    const char *const kind = end + strlen(UNDEFINED);
    const char *const name = base_name(line, (size_t)(path_end - line));
    *report = (struct sanitizer_report){.of_go = false};
    words_set(report->kind, kind, strcspn(kind, ":;"));
    words_set(report->functions[0], name, (size_t)(path_end - name));
    place_set(report, line, (size_t)(end - line));
    (void)snprintf(cause, SANITIZER_CAUSE_BYTES, "UndefinedBehaviorSanitizer reports %s in %s",
                   report->kind, report->functions[0]);
    return true;
}

/* ---- Stacks ---------------------------------------------------------------------------------- */

static bool is_runtime(const char *function)
{
    static const char *const prefixes[] = {
        "__",    "std::",   "operator new", "operator delete", "malloc ", "calloc ",  "realloc ",
        "free ", "memcpy ", "memset ",      "strdup ",         "strlen ", "runtime.", "internal/"};
    static const char *const places[] = {"libsanitizer/", "compiler-rt/", "/sysdeps/", "san.so",
                                         "libc.so"};

    if (begins_with_any(function, prefixes, sizeof prefixes / sizeof prefixes[0]))
        return true;
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        if (strstr(function, places[i]) != NULL)
            return true;
    }
    return false;
}

/* Returns where the last word of the first `size` bytes begins. */
static size_t last_word(const char *text, size_t size)
{
    while (size > 0 && text[size - 1] != ' ')
        size--;
    return size;
}

/* "#1 0x5534 in put(int) /src/store.c:12", "#0 put /src/store.c:12 (server+0x12cf)". Without
 * symbols it is "#1 0x5534 (/bin/server+0x1534)". */
static void frame_read(struct sanitizer_report *report, const char *frame)
{
    char *const function = report->functions[report->in_second_stack];

    frame += 1 + strspn(frame + 1, DIGITS);
    frame += strspn(frame, " ");
    if (begins_with(frame, "0x")) {
        frame += strcspn(frame, " ");
        frame += begins_with(frame, " in ") ? strlen(" in ") : strspn(frame, " ");
    }
    if (function[0] != '\0' || is_runtime(frame))
        return;
    const char *const build = strstr(frame, " (BuildId: ");
    size_t size = build != NULL ? (size_t)(build - frame) : strlen(frame);
    size_t word = last_word(frame, size);
    if (word > 0 && frame[word] == '(')
        word = last_word(frame, size = word - 1);
    const bool is_place =
        word > 0 && (begins_with(frame + word, "<null>") || memchr(frame + word, '.', size - word));
    if (is_place && !report->in_second_stack && frame[word] != '<')
        place_set(report, frame + word, size - word);
    words_set(function, frame, is_place ? word : size);
}

/* Go prints "  main.put()", and then "      /src/store.go:12 +0x24". */
static void go_frame_read(struct sanitizer_report *report, const char *line)
{
    char *const function = report->functions[report->in_second_stack];
    const size_t indent = strspn(line, " "), size = strlen(line + indent);

    line += indent;
    if (indent == 2 && size > 2 && function[0] == '\0' && !is_runtime(line))
        words_set(function, line, size - strlen("()"));
    else if (indent > 2 && function[0] != '\0' && report->place[0] == '\0')
        place_set(report, line, strcspn(line, " "));
}

/* Either access of a race may come first, so their functions are sorted. */
static void cause_write(const struct sanitizer_report *report, char cause[SANITIZER_CAUSE_BYTES])
{
    const int order = strcmp(report->functions[0], report->functions[1]);
    const char *const least = report->functions[order > 0];
    const char *const most = report->functions[order <= 0];
    const bool both = least[0] != '\0' && order != 0;

    (void)snprintf(cause, SANITIZER_CAUSE_BYTES, "%s reports %s%s%s%s%s", report->tool,
                   report->kind, most[0] != '\0' ? " in " : "", both ? least : "",
                   both ? " and " : "", most);
}

bool sanitizer_follow(struct sanitizer_report *report, const char *line,
                      char cause[SANITIZER_CAUSE_BYTES])
{
    const char *const text = line + strspn(line, " ");

    if (heading_read(report, line))
        return false;
    if (report->tool[0] == '\0')
        return undefined_read(report, line, cause);
    if (begins_with(line, report->of_go ? "==================" : "SUMMARY: ")) {
        cause_write(report, cause);
        report->tool[0] = '\0';
        return true;
    }
    if (begins_with(text, "Previous "))
        report->in_second_stack = true;
    else if (report->of_go)
        go_frame_read(report, line);
    else if (text[0] == '#')
        frame_read(report, text);
    return false;
}
