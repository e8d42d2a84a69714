#include "sim/programs/logs/exceptions.h"

#include "sim/base/texts.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.$"

static bool ends(const char *word, size_t size, const char *suffix)
{
    return size >= strlen(suffix) && begins_with(word + size - strlen(suffix), suffix);
}

/* The class of a cause may have any name. */
static const char *cause_find(const char *line)
{
    if (!begins_with(line, "Caused by: "))
        return NULL;
    const char *const name = line + strlen("Caused by: ");
    const size_t size = strspn(name, NAME_LETTERS);
    const char *const dot = memrchr(name, '.', size);
    return isupper((unsigned char)*(dot != NULL ? dot + 1 : name)) &&
                   (name[size] == ':' || name[size] == '\0' || begins_with(name + size, " ["))
               ? name
               : NULL;
}

/* Java's futures and its loader of classes repeat the exception that they have caught. */
static const char *java_unwrap(const char *class)
{
    while (class != NULL && (begins_with(class, "java.util.concurrent.") ||
                             begins_with(class, "java.lang.ExceptionInInitializerError:"))) {
        const char *inner = class + strspn(class, NAME_LETTERS);
        inner += begins_with(inner, ": Exception ") ? strlen(": Exception ") : strspn(inner, ": ");
        const size_t size = strspn(inner, NAME_LETTERS);
        if (!ends(inner, size, "Exception") && !ends(inner, size, "Error"))
            break;
        class = inner;
    }
    return class;
}

/* Java, .NET, Python and Node.js print the name of a class, and then a colon or nothing. A name
 * without a package counts only at the start of a line, because loggers print "Error:" too. */
static const char *class_find(const char *line)
{
    if (cause_find(line) != NULL)
        return cause_find(line);
    for (const char *at = line; *at != '\0';) {
        const size_t size = strspn(at, NAME_LETTERS);
        if ((ends(at, size, "Exception") || ends(at, size, "Error")) &&
            (at[size] == ':' || at[size] == '\0' || begins_with(at + size, " (")) &&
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
        if (begins_with(line, starts[i]))
            return line + strspn(line, "# ");
    }
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strstr(line, words[i]) != NULL)
            return strstr(line, words[i]);
    }
    return NULL;
}

static bool is_frame(const char *line)
{
    return line[0] == ' ' || begins_with(line, "Caused by: ") ||
           begins_with(line, "note: run with ") || begins_with(line, "note: Some details ") ||
           begins_with(line, "exit status ") || begins_with(line, "Node.js v");
}

bool exception_follow(struct exception *exception, const char *line, octo_time_ns now)
{
    const size_t used = strlen(exception->text);
    const char *const panic = line[0] != ' ' ? panic_find(line) : NULL;
    const char *const found =
        line[0] != ' ' && panic == NULL ? java_unwrap(class_find(line)) : panic;

    exception->in_trace = found == NULL && used > 0 && is_frame(line);
    if (exception->continues) { /* Rust prints the message on the next line. */
        (void)snprintf(exception->text + used, sizeof exception->text - used, " %s", line);
        exception->continues = false;
        return true;
    }
    if (found == NULL)
        return false;
    (void)snprintf(exception->text, sizeof exception->text, "%s", found);
    exception->continues = panic != NULL && ends(found, strlen(found), ":");
    exception->at = now;
    return true;
}
