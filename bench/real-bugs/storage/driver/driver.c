/* The crash test of a storage library: driver work|check KIND CLIENTS ADAPTER...
 *
 * `work` sends a bounded series of requests to the adapter, and prints the promises of model.h.
 * `check` reads those, and compares the store with them. KIND is `map`, `transactions` for a map
 * whose writes of several keys are atomic, or `log`, whose keys are consecutive indexes.
 *
 * The first client uses the adapter's standard input and output, the second its descriptors 3 and
 * 4, and so on. A client has one request in flight, which is a line:
 *
 *   open, close          only while no other request is in flight
 *   write KEY VALUE...   the value "-" deletes a key of a map
 *   read                 answered by "ok KEY VALUE..." with all contents, from one snapshot
 *   compact              of a map, and only from the first client
 *   front KEY, back KEY  truncate a log, so that this is its first or last entry
 *
 * The answer is "ok", "error TEXT", or "saved" if the library documents the write as durable. For
 * `compact` and `close`, "saved" covers all writes since `open`. The adapter exits at the end of
 * its input. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <unistd.h>

#include "model.h"

#ifndef STEPS
#define STEPS 50 /* for each start of the node */
#endif

#define MAP_KEYS    12
#define BATCH_KEYS  4
#define PAUSE_US    20000
#define CLIENTS_MAX 4

static struct client {
    FILE *requests, *answers;
    const char *verb; /* of the request in flight, or NULL */
    int id, began;    /* its write, or 0; its time */
} clients[CLIENTS_MAX];

static int client_count;
static bool checks, atomic, is_log;
static unsigned long long series;
static int log_first = 1, log_last;
static bool log_in_doubt;
static char first_error[400];

/* Returns the adapter's wait status. */
static int adapter_end(void)
{
    int status = 0;

    for (int i = 0; i < client_count; i++) {
        fclose(clients[i].requests);
        fclose(clients[i].answers);
    }
    wait(&status);
    return status;
}

/* The adapter ends first, so that this is the last line. */
[[noreturn]] static void fail(const char *what, const char *detail)
{
    adapter_end();
    fprintf(stderr, "error: %s%.400s\n", what, detail);
    exit(1);
}

static void adapter_start(char **command)
{
    int ends[CLIENTS_MAX][2];

    for (int i = 0; i < client_count; i++) {
        int in[2], out[2];
        if (pipe2(in, O_CLOEXEC) != 0 || pipe2(out, O_CLOEXEC) != 0)
            abort();
        clients[i] =
            (struct client){.requests = fdopen(in[1], "w"), .answers = fdopen(out[0], "r")};
        for (int side = 0; side < 2; side++) {
            const int end = side == 0 ? in[0] : out[1];
            ends[i][side] = fcntl(end, F_DUPFD_CLOEXEC, 2 * CLIENTS_MAX + 1);
            close(end);
        }
    }
    if (fork() == 0) {
        for (int i = 0; i < 2 * client_count; i++)
            dup2(ends[i / 2][i % 2], i < 2 ? i : i + 1);
        execvp(command[0], command);
        perror(command[0]);
        _exit(127);
    }
    for (int i = 0; i < 2 * client_count; i++)
        close(ends[i / 2][i % 2]);
    signal(SIGPIPE, SIG_IGN);
}

static void promise(const char *format, ...)
{
    char line[200];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    model_take(line);
    if (!checks)
        dprintf(STDOUT_FILENO, "%s\n", line);
}

/* Returns whether the lines have named the series. */
static bool promises_read(FILE *file)
{
    char *line = NULL;
    size_t capacity = 0;
    bool named = false;

    for (ssize_t size; file != NULL && (size = getline(&line, &capacity, file)) > 0;) {
        line[size - 1] = '\0';
        named |= sscanf(line, "series %llu", &series) == 1;
        model_take(line);
    }
    free(line);
    return named;
}

/* ---- Answers --------------------------------------------------------------------------------- */

static void log_bounds_learn(const char *contents)
{
    int key, used;

    log_first = 1;
    log_last = 0;
    for (; sscanf(contents, "%d %*s%n", &key, &used) == 1; contents += used) {
        log_first = log_last == 0 ? key : log_first;
        log_last = key;
    }
    log_in_doubt = false;
}

static void contents_take(char *contents, int time)
{
    if (is_log)
        log_bounds_learn(contents);
    const char *const wrong = model_judge(contents, time, atomic);
    if (wrong == NULL)
        return;
    if (!checks) /* A disk error would excuse a mere exit. */
        dprintf(STDOUT_FILENO, "octo: violated read %s\n", wrong);
    fail(wrong, "");
}

/* The work goes on after an error, and reports it by its exit at the end. Octo excuses that exit
 * only if there was a disk error. */
static void error_take(const struct client *client, const char *text)
{
    char what[32];

    snprintf(what, sizeof what, "does not %s: ", client->verb);
    if (checks || strcmp(client->verb, "open") == 0 || strcmp(client->verb, "close") == 0)
        fail(what, text);
    if (client->id != 0)
        promise("unknown %d", client->id);
    fprintf(stderr, "%s%.400s\n", what, text);
    if (first_error[0] == '\0')
        snprintf(first_error, sizeof first_error, "%s%.300s", what, text);
    log_in_doubt = is_log;
}

static void answer_take(struct client *client)
{
    static char *line;
    static size_t capacity;
    const ssize_t size = getline(&line, &capacity, client->answers);

    if (size <= 0 || line[size - 1] != '\n') {
        error_take(client, "the adapter has ended");
        fail(first_error, "");
    }
    line[size - 1] = '\0';
    const bool saved = strcmp(line, "saved") == 0;
    if (strncmp(line, "error ", 6) == 0)
        error_take(client, line + 6);
    else if (!saved && strncmp(line, "ok", 2) != 0)
        fail("the adapter's answer is malformed: ", line);
    else if (client->id != 0)
        promise("%s %d", saved ? "saved" : "applied", client->id);
    else if (saved)
        promise("saved all");
    else if (strcmp(client->verb, "read") == 0)
        contents_take(line + 2, client->began);
    client->verb = NULL;
}

static struct client *idle_client(void)
{
    for (;;) {
        struct pollfd waits[CLIENTS_MAX];
        for (int i = 0; i < client_count; i++) {
            if (clients[i].verb == NULL)
                return &clients[i];
            waits[i] = (struct pollfd){.fd = fileno(clients[i].answers), .events = POLLIN};
        }
        poll(waits, (nfds_t)client_count, -1);
        for (int i = 0; i < client_count; i++)
            if (waits[i].revents != 0)
                answer_take(&clients[i]);
    }
}

static void answers_await(void)
{
    for (int i = 0; i < client_count; i++)
        if (clients[i].verb != NULL)
            answer_take(&clients[i]);
}

/* ---- Requests -------------------------------------------------------------------------------- */

static void request_begin(struct client *client, const char *verb, int id)
{
    client->verb = verb;
    client->id = id;
    client->began = model_now() + 1;
    fputs(verb, client->requests);
}

static void request_end(struct client *client)
{
    fputc('\n', client->requests);
    fflush(client->requests);
}

static void request(struct client *client, const char *verb)
{
    request_begin(client, verb, 0);
    request_end(client);
}

static void call(const char *verb)
{
    answers_await();
    request(&clients[0], verb);
    answers_await();
}

static int write_announce(const int *keys, int count)
{
    char list[WRITE_KEYS_MAX * 12 + 1] = "";
    const int id = model_next_id();

    for (int i = 0; i < count; i++)
        sprintf(list + strlen(list), " %d", keys[i]);
    promise("begin %d%s", id, list);
    return id;
}

/* A delete is only of a key that is there, since a library need not write anything for another. */
static void write_request(struct client *client, int count)
{
    int keys[BATCH_KEYS];
    const int from = (int)draw(&series, MAP_KEYS);

    for (int i = 0; i < count; i++) {
        keys[i] = is_log ? ++log_last : 1 + (from + i) % MAP_KEYS;
        if (!is_log && model_surely_has(keys[i]) && draw(&series, 3) == 0)
            keys[i] = -keys[i];
    }
    request_begin(client, "write", write_announce(keys, count));
    for (int i = 0; i < count; i++)
        fprintf(client->requests, " %d %s", abs(keys[i]),
                keys[i] < 0 ? "-" : model_value(client->id, keys[i]));
    request_end(client);
}

static void truncate_request(struct client *client)
{
    const bool front = draw(&series, 2) == 0;
    const int most = 1 + (int)draw(&series, WRITE_KEYS_MAX);
    int keys[WRITE_KEYS_MAX], count = 0;

    while (count < most && log_first < log_last)
        keys[count++] = front ? -log_first++ : -log_last--;
    if (count == 0)
        return;
    request_begin(client, front ? "front" : "back", write_announce(keys, count));
    fprintf(client->requests, " %d", front ? log_first : log_last);
    request_end(client);
}

static void store_open(void)
{
    promise("open");
    call("open");
    call("read");
}

static void step(void)
{
    struct client *const client = idle_client();
    const unsigned percent = draw(&series, 100);

    if (log_in_doubt)
        call("read");
    if (percent < 40) {
        write_request(client, 1);
    } else if (percent < 65) {
        write_request(client, 2 + (int)draw(&series, BATCH_KEYS - 1));
    } else if (percent < 75 && is_log) {
        truncate_request(client);
    } else if (percent < 75 && client == &clients[0]) {
        request(client, "compact");
    } else if (percent < 88) {
        request(client, "read");
    } else if (percent < 94) {
        answers_await();
        usleep(PAUSE_US); /* Timers of the library get their turn. */
    } else {
        call("close");
        store_open();
    }
}

int main(int argc, char **argv)
{
    client_count = argc > 4 ? atoi(argv[3]) : 0;
    if (client_count < 1 || client_count > CLIENTS_MAX) {
        fputs("usage: driver work|check map|transactions|log CLIENTS ADAPTER...\n", stderr);
        return 2;
    }
    checks = strcmp(argv[1], "check") == 0;
    atomic = strcmp(argv[2], "transactions") == 0;
    is_log = strcmp(argv[2], "log") == 0;
    /* Under Octo, the run's seed decides the random bytes. */
    if (!promises_read(checks ? stdin : fopen("/octo/output", "re")) && !checks) {
        if (getrandom(&series, sizeof series, 0) < 0)
            abort();
        promise("series %llu", series);
    }
    series += (unsigned)model_next_id();

    adapter_start(argv + 4);
    store_open();
    for (int i = 0; i < STEPS && !checks; i++)
        step();
    call("close");
    if (first_error[0] != '\0')
        fail(first_error, "");
    if (adapter_end() != 0) {
        fputs("error: the adapter fails at its exit\n", stderr);
        return 1;
    }
    return 0;
}
