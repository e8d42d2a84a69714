/* A key-value store with an adapter for `workload: store`: a log of records with checksums, which
 * is written anew when it is opened or compacted. MISTAKE in the environment names one of its
 * mistakes. With THREADS, four callers share it. */
#include <ctype.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define KEYS    10000 /* The long ones are in the upper half. */
#define CALLERS 4

struct head {
    uint32_t size, sum;
};

static const char *mistake = "";
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* of all that follows */
static char *names[KEYS], *values[KEYS], *former[KEYS];
static long key_count, change_count;
static volatile sig_atomic_t is_compacting;
static int log_file = -1;
static bool failed;
static off_t synced_size; /* of the log */

static bool makes(const char *name)
{
    return strcmp(mistake, name) == 0;
}

static uint32_t sum_of(const char *bytes, size_t size)
{
    uint32_t sum = 2166136261u;

    for (size_t i = 0; i < size; i++)
        sum = (sum ^ (uint8_t)bytes[i]) * 16777619u;
    return sum;
}

/* Returns the next "kN" or "kk...N" of a text, or NULL. Its value follows, as a string or null. */
static const char *change_next(const char *text, long *key, const char **value, size_t *size)
{
    char *end;

    for (; (text = strstr(text, "\"k")) != NULL; text += 2) {
        const size_t letters = strspn(text + 1, "k");
        if (!isdigit((uint8_t)text[1 + letters]))
            continue;
        *key = strtol(text + 1 + letters, &end, 10) % (KEYS / 2) + (letters > 1 ? KEYS / 2 : 0);
        if (letters > 255 && makes("cuts-long-keys"))
            *key = KEYS / 2;
        if (names[*key] == NULL)
            names[*key] = strndup(text + 1, (size_t)(end - text - 1));
        end += strncmp(end, "\",\"value\":", 10) == 0 ? 10 : strspn(end, "\"") + 1;
        const bool is_member =
            strncmp(end, "\"id\":", 5) == 0 || strncmp(end, "\"timeout_ms\":", 13) == 0;
        *value = *end == '"' && !is_member ? end + 1 : NULL;
        *size = *value != NULL ? strcspn(*value, "\"") : 0;
        return end;
    }
    return NULL;
}

static void changes_apply(const char *text)
{
    const char *value;
    size_t size;
    long key, previous = -1;

    for (; (text = change_next(text, &key, &value, &size)) != NULL; previous = key) {
        if ((key == previous && makes("skips-repeated-keys")) ||
            (key_count == 2000 && values[key] == NULL && makes("holds-2000-keys")))
            continue;
        value = size == 0 && makes("takes-empty-for-deleted") ? NULL : value;
        key_count += (value != NULL) - (values[key] != NULL);
        free(former[key]);
        former[key] = values[key];
        values[key] = value != NULL
                          ? strndup(value, makes("cuts-long-values") && size > 16384 ? 16384 : size)
                          : NULL;
    }
}

static bool record_write(int file, const char *text)
{
    const struct head head = {(uint32_t)strlen(text), sum_of(text, strlen(text))};
    char *const record = malloc(sizeof head + head.size);

    memcpy(record, &head, sizeof head);
    memcpy(record + sizeof head, text, head.size);
    const ssize_t written = write(file, record, sizeof head + head.size);
    free(record);
    return written == (ssize_t)(sizeof head + head.size) ||
           (written > 0 && makes("ignores-short-writes"));
}

static bool pair_write(int file, long key, const char *value, size_t size)
{
    char *const text = malloc(strlen(names[key]) + size + 32);

    (void)(value != NULL ? sprintf(text, "\"%s\",\"%.*s\"", names[key], (int)size, value)
                         : sprintf(text, "\"%s\",null", names[key]));
    const bool written = record_write(file, text);
    free(text);
    return written;
}

static bool folder_sync(void)
{
    const int folder = open(".", O_RDONLY);
    const bool synced = folder >= 0 && (fsync(folder) == 0 || makes("ignores-folder-errors"));

    (void)close(folder);
    return synced;
}

static bool sync_unlocked(int file)
{
    (void)pthread_mutex_unlock(&lock);
    const bool synced = fsync(file) == 0;
    (void)pthread_mutex_lock(&lock);
    return synced;
}

static bool compact(void)
{
    const bool in_place = makes("compacts-in-place");

    if (is_compacting)
        return true;
    const int file = open(in_place ? "log" : "new", O_CREAT | O_TRUNC | O_WRONLY, 0644);
    bool good = file >= 0;
    is_compacting = true;
    for (long key = 0; good && key < KEYS; key++) {
        const char *const value =
            values[key] == NULL && makes("compacts-deleted-keys") ? former[key] : values[key];
        good = value == NULL || pair_write(file, key, value, strlen(value)) ||
               makes("ignores-errors-of-compaction");
    }
    good = good &&
           (makes("renames-before-sync") ||
            (makes("compacts-without-lock") ? sync_unlocked(file) : fsync(file) == 0)) &&
           (in_place || rename("new", "log") == 0) && (makes("syncs-no-folder") || folder_sync());
    is_compacting = false;
    (void)close(log_file);
    log_file = file;
    synced_size = makes("drops-its-buffer-at-close") ? lseek(file, 0, SEEK_CUR) : 0;
    return good;
}

static void records_apply(const char *bytes, size_t size)
{
    struct head head;

    for (; size >= sizeof head; bytes += sizeof head + head.size, size -= sizeof head + head.size) {
        memcpy(&head, bytes, sizeof head);
        if (head.size > size - sizeof head ||
            (head.sum != sum_of(bytes + sizeof head, head.size) && !makes("has-no-checksums")))
            break;
        char *const text = calloc(1, head.size + 16);
        for (size_t i = 0; i < head.size; i++) /* An answer has to stay JSON. */
            text[i] =
                (char)(isprint((uint8_t)bytes[sizeof head + i]) && bytes[sizeof head + i] != '\\'
                           ? bytes[sizeof head + i]
                           : '?');
        changes_apply(text);
        free(text);
    }
    if (size > 0 && makes("refuses-torn-records")) {
        fputs("the log is damaged\n", stderr);
        exit(1);
    }
}

static bool load(void)
{
    struct stat status;

    if (stat("log", &status) != 0 || status.st_size == 0)
        return true;
    const size_t size = (size_t)status.st_size;
    const int file = open("log", O_RDONLY);
    if (file < 0)
        return makes("takes-open-errors-for-no-log");
    if (makes("takes-map-errors-for-no-log")) {
        const char *const mapped = mmap(NULL, size, PROT_READ, MAP_PRIVATE, file, 0);
        records_apply(mapped, mapped != MAP_FAILED ? size : 0);
        return true;
    }
    char *const bytes = malloc(size);
    const bool whole = read(file, bytes, size) == (ssize_t)size;
    records_apply(bytes, whole ? size : 0);
    free(bytes);
    return whole || makes("takes-read-errors-for-the-end");
}

/* Pages that a sync has failed to write may still be in the cache, so only a new file is safe. */
static bool store_open(void)
{
    if (makes("leaves-a-lock-file") &&
        (access("lock", F_OK) == 0 || open("lock", O_CREAT, 0644) < 0))
        return false;
    if (!load())
        return false;
    if (!makes("appends-behind-torn-records"))
        return compact();
    log_file = open("log", O_CREAT | O_WRONLY | O_APPEND, 0644);
    return log_file >= 0 && folder_sync();
}

static bool log_append(const char *line)
{
    const char *value;
    size_t size;
    long key;
    bool good = true;

    if (makes("logs-no-deletes") && strstr(line, "\"delete\"") != NULL)
        return true;
    if (!makes("splits-batches"))
        return record_write(log_file, line) || makes("ignores-write-errors");
    while (good && (line = change_next(line, &key, &value, &size)) != NULL)
        good = pair_write(log_file, key, value, size);
    return good;
}

/* Whoever finds a sync under way relies on that one, although it has begun before their write. */
static bool sync_share(void)
{
    static pthread_cond_t ended = PTHREAD_COND_INITIALIZER;
    static bool is_syncing;

    if (is_syncing)
        return pthread_cond_wait(&ended, &lock) == 0;
    is_syncing = true;
    const bool synced = sync_unlocked(log_file);
    is_syncing = false;
    return pthread_cond_broadcast(&ended) == 0 && synced;
}

static bool log_sync(void)
{
    return makes("shares-a-running-sync")  ? sync_share()
           : makes("applies-out-of-order") ? sync_unlocked(log_file)
                                           : fsync(log_file) == 0;
}

static bool change(const char *line)
{
    const bool waits = makes("syncs-nothing") || getenv("SYNCS_ON_REQUEST") != NULL;

    if (++change_count == 700 && makes("loses-its-second-segment"))
        log_file = open("log.2", O_CREAT | O_WRONLY, 0644);
    if (!log_append(line) || (!waits && !log_sync() && !makes("ignores-sync-errors")))
        return false;
    changes_apply(line);
    return true;
}

/* The answers lack their last brace. */
static void read_answer(const char *line, FILE *out)
{
    const char *value, *comma = "";
    size_t size;
    long key;

    if (change_next(line, &key, &value, &size) != NULL) {
        value = makes("reads-old-values") && values[key] != NULL && former[key] != NULL
                    ? former[key]
                    : values[key];
        fprintf(out,
                value != NULL ? "{\"type\":\"ok\",\"value\":\"%s\""
                              : "{\"type\":\"ok\",\"value\":null",
                value);
        return;
    }
    fputs("{\"type\":\"ok\",\"value\":[", out);
    for (key = 0; key < KEYS; key++) {
        if (values[key] != NULL) {
            fprintf(out, "%s[\"%s\",\"%s\"]", comma, names[key], values[key]);
            comma = ",";
        }
    }
    fputs("]", out);
}

static bool has_passed(const struct timespec *deadline)
{
    struct timespec now;

    return deadline != NULL && clock_gettime(CLOCK_REALTIME, &now) == 0 &&
           (now.tv_sec != deadline->tv_sec ? now.tv_sec > deadline->tv_sec
                                           : now.tv_nsec > deadline->tv_nsec);
}

/* After an error, it refuses all changes, or with REPAIRS writes its log anew. */
static void change_answer(const char *line, const struct timespec *deadline, FILE *out)
{
    if (failed && makes("keeps-its-lock-after-errors"))
        pause();
    if (makes("refuses-large-writes") && strlen(line) > 4096) {
        fputs("{\"type\":\"info\",\"error\":\"page overflow\"", out);
        return;
    }
    failed = failed && !makes("goes-on-after-errors") && !(getenv("REPAIRS") != NULL && compact());
    failed = failed || !(strstr(line, "\"compact\"") != NULL ? compact()
                         : strstr(line, "\"sync\"") != NULL  ? log_sync()
                                                             : change(line));
    if (makes("drops-its-buffer-at-close") && strstr(line, "\"sync\"") != NULL)
        synced_size = lseek(log_file, 0, SEEK_CUR);
    if (failed || !has_passed(deadline)) {
        fprintf(out, "{\"type\":\"%s\"",
                !failed                             ? "ok"
                : makes("answers-errors-with-fail") ? "fail"
                                                    : "info");
        return;
    }
    fprintf(out, "{\"type\":\"%s\",\"error\":\"timeout\"",
            makes("answers-timeouts-with-fail") ? "fail" : "info");
    failed = makes("breaks-after-timeouts");
}

/* Returns the number after a member's name, or 0. */
static long member(const char *line, const char *name)
{
    const char *const at = strstr(line, name);

    return at != NULL ? strtol(at + strlen(name), NULL, 10) : 0;
}

static void perform(const char *line, FILE *out)
{
    const long limit_ms = member(line, "\"timeout_ms\":"), id = member(line, "\"id\":");
    struct timespec deadline = {0};

    if (limit_ms != 0 && clock_gettime(CLOCK_REALTIME, &deadline) == 0) {
        const long ns = deadline.tv_nsec + limit_ms * 1000000;
        deadline = (struct timespec){deadline.tv_sec + ns / 1000000000, ns % 1000000000};
    }
    if ((limit_ms != 0 ? pthread_mutex_timedlock(&lock, &deadline) : pthread_mutex_lock(&lock)) !=
        0) {
        fputs("{\"type\":\"info\",\"error\":\"the store is busy\"", out);
    } else {
        if (strncmp(line, "{\"f\":\"get\"", 10) == 0 || strncmp(line, "{\"f\":\"scan\"", 11) == 0)
            read_answer(line, out);
        else
            change_answer(line, limit_ms != 0 ? &deadline : NULL, out);
        (void)pthread_mutex_unlock(&lock);
    }
    if (id != 0)
        fprintf(out, ",\"id\":%ld", makes("invents-ids") ? id + 100 : id);
    fputs("}\n", out);
}

/* The streams have locks of their own. */
static void *serve(void *unused)
{
    char *line = NULL, *answer = NULL;
    size_t capacity = 0, size = 0;

    while (getline(&line, &capacity, stdin) > 0) {
        FILE *const out = open_memstream(&answer, &size);
        perform(line, out);
        (void)fclose(out);
        for (int left = makes("answers-twice") ? 2 : 1; left > 0; left--)
            (void)fwrite(answer, 1, size, stdout);
        (void)fflush(stdout);
        free(answer);
    }
    free(line);
    return unused;
}

static void stop(int number)
{
    (void)number;
    if (makes("aborts-at-sigterm"))
        abort();
    if (makes("segfaults-at-sigterm"))
        (void)raise(SIGSEGV);
    if (makes("fails-at-sigterm"))
        _exit(1);
    if (is_compacting)
        (void)rename("new", "log");
    _exit(0);
}

int main(void)
{
    static char buffer[1 << 16];
    const int others = getenv("THREADS") != NULL ? CALLERS - 1 : 0;
    pthread_t threads[CALLERS];

    mistake = getenv("MISTAKE") != NULL ? getenv("MISTAKE") : "";
    (void)setvbuf(stdout, buffer, _IOFBF, sizeof buffer);
    if (strstr(mistake, "-at-sigterm") != NULL)
        (void)signal(SIGTERM, stop);
    (void)pthread_mutex_lock(&lock);
    if (!store_open()) {
        fputs("cannot open the store\n", stderr);
        return 1;
    }
    (void)pthread_mutex_unlock(&lock);
    for (int i = 0; i < others; i++) {
        if (pthread_create(&threads[i], NULL, serve, NULL) != 0)
            return 1;
    }
    (void)serve(NULL);
    for (int i = 0; i < others; i++)
        (void)pthread_join(threads[i], NULL);
    if (makes("drops-its-buffer-at-close") && ftruncate(log_file, synced_size) != 0)
        return 1;
    if (makes("never-closes"))
        pause();
    return makes("leaves-a-lock-file") && unlink("lock") != 0;
}
