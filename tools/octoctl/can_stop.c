/* octoctl can-stop. */
#include "tools/octoctl/commands.h"
#include "tools/octod/settings.h"

#include <errno.h>
#include <jansson.h>
#include <time.h>

#define ANSWER_MS    70000u /* This exceeds the longest election timeout. */
#define ANSWER_BYTES (64u * 1024u)
#define PAUSE_NS     (100 * OCTO_MS)
#define SILENCE_NS   (4500 * OCTO_MS) /* This exceeds the idle timeout between nodes. */

struct can_stop {
    uint64_t wait_ns;
    bool trust_old;
};

static const struct command_flag flags[] = {
    {"wait", 0, "TIME", "wait up to this long until the node can be stopped", COMMAND_DURATION,
     COMMAND_INTO(struct can_stop, wait_ns), 0, 86400 * OCTO_SECOND},
    {"trust-old", 0, "", "count nodes of earlier releases as ready if they answer", COMMAND_SWITCH,
     COMMAND_INTO(struct can_stop, trust_old)}};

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

static void agree(struct verdict *verdict, const char *directory, json_int_t ready,
                  json_int_t trusted)
{
    verdict->kind = CAN_STOP;
    const int size = snprintf(verdict->text, sizeof verdict->text,
                              "%.400s: the node can be stopped: %lld other voters are ready",
                              directory, (long long)ready);
    if (trusted != 0)
        (void)snprintf(verdict->text + size, sizeof verdict->text - (size_t)size,
                       ", and %lld are connected but were not checked", (long long)trusted);
}

/* A node of an earlier release knows only its connections. */
static void old_node_judge(const char *directory, struct verdict *verdict)
{
    json_t *status = ask(directory, "status", verdict);
    const json_t *nodes = json_object_get(status, "nodes");
    json_int_t voters = 0, others = 0, connected = 0;
    bool joint = false;

    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        const bool votes = says(node, "member", "voter");
        const bool other = votes && number(node, "id") != number(status, "node");
        joint = joint || says(node, "member", "leaving");
        voters += votes;
        others += other;
        connected += other && json_is_true(json_object_get(node, "connected"));
    }
    if (status == NULL)
        return;
    if (joint || number(status, "leader") == 0)
        verdict_set(verdict, true, directory, "the node knows of no leader, or the members change");
    else if (2 * connected <= voters)
        verdict_set(verdict, 2 * others > voters, directory,
                    "without this node, no majority is connected");
    else
        agree(verdict, directory, 0, connected);
    json_decref(status);
}

static void pause_for(uint64_t ns)
{
    struct timespec left = {(time_t)(ns / OCTO_SECOND), (long)(ns % OCTO_SECOND)};

    while (nanosleep(&left, &left) != 0 && errno == EINTR)
        continue;
}

/* Such a node counts a peer that hangs as connected until the idle timeout. One that is connected
 * after that time has therefore answered since this command began. */
static void old_node_watch(const char *directory, struct verdict *verdict)
{
    old_node_judge(directory, verdict);
    if (verdict->kind != CAN_STOP)
        return;
    pause_for(SILENCE_NS);
    old_node_judge(directory, verdict);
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

/* A node of an earlier release answers without this list. */
static void unchecked_warn(const json_t *nodes)
{
    if (nodes == NULL)
        fputs("octoctl can-stop: warning: the node runs an earlier release, so the links between "
              "the other voters were not checked\n",
              stderr);
    for (size_t i = 0; i < json_array_size(nodes); i++)
        fprintf(stderr,
                "octoctl can-stop: warning: node %lld runs an earlier release, so its links to the "
                "other voters were not checked\n",
                (long long)json_integer_value(json_array_get(nodes, i)));
}

static void judge(const char *directory, bool trust_old, struct verdict *verdict)
{
    json_t *answer = ask(directory, trust_old ? "can-stop trust-old" : "can-stop", verdict);
    const char *error = json_string_value(json_object_get(answer, "error"));
    const bool old = says(answer, "error", "requests are");

    if (old && trust_old)
        old_node_watch(directory, verdict);
    else if (old)
        verdict_set(verdict, false, directory,
                    "the node runs an earlier release, which cannot tell; see --trust-old");
    else if (error != NULL)
        verdict_set(verdict, number(answer, "code") != OCTO_ERR_LAST_VOTER, directory, error);
    else if (json_is_integer(json_object_get(answer, "ready")))
        agree(verdict, directory, number(answer, "ready"), number(answer, "trusted"));
    else if (answer != NULL)
        verdict_set(verdict, false, directory, "the node's answer is invalid");
    unverified_warn(json_object_get(answer, "unverified"));
    if (verdict->kind == CAN_STOP)
        unchecked_warn(json_object_get(answer, "unchecked"));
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
        .usage = "octoctl can-stop DIR [--wait TIME] [--trust-old]",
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
    judge(directory, options.trust_old, &verdict);
    while (verdict.kind == NOT_YET && now_ns() < end) {
        pause_for(PAUSE_NS);
        judge(directory, options.trust_old, &verdict);
    }
    if (verdict.kind != CAN_STOP) {
        command_complain(&command, "%s", verdict.text);
        return EXIT_FAILED;
    }
    puts(verdict.text);
    return EXIT_DONE;
}
