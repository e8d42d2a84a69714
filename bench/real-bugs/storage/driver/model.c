#define _GNU_SOURCE
#include "model.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WRITES_MAX 20000
#define KEYS_MAX   20000
#define RUNNING    INT_MAX

enum outcome { UNKNOWN, APPLIED, SAVED };

static struct write {
    int keys[WRITE_KEYS_MAX], count;
    int began, ended;
    enum outcome outcome;
    bool seen; /* The read that is being judged shows a part of it. */
} writes[WRITES_MAX];

/* The write 0 stands for the empty store: it deletes every key. */
static int last_id, last_key, now;
static char verdict[200];

unsigned draw(unsigned long long *state, unsigned bound)
{
    *state = *state * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(*state >> 33) % bound;
}

static void write_begin(const char *text)
{
    char *rest;

    if (strtol(text, &rest, 10) != ++last_id || last_id == WRITES_MAX)
        abort();
    struct write *const write = &writes[last_id];
    *write = (struct write){.began = now, .ended = RUNNING};
    for (int key; (key = (int)strtol(rest, &rest, 10)) != 0;) {
        if (write->count == WRITE_KEYS_MAX || abs(key) >= KEYS_MAX)
            abort();
        write->keys[write->count++] = key;
        last_key = abs(key) > last_key ? abs(key) : last_key;
    }
}

static void write_end(const char *line, const char *format, enum outcome outcome)
{
    int id;

    if (sscanf(line, format, &id) == 1 && id > 0 && id <= last_id) {
        writes[id].ended = now;
        writes[id].outcome = outcome;
    }
}

void model_take(const char *line)
{
    const bool opens = strcmp(line, "open") == 0, saves = strcmp(line, "saved all") == 0;

    now++;
    if (strncmp(line, "begin ", 6) == 0)
        write_begin(line + 6);
    write_end(line, "applied %d", APPLIED);
    write_end(line, "saved %d", SAVED);
    write_end(line, "unknown %d", UNKNOWN);
    for (int id = 1; id <= last_id && (opens || saves); id++) {
        if (writes[id].outcome == APPLIED)
            writes[id].outcome = saves ? SAVED : UNKNOWN;
        if (opens && writes[id].ended == RUNNING)
            writes[id].ended = now;
    }
}

int model_now(void)
{
    return now;
}

int model_next_id(void)
{
    return last_id + 1;
}

/* 1 if the write puts the key, -1 if it deletes it, and otherwise 0. */
static int effect(int id, int key)
{
    for (int i = 0; i < writes[id].count; i++)
        if (abs(writes[id].keys[i]) == key)
            return writes[id].keys[i] / key;
    return id == 0 ? -1 : 0;
}

bool model_surely_has(int key)
{
    int id = last_id;

    while (effect(id, key) == 0)
        id--;
    return effect(id, key) > 0 && writes[id].outcome != UNKNOWN;
}

/* Most values are short. Some span sectors, and a few span pages and buffers. */
const char *model_value(int id, int key)
{
    static char value[VALUE_BYTES_MAX];
    unsigned long long state = (unsigned long long)id * KEYS_MAX + (unsigned)key;
    int size = sprintf(value, "%d:", id);

    draw(&state, 1);
    const unsigned kind = draw(&state, 16);
    for (unsigned n = 8 + draw(&state, kind == 0  ? VALUE_BYTES_MAX - 32
                                       : kind < 4 ? 3000
                                                  : 200);
         n > 0; n--)
        value[size++] = (char)('a' + draw(&state, 26));
    value[size] = '\0';
    return value;
}

/* The newest write of the key that a read at `time` has to reflect. */
static int required(int key, int time)
{
    int id = last_id;

    while (id > 0 && !(effect(id, key) != 0 && (writes[id].seen || (writes[id].outcome != UNKNOWN &&
                                                                    writes[id].ended < time))))
        id--;
    return id;
}

/* Counts the writes that can have left the key with the value of the write `shown`, or absent if
 * that is 0. One of them is returned in `source`. */
static int explanations(int key, int shown, int time, int *source)
{
    const int since = writes[required(key, time)].began;
    int count = 0;

    for (int id = 0; id <= last_id; id++)
        if ((shown != 0 ? id == shown : effect(id, key) < 0) && writes[id].ended >= since) {
            *source = id;
            count++;
        }
    return count;
}

static const char *wrong(const char *what, int key, int shown, int time)
{
    char found[32] = "is absent";

    if (shown != 0)
        snprintf(found, sizeof found, "is from write %d", shown);
    snprintf(verdict, sizeof verdict, "%s; key %d %s, in spite of write %d", what, key, found,
             required(key, time));
    return verdict;
}

/* Sets `shown` to the write that each key's value is from. */
static const char *contents_parse(char *contents, int *shown)
{
    strsep(&contents, " ");
    for (char *name; (name = strsep(&contents, " ")) != NULL;) {
        const char *const value = strsep(&contents, " "), *what = NULL;
        char *rest;
        const long key = strtol(name, &rest, 10), id = value != NULL ? strtol(value, NULL, 10) : 0;

        if (*rest != '\0' || key < 1 || key > last_key)
            what = "a key was never written";
        else if (shown[key] != 0)
            what = "a key appears twice";
        else if (id < 1 || id > last_id || effect((int)id, (int)key) <= 0 ||
                 strcmp(value, model_value((int)id, (int)key)) != 0)
            what = "a value was never written";
        if (what != NULL) {
            snprintf(verdict, sizeof verdict, "corrupt: %s; key %.20s has '%.40s'", what, name,
                     value != NULL ? value : "");
            return verdict;
        }
        shown[key] = (int)id;
    }
    return NULL;
}

const char *model_judge(char *contents, int time, bool atomic)
{
    static int shown[KEYS_MAX], sources[KEYS_MAX];
    const bool empty = contents[0] == '\0';
    int source;

    memset(shown, 0, (size_t)(last_key + 1) * sizeof *shown);
    for (int id = 0; id <= last_id; id++)
        writes[id].seen = false;
    if (contents_parse(contents, shown) != NULL)
        return verdict;
    for (int key = 1; key <= last_key; key++) {
        const int count = explanations(key, shown[key], time, &source);
        if (count == 0)
            return wrong(empty             ? "lost: the store is empty"
                         : shown[key] == 0 ? "lost: a key is missing"
                         : effect(required(key, time), key) < 0
                             ? "resurrected: a deleted key is back"
                             : "stale: a key has an old value",
                         key, shown[key], time);
        sources[key] = count == 1 ? source : 0;
    }
    for (int key = 1; key <= last_key; key++)
        writes[sources[key]].seen = true;
    for (int key = 1; key <= last_key && atomic; key++)
        if (explanations(key, shown[key], time, &source) == 0)
            return wrong("half a batch: only some of its keys have changed", key, shown[key], time);
    return NULL;
}
