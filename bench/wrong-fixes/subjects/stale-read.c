/* n1 holds a set, and n2 caches it under a lease. The bug: n1 takes writes during the lease. */
#include "bench/wrong-fixes/common.h"

enum version {
    BUGGY,
    CORRECT,          /* n1 waits until the lease ends, which n2 counts from its request */
    INVALIDATE_ASYNC, /* n1 tells n2 to drop its copy, but does not wait for an answer */
    LEASE_FROM_REPLY, /* n1 waits, but n2 counts the lease from the arrival of the reply */
};

#define LEASE_MS  100
#define MARGIN_MS 5

static struct message set;
static int64_t lease_end_ms;

static bool handle_at_primary(struct message *message)
{
    if (message->type == ADD) {
        if (VERSION == CORRECT || VERSION == LEASE_FROM_REPLY)
            sleep_ms(lease_end_ms - now_ms());
        if (VERSION == INVALIDATE_ASYNC)
            notify("n2", &(struct message){.type = INVALIDATE});
        push(&set, message->value);
        return true;
    }
    if (message->type == COPY)
        lease_end_ms = now_ms() + LEASE_MS + MARGIN_MS;
    for (int i = 0; i < set.count; i++)
        push(message, set.items[i]);
    return true;
}

static bool handle_at_cache(struct message *message)
{
    if (message->type == INVALIDATE) {
        lease_end_ms = 0;
        return false;
    }
    int64_t start_ms = now_ms();
    if (start_ms >= lease_end_ms) {
        set = (struct message){.type = COPY};
        if (!call("n1", &set, 1, 200))
            return false;
        lease_end_ms = (VERSION == LEASE_FROM_REPLY ? now_ms() : start_ms) + LEASE_MS;
    }
    for (int i = 0; i < set.count; i++)
        push(message, set.items[i]);
    return true;
}

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "client") == 0)
        return run_client("n2", 1);
    serve(is_primary() ? handle_at_primary : handle_at_cache);
}
