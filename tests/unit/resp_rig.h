/* A connection of server/resp with a stand-in for the cluster, which answers each call with what it
 * was: "get a". Memory is counted. */
#ifndef OCTO_TESTS_UNIT_RESP_RIG_H
#define OCTO_TESTS_UNIT_RESP_RIG_H

#include "kernel/kv_calls.h"
#include "server/resp/resp.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#define RIG_BYTES (1u << 20)

struct rig {
    struct octo_resp_server server;
    struct octo_resp *client;
    uint64_t memory; /* that the connection holds */
    uint64_t memory_max;
    uint32_t done_max; /* calls that one result has room for; 0: all */
    uint32_t padding;  /* bytes that each reply is longer */
    char output[RIG_BYTES];
    size_t size;
    char requests[8192]; /* "read get a;" "write set a b, get a;" */
};

static inline void *rig_resize(void *context, void *block, size_t old_size, size_t size)
{
    struct rig *rig = context;

    if (rig->memory_max != 0 && rig->memory - old_size + size > rig->memory_max)
        return NULL;
    rig->memory += size - old_size;
    if (size == 0) {
        free(block);
        return NULL;
    }
    /* Moves always, so that whoever holds on to an old place is found. */
    void *moved = malloc(size);
    if (block != NULL)
        memcpy(moved, block, old_size < size ? old_size : size);
    free(block);
    return moved;
}

static inline struct rig *rig_new(void)
{
    struct rig *rig = calloc(1, sizeof *rig);
    rig->server.memory = (struct octo_resp_memory){rig, rig_resize};
    rig->server.facts.node = rig->server.facts.leader = 1;
    return rig;
}

static inline void rig_open(struct rig *rig)
{
    rig->client = octo_resp_open(&rig->server, "127.0.0.1:1000", "127.0.0.1:7001");
    cr_assert_not_null(rig->client);
}

static inline void rig_free(struct rig *rig)
{
    if (rig->client != NULL)
        octo_resp_release(rig->client);
    cr_assert_eq(rig->memory, 0, "%zu bytes were not given back", (size_t)rig->memory);
    free(rig);
}

static inline void rig_drain(struct rig *rig)
{
    const uint8_t *bytes;
    size_t size;

    while ((size = octo_resp_output(rig->client, &bytes)) > 0) {
        cr_assert_lt(size, sizeof rig->output - rig->size);
        memcpy(rig->output + rig->size, bytes, size);
        rig->size += size;
        octo_resp_written(rig->client, size);
    }
    rig->output[rig->size] = 0;
}

/* "get a" as the machine would reply it. */
static inline size_t rig_reply(uint8_t *out, const struct octo_kv_call_info *info,
                               struct octo_kv_calls *calls, uint32_t padding)
{
    static char text[RIG_BYTES];
    size_t size = (size_t)sprintf(text, "%s", info->name);

    while (calls->arguments > 0) {
        const struct octo_kv_argument word = octo_kv_argument_next(calls);
        text[size++] = ' ';
        if (word.size > 0)
            memcpy(text + size, word.bytes, word.size);
        size += word.size;
    }
    memset(text + size, 'x', padding);
    size += padding;
    text[size] = 0;
    const int header = sprintf((char *)out, "$%zu\r\n", size);
    memcpy(out + header, text, size);
    memcpy(out + header + size, "\r\n", 2);
    return (size_t)header + size + 2;
}

static inline void rig_note(struct rig *rig, const char *format, const char *text, int size)
{
    const size_t used = strlen(rig->requests);
    snprintf(rig->requests + used, sizeof rig->requests - used, format, size, text);
}

/* Executes a request; returns the result's size. */
static inline uint32_t rig_execute(struct rig *rig, const struct octo_resp_request *request,
                                   uint8_t *result)
{
    struct octo_kv_calls calls;
    uint32_t done = 0;
    size_t size = OCTO_KV_REPLIES_AT;

    cr_assert_eq(octo_kv_calls_open(request->command, request->size, &calls), OCTO_ERR_OK);
    cr_assert_eq(request->reads, octo_kv_calls_only(request->command, request->size, OCTO_KV_READ));
    cr_assert_eq(request->reads || request->frees,
                 octo_kv_calls_only(request->command, request->size, OCTO_KV_READ | OCTO_KV_FREES));
    const bool all = calls.flags == OCTO_KV_CALLS_ALL;
    rig_note(rig, "%.*s", all ? "all " : "", 4);
    rig_note(rig, "%.*s ", request->stale ? "stale" : request->reads ? "read" : "write", 5);
    while (calls.calls > 0 && (all || rig->done_max == 0 || done < rig->done_max)) {
        const struct octo_kv_call_info *info = octo_kv_calls_next(&calls);
        const size_t reply = rig_reply(result + size, info, &calls, rig->padding);
        const char *text = strchr((char *)result + size, '\n') + 1;
        rig_note(rig, done > 0 ? ", %.*s" : "%.*s", text,
                 (int)((char *)result + size + reply - text) - 2);
        size += reply;
        done++;
    }
    rig_note(rig, "%.*s", ";", 1);
    result[0] = OCTO_KV_OK;
    octo_put_u16(result + 1, (uint16_t)done);
    return (uint32_t)size;
}

/* Answers one request; false if there is none. */
static inline bool rig_answer(struct rig *rig)
{
    static uint8_t result[RIG_BYTES];
    struct octo_resp_request request;

    if (!octo_resp_take(rig->client, &request))
        return false;
    const uint32_t size = rig_execute(rig, &request, result);
    octo_resp_answer(rig->client, OCTO_RESP_DONE, result, size);
    return true;
}

/* Bytes from the client, in memory of exactly their size. */
static inline void rig_feed(struct rig *rig, const char *bytes, size_t size)
{
    uint8_t *copy = malloc(size + 1);
    memcpy(copy, bytes, size);
    octo_resp_receive(rig->client, copy, size);
    memset(copy, 0xee, size);
    free(copy);
}

static inline void rig_say(struct rig *rig, const char *text)
{
    rig_feed(rig, text, strlen(text));
    while (rig_answer(rig))
        continue;
    rig_drain(rig);
}

/* What came out since the last call. */
static inline const char *rig_heard(struct rig *rig)
{
    rig_drain(rig);
    rig->size = 0;
    return rig->output;
}

#endif
