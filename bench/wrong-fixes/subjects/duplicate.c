/* A log server whose clients retry. The bug: it appends a repeated request again. */
#include "bench/wrong-fixes/common.h"

enum version {
    BUGGY,
    CORRECT,      /* looks for the request's ID in the whole log */
    LAST_REQUEST, /* compares the ID with that of the last record only */
    MEMORY_ONLY,  /* remembers all IDs, but forgets them at a restart */
};

struct record {
    uint64_t id;
    int64_t value;
};

static struct message values;
static uint64_t ids[MAX_ITEMS];
static int fd;

static int append(uint64_t id, int value)
{
    for (int i = values.count - 1; VERSION != BUGGY && i >= 0; i--) {
        if (ids[i] == id)
            return i;
        if (VERSION == LAST_REQUEST)
            break;
    }
    struct record record = {id, value};
    require(write(fd, &record, sizeof record) == sizeof record, "cannot write");
    int offset = push(&values, value);
    ids[offset] = id;
    return offset;
}

static bool handle(struct message *message)
{
    if (message->type == ADD)
        message->value = append(message->id, message->value);
    for (int i = 0; message->type == READ && i < values.count; i++)
        push(message, values.items[i]);
    return true;
}

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "client") == 0)
        return run_client("n1", 4);
    fd = open("log", O_RDWR | O_CREAT | O_APPEND, 0644);
    for (struct record record; read(fd, &record, sizeof record) == sizeof record;) {
        int offset = push(&values, (int)record.value);
        if (VERSION != MEMORY_ONLY)
            ids[offset] = record.id;
    }
    serve(handle);
}
