/* A key-value store with an adapter for `workload: store`: a log of records with checksums, which
 * is written anew when it is opened or compacted. MISTAKE in the environment names one of its
 * mistakes. */
#include <ctype.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define KEYS 256

struct head {
    uint32_t size, sum;
};

static const char *mistake = "";
static char *values[KEYS], *former[KEYS];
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

/* Returns the next "kN" of a text, or NULL. Its value follows, as a string or null. */
static const char *change_next(const char *text, long *key, const char **value, size_t *size)
{
    char *end;

    for (; (text = strstr(text, "\"k")) != NULL; text += 2) {
        *key = strtol(text + 2, &end, 10) % KEYS;
        if (end == text + 2 || *key < 0)
            continue;
        end += strncmp(end, "\",\"value\":", 10) == 0 ? 10 : strspn(end, "\"") + 1;
        *value = *end == '"' ? end + 1 : NULL;
        *size = *value != NULL ? strcspn(*value, "\"") : 0;
        return end;
    }
    return NULL;
}

static void changes_apply(const char *text)
{
    const char *value;
    size_t size;
    long key;

    while ((text = change_next(text, &key, &value, &size)) != NULL) {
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
    char *const text = malloc(size + 32);

    (void)(value != NULL ? sprintf(text, "\"k%ld\",\"%.*s\"", key, (int)size, value)
                         : sprintf(text, "\"k%ld\",null", key));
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

static bool compact(void)
{
    const bool in_place = makes("compacts-in-place");
    const int file = open(in_place ? "log" : "new", O_CREAT | O_TRUNC | O_WRONLY, 0644);
    bool good = file >= 0;

    for (long key = 0; good && key < KEYS; key++) {
        const char *const value =
            values[key] == NULL && makes("compacts-deleted-keys") ? former[key] : values[key];
        good = value == NULL || pair_write(file, key, value, strlen(value)) ||
               makes("ignores-errors-of-compaction");
    }
    good = good && (makes("renames-before-sync") || fsync(file) == 0) &&
           (in_place || rename("new", "log") == 0) && (makes("syncs-no-folder") || folder_sync());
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

static bool change(const char *line)
{
    const bool waits = makes("syncs-nothing") || getenv("SYNCS_ON_REQUEST") != NULL;

    if (!log_append(line) || (!waits && fsync(log_file) != 0 && !makes("ignores-sync-errors")))
        return false;
    changes_apply(line);
    return true;
}

static void read_answer(const char *line)
{
    const char *value, *comma = "";
    size_t size;
    long key;

    if (change_next(line, &key, &value, &size) != NULL) {
        value = makes("reads-old-values") && values[key] != NULL && former[key] != NULL
                    ? former[key]
                    : values[key];
        printf(value != NULL ? "{\"type\":\"ok\",\"value\":\"%s\"}\n"
                             : "{\"type\":\"ok\",\"value\":null}\n",
               value);
        return;
    }
    fputs("{\"type\":\"ok\",\"value\":[", stdout);
    for (key = 0; key < KEYS; key++) {
        if (values[key] != NULL) {
            printf("%s[\"k%ld\",\"%s\"]", comma, key, values[key]);
            comma = ",";
        }
    }
    puts("]}");
}

/* After an error, it refuses all changes, or with REPAIRS writes its log anew. */
static void change_answer(const char *line)
{
    if (failed && makes("keeps-its-lock-after-errors"))
        pause();
    if (makes("refuses-large-writes") && strlen(line) > 4096) {
        puts("{\"type\":\"info\",\"error\":\"page overflow\"}");
        return;
    }
    failed = failed && !makes("goes-on-after-errors") && !(getenv("REPAIRS") != NULL && compact());
    failed = failed || !(strstr(line, "\"compact\"") != NULL ? compact()
                         : strstr(line, "\"sync\"") != NULL  ? fsync(log_file) == 0
                                                             : change(line));
    if (makes("drops-its-buffer-at-close") && strstr(line, "\"sync\"") != NULL)
        synced_size = lseek(log_file, 0, SEEK_CUR);
    printf("{\"type\":\"%s\"}\n", !failed                             ? "ok"
                                  : makes("answers-errors-with-fail") ? "fail"
                                                                      : "info");
}

int main(void)
{
    static char buffer[1 << 16];
    char *line = NULL;
    size_t capacity = 0;

    mistake = getenv("MISTAKE") != NULL ? getenv("MISTAKE") : "";
    (void)setvbuf(stdout, buffer, _IOFBF, sizeof buffer);
    if (!store_open()) {
        fputs("cannot open the store\n", stderr);
        return 1;
    }
    while (getline(&line, &capacity, stdin) > 0) {
        if (strncmp(line, "{\"f\":\"get\"", 10) == 0 || strncmp(line, "{\"f\":\"scan\"", 11) == 0)
            read_answer(line);
        else
            change_answer(line);
        (void)fflush(stdout);
    }
    free(line);
    if (makes("drops-its-buffer-at-close") && ftruncate(log_file, synced_size) != 0)
        return 1;
    if (makes("never-closes"))
        pause();
    return makes("leaves-a-lock-file") && unlink("lock") != 0;
}
