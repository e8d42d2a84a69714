#include "server/clients/share.h"

void client_share_init(struct client_share *share, octo_time_ns limit_ns)
{
    *share = (struct client_share){
        .limit_ns = octo_max_u64(limit_ns, 1), .since = OCTO_NEVER, .round = 1};
}

void client_share_pause(struct client_share *share, octo_time_ns now)
{
    if (now > share->since)
        share->spent_ns += now - share->since;
    share->since = OCTO_NEVER;
}

bool client_share_admits(struct client_share *share, uint64_t *round, octo_time_ns now)
{
    const bool served = *round == share->round;

    client_share_pause(share, now);
    share->asked = true;
    if (share->spent_ns >= share->limit_ns) {
        share->unfinished = share->unfinished || !served;
        return false;
    }
    if (served && share->continued)
        return false;
    *round = share->round;
    share->since = now;
    return true;
}

void client_share_iteration(struct client_share *share)
{
    if (!share->asked) /* A host may run several iterations between two polls of its sockets. */
        return;
    share->continued = share->unfinished;
    share->round += !share->unfinished;
    share->asked = share->unfinished = false;
    share->spent_ns = 0;
    share->since = OCTO_NEVER;
}
