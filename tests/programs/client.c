/* A server of registers, and without an argument its client for `workload: register`. MISTAKE in
 * the environment names one of the ways in which the client does not recover. An operation with an
 * `id` gets a thread, and a connection from a pool. */
#include <fcntl.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define PEERS          512
#define POOL_SIZE      2
#define OWN_TIMEOUT_MS 250 /* of each exchange on a connection of the pool */
#define GREETING_KEY   99999

/* A request with a negative value is a read. The value 0 is that of an empty register. */
struct message {
    long key, value;
};

static bool makes(const char *name)
{
    return getenv("MISTAKE") != NULL && strcmp(getenv("MISTAKE"), name) == 0;
}

static int impatient(int peer)
{
    const struct timeval limit = {.tv_sec = 1};

    (void)setsockopt(peer, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    (void)setsockopt(peer, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
    return peer;
}

static bool request_serve(int peer, int file)
{
    struct message message;

    if (recv(peer, &message, sizeof message, MSG_WAITALL) != sizeof message)
        return false;
    const off_t at = message.key % 100000 * (off_t)sizeof message.value;
    if (message.value >= 0 && pwrite(file, &message.value, sizeof message.value, at) <= 0)
        exit(1);
    if (pread(file, &message.value, sizeof message.value, at) <= 0)
        message.value = 0;
    return write(peer, &message, sizeof message) == sizeof message;
}

static int serve(void)
{
    const struct sockaddr_in any = {.sin_family = AF_INET, .sin_port = htons(7000)};
    struct pollfd peers[PEERS] = {{.fd = socket(AF_INET, SOCK_STREAM, 0), .events = POLLIN}};
    const int file = open("data", O_CREAT | O_RDWR, 0644);
    int count = 1;

    (void)setsockopt(peers[0].fd, SOL_SOCKET, SO_REUSEADDR, &count, sizeof count);
    if (bind(peers[0].fd, (const struct sockaddr *)&any, sizeof any) != 0 ||
        listen(peers[0].fd, PEERS) != 0)
        return 1;
    while (poll(peers, (nfds_t)count, -1) > 0 && count < PEERS) {
        for (int i = count - 1; i > 0; i--) {
            if (peers[i].revents != 0 && !request_serve(peers[i].fd, file)) {
                (void)close(peers[i].fd);
                peers[i] = peers[--count];
            }
        }
        if (peers[0].revents != 0)
            peers[count++] =
                (struct pollfd){.fd = impatient(accept(peers[0].fd, NULL, NULL)), .events = POLLIN};
    }
    return 1;
}

static int dial(void)
{
    static struct addrinfo *address;
    const int idle = getenv("KEEP_ALIVE") != NULL ? (int)strtol(getenv("KEEP_ALIVE"), NULL, 10) : 0;

    if (address != NULL && !makes("keeps-the-address")) {
        freeaddrinfo(address);
        address = NULL;
    }
    if (address == NULL &&
        getaddrinfo("n1", "7000", &(struct addrinfo){.ai_family = AF_INET}, &address) != 0)
        return -1;
    const int peer = impatient(socket(AF_INET, SOCK_STREAM, 0));
    if (connect(peer, address->ai_addr, address->ai_addrlen) != 0) {
        (void)close(peer);
        return -1;
    }
    if (makes("has-no-timeout"))
        (void)setsockopt(peer, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){0},
                         sizeof(struct timeval));
    (void)setsockopt(peer, IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof idle);
    (void)setsockopt(peer, SOL_SOCKET, SO_KEEPALIVE, &idle, sizeof idle);
    return peer;
}

/* Follows an exchange on a connection that has brought only `got` bytes. False: it is not closed.
 */
static bool failure_follow(size_t got, bool ended, bool writes, bool broken[2])
{
    static int leaked;

    if ((makes("waits-after-the-end") && ended) ||
        (makes("waits-for-the-rest") && ended && got > 0))
        pause();
    if (makes("crashes-on-a-part") && got > 0)
        (void)raise(SIGSEGV);
    if (makes("exits"))
        exit(1);
    if (makes("never-connects-again") || (makes("leaks-its-pool") && ++leaked == 3))
        broken[0] = broken[1] = true;
    broken[writes] |= makes("loses-its-writer") && writes;
    return ended || !makes("keeps-a-late-reply");
}

static int connection = -1;

static bool exchange(struct message *message)
{
    static bool broken[2];
    static time_t answered;
    const bool writes = message->value >= 0;
    size_t got = 0;
    ssize_t last = 0;
    const time_t silence = answered != 0 ? time(NULL) - answered : 0;

    if ((makes("gives-up-after-100-s") && silence > 100) ||
        (makes("gives-up-after-10-min") && silence > 600))
        return false;
    if (broken[writes] || (connection < 0 && (connection = dial()) < 0))
        return false;
    if (write(connection, message, sizeof *message) == sizeof *message) {
        while (got < sizeof *message &&
               (last = read(connection, (char *)message + got, sizeof *message - got)) > 0)
            got += (size_t)last;
    }
    if (got == sizeof *message) {
        answered = time(NULL);
        return true;
    }
    if (failure_follow(got, last == 0, writes, broken)) {
        (void)close(connection);
        connection = -1;
    }
    return false;
}

/* Waits for the next operation. The mistake needs a connection that ends after 5 s without one. */
static void operation_await(void)
{
    struct pollfd waits[] = {{.fd = 0, .events = POLLIN}, {.fd = connection, .events = POLLIN}};

    if (makes("hangs-if-idle") && poll(waits, 2, 5000) == 0 && poll(waits, 2, -1) > 0 &&
        waits[1].revents != 0)
        pause();
}

static void answer_print(bool ok, long value, long id)
{
    char number[24] = "null";

    if (value != 0)
        (void)snprintf(number, sizeof number, "%ld", value);
    flockfile(stdout);
    printf(ok ? "{\"type\":\"ok\",\"value\":%s" : "{\"type\":\"info\",\"error\":\"%s\"",
           ok ? number : "no connection");
    printf(id != 0 ? ",\"id\":%ld}\n" : "}\n", id);
    (void)fflush(stdout);
    funlockfile(stdout);
}

/* ---- Concurrent callers ---- */

struct call {
    struct message message;
    long id, deadline_ms;
    bool is_expired;
};

struct pooled {
    int peer; /* 0: none */
    bool is_taken;
    struct message reply;
};

enum ending { ANSWERED, BROKEN, CANCELLED, TIMED_OUT };

static struct pooled pool[POOL_SIZE];
static pthread_mutex_t pool_lock = PTHREAD_MUTEX_INITIALIZER, dial_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t pool_changed = PTHREAD_COND_INITIALIZER;
static int departed; /* waiters that have given up, but are still in line */

static long now_ms(void)
{
    struct timespec time;

    (void)clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static struct pooled *pool_take(long deadline_ms)
{
    const struct timespec deadline = {deadline_ms / 1000, deadline_ms % 1000 * 1000000};
    struct pooled *own = NULL;

    (void)pthread_mutex_lock(&pool_lock);
    do {
        for (int i = 0; i < POOL_SIZE; i++)
            own = pool[i].is_taken ? own : &pool[i];
        own = own == NULL && makes("shares-a-connection") ? pool : own;
    } while (own == NULL &&
             pthread_cond_clockwait(&pool_changed, &pool_lock, CLOCK_MONOTONIC, &deadline) == 0);
    if (pool[0].is_taken != pool[1].is_taken && makes("waits-for-itself"))
        (void)pthread_mutex_lock(&pool_lock);
    if (own != NULL)
        own->is_taken = true;
    departed += own == NULL && makes("serves-a-waiter-that-has-left");
    (void)pthread_mutex_unlock(&pool_lock);
    return own;
}

static void pool_give(struct pooled *own)
{
    (void)pthread_mutex_lock(&pool_lock);
    own->is_taken = departed > 0;
    departed -= departed > 0;
    (void)pthread_cond_broadcast(&pool_changed);
    (void)pthread_mutex_unlock(&pool_lock);
}

/* Like Go's connections, it looks at its deadlines before it looks for the reply. */
static enum ending pooled_exchange(struct pooled *own, struct message request, long deadline_ms)
{
    const long timeout_ms = now_ms() + OWN_TIMEOUT_MS;
    const long limit_ms = timeout_ms < deadline_ms ? timeout_ms : deadline_ms;

    if (write(own->peer, &request, sizeof request) != sizeof request)
        return BROKEN;
    if (now_ms() >= timeout_ms && makes("locks-twice-if-late"))
        (void)pthread_mutex_lock(&pool_lock);
    for (size_t got = 0; got < sizeof own->reply;) {
        const long left_ms = limit_ms - now_ms();
        if (left_ms <= 0 || poll(&(struct pollfd){own->peer, POLLIN, 0}, 1, (int)left_ms) == 0)
            return limit_ms == timeout_ms ? TIMED_OUT : CANCELLED;
        const ssize_t last = read(own->peer, (char *)&own->reply + got, sizeof own->reply - got);
        if (last <= 0)
            return BROKEN;
        got += (size_t)last;
    }
    return ANSWERED;
}

static enum ending pooled_connect(struct pooled *own, long deadline_ms)
{
    (void)pthread_mutex_lock(&dial_lock);
    own->peer = dial();
    (void)pthread_mutex_unlock(&dial_lock);
    const enum ending ending =
        pooled_exchange(own, (struct message){GREETING_KEY, -1}, deadline_ms);
    return ending == TIMED_OUT && makes("ignores-a-late-greeting") ? ANSWERED : ending;
}

static void *call_perform(void *argument)
{
    struct call *const call = argument;
    struct pooled *own = pool_take(call->deadline_ms);

    if (call->is_expired && makes("keeps-a-slot-if-expired"))
        own = NULL;
    enum ending ending = own == NULL      ? CANCELLED
                         : own->peer == 0 ? pooled_connect(own, call->deadline_ms)
                                          : ANSWERED;

    if (ending == ANSWERED)
        ending = pooled_exchange(own, call->message, call->deadline_ms);
    if (own != NULL) {
        call->message = own->reply;
        if (ending != ANSWERED && !(ending == CANCELLED && makes("keeps-a-cancelled-connection"))) {
            (void)close(own->peer);
            own->peer = 0;
        }
        pool_give(own);
    }
    answer_print(ending == ANSWERED, call->message.value, call->id);
    free(call);
    return NULL;
}

static void call_start(struct message message, long id, long timeout_ms, bool is_expired)
{
    struct call *const call = malloc(sizeof *call);
    pthread_t thread;

    if (call == NULL)
        abort();
    *call =
        (struct call){message, id, now_ms() + (timeout_ms != 0 ? timeout_ms : 4000), is_expired};
    if (pthread_create(&thread, NULL, call_perform, call) != 0)
        abort();
    (void)pthread_detach(thread);
}

static long number_after(const char *line, const char *key)
{
    return strstr(line, key) != NULL ? strtol(strstr(line, key) + strlen(key), NULL, 10) : 0;
}

int main(int argc, char **argv)
{
    char line[256];

    (void)argv;
    (void)signal(SIGPIPE, SIG_IGN);
    if (argc > 1)
        return serve();
    while (fgets(line, sizeof line, stdin) != NULL) {
        struct message message = {number_after(line, "\"key\":"),
                                  strstr(line, "read") != NULL ? -1
                                                               : number_after(line, "\"value\":")};
        if (number_after(line, "\"id\":") != 0) {
            call_start(message, number_after(line, "\"id\":"),
                       number_after(line, "\"timeout_ms\":"),
                       strstr(line, "\"expired\":true") != NULL);
            continue;
        }
        const bool ok = exchange(&message);
        answer_print(ok, message.value, 0);
        operation_await();
    }
    return 0;
}
