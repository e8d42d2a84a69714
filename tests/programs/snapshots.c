/* A set on one node, with a snapshot and a journal, for the client `workloads invoke`.
 *
 *     snapshots [MISTAKE...]
 *
 * The first five mistakes lose an acknowledged write after a restart.
 *
 *     unsynced    the journal is not synced
 *     unnamed     the folder is not synced after a new snapshot has replaced the old one
 *     hasty       the snapshot that SIGTERM saves lacks the latest element
 *     miscounted  a start drops the last record of a journal that has five
 *     expired     a start drops the journal's records that are over an hour from the wall clock
 *     fragile     a connection that is reset ends the node
 *     impatient   a pause of a second ends the node */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

constexpr int PORT = 7000;
constexpr size_t ELEMENTS = 4096;
constexpr size_t JOURNAL_RECORDS = 8;
constexpr nfds_t CONNECTIONS = 256;
constexpr int TICK_MS = 400;

struct record {
    long element, written_s, check;
};

static char **mistakes;
static long elements[ELEMENTS];
static size_t count, journaled;
static int journal;
static volatile sig_atomic_t terminated;

static bool makes(const char *mistake)
{
    char **at = mistakes;

    while (*at != nullptr && strcmp(*at, mistake) != 0)
        at++;
    return *at != nullptr;
}

static void require(bool holds, const char *message)
{
    if (holds)
        return;
    fprintf(stderr, "error: %s\n", message);
    exit(1);
}

static void disk_require(bool holds)
{
    require(holds, "the disk has failed");
}

static void folder_sync(void)
{
    const int folder = open(".", O_RDONLY);

    disk_require(fsync(folder) == 0);
    close(folder);
}

static size_t file_read(const char *name, void *items, size_t item_bytes, size_t most)
{
    const int file = open(name, O_RDONLY);
    const ssize_t size = file >= 0         ? read(file, items, item_bytes * most)
                         : errno == ENOENT ? 0
                                           : -1;

    disk_require(size >= 0);
    close(file);
    return (size_t)size / item_bytes;
}

static void element_add(long element)
{
    for (size_t i = 0; i < count; i++) {
        if (elements[i] == element)
            return;
    }
    require(count < ELEMENTS, "the set is full");
    elements[count++] = element;
}

/* Saves the first elements, and empties the journal. */
static void snapshot_save(size_t saved, bool syncs_name)
{
    const int file = open("snapshot.new", O_WRONLY | O_CREAT | O_TRUNC, 0600);
    const size_t size = saved * sizeof *elements;

    disk_require(write(file, elements, size) == (ssize_t)size && fsync(file) == 0 &&
                 rename("snapshot.new", "snapshot") == 0);
    close(file);
    if (syncs_name)
        folder_sync();
    disk_require(ftruncate(journal, 0) == 0 && fsync(journal) == 0);
    journaled = 0;
}

/* The start saves a snapshot, because a failed sync may have left records only in the cache. */
static void set_load(void)
{
    struct record records[JOURNAL_RECORDS];
    size_t found = file_read("journal", records, sizeof *records, JOURNAL_RECORDS);

    count = file_read("snapshot", elements, sizeof *elements, ELEMENTS);
    if (found == 5 && makes("miscounted"))
        found--;
    for (const struct record *at = records; at < records + found; at++) {
        if (at->check == ~(at->element ^ at->written_s) && at->written_s != 0 &&
            (!makes("expired") || labs(time(nullptr) - at->written_s) <= 3600))
            element_add(at->element);
    }
    journal = open("journal", O_WRONLY | O_CREAT, 0600);
    snapshot_save(count, true);
}

static void element_store(long element)
{
    const long now = time(nullptr);
    const struct record record = {element, now, ~(element ^ now)};

    disk_require(pwrite(journal, &record, sizeof record, (off_t)(journaled * sizeof record)) ==
                     sizeof record &&
                 (makes("unsynced") || fsync(journal) == 0));
    element_add(element);
    if (++journaled == JOURNAL_RECORDS)
        snapshot_save(count, !makes("unnamed"));
}

/* A request comes in one piece. Returns false if the connection is to be closed. */
static bool request_serve(int file)
{
    static char answer[24 * ELEMENTS];
    char request[700] = "", *end = answer;
    const ssize_t size = read(file, request, sizeof request - 1);
    const char *const value = strstr(request, "\"value\":");

    require(size >= 0 || errno != ECONNRESET || !makes("fragile"), "a client has gone away");
    if (size <= 0 || strchr(request, '\n') == nullptr)
        return false;
    if (strstr(request, "\"add\"") != nullptr && value != nullptr) {
        element_store(strtol(value + strlen("\"value\":"), nullptr, 10));
        end = stpcpy(end, "{\"type\":\"ok\"}\n");
    } else {
        end = stpcpy(end, "{\"type\":\"ok\",\"value\":[");
        for (size_t i = 0; i < count; i++)
            end += sprintf(end, "%s%ld", i > 0 ? "," : "", elements[i]);
        end = stpcpy(end, "]}\n");
    }
    return write(file, answer, (size_t)(end - answer)) > 0;
}

static long now_ms(void)
{
    struct timespec time;

    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static void terminate(int number)
{
    terminated = number;
}

int main(int, char **argv)
{
    static struct pollfd files[CONNECTIONS];
    const struct sockaddr_in address = {AF_INET, htons(PORT), {INADDR_ANY}, {0}};
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    nfds_t used = 1;

    mistakes = argv + 1;
    signal(SIGPIPE, SIG_IGN);
    signal(SIGTERM, terminate);
    set_load();
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    require(bind(listener, (const struct sockaddr *)&address, sizeof address) == 0 &&
                listen(listener, 64) == 0,
            "cannot listen");
    files[0] = (struct pollfd){listener, POLLIN, 0};
    while (!terminated) {
        const long before = now_ms();
        if (poll(files, used, TICK_MS) < 0)
            continue;
        require(!makes("impatient") || now_ms() - before < 1000, "the lease has expired");
        for (nfds_t i = used - 1; i >= 1; i--) {
            if (files[i].revents != 0 && !request_serve(files[i].fd)) {
                close(files[i].fd);
                files[i] = files[--used];
            }
        }
        if (files[0].revents != 0 && used < CONNECTIONS)
            files[used++] = (struct pollfd){accept(listener, nullptr, nullptr), POLLIN, 0};
    }
    snapshot_save(count - (journaled > 0 && makes("hasty")), true);
    return 0;
}
