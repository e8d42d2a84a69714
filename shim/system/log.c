#include "shim/system/log.h"

#include "common/json/json.h"

#include <poll.h>
#include <stdarg.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#define LINE_BYTES     2048u /* below PIPE_BUF, so a line is written atomically */
#define WORDS_BYTES    1920u /* the rest of a line is for time, level and event */
#define LEFT_OUT_BYTES 32u
#define KINDS          64u
#define BURST          10u
#define WINDOW_S       10

/* All nodes of the process share these settings. */
static _Atomic enum octo_shim_level level_now = OCTO_SHIM_INFO;
static atomic_bool json_now;

/* How often each `what` was logged recently. Two that hash to the same slot share its count. */
static struct {
    const char *what;
    time_t since;
    uint32_t lines, left_out;
} kinds[KINDS];
static pthread_mutex_t kinds_lock = PTHREAD_MUTEX_INITIALIZER;

void octo_log_level(enum octo_shim_level level)
{
    level_now = level;
}

void octo_log_json(bool json)
{
    json_now = json;
}

bool octo_logged(enum octo_shim_level level)
{
    return level <= level_now;
}

static const char *level_text(enum octo_shim_level level)
{
    switch (level) {
    case OCTO_SHIM_ERROR:
        return "error";
    case OCTO_SHIM_WARNING:
        return "warning";
    case OCTO_SHIM_INFO:
        return "info";
    case OCTO_SHIM_DEBUG:
        return "debug";
    }
    return "?";
}

/* Returns true if a line may be written. *left_out is the number that were suppressed before it. */
static bool may_locked(const char *what, time_t now, uint32_t *left_out)
{
    const uint64_t hash = octo_hash(what, strlen(what), 0);
    const uint32_t at = (uint32_t)(hash % KINDS);

    *left_out = 0;
    if (kinds[at].what == NULL || now >= kinds[at].since + WINDOW_S || now < kinds[at].since) {
        *left_out = kinds[at].left_out;
        kinds[at].what = what;
        kinds[at].since = now;
        kinds[at].lines = 0;
        kinds[at].left_out = 0;
    }
    if (kinds[at].lines++ < BURST)
        return true;
    kinds[at].left_out++;
    return false;
}

static bool may(const char *what, time_t now, uint32_t *left_out)
{
    pthread_mutex_lock(&kinds_lock);
    const bool allowed = may_locked(what, now, left_out);
    pthread_mutex_unlock(&kinds_lock);
    return allowed;
}

static void put(const char *line, size_t size)
{
    struct pollfd error = {.fd = STDERR_FILENO, .events = POLLOUT};

    /* A pipe without a reader must not stop the node. */
    if (poll(&error, 1, 0) == 1 && (error.revents & POLLOUT) != 0) {
        const ssize_t written = write(STDERR_FILENO, line, size);
        (void)written;
    }
}

/* ---- JSON ------------------------------------------------------------------------------------ */

struct json_line {
    size_t size; /* It exceeds the capacity if something did not fit. */
    char text[LINE_BYTES];
};

static void json_put(void *sink, const char *bytes, size_t size)
{
    struct json_line *line = sink;

    if (line->size + size <= sizeof line->text)
        memcpy(line->text + line->size, bytes, size);
    line->size += size;
}

/* Writes the value at `at`, and returns what follows it. */
static const char *json_value(struct octo_json *object, const char *key, const char *at)
{
    const bool quoted = *at == '"';
    const size_t size = quoted ? strcspn(++at, "\"") : strcspn(at, " ");

    if (!quoted && size != 0 && size <= 15 && strspn(at, "0123456789") == size &&
        (*at != '0' || size == 1))
        octo_json_format(object, key, "%.*s", (int)size, at);
    else
        octo_json_slice(object, key, at, size);
    return at + size + (at[size] == '"');
}

/* Each word key=value becomes a member, unless it does not fit. */
static void put_json(const char *time, enum octo_shim_level level, const char *what,
                     const char *words)
{
    struct json_line line = {.size = 0};
    struct octo_json object = {.put = json_put, .sink = &line, .escapes = OCTO_JSON_HEX_INPUT};
    char key[WORDS_BYTES];

    octo_json_text(&object, "time", time);
    octo_json_text(&object, "level", level_text(level));
    octo_json_text(&object, "event", what);
    for (const char *at = words; *at != '\0';) {
        const size_t size = strcspn(at, "= ");
        const size_t before = line.size;
        (void)snprintf(key, sizeof key, "%.*s", (int)size, at);
        at = at[size] == '=' ? json_value(&object, key, at + size + 1)
                             : at + size + (at[size] == ' ');
        if (line.size + strlen("}\n") > sizeof line.text)
            line.size = before;
    }
    octo_json_line(&object);
    put(line.text, line.size);
}

/* ---- octo_log -------------------------------------------------------------------------------- */

static void put_text(const char *time, enum octo_shim_level level, const char *what,
                     const char *words)
{
    char line[LINE_BYTES];
    const int size =
        snprintf(line, sizeof line, "%s %s %s %s\n", time, level_text(level), what, words);

    octo_assert(size > 0 && (size_t)size < sizeof line);
    put(line, (size_t)size);
}

void octo_log(enum octo_shim_level level, const char *what, const char *format, ...)
{
    char words[WORDS_BYTES];
    char time[32];
    struct timespec now;
    struct tm utc;
    uint32_t left_out;
    va_list arguments;

    clock_gettime(CLOCK_REALTIME, &now);
    if (!octo_logged(level) || !may(what, now.tv_sec, &left_out))
        return;
    gmtime_r(&now.tv_sec, &utc);
    const size_t seconds = strftime(time, sizeof time, "%Y-%m-%dT%H:%M:%S", &utc);
    (void)snprintf(time + seconds, sizeof time - seconds, ".%03ldZ", now.tv_nsec / 1000000);
    va_start(arguments, format);
    const int size = vsnprintf(words, sizeof words, format, arguments);
    va_end(arguments);
    if (left_out > 0) {
        const size_t at =
            octo_min_u64((uint64_t)(size < 0 ? 0 : size), sizeof words - LEFT_OUT_BYTES);
        (void)snprintf(words + at, sizeof words - at, " left-out=%u", left_out);
    }
    (json_now ? put_json : put_text)(time, level, what, words);
}
