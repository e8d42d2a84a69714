#include "tools/octod/status.h"

#include <jansson.h>
#include <string.h>

#define ROW "%4s  %-13s %6s %6s  %12s %12s %12s %9s  %s\n"

#define NO_SPACE_SHOWN_MS 300000

void status_heading(FILE *out)
{
    fprintf(out, ROW, "node", "role", "term", "leader", "last", "committed", "applied", "clients",
            "peers");
}

struct text {
    char bytes[32];
};

static struct text number(const json_t *object, const char *name)
{
    struct text text;
    const json_t *value = json_object_get(object, name);

    (void)snprintf(text.bytes, sizeof text.bytes, "%lld", (long long)json_integer_value(value));
    if (!json_is_integer(value))
        memcpy(text.bytes, "-", 2);
    return text;
}

/* "2 of 2": the other nodes that this one is connected to. */
static struct text peers(const json_t *object)
{
    const json_t *nodes = json_object_get(object, "nodes");
    const json_int_t self = json_integer_value(json_object_get(object, "node"));
    struct text text;
    unsigned up = 0;
    unsigned all = 0;

    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        if (json_integer_value(json_object_get(node, "id")) == self)
            continue;
        all++;
        up += json_is_true(json_object_get(node, "connected"));
    }
    (void)snprintf(text.bytes, sizeof text.bytes, "%u of %u", up, all);
    return text;
}

static void halt_tell(FILE *out, const json_t *halt)
{
    const char *time = json_string_value(json_object_get(halt, "time"));
    const char *reason = json_string_value(json_object_get(halt, "reason"));
    const char *remedy = json_string_value(json_object_get(halt, "do"));

    if (reason != NULL)
        fprintf(out, "      halted %s: %s. %s\n", time != NULL ? time : "", reason,
                remedy != NULL ? remedy : "");
}

/* This line appears only during an upgrade. */
static void version_tell(FILE *out, const json_t *object)
{
    const json_int_t in_force = json_integer_value(json_object_get(object, "machine_version"));
    const json_int_t code = json_integer_value(json_object_get(object, "machine_code_version"));

    if (in_force != code && json_integer_value(json_object_get(object, "applied")) != 0)
        fprintf(out, "      has version %lld of the state machine; version %lld is in force\n",
                (long long)code, (long long)in_force);
}

static void digest_tell(FILE *out, const json_t *object)
{
    const json_t *nodes = json_object_get(object, "digest_differs_from");
    const char *digest = json_string_value(json_object_get(object, "digest"));

    for (size_t i = 0; digest != NULL && i < json_array_size(nodes); i++)
        fprintf(out,
                "      alarm: the state differs from that of node %lld; digest %s at entry %s\n",
                (long long)json_integer_value(json_array_get(nodes, i)), digest,
                number(object, "digest_index").bytes);
}

/* A log has space in reserve, so the file system may be full long before the log is. */
static void disk_tell(FILE *out, const json_t *object)
{
    const char *disk = json_string_value(json_object_get(object, "disk"));
    const json_t *ago = json_object_get(object, "no_space_ms_ago");

    if (disk != NULL && strcmp(disk, "full") == 0)
        fprintf(out, "      the disk is full, so the log takes no entries. Free some space.\n");
    if (disk != NULL && strcmp(disk, "failed") == 0)
        fprintf(out, "      the disk fails or hangs. See the system's log (dmesg).\n");
    if (json_is_integer(ago) && json_integer_value(ago) < NO_SPACE_SHOWN_MS)
        fprintf(out, "      the file system was full %lld s ago\n",
                (long long)json_integer_value(ago) / 1000);
}

/* The row itself shows that a node has no leader. */
static void readiness_tell(FILE *out, const json_t *object)
{
    const char *why = json_string_value(json_object_get(object, "not_ready"));

    if (why == NULL || json_integer_value(json_object_get(object, "leader")) == 0)
        return;
    fprintf(out, "      not ready: %s", why);
    if (json_integer_value(json_object_get(object, "leader_commit")) >
        json_integer_value(json_object_get(object, "applied")))
        fprintf(out, "; the leader has committed at least %s entries",
                number(object, "leader_commit").bytes);
    fprintf(out, "\n");
}

bool status_row(FILE *out, const char *answer)
{
    json_t *object = json_loads(answer, JSON_REJECT_DUPLICATES, NULL);
    const char *role = json_string_value(json_object_get(object, "role"));

    if (role != NULL) {
        const bool recovering = strcmp(role, "follower") == 0 &&
                                json_integer_value(json_object_get(object, "lost_below")) != 0;
        fprintf(out, ROW, number(object, "node").bytes, recovering ? "recovering" : role,
                number(object, "term").bytes, number(object, "leader").bytes,
                number(object, "last").bytes, number(object, "commit").bytes,
                number(object, "applied").bytes,
                number(json_object_get(object, "clients"), "connections").bytes,
                peers(object).bytes);
        readiness_tell(out, object);
        disk_tell(out, object);
        version_tell(out, object);
        digest_tell(out, object);
        halt_tell(out, json_object_get(object, "last_halt"));
    }
    json_decref(object);
    return role != NULL;
}

bool status_has_leader(const char *answer)
{
    json_t *object = json_loads(answer, JSON_REJECT_DUPLICATES, NULL);
    const char *role = json_string_value(json_object_get(object, "role"));
    const bool has = role != NULL && strcmp(role, "halted") != 0 &&
                     json_integer_value(json_object_get(object, "leader")) != 0;

    json_decref(object);
    return has;
}

bool status_is_ready(const char *answer, char *why, size_t why_bytes)
{
    json_t *object = json_loads(answer, JSON_REJECT_DUPLICATES, NULL);
    const char *reason = json_string_value(json_object_get(object, "not_ready"));
    const bool ready = json_is_true(json_object_get(object, "ready"));

    (void)snprintf(why, why_bytes, "%s", reason != NULL ? reason : "the node does not tell");
    json_decref(object);
    return ready;
}
