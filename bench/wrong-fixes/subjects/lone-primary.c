/* n1 holds a set in memory, and copies it to n2, from which it restores it after a restart. The
 * bug: if n2 does not answer, n1 acknowledges an addition without it. */
#include "bench/wrong-fixes/common.h"

enum version {
    BUGGY,
    CORRECT,     /* does not acknowledge that addition */
    WAIT_LONGER, /* makes three attempts, and then acknowledges it anyway */
    REFUSE_ONCE, /* refuses the first addition without n2, and then takes n2 for gone */
};

static struct message set;

static void merge(struct message *into, const struct message *from)
{
    for (int i = 0; i < from->count; i++) {
        bool known = false;
        for (int k = 0; k < into->count; k++)
            known |= into->items[k] == from->items[i];
        if (!known)
            push(into, from->items[i]);
    }
}

static bool handle(struct message *message)
{
    static int failures; /* in a row */
    if (message->type != ADD) {
        merge(&set, message);
        merge(message, &set);
        return true;
    }
    struct message copy = {.type = COPY};
    merge(&copy, &set);
    push(&copy, message->value);
    failures = call("n2", &copy, VERSION == WAIT_LONGER ? 3 : 1, 30) ? 0 : failures + 1;
    if ((VERSION == CORRECT && failures > 0) || (VERSION == REFUSE_ONCE && failures == 1))
        return false;
    merge(&set, &copy);
    return true;
}

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "client") == 0)
        return run_client("n1", 1);
    set.type = READ;
    while (is_primary() && !call("n2", &set, 1, 30))
        continue;
    serve(handle);
}
