/* octoctl can-stop. */
#include "server/server.h"
#include "tools/octoctl/commands.h"
#include "tools/octod/settings.h"

#include <errno.h>
#include <jansson.h>
#include <time.h>

#define ANSWER_MS    70000u /* This exceeds the longest election timeout. */
#define ANSWER_BYTES (64u * 1024u)
#define PAUSE_NS     (100 * OCTO_MS)

struct can_stop {
    uint64_t wait_ns;
    bool trust_old; /* The upgrade command of release 0.8.0 has this flag. It has no effect. */
};

static const struct command_flag flags[] = {
    {"wait", 0, "TIME", "wait up to this long until the node can be stopped", COMMAND_DURATION,
     COMMAND_INTO(struct can_stop, wait_ns), 0, 86400 * OCTO_SECOND},
    {"trust-old", 0, "", nullptr, COMMAND_SWITCH, COMMAND_INTO(struct can_stop, trust_old)}};

struct verdict {
    enum { CAN_STOP = 1, NOT_YET, NEVER } kind;
    char text[OCTO_SHIM_WHY_BYTES + 128];
};

static void verdict_set(struct verdict *verdict, bool may_change, const char *directory,
                        const char *why)
{
    verdict->kind = may_change ? NOT_YET : NEVER;
    (void)snprintf(verdict->text, sizeof verdict->text, "%s: %s", directory, why);
}

/* This returns NULL after it has filled the verdict. */
static json_t *ask(const char *directory, const char *request, struct verdict *verdict)
{
    static uint8_t bytes[ANSWER_BYTES];
    struct octo_buffer answer = {.bytes = bytes, .capacity = sizeof bytes};

    verdict->kind = NOT_YET; /* The node may be restarting. */
    if (octo_shim_ask(directory, request, ANSWER_MS, &answer, verdict->text,
                      sizeof verdict->text) != OCTO_ERR_OK)
        return NULL;
    json_t *object = json_loads((const char *)bytes, JSON_REJECT_DUPLICATES, NULL);
    if (object == NULL)
        verdict_set(verdict, false, directory, "the node's answer is invalid");
    return object;
}

static json_int_t number(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

static bool says(const json_t *object, const char *name, const char *text)
{
    const char *value = json_string_value(json_object_get(object, name));

    return value != NULL && strncmp(value, text, strlen(text)) == 0;
}

static void pause_for(uint64_t ns)
{
    struct timespec left = {(time_t)(ns / OCTO_SECOND), (long)(ns % OCTO_SECOND)};

    while (nanosleep(&left, &left) != 0 && errno == EINTR)
        continue;
}

static void unverified_warn(const json_t *nodes)
{
    for (size_t i = 0; i < json_array_size(nodes); i++)
        fprintf(
            stderr,
            "octoctl can-stop: warning: node %lld connects from another address than its "
            "listed one. Unless it has moved or is behind a NAT, it may be a copy, and writes may "
            "be lost\n",
            (long long)json_integer_value(json_array_get(nodes, i)));
}

/* Releases before 0.8.0 do not know the request, or answer without the list "unchecked". That of
 * 0.8.0 names the peers that run such a release. */
static bool involves_old(const json_t *answer)
{
    const json_t *unchecked = json_object_get(answer, "unchecked");

    return says(answer, "error", "requests are") ||
           (json_object_get(answer, "ready") != NULL &&
            (unchecked == NULL || json_array_size(unchecked) != 0));
}

static void judge(const char *directory, struct verdict *verdict)
{
    json_t *answer = ask(directory, "can-stop", verdict);
    const char *error = json_string_value(json_object_get(answer, "error"));

    if (involves_old(answer)) {
        verdict_set(verdict, false, directory, "a node runs " OCTO_PEER_TOO_OLD);
    } else if (error != NULL) {
        verdict_set(verdict, number(answer, "code") != OCTO_ERR_LAST_VOTER, directory, error);
    } else if (json_is_integer(json_object_get(answer, "ready"))) {
        verdict->kind = CAN_STOP;
        (void)snprintf(verdict->text, sizeof verdict->text,
                       "%.400s: the node can be stopped: %lld other voters are ready", directory,
                       (long long)number(answer, "ready"));
    } else if (answer != NULL) {
        verdict_set(verdict, false, directory, "the node's answer is invalid");
    }
    unverified_warn(json_object_get(answer, "unverified"));
    json_decref(answer);
}

static uint64_t now_ns(void)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * OCTO_SECOND + (uint64_t)now.tv_nsec;
}

int octoctl_can_stop(int argc, char **argv)
{
    const struct command command = {
        .name = "octoctl can-stop",
        .usage = "octoctl can-stop DIR [--wait TIME]",
        .about =
            "Says whether the cluster would keep its majority without the node on this directory.\n"
            "The node asks the other voters, which must be ready, reach each other, and hold all\n"
            "that it knows to be committed. If they do not, the exit status is 1, and the message\n"
            "says why. Nothing is stopped or reserved, so ask about one node at a time.\n",
        .flags = flags,
        .flag_count = 2,
        .words_max = 1,
    };
    const char *directory;
    struct command_given given = {.words = &directory};
    struct can_stop options = {.wait_ns = 0};
    struct verdict verdict;
    int result = EXIT_DONE;

    if (!directories_parse(&command, argc, argv, &options, &given, &result))
        return result;
    const uint64_t end = now_ns() + options.wait_ns;
    judge(directory, &verdict);
    while (verdict.kind == NOT_YET && now_ns() < end) {
        pause_for(PAUSE_NS);
        judge(directory, &verdict);
    }
    if (verdict.kind != CAN_STOP) {
        command_complain(&command, "%s", verdict.text);
        return EXIT_FAILED;
    }
    puts(verdict.text);
    return EXIT_DONE;
}
