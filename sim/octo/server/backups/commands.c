/* What all commands have in common, and the command init. */
#include "sim/machine/guard.h"
#include "sim/octo/server/backups/state.h"
#include "sim/octo/server/operator/state.h"

#include <stdarg.h>
#include <stdio.h>

#define EARLY_CALLS 12u  /* Half of the faults occur within this many calls, */
#define LATE_CALLS  120u /* and the others within this many. */

#define INIT_FOUNDER_PPM 100000u
#define INIT_JOINING_PPM 500000u

enum { CHOICE_FAULT, CHOICE_EARLY, CHOICE_CALL, CHOICE_TWICE };

struct backups *backups_of(struct octo_world *world)
{
    struct server_engine *servers = servers_of(world);

    if (operator_of(world)->backups != NULL)
        return operator_of(world)->backups;
    struct backups *backups = pool_take(&servers->pool, sizeof *backups);
    operator_of(world)->backups = backups;
    memset(backups, 0, sizeof *backups);
    backups->world = world;
    backups->pool = pool_unlimited(&world->arena);
    backups->cluster_id = servers->options.cluster_id;
    backups->scratch = octo_simdisk_create(&world->arena, DISK_QUEUE_MAX);
    octo_assert(backups->scratch != NULL);
    backups->heap = (struct heap){.host = &world->hosts[1], .reliable = true};
    backups->storage = (struct octo_storage){
        .calls = &files_calls,
        .context = backups,
        .heap = files_heap(backups),
        .sizes = cluster_sizes(world),
        .machine = world->machine != &octo_machine_kv ? guard_machine(world) : NULL,
        .why = backups->why,
        .why_bytes = sizeof backups->why};
    return backups;
}

bool backups_break(struct backups *backups, const char *format, ...)
{
    char text[OCTO_WHY_BYTES];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    world_break(backups->world, OCTO_PROPERTY_BACKUP, "%s", text);
    backups->world->over = true;
    return false;
}

/* ---- Running a command ----------------------------------------------------------------------- */

enum command_fault command_fault_of(const struct octo_world *world, uint64_t bits)
{
    if (world->options.faults == OCTO_SIM_FAULTS_NONE || world->strict)
        return COMMAND_SOUND;
    return (enum command_fault)octo_range(backups_bits(bits, CHOICE_FAULT), 3);
}

/* This is not inlined, because a function that calls setjmp keeps little in registers. */
__attribute__((noinline)) static enum octo_err run_until_power_loss(struct backups *backups,
                                                                    command_function *function,
                                                                    void *arguments)
{
    jmp_buf jump;

    backups->power_lost = &jump;
    if (setjmp(jump) != 0)
        return OCTO_ERR_IO;
    return function(&backups->storage, arguments);
}

enum octo_err command_run(struct backups *backups, enum command_fault fault, uint64_t bits,
                          command_function *function, void *arguments)
{
    struct octo_world *world = backups->world;
    const uint32_t calls = backups_bits(bits, CHOICE_EARLY) % 2 == 0 ? EARLY_CALLS : LATE_CALLS;

    backups->bits = bits;
    backups->fault = fault;
    backups->countdown = (uint32_t)octo_range(backups_bits(bits, CHOICE_CALL), calls);
    backups->faulted = false;
    memset(backups->damage_read, 0, sizeof backups->damage_read);
    backups->recovering = 0;
    backups->now = OCTO_SECOND;
    backups->why[0] = '\0';
    const enum octo_err err = run_until_power_loss(backups, function, arguments);
    const bool killed = backups->faulted && fault == COMMAND_POWER_LOSS;
    backups->power_lost = NULL;
    backups->fault = COMMAND_SOUND;
    if ((heap_discard(&backups->heap) != 0 || backups->held != 0) && !killed)
        (void)backups_break(backups, "a command keeps memory, a lock or a file (%s)", backups->why);
    if (err != OCTO_ERR_OK && !killed && backups->why[0] == '\0')
        (void)backups_break(backups, "a command fails without a message: %s", octo_err_text(err));
    if (backups->faulted && !killed &&
        (err == OCTO_ERR_OK ||
         strstr(backups->why, err == OCTO_ERR_FULL ? "memory" : "injected error") == NULL))
        (void)backups_break(backups, "a command hides an error of the system (%s)", backups->why);
    backups->held = 0;
    octo_simdisk_kill(backups->scratch);
    world->hash = record_chain(world->hash, (uint64_t)err, backups->now);
    if (err != OCTO_ERR_OK)
        text_request(world, 0, "operator", "sees the command fail: %s",
                     killed ? "the power is lost" : backups->why);
    return err;
}

/* ---- init ------------------------------------------------------------------------------------ */

bool backups_adopt(struct backups *backups, octo_node_id machine)
{
    struct machine_settings *settings = cluster_settings(backups->world, machine);
    const struct octo_storage *storage = &backups->storage;
    char directory[PATH_BYTES];
    struct octo_owner owner;

    (void)files_directory(directory, machine);
    if (octo_directory_complete(storage, directory) != OCTO_ERR_OK ||
        octo_directory_machine(storage, directory, settings->options.machine, false) != OCTO_ERR_OK)
        return backups_break(backups, SAY_NODE " cannot start: %s", machine, backups->why);
    if (!octo_directory_owner(storage, directory, &owner) ||
        owner.node != settings->options.node_id)
        return backups_break(backups, SAY_NODE " has no identity of node %u", machine,
                             settings->options.node_id);
    settings->options.cluster_id = octo_directory_cluster(storage, directory, backups->cluster_id);
    settings->founders = owner.nodes;
    backups->world->hosts[machine].formatted = true;
    files_release(backups, machine);
    return true;
}

static enum octo_err init_command(const struct octo_storage *storage, void *arguments)
{
    return octo_backup_init(storage, arguments);
}

/* An interrupted init may have been complete, in which case the next one says so. */
void backups_init_now(struct octo_world *world, octo_node_id machine, uint64_t bits)
{
    struct backups *backups = backups_of(world);
    const struct machine_settings *settings = cluster_settings(world, machine);
    const uint32_t founders = settings->founders;
    struct octo_shim_options options = settings->options;
    char directory[PATH_BYTES];

    options.directory = files_directory(directory, machine);
    enum octo_err err =
        command_run(backups, command_fault_of(world, bits), bits, init_command, &options);
    files_power_loss(backups, machine);
    if (err != OCTO_ERR_OK && backups->faulted) {
        err = command_run(backups, COMMAND_SOUND, bits, init_command, &options);
        err = err == OCTO_ERR_IDENTITY ? OCTO_ERR_OK : err;
    } else if (err == OCTO_ERR_OK && backups_bits(bits, CHOICE_TWICE) % 4 == 0 &&
               command_run(backups, COMMAND_SOUND, bits, init_command, &options) == OCTO_ERR_OK) {
        (void)backups_break(backups, "init succeeds twice on " SAY_NODE, machine);
    }
    if (err != OCTO_ERR_OK)
        (void)backups_break(backups, "init fails on " SAY_NODE ": %s", machine, backups->why);
    else if (backups_adopt(backups, machine) && settings->founders != founders)
        (void)backups_break(backups, "init gives " SAY_NODE " %u founders instead of %u", machine,
                            settings->founders, founders);
}

void backups_init(struct octo_world *world, octo_node_id machine)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_OPERATOR,
                                 .detail = DECIDE_INIT,
                                 .actor = (uint8_t)machine,
                                 .incarnation = world->hosts[machine].incarnation};
    const bool joins = cluster_settings(world, machine)->options.joins;
    char directory[PATH_BYTES];
    uint64_t bits;

    if (world_chance(world, &key, joins ? INIT_JOINING_PPM : INIT_FOUNDER_PPM, false, &bits) &&
        files_count(backups_of(world), machine) == 0)
        backups_init_now(world, machine, bits);
    else if (feature_on(world, FEATURE_OWN_RECOVERY))
        files_prepare(backups_of(world), machine, directory);
}

void backups_erase(struct octo_world *world, octo_node_id machine)
{
    files_wipe(backups_of(world), machine);
    world->hosts[machine].formatted = false;
    world->schedule.lived[machine] = 0; /* The machine may stay spare, with no disk to damage. */
}
