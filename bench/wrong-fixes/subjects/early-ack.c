/* n1 holds a set in memory, and restores it from its backup n2 after a restart. The bug: n1
 * acknowledges additions at once, and copies the set only after every fourth. */
#include "bench/wrong-fixes/common.h"

enum version {
    BUGGY,
    CORRECT,     /* acknowledges an addition only once the backup has confirmed it */
    SEND_FIRST,  /* sends each addition to the backup first, but does not wait for an answer */
    RETRY_LIMIT, /* waits for the backup, but goes on without it after two attempts */
};

static struct message set;

static bool handle_at_primary(struct message *message)
{
    if (message->type == READ) {
        for (int i = 0; i < set.count; i++)
            push(message, set.items[i]);
        return true;
    }
    struct message copy = set;
    copy.id = 0;
    copy.type = COPY;
    push(&copy, message->value);
    if (VERSION == SEND_FIRST || (VERSION == BUGGY && copy.count % 4 == 0))
        notify("n2", &copy);
    if (VERSION == CORRECT || VERSION == RETRY_LIMIT) {
        if (!call("n2", &copy, 2, 60) && VERSION == CORRECT)
            return false;
    }
    push(&set, message->value);
    return true;
}

/* The backup only ever adds items, so the order of the copies does not matter. */
static bool handle_at_backup(struct message *message)
{
    for (int i = 0; i < message->count; i++) {
        bool known = false;
        for (int k = 0; k < set.count; k++)
            known |= set.items[k] == message->items[i];
        if (!known)
            push(&set, message->items[i]);
    }
    for (int i = 0; message->type == READ && i < set.count; i++)
        push(message, set.items[i]);
    return true;
}

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "client") == 0)
        return run_client("n1", 1);
    if (!is_primary())
        serve(handle_at_backup);
    set.type = READ;
    while (!call("n2", &set, 1, 60))
        continue;
    serve(handle_at_primary);
}
