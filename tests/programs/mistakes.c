/* A set with several mistakes at once, for the client `workloads invoke`.
 *
 *     mistakes NODES [MISTAKE...]
 *
 * Each node keeps the elements that it was given in a journal, and tells its peers all of them.
 *
 *     expires    a start drops the records that are over an hour away from the wall clock
 *     drops      SIGTERM removes the last record
 *     ignores    a failed write of the journal is acknowledged
 *     forgets    a node that is up, but has heard no peer for a second, empties its journal
 *     flag       a failed write leaves an empty flag file, which a start refuses with two texts
 *     resets     a connection that is reset ends the node
 *     watchdog   a pause of a second ends the node
 *     unsynced   the journal is not synced */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define PORT         7000
#define NODES_MAX    3
#define CONNECTIONS  256
#define ELEMENTS     4096
#define PROBES       3000 /* the place of the values from FIRST_PROBE on */
#define FIRST_PROBE  1000000000L
#define GOSSIP_MS    100
#define SILENT_TURNS 10

struct record {
    long place, written_s, check;
};

static char present[1 + NODES_MAX][ELEMENTS]; /* The first row is the node's own. */
static char **mistakes;
static unsigned nodes, silent_turns;
static int journal;
static off_t journal_bytes;
static volatile sig_atomic_t terminated;

static bool makes(const char *mistake)
{
    char **at = mistakes;

    while (*at != NULL && strcmp(*at, mistake) != 0)
        at++;
    return *at != NULL;
}

static void require(bool holds, const char *message)
{
    if (holds)
        return;
    fprintf(stderr, "error: %s\n", message);
    exit(1);
}

static long now_ms(void)
{
    struct timespec time;

    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static void file_replace(int file, const char *from, const char *to)
{
    const int folder = open(".", O_RDONLY);

    require(fsync(file) == 0 && rename(from, to) == 0 && fsync(folder) == 0, "the disk has failed");
    close(folder);
}

static void flag_write(void)
{
    const int file = open("flag.new", O_WRONLY | O_CREAT | O_TRUNC, 0600);

    require(file >= 0 && (write(file, "x", 1) == 1 || makes("flag")), "the disk has failed");
    file_replace(file, "flag.new", "flag");
    close(file);
}

static void flag_check(void)
{
    struct stat status;

    require(stat("flag", &status) != 0 || status.st_size > 0,
            journal_bytes / (off_t)sizeof(struct record) % 2 == 0
                ? "cannot start the node: the flag file is empty"
                : "failed to open the store: bad directory: the flag file is empty");
}

/* The journal is written anew, because a failed sync may have left pages only in the cache. */
static void journal_load(void)
{
    static struct record records[ELEMENTS];
    const int old = open("journal", O_RDONLY);
    const ssize_t size = old >= 0 ? read(old, records, sizeof records) : errno == ENOENT ? 0 : -1;
    size_t kept = 0;

    require(size >= 0, "the disk has failed");
    for (size_t i = 0; i < (size_t)size / sizeof *records; i++) {
        const struct record record = records[i];
        if (record.check != ~(record.place ^ record.written_s) || record.written_s == 0 ||
            (makes("expires") && labs(time(NULL) - record.written_s) > 3600))
            continue;
        present[0][record.place] = 1;
        records[kept++] = record;
    }
    journal_bytes = (off_t)(kept * sizeof *records);
    journal = open("journal.new", O_WRONLY | O_CREAT | O_TRUNC, 0600);
    require(write(journal, records, (size_t)journal_bytes) == journal_bytes, "the disk has failed");
    file_replace(journal, "journal.new", "journal");
}

static void element_store(long place)
{
    const long now = time(NULL);
    const struct record record = {place, now, ~(place ^ now)};
    const bool wrote = pwrite(journal, &record, sizeof record, journal_bytes) == sizeof record;

    require((wrote || makes("ignores")) && (makes("unsynced") || fsync(journal) == 0),
            "the disk has failed");
    journal_bytes += wrote ? (off_t)sizeof record : 0;
    present[0][place] = 1;
    if (place % 8 == 0)
        flag_write();
}

/* A request comes in one piece. Returns false if the connection is to be closed. */
static bool request_serve(int file)
{
    char request[700] = "", answer[12 * ELEMENTS] = "{\"type\":\"ok\",\"value\":[";
    const ssize_t size = read(file, request, sizeof request - 1);

    require(size >= 0 || errno != ECONNRESET || !makes("resets"), "a client has gone away");
    if (size <= 0 || strchr(request, '\n') == NULL)
        return false;
    if (strstr(request, "\"add\"") != NULL) {
        const long value = atol(strstr(request, "\"value\":") + 8);
        element_store(value >= FIRST_PROBE ? PROBES + value - FIRST_PROBE : value);
        return write(file, "{\"type\":\"ok\"}\n", 14) > 0;
    }
    char *const first = answer + strlen(answer), *end = first;
    for (long i = 0; i < ELEMENTS; i++) {
        if (present[0][i] | present[1][i] | present[2][i] | present[3][i])
            end += sprintf(end, "%s%ld", end > first ? "," : "",
                           i >= PROBES ? FIRST_PROBE + i - PROBES : i);
    }
    strcpy(end, "]}\n");
    return write(file, answer, strlen(answer)) > 0;
}

static void gossip_send(int file, unsigned own)
{
    for (unsigned node = 1; node <= nodes; node++) {
        const struct sockaddr_in peer = {AF_INET, htons(PORT), {htonl(0x0a000000u + node)}, {0}};
        if (node != own)
            (void)sendto(file, present[0], ELEMENTS, 0, (const struct sockaddr *)&peer,
                         sizeof peer);
    }
    if (++silent_turns == SILENT_TURNS && makes("forgets")) {
        memset(present[0], 0, ELEMENTS);
        require(ftruncate(journal, journal_bytes = 0) == 0, "the disk has failed");
    }
}

static void gossip_take(int file)
{
    struct sockaddr_in peer = {.sin_port = 0};
    char told[ELEMENTS];

    if (recvfrom(file, told, sizeof told, MSG_DONTWAIT, (struct sockaddr *)&peer,
                 &(socklen_t){sizeof peer}) != ELEMENTS)
        return;
    memcpy(present[ntohl(peer.sin_addr.s_addr) & 3], told, ELEMENTS);
    silent_turns = 0;
}

static int socket_bound(int type)
{
    const struct sockaddr_in address = {AF_INET, htons(PORT), {INADDR_ANY}, {0}};
    const int file = socket(AF_INET, type, 0);

    setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(file, (const struct sockaddr *)&address, sizeof address) != 0)
        abort();
    return file;
}

static void terminate(int number)
{
    terminated = number;
}

int main(int argc, char **argv)
{
    static struct pollfd files[CONNECTIONS];
    const char *const own = getenv("OCTO_NODE");
    nfds_t used = 2;

    if (argc < 2 || own == NULL)
        return 2;
    nodes = (unsigned)atoi(argv[1]);
    mistakes = argv + 2;
    signal(SIGPIPE, SIG_IGN);
    signal(SIGTERM, terminate);
    journal_load();
    flag_check();
    files[0] = (struct pollfd){socket_bound(SOCK_STREAM), POLLIN, 0};
    files[1] = (struct pollfd){socket_bound(SOCK_DGRAM), POLLIN, 0};
    require(listen(files[0].fd, 64) == 0, "cannot listen");
    for (long due = 0; !terminated;) {
        const long before = now_ms();
        if (poll(files, used, nodes > 1 ? GOSSIP_MS : -1) < 0)
            continue;
        require(!makes("watchdog") || now_ms() - before < 1000, "the watchdog has expired");
        for (nfds_t i = used - 1; i >= 2; i--) {
            if (files[i].revents != 0 && !request_serve(files[i].fd)) {
                close(files[i].fd);
                files[i] = files[--used];
            }
        }
        if (files[0].revents != 0 && used < CONNECTIONS)
            files[used++] = (struct pollfd){accept(files[0].fd, NULL, NULL), POLLIN, 0};
        if (files[1].revents != 0)
            gossip_take(files[1].fd);
        if (nodes > 1 && now_ms() >= due) {
            gossip_send(files[1].fd, (unsigned)atoi(own));
            due = now_ms() + GOSSIP_MS;
        }
    }
    if (makes("drops") && journal_bytes > 0)
        require(ftruncate(journal, journal_bytes - (off_t)sizeof(struct record)) == 0 &&
                    fsync(journal) == 0,
                "the disk has failed");
    return 0;
}
