/* This names the moments that any program shows, and decides which of them a fault follows.
 *
 * A seed selects some of the names, however often each occurs. A rare line late in a failover thus
 * gets as many faults as the first line after a restart. */
#include "sim/programs/faults/policies.h"

#define NAME_WORDS      24u /* A name depends on this many words of a text. */
#define RARE_LINES      32u /* A line that the nodes have printed more often is routine. */
#define FIRST_MOMENTS   4u  /* The chance of a fault falls after so many moments of a name. */
#define FIRST_PPM       500000u
#define BURST_NS        (5 * OCTO_MS)
#define FAULTS_PER_NAME 2u
#define FAULTS_PER_RUN  12u
#define RECOVERY_NS     (100 * OCTO_MS)
#define RECOVERY_FAULTS 3u /* of those; each brings the moments of another recovery */
#define DISK_FAULTS     5u /* A seed with many losses at operations has about this many. */
#define BEHIND_PPM      50000u
#define CHANGES_SEEN    16u /* A name depends on this many of the newest unsynced changes. */
#define STAKES_MAX      2u
#define ERRORS_PER_NAME 3u
#define ERRORS_PER_RUN  12u
#define OPENING_ERRORS  2u  /* of those; each brings the operations of another opening */
#define RESIZING_BIT    48u /* This is above those of enum octo_fs_op. */

#define US         1000ull
#define WAIT_PPM   400000u /* This share of the faults waits for an operation that succeeds, */
#define WAIT_NS    (2 * OCTO_SECOND) /* for up to this long. */
#define NAME_TRIES 16u               /* A name has one of this many slots. */

/* These are part of a moment's name. */
enum moment_kind { MOMENT_LOG = 1, MOMENT_FILE, MOMENT_CONNECTION, MOMENT_DISK = 6, MOMENT_ERROR };

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static bool is_letter(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

/* Words with digits are times, addresses or counters, and do not count. */
static uint64_t text_name(const char *text)
{
    uint64_t name = 0;

    for (uint32_t words = 0; *text != '\0' && words < NAME_WORDS;) {
        size_t size = 0;
        bool digits = false;
        for (; is_letter(text[size]) || is_digit(text[size]); size++)
            digits |= is_digit(text[size]);
        if (size > 0 && !digits) {
            name = octo_hash(text, size, name);
            words++;
        }
        text += octo_max_u64(size, 1);
    }
    return name;
}

/* Counts a moment. In a crowded table, a new name replaces a rare one, which is new if it returns.
 */
static struct moment_count *count_add(struct policies *policies, const struct octo_world *world,
                                      enum moment_kind kind, uint64_t text)
{
    const uint64_t name = octo_mix(text + kind) | 1, first = octo_range(name, MOMENT_SLOTS);
    struct moment_count *count = &policies->counts[first];

    for (uint64_t i = 1; i < NAME_TRIES && count->name != name && count->name != 0; i++) {
        struct moment_count *const other = &policies->counts[(first + i) % MOMENT_SLOTS];
        if (other->name == name || other->in_run < count->in_run)
            count = other;
    }
    if (count->name != name)
        *count = (struct moment_count){.name = name};
    count->in_run++;
    count->in_faults += !world_faults_off(world);
    return count;
}

static bool recovers(const struct policies *policies, const struct octo_world *world,
                     octo_node_id id)
{
    return world->now < policies->nodes[id].started + RECOVERY_NS;
}

/* Returns the chance of a fault. It is twice as high for what the start has not shown. Many moments
 * in a row, like the lines of a start, count little more than one. */
static uint32_t chance_of(struct policies *policies, const struct octo_world *world,
                          const struct node_event *event, const struct moment_count *count)
{
    struct watched_node *const node = &policies->nodes[event->node];

    if (event->kind == EVENT_LINE && count->in_run > RARE_LINES)
        return 0;
    node->burst = world->now < node->moment_at + BURST_NS ? node->burst + 1 : 1;
    node->moment_at = world->now;
    if (count->faults >= FAULTS_PER_NAME || policies->fault_count >= FAULTS_PER_RUN ||
        (recovers(policies, world, event->node) && policies->recovery_count >= RECOVERY_FAULTS) ||
        !octo_strikes(octo_mix(plan_branch_seed(world, policies->selection) ^ count->name),
                      policies->selected_ppm))
        return 0;
    const uint32_t first = count->in_run == count->in_faults ? 2 * FIRST_PPM : FIRST_PPM;
    return first * FIRST_MOMENTS / (uint32_t)octo_max_u64(count->in_faults, FIRST_MOMENTS) /
           node->burst;
}

static struct intent intent_after(const struct octo_world *world, const struct node_event *event,
                                  uint64_t bits)
{
    const uint64_t offset = schedule_part(bits, PART_OFFSET);
    struct intent intent = {
        .at_ns = world->now, .bits = bits, .node = event->node, .peer = event->peer};

    intent.at_ns += time_soon(world, offset, event->kind == EVENT_CONNECTION ? 100 * US : 0);
    event_describe(event, intent.aim);
    return intent;
}

/* Data is lost only if it has been acknowledged, so some faults wait for that. */
static void moment_reached(struct policies *policies, const struct octo_world *world,
                           const struct node_event *event, enum moment_kind kind, uint64_t text)
{
    struct moment_count *const count = count_add(policies, world, kind, text);
    const struct octo_key key = {.purpose = OCTO_DECIDE_AIMED,
                                 .actor = (uint8_t)event->node,
                                 .identity = {count->name, count->in_faults}};
    const uint32_t ppm = world_faults_off(world) ? 0 : chance_of(policies, world, event, count);
    uint64_t bits;

    if (count->in_run <= RARE_LINES) {
        ties_reach(policies, world, event->node, TIE_MIDDLE);
        episode_notice(policies, world, TRIGGER_MOMENT, event);
    }
    if (ppm == 0 || !policies_decide(policies, key, &bits) || !octo_strikes(bits, ppm))
        return;
    const bool waits =
        policies->server != 0 && octo_strikes(schedule_part(bits, PART_NEAR), WAIT_PPM);
    struct intent *const intent = waits ? &policies->waiting : &policies->intents[SLOT_MOMENT];
    if (intent->at_ns >= world->now)
        return;
    *intent = intent_after(world, event, bits);
    if (waits)
        intent->at_ns = world->now + WAIT_NS;
    count->faults++;
    policies->fault_count++;
    policies->recovery_count += recovers(policies, world, event->node);
}

static void success_follow(struct policies *policies, const struct octo_world *world,
                           octo_node_id id)
{
    struct intent *const next = &policies->intents[SLOT_MOMENT];

    policies->server = id;
    if (world->now < policies->waiting.at_ns && next->at_ns == 0) {
        *next = policies->waiting;
        next->at_ns = world->now + US;
    }
    policies->waiting.at_ns = 0;
}

void moments_listen(struct policies *policies, const struct octo_world *world,
                    const struct node_event *event)
{
    if (!policies->aims)
        return;
    if (event->kind == EVENT_START)
        policies->nodes[event->node].started = world->now;
    if (event->kind == EVENT_LINE)
        moment_reached(policies, world, event, MOMENT_LOG, text_name(event->text));
    else if (event->kind == EVENT_RENAME || event->kind == EVENT_DELETE)
        moment_reached(policies, world, event, MOMENT_FILE, text_name(strrchr(event->text, '/')));
    else if (event->kind == EVENT_CONNECTION)
        moment_reached(policies, world, event, MOMENT_CONNECTION, octo_mix(event->port));
    else if (event->kind == EVENT_OPERATION)
        success_follow(policies, world, event->node);
}

/* A restart costs more than many operations. So a run that has had fewer power losses than are due
 * by now has one soon, and one that has had too many has them less and less often. */
static uint32_t paced(const struct policies *policies, const struct octo_world *world, uint32_t ppm)
{
    const struct octo_swarm *const swarm = &world->swarm;
    const uint64_t had = world->faults[OCTO_FAULT_CRASH_AT_IO];
    const octo_time_ns each = (swarm->faults_to_ns - swarm->faults_from_ns) / DISK_FAULTS;

    if (had >= DISK_FAULTS)
        return ppm >> octo_min_u64((had - DISK_FAULTS + 1) / 2, 3);
    return policies->many_losses && world->now - swarm->faults_from_ns > had * each + each / 2
               ? ppm + BEHIND_PPM
               : ppm;
}

/* Returns one bit if the file of a change has been extended without a write and without a sync,
 * another if it has been cut, and otherwise 0. Many writes may have followed. */
static uint64_t resizing_of(const struct fs_change *change)
{
    const struct fs_inode *const inode = change->inode;

    if (inode->cuts.count == 0)
        return 0;
    return inode->lowest_cut > inode->content.size[FS_DURABLE] ? 1 : 2;
}

/* What a power loss can do depends on the unsynced changes. So operations are alike if they also
 * follow the same kinds of those, and the chance is highest where several names are at stake, or a
 * size together with another change. */
uint32_t moment_on_disk(struct policies *policies, const struct fs_volume *volume, uint32_t detail,
                        const char *path, uint32_t ppm)
{
    const struct fs_change *change = volume->fs.newest;
    uint64_t kinds = 0, resizings = 0;
    uint32_t stakes = detail == OCTO_DISK_RENAME || detail == OCTO_DISK_UNLINK;

    if (policies->tears)
        return detail == OCTO_DISK_WRITE ? paced(policies, volume->world, BEHIND_PPM / 2) : 0;
    if (policies->disk_ppm == 0)
        return ppm;
    if (path == NULL)
        path = change != NULL ? simfs_change_path(change) : "";
    for (uint32_t seen = 0; change != NULL && seen < CHANGES_SEEN; change = change->older, seen++) {
        const bool tears = change->op == OCTO_FS_WRITE && change->size > 0 &&
                           change->offset % FS_BLOCK + change->size > FS_BLOCK;
        kinds |= 1ull << (tears ? 0 : change->op);
        stakes += simfs_changes_name(change);
        resizings |= resizing_of(change);
    }
    if (resizings != 0 && volume->fs.all.count > 1) {
        kinds |= resizings << RESIZING_BIT;
        stakes = STAKES_MAX;
    }
    const struct moment_count *const count = count_add(
        policies, volume->world, MOMENT_DISK, text_name(path) + octo_mix(kinds << 8 | detail));
    const uint64_t halves =
        (detail == OCTO_DISK_WRITE ? 1u : 2u) * (1 + octo_min_u64(stakes, STAKES_MAX));
    const uint64_t aimed = policies->disk_ppm * halves / 2 / count->in_faults / count->in_faults;
    return ppm / 4 + paced(policies, volume->world, (uint32_t)octo_min_u64(aimed, FIRST_PPM));
}

/* A program has one error path for each kind of operation on each kind of file, and often another
 * for a large write, or one that continues a record. So a seed selects some of those, and tries
 * each at its first few operations, however rare they are. Programs mostly read while they start,
 * and a failure of that hides all later work. But each opening of a store reads other data, so its
 * reads are selected anew. */
uint32_t moment_of_error(struct policies *policies, const struct fs_volume *volume,
                         const struct fs_site *site, bool opens)
{
    const struct octo_world *const world = volume->world;
    const struct fs_change *const newest = volume->fs.newest;
    const bool continues = site->size > 0 && newest != NULL && newest->op == OCTO_FS_WRITE &&
                           strcmp(simfs_change_path(newest), site->path) == 0;
    const bool reads = site->faults == 1u << IO_READ_FAILED || site->faults == 1u << IO_OPEN_FAILED;
    const uint64_t life = opens && reads ? volume->host->incarnation : 0;
    const uint64_t shape =
        life << 32 | site->detail << 2 | (uint32_t)continues << 1 | (site->size > FS_BLOCK);
    const struct moment_count *const count =
        count_add(policies, world, MOMENT_ERROR, text_name(site->path) + octo_mix(shape));
    const uint64_t selection = plan_branch_seed(world, policies->error_selection);

    policies->error_slot = (uint32_t)(count - policies->counts);
    if (count->faults >= ERRORS_PER_NAME || policies->error_count >= ERRORS_PER_RUN ||
        (opens && policies->opening_errors >= OPENING_ERRORS) ||
        octo_mix(selection ^ count->name) % (2 + selection % 3) != 0)
        return 0;
    return policies->error_ppm / (uint32_t)octo_min_u64(count->in_faults, 16) /
           (site->faults % (1u << IO_KILL) == 0 ? 4
            : reads && !opens                   ? 2
                                                : 1);
}

void moment_of_error_struck(struct policies *policies, bool opens)
{
    policies->counts[policies->error_slot].faults++;
    policies->error_count++;
    policies->opening_errors += opens;
}
