#include "sim/programs/logs/exceptions.h"

#include <stdio.h>
#include <string.h>

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.$"
#define SERIES_NS    (100 * OCTO_MS) /* An error that follows another so soon is its consequence. */

static bool begins(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool ends(const char *word, size_t size, const char *suffix)
{
    return size >= strlen(suffix) && begins(word + size - strlen(suffix), suffix);
}

/* Java, .NET, Python and Node.js print the name of a class, and then a colon or nothing. A name
 * without a package counts only at the start of a line, because loggers print "Error:" too. */
static const char *class_find(const char *line)
{
    for (const char *at = line; *at != '\0';) {
        const size_t size = strspn(at, NAME_LETTERS);
        if ((ends(at, size, "Exception") || ends(at, size, "Error")) &&
            (at[size] == ':' || at[size] == '\0' || begins(at + size, " (")) &&
            (at == line || memchr(at, '.', size) != NULL))
            return at;
        at += size > 0 ? size : 1;
    }
    return NULL;
}

/* These are the words of Go, Rust, the JVM's own crashes and PostgreSQL. */
const char *panic_find(const char *line)
{
    static const char *const starts[] = {"panic: ", "fatal error: ", "#  SIG", "#  Internal Error"};
    static const char *const words[] = {"panicked at ", "PANIC: "};

    for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++) {
        if (begins(line, starts[i]))
            return line + strspn(line, "# ");
    }
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strstr(line, words[i]) != NULL)
            return strstr(line, words[i]);
    }
    return NULL;
}

/* The name of a panic is its message up to the details, which follow a colon or a bracket. */
static size_t panic_name_size(const char *text)
{
    const size_t word = strcspn(text, ":;([");

    return text[word] == ':' ? word + 1 + strcspn(text + word + 1, ":;([") : word;
}

/* Returns the size of the words before the first detail, such as a path, a quotation or a second
 * clause. They may begin with the name of a class or a component, and its colon. */
static size_t message_size(const char *text)
{
    size_t size = strspn(text, NAME_LETTERS);

    for (size += text[size] == ':'; strchr(":;,=([{</\"`", text[size]) == NULL; size++) {
        if (begins(text + size, ". ") || begins(text + size, " '") || begins(text + size, " ."))
            break;
    }
    return size;
}

static void name_set(struct exception *exception, size_t size)
{
    while (size > 1 && strchr(" :.", exception->text[size - 1]) != NULL)
        size--;
    exception->name_size = (int)size;
}

static bool is_frame(const char *line)
{
    return line[0] == ' ' || begins(line, "Caused by: ") || begins(line, "note: run with ") ||
           begins(line, "note: Some details ") || begins(line, "exit status ") ||
           begins(line, "Node.js v");
}

bool exception_follow(struct exception *exception, const char *line, octo_time_ns now)
{
    const size_t used = strlen(exception->text);
    const char *const panic = line[0] != ' ' ? panic_find(line) : NULL;
    const char *const found = line[0] != ' ' && panic == NULL ? class_find(line) : panic;

    exception->in_trace = found == NULL && used > 0 && is_frame(line);
    if (exception->continues) { /* Rust prints the message on the next line. */
        (void)snprintf(exception->text + used, sizeof exception->text - used, " %s", line);
        exception->continues = false;
        return true;
    }
    if (found == NULL)
        return false;
    (void)snprintf(exception->text, sizeof exception->text, "%s", found);
    name_set(exception, (panic != NULL ? panic_name_size : message_size)(exception->text));
    exception->continues = panic != NULL && ends(found, strlen(found), ":");
    exception->at = now;
    return true;
}

void logged_error_follow(struct exception *error, const char *line, octo_time_ns now)
{
    static const char *const levels[] = {"[ERROR] ", "[FATAL] ", "[ERR] ", "[FTL] ", "FATAL: "};

    for (size_t i = 0; i < sizeof levels / sizeof levels[0]; i++) {
        const char *const found = strstr(line, levels[i]);
        if (found == NULL)
            continue;
        if (error->text[0] == '\0' || now > error->at + SERIES_NS) {
            (void)snprintf(error->text, sizeof error->text, "%s", found);
            name_set(error, strlen(levels[i]) + message_size(error->text + strlen(levels[i])));
        }
        error->at = now;
        return;
    }
}
