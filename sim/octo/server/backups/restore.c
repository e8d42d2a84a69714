/* A restore on all machines, and the new history that it begins. */
#include "sim/machine/guard.h"
#include "sim/octo/server/backups/state.h"
#include "sim/octo/server/clients/clients.h"
#include "sim/octo/server/operator/operator.h"

#include <inttypes.h>

#define ADDRESSES_MAX 31u /* The operator invents members with higher numbers. */
#define DAMAGE_KINDS  4u
#define OTHER_FILE    BACKUPS_DIRECTORY "/other"

enum { CHOICE_WAY = 20, CHOICE_SUBSET, CHOICE_NEW_ID, CHOICE_OTHER, CHOICE_MACHINE };
enum { CHOICE_EARLIER_RELEASE = 60 }; /* stale.c has the next one. */

/* This is the cluster that the operator wants, and how it asks for it. */
struct wanted {
    octo_node_id ids[OCTO_SIM_NODES_MAX + 1]; /* A machine with the ID 0 becomes spare. */
    struct octo_members members;              /* The metadata and the index do not count. */
    enum octo_founders_source source;
    octo_node_id founders[OCTO_NODES_MAX];
    uint32_t founder_count;

    struct octo_members saved; /* These are the members in the backup, after joint consensus. */
    bool recorded;             /* The file says so. */
    bool succeeds;             /* The file has their addresses, and cluster-id is unchanged. */
    bool relists;              /* Some of those addresses are wrong. */
};

static void header_seal(uint8_t *header)
{
    octo_put_u64(header + 8, octo_hash(header + 16, HEADER_BYTES - 16, octo_get_u64(header)));
}

/* ---- Choosing the new cluster ---------------------------------------------------------------- */

/* An ID may have been given to another machine after the entry that added it was replaced. */
static octo_node_id machine_of_member(struct octo_world *world, const struct octo_member *member)
{
    const octo_node_id machine = octo_oracles_node(replicas_of(world)->oracles, member->id);

    if (machine == 0 || member->about_size == 0)
        return machine;
    const struct machine_settings *settings = cluster_settings(world, machine);
    const struct octo_shim_node node =
        cluster_node(world, 0, settings->address_of, settings->key_of);
    return memcmp(member->about, node.public_key, OCTO_SHIM_KEY_BYTES) == 0 ? machine : 0;
}

/* This returns some of the machines, of which fewer than half may lose data. */
static uint32_t voters_choose(const struct octo_world *world, uint32_t machines, uint64_t bits)
{
    const uint32_t reliable = machines & ~world->budget.impaired;
    uint32_t chosen = reliable & (uint32_t)(bits | bits >> 16);

    chosen = chosen != 0 ? chosen : reliable;
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        if (((machines & ~reliable) >> machine & 1) != 0 &&
            host_count(chosen & reliable) > host_count(chosen & ~reliable) + 1)
            chosen |= 1u << machine;
    }
    return chosen;
}

static void voter_add(struct wanted *wanted, octo_node_id machine, octo_node_id id)
{
    wanted->ids[machine] = id;
    wanted->founders[wanted->founder_count++] = id;
    wanted->members.items[octo_slot(id) - 1].id = id;
    wanted->members.voters |= octo_members_bit(octo_slot(id));
}

/* Of several machines with one address or key, only one can be a member. */
static uint32_t machines_distinct(struct octo_world *world, uint32_t among)
{
    uint32_t machines = 0, addresses = 0, keys = 0;

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        const struct machine_settings *settings = cluster_settings(world, machine);
        if ((among >> machine & 1) == 0 || (addresses >> settings->address_of & 1) != 0 ||
            (keys >> settings->key_of & 1) != 0)
            continue;
        addresses |= 1u << settings->address_of;
        keys |= 1u << settings->key_of;
        machines |= 1u << machine;
    }
    return machines;
}

static uint32_t machines_wanted(const struct octo_world *world, const struct wanted *wanted,
                                uint32_t slots)
{
    uint32_t machines = 0;

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++)
        if ((octo_members_find(&wanted->members, wanted->ids[machine]) & slots) != 0)
            machines |= 1u << machine;
    return machines;
}

static void want_nothing(struct wanted *wanted, enum octo_founders_source source)
{
    memset(wanted->ids, 0, sizeof wanted->ids);
    wanted->members = (struct octo_members){.index = 0};
    wanted->founder_count = 0;
    wanted->source = source;
}

/* The machines get the IDs 1 .. n, and settings that list them all. */
static void want_renumbered(struct octo_world *world, struct wanted *wanted, uint64_t bits)
{
    const uint32_t chosen = voters_choose(world, machines_distinct(world, UINT32_MAX), bits);

    want_nothing(wanted, OCTO_FOUNDERS_NAMED);
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++)
        if ((chosen >> machine & 1) != 0)
            voter_add(wanted, machine, wanted->founder_count + 1);
}

/* The machines keep their IDs. This returns false if they cannot form the backup's cluster any
 * more, which may have been renumbered or had other machines that may lose data. */
static bool want_kept(struct octo_world *world, struct wanted *wanted)
{
    struct octo_members *members = &wanted->members;

    want_nothing(wanted, wanted->recorded ? OCTO_FOUNDERS_BACKUP : OCTO_FOUNDERS_OPTIONS);
    *members = wanted->saved;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        struct octo_member *member = &members->items[slot - 1];
        if (!wanted->succeeds && (members->voters & octo_members_bit(slot)) == 0)
            member->id = 0;
        if (member->id != 0)
            wanted->ids[machine_of_member(world, member)] = member->id;
    }
    wanted->ids[0] = 0;
    if (!wanted->succeeds)
        members->learners = members->id_last = 0;
    const uint32_t all = machines_wanted(world, wanted, UINT32_MAX);
    const uint32_t voters = machines_wanted(world, wanted, members->voters);
    return host_count(voters) == host_count(members->voters) &&
           machines_distinct(world, all) == all &&
           2 * host_count(voters & world->budget.impaired) < host_count(voters);
}

/* Some of the kept machines are named as the founders. */
static void want_named(struct octo_world *world, struct wanted *wanted, uint64_t bits)
{
    const struct wanted kept = *wanted;
    const uint32_t machines =
        voters_choose(world, machines_wanted(world, wanted, UINT32_MAX), bits);

    want_nothing(wanted, OCTO_FOUNDERS_NAMED);
    wanted->members.id_last = kept.members.id_last;
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++)
        if ((machines >> machine & 1) != 0)
            voter_add(wanted, machine, kept.ids[machine]);
    if (wanted->members.voters != kept.members.voters)
        return;
    wanted->members = kept.members; /* The learners stay if all voters are named. */
    memcpy(wanted->ids, kept.ids, sizeof wanted->ids);
}

/* Without a record of the members, the first leader needs the node that was backed up. This returns
 * false if the cluster cannot count on that one. */
static bool want_source(struct backups *backups, struct wanted *wanted)
{
    struct octo_world *world = backups->world;
    struct octo_members *members = &wanted->members;
    const uint32_t source =
        octo_members_find(members, octo_get_u32(backups->latest.bytes + HEADER_AT_NODE));

    if ((machines_wanted(world, wanted, source) & ~world->budget.impaired) == 0)
        return false;
    members->outgoing = source != members->voters ? source : 0;
    return true;
}

static void settings_list_all(struct octo_world *world, const struct wanted *wanted,
                              struct machine_settings *settings)
{
    settings->options.node_count = 0;
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        const struct machine_settings *other = cluster_settings(world, machine);
        if (wanted->ids[machine] != 0)
            settings->nodes[settings->options.node_count++] =
                cluster_node(world, wanted->ids[machine], other->address_of, other->key_of);
    }
}

/* The manual has the operator remove the nodes that were added after the backup. */
static void settings_drop_later(struct machine_settings *settings, octo_node_id id_last)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < settings->options.node_count; i++)
        if (settings->nodes[i].id <= id_last)
            settings->nodes[kept++] = settings->nodes[i];
    settings->options.node_count = kept;
}

/* A backup of an earlier release does not count its founders. Neither does that of a node that has
 * joined, and a damaged identity file may give a wrong count. */
static void backup_read(struct backups *backups, struct wanted *wanted, uint64_t bits)
{
    uint8_t *header = files_find(backups, BACKUPS_FILE)->bytes;
    struct octo_members logged;

    octo_prefix_members(backups->origin, &backups->latest.prefix, backups->latest.index, &logged);
    *wanted = (struct wanted){.saved = logged, .recorded = true};
    if (logged.outgoing != 0)
        octo_members_finish(&logged, &wanted->saved);
    wanted->saved.index = logged.index;
    if (logged.index != 0 ||
        (octo_get_u32(header + HEADER_AT_FOUNDERS) == host_count(logged.voters) &&
         backups_bits(bits, CHOICE_EARLIER_RELEASE) % 3 != 0))
        return;
    wanted->recorded = false;
    octo_put_u32(header + HEADER_AT_FOUNDERS, 0);
    header_seal(header);
}

static void settings_write(struct backups *backups, const struct wanted *wanted)
{
    struct octo_world *world = backups->world;

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        struct machine_settings *settings = cluster_settings(world, machine);
        if (wanted->ids[machine] == 0)
            continue;
        settings->options.node_id = wanted->ids[machine];
        settings->options.cluster_id = backups->cluster_id;
        settings->options.joins = settings->options.joins && wanted->succeeds;
        if (!wanted->succeeds || wanted->relists ||
            wanted->saved.items[octo_slot(wanted->ids[machine]) - 1].about_size == 0)
            settings_list_all(world, wanted, settings);
        else
            settings_drop_later(settings, wanted->saved.id_last);
    }
}

/* This returns false after a violation. */
static bool cluster_choose(struct backups *backups, struct wanted *wanted, uint64_t bits)
{
    struct octo_world *world = backups->world;
    const uint64_t way = backups_bits(bits, CHOICE_WAY) % 4;
    const uint64_t subset = backups_bits(bits, CHOICE_SUBSET);
    /* The second restore of a file gets another cluster-id, which tells the histories apart. The
     * operator lists all nodes anew. Only the procedure of a move knows which lists are stale. */
    bool relists;
    const bool new_id = !operator_restores_moves(world, &relists) &&
                        (backups->origin != replicas_of(world)->oracles ||
                         operator_moved(world) != 0 || backups_bits(bits, CHOICE_NEW_ID) % 3 == 0);
    uint32_t used = 0;

    backup_read(backups, wanted, bits);
    wanted->relists = relists;
    const struct octo_members *saved = wanted->recorded ? &wanted->saved : NULL;
    wanted->succeeds = wanted->saved.index != 0 && !new_id;
    const bool renumbers = !want_kept(world, wanted) || way == 1;
    if (new_id || (renumbers && wanted->succeeds)) {
        backups->cluster_id = octo_mix(backups->cluster_id) | 1;
        wanted->succeeds = false;
    }
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++)
        used |= (uint32_t)(replicas_of(world)->ids[machine] != 0) << machine;
    if (!stale_check(backups, used, saved, bits))
        return false;
    if (renumbers)
        want_renumbered(world, wanted, subset);
    else if (way == 0 || (!wanted->recorded && !want_source(backups, wanted)))
        want_named(world, wanted, subset);
    settings_write(backups, wanted);
    /* The operator has edited the settings for other founders, and forgets to name them. */
    return wanted->source != OCTO_FOUNDERS_NAMED ||
           stale_check(backups, machines_wanted(world, wanted, UINT32_MAX), saved, bits);
}

/* ---- One machine ----------------------------------------------------------------------------- */

enum octo_err restore_command(const struct octo_storage *storage, void *arguments)
{
    struct restoring *restoring = arguments;

    return octo_backup_restore(storage, &restoring->request, &restoring->told);
}

void restoring_init(struct backups *backups, octo_node_id machine, struct restoring *restoring)
{
    restoring->options = cluster_settings(backups->world, machine)->options;
    restoring->options.directory = files_directory(restoring->directory, machine);
    restoring->request =
        (struct octo_restore_request){.options = &restoring->options, .file = BACKUPS_FILE};
}

static void restoring_as_wanted(struct backups *backups, const struct wanted *wanted,
                                octo_node_id machine, struct restoring *restoring)
{
    restoring_init(backups, machine, restoring);
    restoring->request.founders = wanted->founders;
    restoring->request.founder_count = wanted->founder_count;
}

/* The operator forgets to move the old files away. */
static bool refusal_check(struct backups *backups, octo_node_id machine,
                          struct restoring *restoring, uint64_t bits)
{
    const uint32_t files = files_count(backups, machine);

    if (files == 0 ||
        (command_run(backups, COMMAND_SOUND, bits, restore_command, restoring) != OCTO_ERR_OK &&
         files_count(backups, machine) == files))
        return true;
    return backups_break(backups, "a restore overwrites the old files of " SAY_NODE, machine);
}

/* After a power loss the directory is empty, marked as incomplete, or complete. */
static bool needs_repeat(struct backups *backups, octo_node_id machine, enum command_fault fault,
                         const char *directory)
{
    if (fault == COMMAND_ERROR && files_count(backups, machine) != 0)
        return backups_break(backups, "a restore that fails leaves files on " SAY_NODE, machine);
    files_power_loss(backups, machine);
    return files_count(backups, machine) == 0 ||
           octo_directory_complete(&backups->storage, directory) != OCTO_ERR_OK;
}

static bool machine_restore(struct backups *backups, octo_node_id machine,
                            struct restoring *restoring, uint64_t bits)
{
    const enum command_fault fault = command_fault_of(backups->world, bits);

    if (!refusal_check(backups, machine, restoring, bits))
        return false;
    files_wipe(backups, machine);
    backups->members.voters = 0;
    enum octo_err err = command_run(backups, fault, bits, restore_command, restoring);
    if (err != OCTO_ERR_OK && backups->faulted)
        err = needs_repeat(backups, machine, fault, restoring->directory)
                  ? command_run(backups, COMMAND_SOUND, bits, restore_command, restoring)
                  : OCTO_ERR_OK;
    if (err != OCTO_ERR_OK)
        return backups_break(backups, "the restore fails on " SAY_NODE ": %s", machine,
                             backups->why);
    files_power_loss(backups, machine);
    return !backups->world->over && backups_adopt(backups, machine);
}

static bool founders_check(struct backups *backups, const struct wanted *wanted,
                           octo_node_id machine, const struct octo_shim_backup *told)
{
    const struct octo_members *found = &backups->members;
    bool equal =
        found->voters == wanted->members.voters && found->outgoing == wanted->members.outgoing &&
        found->learners == wanted->members.learners && found->id_last >= wanted->members.id_last;

    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++)
        equal = equal && found->items[i].id == wanted->members.items[i].id &&
                found->items[i].id == (told->founding_voters[i] | told->founding_learners[i]);
    if (equal)
        return told->founders_source == wanted->source ||
               backups_break(backups,
                             "the restore of " SAY_NODE " takes its founders from the wrong source",
                             machine);
    return backups_break(backups,
                         SAY_NODE " is restored with other founders than the cluster should have: "
                                  "%u voters and %u learners instead of %u and %u",
                         machine, host_count(found->voters), host_count(found->learners),
                         host_count(wanted->members.voters), host_count(wanted->members.learners));
}

/* ---- The cluster ----------------------------------------------------------------------------- */

/* The operator's copy of the backup has a flipped bit, lacks its end, or has bytes after it. */
static void copy_damage(struct backups *backups, struct plain_file *copy, uint32_t kind,
                        uint64_t bits)
{
    if (kind == 0)
        copy->bytes[octo_range(bits, HEADER_BYTES)] ^= (uint8_t)(1u << bits % 8);
    else if (kind == 1)
        copy->bytes[octo_range(bits, copy->size)] ^= (uint8_t)(1u << bits % 8);
    else
        files_resize(backups, copy, kind == 2 ? octo_range(bits, copy->size) : copy->size + 1);
}

static struct plain_file *copy_make(struct backups *backups)
{
    struct plain_file *copy = files_create(backups, OTHER_FILE);

    files_resize(backups, copy, backups->latest.size);
    memcpy(copy->bytes, backups->latest.bytes, copy->size);
    return copy;
}

/* A damaged backup is refused, and so is a node that is not among the founders. */
static bool mistakes_check(struct backups *backups, const struct wanted *wanted,
                           octo_node_id machine, uint64_t bits)
{
    const octo_node_id other = cluster_settings(backups->world, machine)->nodes[0].id;
    const struct octo_members *saved = &wanted->saved;
    struct restoring restoring;

    /* Naming the backup's only voter names all of its voters, which keeps its learners. */
    const bool founds = other == wanted->ids[machine] ||
                        (wanted->succeeds && octo_members_find(saved, other) == saved->voters &&
                         octo_members_find(saved, wanted->ids[machine]) != 0);
    files_wipe(backups, machine);
    for (uint32_t kind = 0; kind < DAMAGE_KINDS + !founds; kind++) {
        restoring_as_wanted(backups, wanted, machine, &restoring);
        if (kind < DAMAGE_KINDS) {
            copy_damage(backups, copy_make(backups), kind, backups_bits(bits, kind));
            restoring.request.file = OTHER_FILE;
        } else {
            restoring.request.founders = &other;
            restoring.request.founder_count = 1;
        }
        if (command_run(backups, COMMAND_SOUND, bits, restore_command, &restoring) == OCTO_ERR_OK ||
            files_count(backups, machine) != 0)
            return backups_break(backups, SAY_NODE " is restored %s", machine,
                                 kind < DAMAGE_KINDS ? "from a damaged backup"
                                                     : "although it is not a founder");
    }
    return true;
}

/* This restores a machine from another backup of the same state, or with itself as the only
 * founder. It stores an identity that the new cluster must not have. That is 0 if the machine has a
 * count of founders instead, which its peers compare with theirs. */
static bool stranger_restore(struct backups *backups, const struct wanted *wanted,
                             octo_node_id machine, uint64_t bits, uint64_t *identity)
{
    const bool alone = bits % 2 == 0 && host_count(wanted->members.voters) > 1;
    struct restoring restoring;

    restoring_as_wanted(backups, wanted, machine, &restoring);
    if (alone) {
        restoring.request.founders = &wanted->ids[machine];
        restoring.request.founder_count = 1;
    } else { /* That backup was taken when log time was ahead, so its time is reset as well. */
        uint8_t *header = copy_make(backups)->bytes;
        octo_put_u64(header + HEADER_AT_NAME, bits);
        octo_put_u64(header + HEADER_AT_TAKEN,
                     octo_range(bits, octo_get_u64(header + HEADER_AT_TIME)));
        restoring.request.resets_time = backups->world->guard == NULL;
        header_seal(header);
        restoring.request.file = OTHER_FILE;
    }
    if (command_run(backups, COMMAND_SOUND, bits, restore_command, &restoring) != OCTO_ERR_OK)
        return backups_break(backups, "the restore fails on " SAY_NODE ": %s", machine,
                             backups->why);
    if (restoring.request.resets_time && backups->time != restoring.told.taken)
        return backups_break(backups, "the restore of " SAY_NODE " does not reset log time",
                             machine);
    *identity = !alone || backups->members.index != 0 ? restoring.told.restored : 0;
    return true;
}

/* This returns the identity of the new cluster, or 0 after a violation. */
static uint64_t machines_restore(struct backups *backups, const struct wanted *wanted,
                                 uint64_t bits)
{
    struct octo_world *world = backups->world;
    const uint64_t old = replicas_of(world)->config.cluster_id;
    uint64_t cluster = 0, stranger = 0;
    uint32_t left = 0;
    struct restoring restoring;

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++)
        left += wanted->ids[machine] != 0;
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        if (wanted->ids[machine] == 0)
            continue;
        if (--left == 0 && (!mistakes_check(backups, wanted, machine, bits) ||
                            !stranger_restore(backups, wanted, machine,
                                              backups_bits(bits, CHOICE_OTHER), &stranger)))
            return 0;
        restoring_as_wanted(backups, wanted, machine, &restoring);
        if (!machine_restore(backups, machine, &restoring,
                             backups_bits(bits, CHOICE_MACHINE + machine)) ||
            !founders_check(backups, wanted, machine, &restoring.told))
            return 0;
        const uint64_t own = cluster_settings(world, machine)->options.cluster_id;
        cluster = cluster != 0 ? cluster : own;
        if (own != cluster || own != restoring.told.restored)
            return backups_break(backups, SAY_NODE " is restored into a cluster of its own",
                                 machine);
        if (own == old || own == backups->cluster_id || own == stranger)
            return backups_break(backups, SAY_NODE " is restored with the identity of %s", machine,
                                 own == stranger ? "another backup or other founders"
                                                 : "the old or an empty cluster");
    }
    return cluster;
}

/* A spare machine is new, so it has an address and a key that no other machine has. */
static void spare_make(struct backups *backups, octo_node_id machine, uint64_t cluster)
{
    struct octo_world *world = backups->world;
    struct machine_settings *settings = cluster_settings(world, machine);
    uint32_t used = 1;

    for (octo_node_id other = 1; other <= world->options.node_count; other++) {
        const struct machine_settings *others = cluster_settings(world, other);
        used |= other != machine ? 1u << others->address_of | 1u << others->key_of : 0;
    }
    settings->address_of = settings->key_of = (uint8_t)__builtin_ctz(~used);
    octo_assert(settings->address_of <= ADDRESSES_MAX);
    settings->options.cluster_id = cluster;
    backups_erase(world, machine);
}

static void files_report(struct octo_world *world, octo_node_id machine)
{
    const struct octo_host_node *host = &world->hosts[machine];
    uint32_t numbers[LISTED_MAX];
    uint64_t size;

    for (uint32_t kind = OCTO_FILE_IDENTITY; kind <= OCTO_FILE_SNAPSHOT; kind++) {
        const uint32_t count = octo_simdisk_files(host->disk, (uint8_t)kind, numbers, LISTED_MAX);
        for (uint32_t i = 0; i < count; i++) {
            const struct octo_file file = {(uint8_t)kind, numbers[i]};
            if (octo_simdisk_durable_size(host->disk, file, &size))
                host->disk_host.durable(host->disk_host.context, file, 0,
                                        octo_align_up(size, OCTO_SIMDISK_SECTOR_BYTES));
        }
    }
}

static void history_begin(struct backups *backups, const struct wanted *wanted, uint64_t cluster)
{
    struct octo_world *world = backups->world;
    struct octo_replicas *replicas = replicas_of(world);
    const struct octo_restored restored = {cluster, &backups->members, wanted->ids, world->now,
                                           backups->origin};
    uint32_t machines = 0;

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        if (wanted->ids[machine] == 0)
            spare_make(backups, machine, cluster);
        machines |= (uint32_t)(wanted->ids[machine] != 0) << machine;
        replicas->ids[machine] = wanted->ids[machine];
        world->hosts[machine].halted = false;
    }
    replicas->oracles = octo_backup_succeed(replicas->oracles, &backups->latest, &restored);
    octo_assert(replicas->oracles != NULL);
    guard_history_begin(world);
    const bool clients_restarted = server_clients_restart(world);
    octo_assert(clients_restarted);
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        octo_oracles_impaired(replicas->oracles, machine, budget_allows_loss(world, machine));
        files_report(world, machine);
    }
    replicas->config.cluster_id = cluster;
    replicas->catch_up_to = 0;
    replicas->locks.count = 0; /* A lock that was granted after the backup is lost. */
    world->budget.out = 0;
    text_request(world, 0, "operator", "has restored entry %" PRIu64 " on %u machines",
                 backups->latest.index, host_count(machines));
}

bool backups_restore(struct octo_world *world, uint64_t bits)
{
    struct backups *backups = backups_of(world);
    struct wanted wanted;

    if (backups->latest.index == 0)
        return false;
    if (!world->engine->checks->check_end(world, false)) {
        world->over = true;
        return false;
    }
    /* A rollback fits the fault budget of the members at its time, but may exceed that of the
     * backup's members. The restore replaces every directory, so it ends that impairment. */
    world->budget.impaired &= ~world->budget.rolled_back;
    world->budget.rolled_back = 0;
    if (!cluster_choose(backups, &wanted, bits))
        return false;
    const uint64_t cluster = machines_restore(backups, &wanted, bits);
    if (cluster != 0)
        history_begin(backups, &wanted, cluster);
    return cluster != 0;
}
