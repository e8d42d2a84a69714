/* What a command costs between the socket and the cluster: parsed, made a request, its reply passed
 * on. The machine's answer is ready-made.
 *
 * usage: octo-bench-resp
 */
#include "server/resp/resp.h"
#include "bench/usage.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define COMMANDS  2000000u
#define SENT_MAX  (1u << 20)
#define VALUE_MAX 16384u
#define PIPE_MAX  16u

_Noreturn void octo_assert_failed(const char *expression, const char *file, int line)
{
    fprintf(stderr, "%s:%d: octo_assert(%s)\n", file, line, expression);
    abort();
}

static void *resize(void *context, void *block, size_t old_size, size_t size)
{
    (void)context;
    (void)old_size;
    if (size == 0) {
        free(block);
        return NULL;
    }
    return realloc(block, size);
}

/* Of this process: others may run beside it. */
static uint64_t spent_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

struct row {
    const char *name;
    uint32_t value; /* bytes */
    uint32_t pipe;  /* commands that come together */
    bool sets;
};

/* `pipe` commands as a client sends them, and the machine's replies. */
static size_t make(const struct row *row, uint8_t *sent, uint8_t *result, uint32_t *result_size)
{
    static uint8_t value[VALUE_MAX];
    size_t size = 0;
    size_t replies = OCTO_KV_REPLIES_AT;

    memset(value, 'x', sizeof value);
    for (uint32_t i = 0; i < row->pipe; i++) {
        size +=
            (size_t)sprintf((char *)sent + size, "*%d\r\n$3\r\n%s\r\n$16\r\nkey:000000000042\r\n",
                            row->sets ? 3 : 2, row->sets ? "SET" : "GET");
        uint8_t *out = row->sets ? sent + size : result + replies;
        size_t bytes = (size_t)sprintf((char *)out, "$%u\r\n", row->value);
        memcpy(out + bytes, value, row->value);
        memcpy(out + bytes + row->value, "\r\n", 2);
        bytes += row->value + 2;
        size += row->sets ? bytes : 0;
        replies += row->sets ? (size_t)sprintf((char *)result + replies, "+OK\r\n") : bytes;
    }
    result[0] = OCTO_KV_OK;
    octo_put_u16(result + 1, (uint16_t)row->pipe);
    *result_size = (uint32_t)replies;
    return size;
}

static double measure(const struct row *row)
{
    static uint8_t sent[SENT_MAX];
    static uint8_t result[SENT_MAX];
    struct octo_resp_server server = {.memory.resize = resize};
    struct octo_resp *client = octo_resp_open(&server, "", "");
    struct octo_resp_request request;
    const uint8_t *bytes;
    uint32_t result_size = 0;
    const size_t size = make(row, sent, result, &result_size);

    octo_assert(client != NULL);
    const uint64_t begin = spent_ns();
    for (uint32_t done = 0; done < COMMANDS; done += row->pipe) {
        octo_resp_receive(client, sent, size);
        const bool taken = octo_resp_take(client, &request);
        octo_assert(taken);
        octo_resp_answer(client, OCTO_RESP_DONE, result, result_size);
        const size_t output = octo_resp_output(client, &bytes);
        octo_assert(output == result_size - OCTO_KV_REPLIES_AT);
        octo_resp_written(client, output);
    }
    const uint64_t spent = spent_ns() - begin;
    octo_resp_release(client);
    return (double)spent / COMMANDS;
}

int main(int argc, char **argv)
{
    static const struct row rows[] = {
        {"GET, 16 bytes", 16, 1, false},
        {"SET, 16 bytes", 16, 1, true},
        {"GET, 16 bytes, 16 at a time", 16, PIPE_MAX, false},
        {"SET, 16 bytes, 16 at a time", 16, PIPE_MAX, true},
        {"GET, 16 KiB", VALUE_MAX, 1, false},
        {"SET, 16 KiB", VALUE_MAX, 1, true},
    };

    if (argc > 1)
        return usage_print(argv, "Times the parsing and answering of Redis commands.");
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        printf("%-30s %7.0f ns\n", rows[i].name, measure(&rows[i]));
    return 0;
}
