/* This decides which silent corruption Octo's formats promise to survive. If anything that is
 * allowed here loses an acknowledged write, or makes a node start with less than it promised, that
 * is a bug.
 *
 * A node has two copies of its log, and only one of them may be corrupt at a time. Only impaired
 * nodes may suffer corruption of both copies, or of a file that exists once. */
#include "sim/faults/exempt.h"
#include "sim/octo/storage.h"

#define FILES_MAX 128u

/* Whether any file of the kind holds a lie. */
static bool lies_in(const struct octo_world *world, octo_node_id id, uint8_t kind)
{
    const struct octo_simdisk *disk = world->hosts[id].disk;
    uint32_t numbers[FILES_MAX];
    const uint32_t count =
        (uint32_t)octo_min_u64(octo_simdisk_files(disk, kind, numbers, FILES_MAX), FILES_MAX);

    for (uint32_t i = 0; i < count; i++) {
        const struct octo_file file = {.kind = kind, .number = numbers[i]};
        if (octo_simdisk_lies(disk, file, 0, UINT64_MAX) > 0)
            return true;
    }
    return false;
}

/* Whether nothing in the other log copy of the log is a lie. */
static bool twin_honest(const struct octo_world *world, octo_node_id id, struct octo_file file)
{
    if (file.kind == OCTO_FILE_MAIN)
        return !lies_in(world, id, OCTO_FILE_RECOVERY);
    return file.kind != OCTO_FILE_RECOVERY || !lies_in(world, id, OCTO_FILE_MAIN);
}

bool budget_allows(const struct octo_world *world, octo_node_id id, struct octo_file file)
{
    /* Even without a budget: no node could notice, so it would prove nothing. */
    if (world->options.unbounded)
        return file.kind != OCTO_FILE_VOTE || !lies_in(world, id, OCTO_FILE_VOTE);
    switch ((enum octo_file_kind)file.kind) {
    case OCTO_FILE_MAIN:
    case OCTO_FILE_RECOVERY:
        return twin_honest(world, id, file);
    /* Not even the spare: what is written to it may be a lie that its own page cache hides when it
     * is verified, and it is the one that counts from then on. */
    case OCTO_FILE_SNAPSHOT:
        return budget_allows_loss(world, id);
    case OCTO_FILE_VOTE: /* were both copies of a generation lost, the one before would look well */
        return budget_allows_loss(world, id) && !lies_in(world, id, OCTO_FILE_VOTE);
    case OCTO_FILE_NONE:
    case OCTO_FILE_IDENTITY:
    case OCTO_FILE_COMMIT:
        break;
    }
    return false;
}

/* Both copies of an entry or a marker, on an impaired node, and of one thing at a time: were a
 * marker gone as well as what it covers, nothing would say that there had been anything. */
bool budget_allows_double(const struct octo_world *world, octo_node_id id)
{
    if (world->options.unbounded)
        return true;
    return budget_allows_loss(world, id) &&
           !(lies_in(world, id, OCTO_FILE_MAIN) && lies_in(world, id, OCTO_FILE_RECOVERY));
}

void budget_spend(struct octo_world *world, octo_node_id id, struct octo_file file)
{
    const bool log = file.kind == OCTO_FILE_MAIN || file.kind == OCTO_FILE_RECOVERY;

    octo_oracles_damaged(replicas_of(world)->oracles, id);
    if (world->options.unbounded || !log || !twin_honest(world, id, file))
        harms_add(world, id, HARM_DATA_LOST, world->now);
}

bool budget_unspent(const struct octo_world *world, octo_node_id id)
{
    for (uint32_t kind = OCTO_FILE_IDENTITY; kind <= OCTO_FILE_SNAPSHOT; kind++) {
        if (lies_in(world, id, (uint8_t)kind))
            return false;
    }
    return true;
}

/* Without a budget: anything but both log copies of a segment twice in a life. A node may read a
 * place twice, but not for ever, and nothing would be left to see. */
static bool misread_allowed(struct octo_world *world, octo_node_id id, struct octo_file file)
{
    struct replica_misreads *misreads = &replicas_of(world)->nodes[id].misreads;
    const uint32_t log_copy = file.kind == OCTO_FILE_RECOVERY;
    const uint64_t segment = 1ull << file.number % 64;

    if (file.kind != OCTO_FILE_MAIN && file.kind != OCTO_FILE_RECOVERY)
        return true;
    if (misreads->incarnation != world->hosts[id].incarnation)
        *misreads = (struct replica_misreads){.incarnation = world->hosts[id].incarnation};
    if ((misreads->once[log_copy] & misreads->twice[log_copy ^ 1u] & segment) != 0)
        return false;
    misreads->twice[log_copy] |= misreads->once[log_copy] & segment;
    misreads->once[log_copy] |= segment;
    return true;
}

/* Reads go astray in one log copy at a time, in turn over the incarnations, and once in a segment:
 * what is read twice and astray both times is as good as damaged, and its repair would be at risk.
 */
bool budget_allows_read(struct octo_world *world, octo_node_id id, struct octo_file file)
{
    struct replica *replica = &replicas_of(world)->nodes[id];
    const uint32_t incarnation = world->hosts[id].incarnation;
    const uint8_t log_copy = (incarnation & 1) != 0 ? OCTO_FILE_MAIN : OCTO_FILE_RECOVERY;

    /* Even without a budget: of a marker that is a lie in one log copy and read astray in the other
     * nothing is left to see, so it would prove nothing. */
    if (world->options.unbounded)
        return twin_honest(world, id, file) && misread_allowed(world, id, file);
    if (file.kind == OCTO_FILE_SNAPSHOT || file.kind == OCTO_FILE_VOTE)
        return budget_allows_loss(world, id);
    if (file.kind != log_copy || !budget_allows(world, id, file))
        return false;
    if (replica->astray_incarnation == incarnation && replica->astray == file.number + 1)
        return false;
    replica->astray_incarnation = incarnation;
    replica->astray = file.number + 1;
    return true;
}
