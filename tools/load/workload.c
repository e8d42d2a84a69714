#include "tools/load/workload.h"

#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#define NAME_BYTES  24u /* two numbers of 32 bits, a point and a comma */
#define FRAME_BYTES 96u /* a command's size without its keys and values */

uint8_t *load_bytes_space(struct load_bytes *bytes, size_t more)
{
    if (bytes->capacity - bytes->size < more) {
        size_t capacity = bytes->capacity > 0 ? bytes->capacity : 4096;
        while (capacity - bytes->size < more)
            capacity *= 2;
        uint8_t *moved = realloc(bytes->bytes, capacity);
        if (moved == NULL) {
            command_complain(&load_command, "no memory for %zu bytes", capacity);
            exit(3);
        }
        bytes->bytes = moved;
        bytes->capacity = capacity;
    }
    return bytes->bytes + bytes->size;
}

/* ---- What is drawn --------------------------------------------------------------------------- */

/* splitmix64 */
static uint64_t draw(struct workload *workload)
{
    uint64_t value = workload->random += UINT64_C(0x9e3779b97f4a7c15);

    value = (value ^ (value >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    value = (value ^ (value >> 27)) * UINT64_C(0x94d049bb133111eb);
    return value ^ (value >> 31);
}

/* Returns a nearly uniform number from 0 to below - 1. */
static uint32_t draw_below(struct workload *workload, uint32_t below)
{
    return (uint32_t)(((draw(workload) >> 32) * below) >> 32);
}

bool workload_init(struct workload *workload, const struct load_options *options)
{
    uint32_t run = 0;

    *workload = (struct workload){.options = options, .random = options->seed};
    if (options->history == NULL) {
        (void)snprintf(workload->prefix, sizeof workload->prefix, "load:");
    } else {
        if (getrandom(&run, sizeof run, 0) != (ssize_t)sizeof run)
            return false;
        (void)snprintf(workload->prefix, sizeof workload->prefix, "load:%08x:", run);
    }
    workload->last = calloc(options->keys, sizeof *workload->last);
    return workload->last != NULL;
}

void workload_free(struct workload *workload)
{
    free(workload->last);
    workload->last = NULL;
}

struct load_operation workload_draw(struct workload *workload, struct load_name name)
{
    const struct load_options *options = workload->options;
    struct load_operation operation = {.writes = name};
    uint32_t weight = draw_below(workload, options->weights_total);

    while (weight >= options->weights[operation.kind])
        weight -= options->weights[operation.kind++];
    operation.key = draw_below(workload, (uint32_t)options->keys);
    if (operation.kind == LOAD_CAS)
        operation.expects = workload->last[operation.key];
    return operation;
}

/* ---- Texts ----------------------------------------------------------------------------------- */

static size_t digits_write(char *out, uint32_t number)
{
    char digits[10];
    size_t count = 0;

    do
        digits[count++] = (char)('0' + number % 10);
    while ((number /= 10) > 0);
    for (size_t i = 0; i < count; i++)
        out[i] = digits[count - 1 - i];
    return count;
}

size_t workload_key(const struct workload *workload, uint32_t key, char *out)
{
    const size_t size = strlen(workload->prefix);

    memcpy(out, workload->prefix, size);
    return size + digits_write(out + size, key);
}

size_t workload_value_space(const struct workload *workload)
{
    return workload->options->value_bytes + NAME_BYTES;
}

static size_t name_write(char *out, struct load_name name, bool append)
{
    size_t size = digits_write(out, name.client);

    out[size++] = '.';
    size += digits_write(out + size, name.number);
    if (append)
        out[size++] = ',';
    return size;
}

/* Returns the size of a value whose name has `name` bytes. */
static size_t value_size(const struct workload *workload, size_t name, bool append)
{
    const size_t wanted = workload->options->value_bytes;

    return append || name > wanted ? name : wanted;
}

size_t workload_value(const struct workload *workload, struct load_name name, bool append,
                      char *out)
{
    const size_t named = name_write(out, name, append);
    const size_t size = value_size(workload, named, append);

    memset(out + named, 'x', size - named);
    return size;
}

/* ---- Commands -------------------------------------------------------------------------------- */

static char *length_write(char *out, size_t length)
{
    *out++ = '$';
    out += digits_write(out, (uint32_t)length);
    *out++ = '\r';
    *out++ = '\n';
    return out;
}

static char *argument_write(char *out, const char *argument, size_t size)
{
    out = length_write(out, size);
    memcpy(out, argument, size);
    out[size] = '\r';
    out[size + 1] = '\n';
    return out + size + 2;
}

static char *value_write(const struct workload *workload, struct load_name name, bool append,
                         char *out)
{
    char text[NAME_BYTES];
    const size_t named = name_write(text, name, append);
    const size_t size = value_size(workload, named, append);

    out = length_write(out, size);
    memcpy(out, text, named);
    memset(out + named, 'x', size - named);
    out[size] = '\r';
    out[size + 1] = '\n';
    return out + size + 2;
}

void workload_write(const struct workload *workload, const struct load_operation *operation,
                    struct load_bytes *out)
{
    static const struct {
        const char *text;
        size_t size;
    } heads[] = {
#define HEAD(kind, text) [LOAD_##kind] = {(text), sizeof(text) - 1}
        HEAD(GET, "*2\r\n$3\r\nGET\r\n"), HEAD(SET, "*3\r\n$3\r\nSET\r\n"),
        HEAD(CAS, "*5\r\n$3\r\nSET\r\n"), HEAD(APPEND, "*3\r\n$6\r\nAPPEND\r\n"),
        HEAD(DEL, "*2\r\n$3\r\nDEL\r\n"),
#undef HEAD
    };
    const size_t space = FRAME_BYTES + LOAD_KEY_BYTES + 2 * workload_value_space(workload);
    char *const begin = (char *)load_bytes_space(out, space);
    const enum load_kind kind = operation->kind;
    char key[LOAD_KEY_BYTES];
    char *at = begin;

    memcpy(at, heads[kind].text, heads[kind].size);
    at += heads[kind].size;
    at = argument_write(at, key, workload_key(workload, operation->key, key));
    if (kind != LOAD_GET && kind != LOAD_DEL)
        at = value_write(workload, operation->writes, kind == LOAD_APPEND, at);
    if (kind == LOAD_CAS) {
        at = argument_write(at, "IFEQ", 4);
        at = value_write(workload, operation->expects, false, at);
    }
    out->size += (size_t)(at - begin);
}

/* ---- Answers --------------------------------------------------------------------------------- */

/* Errors of octod (docs/kernel/commands.md) and Redis which mean that the command was not executed.
 * After any other error, it may have had an effect. */
static enum load_outcome error_judge(const struct answer *answer)
{
    static const char *const harmless[] = {
        "ERR",     "CLUSTERDOWN", "DISKFULL", "SESSIONGONE", "SESSIONSFULL", "TRYAGAIN",
        "LOADING", "TOOLARGE",    "OOM",      "NOAUTH",      "NOPERM",       "WRONGTYPE",
        "MISCONF", "READONLY",    "BUSY",     "MASTERDOWN",  "NOREPLICAS",
    };
    const uint8_t *blank = memchr(answer->bytes, ' ', answer->size);
    const size_t size = blank != NULL ? (size_t)(blank - answer->bytes) : answer->size;

    for (size_t i = 0; i < sizeof harmless / sizeof harmless[0]; i++) {
        if (strlen(harmless[i]) == size && memcmp(harmless[i], answer->bytes, size) == 0)
            return LOAD_FAILED;
    }
    return LOAD_UNKNOWN;
}

static bool says_ok(const struct answer *answer)
{
    return answer->kind == ANSWER_TEXT && answer->size == 2 && memcmp(answer->bytes, "OK", 2) == 0;
}

static bool is_fitting(enum load_kind kind, const struct answer *answer)
{
    switch (kind) {
    case LOAD_GET:
        return answer->kind == ANSWER_VALUE || answer->kind == ANSWER_ABSENT;
    case LOAD_SET:
        return says_ok(answer);
    case LOAD_CAS:
        return says_ok(answer) || answer->kind == ANSWER_ABSENT;
    case LOAD_APPEND:
        return answer->kind == ANSWER_NUMBER && answer->number >= 0;
    case LOAD_DEL:
        return answer->kind == ANSWER_NUMBER && (answer->number == 0 || answer->number == 1);
    case LOAD_KIND_COUNT:
        break;
    }
    return false;
}

enum load_outcome workload_judge(struct workload *workload, const struct load_operation *operation,
                                 const struct answer *answer)
{
    if (answer->kind == ANSWER_ERROR)
        return error_judge(answer);
    if (!is_fitting(operation->kind, answer))
        return LOAD_NONSENSE;
    if (says_ok(answer))
        workload->last[operation->key] = operation->writes;
    return LOAD_OK;
}
