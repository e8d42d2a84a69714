/* Errors and kills at single file operations. Unlike the errors of errors.c, which have a uniform
 * rate, each is one decision at an operation of any kind. So seeds can aim them, and a sweep can
 * list them. errors.c gives those of changes and syncs their effect. A recording has both kinds as
 * such decisions, which the minimizer can move. */
#include "sim/files/volume.h"

#include "sim/decisions/table.h"

#include "sim/world/survey.h"
#include "sim/world/vacuous.h"
#include "sim/faults/faults.h"
#include "sim/world/trace.h"

#define BIT(fault) (1u << IO_##fault)
#define CHANGES    (BIT(WRITE_FAILED) | BIT(PARTLY_WRITTEN))
#define SYNCS      (BIT(PAGES_DROPPED) | BIT(PAGES_NEVER_DURABLE))
/* These have no rate in errors.c. */
#define OWN_RATES  (BIT(READ_FAILED) | BIT(OPEN_FAILED) | BIT(MAP_FAILED))

struct fs_site simfs_site_of(struct fs_volume *volume, const struct fs_operation *operation)
{
    const struct octo_fs_request *const request = &operation->request;
    const uint8_t op = simfs_disk_op(request);
    struct fs_site site = {FS_DETAIL + request->op, simfs_path(operation), 0,
                           BIT(KILL) | BIT(TERMINATE)};
    uint64_t fits;

    if (op == OCTO_DISK_SYNC || op == OCTO_DISK_DIR_SYNC) {
        site.faults |= op == OCTO_DISK_SYNC ? SYNCS : BIT(PAGES_DROPPED);
        return site;
    }
    site.size = request->op == OCTO_FS_WRITE ? request->size : 0;
    site.faults |=
        simfs_part_of(volume, operation) > 0 ? CHANGES | BIT(SHORT_WRITE) : BIT(WRITE_FAILED);
    site.faults |= simfs_needs_space(&volume->fs, operation, &fits) ? BIT(NO_SPACE) : 0;
    site.faults |= request->op == OCTO_FS_OPEN ? BIT(OPEN_FAILED) : 0;
    return site;
}

/* A disk that keeps failing takes neither changes nor syncs. */
static enum io_fault lasting_at(struct fs_volume *volume, const struct fs_site *site)
{
    const uint32_t own = 1u << volume->lasting;
    const uint32_t alike = (own & (CHANGES | SYNCS)) != 0 ? CHANGES | SYNCS : own;

    if (volume->lasting_count == 0 || world_healed(volume->world) || (site->faults & alike) == 0)
        return IO_FAULTS;
    volume->lasting_count--;
    return (site->faults & own) != 0 ? volume->lasting
                                     : (enum io_fault)__builtin_ctz(site->faults & alike);
}

/* Narrows a site to what the seed may draw, and returns its chance. A rate that the scenario states
 * is used as it is. */
static uint32_t site_chance(struct fs_volume *volume, struct fs_site *site, bool *due)
{
    struct octo_world *const world = volume->world;
    uint32_t faults = 0;

    for (uint32_t rest = site->faults; rest != 0; rest &= rest - 1) {
        const uint32_t bit = rest & -rest;
        const enum octo_fault kind = io_fault_kind((enum io_fault)__builtin_ctz(rest));
        const uint32_t rate = world->options.tuning.rates_ppm[kind];
        if (!world->swarm.on[kind] || world_leaves_kind_out(world, kind))
            continue;
        *due = (bit & OWN_RATES) != 0 && vacuous_fault_due(world, kind, volume->host->id);
        if (*due || ((bit & OWN_RATES) != 0 && rate != 0)) {
            site->faults = bit;
            return rate;
        }
        faults |= rate == 0 ? bit : 0;
    }
    site->faults = faults;
    return faults != 0 ? volume->error_guide(volume, site) : 0;
}

static enum io_fault fault_pick(uint32_t faults, uint64_t bits)
{
    if (faults == 0) /* The decision comes from a plan. */
        return IO_KILL;
    for (uint64_t skipped = octo_range(bits, (uint64_t)__builtin_popcount(faults)); skipped > 0;
         skipped--)
        faults &= faults - 1;
    return (enum io_fault)__builtin_ctz(faults);
}

static enum io_fault fault_decide(struct fs_volume *volume, const struct fs_site *site)
{
    static const uint32_t counts[] = {1, 1, 1, 1, 1, 3, 8, IO_FAULT_LASTS};
    struct octo_world *const world = volume->world;
    const struct octo_key key = simfs_key(volume, OCTO_DECIDE_IO_FAULT, site->detail, site->path);
    struct fs_site drawn = *site;
    bool due = false;
    uint64_t bits;

    SURVEY_TELL(world, may_fail, world->now, &key, site->faults);
    const uint32_t ppm = volume->error_guide != nullptr ? site_chance(volume, &drawn, &due) : 0;
    const uint32_t stepped =
        world->is_reference ? world->engine->injector->step_faults(volume, site) : 0;
    drawn.faults = stepped != 0 ? stepped : drawn.faults;
    if (!world_chance(world, &key, ppm, due || stepped != 0, &bits)) {
        volume->passed.key = key;
        volume->passed.faults = site->faults;
        return IO_FAULTS;
    }
    const enum io_fault fault =
        (enum io_fault)world_value(world, VALUE_HOW, fault_pick(drawn.faults, octo_mix(bits)));
    if ((site->faults >> fault & 1) == 0) {
        (void)plan_value_refused(world, VALUE_HOW, fault);
        return IO_FAULTS;
    }
    world->had.of[fault_row_of(io_fault_kind(fault))->in_class]++;
    SURVEY_TELL(world, injects, fault);
    if (fault >= IO_KILL)
        return fault;
    SURVEY_TELL(world, failed, site->detail, site->path);
    const bool repeats =
        stepped == 0 && (world->plan == NULL || !plan_calm(world) || plan_branched(world));
    volume->lasting = fault;
    volume->lasting_count =
        (uint32_t)world_value(world, VALUE_OPERATIONS, repeats ? counts[octo_mix(~bits) % 8] : 1) -
        1;
    world->faults[OCTO_FAULT_DISK_FULL] += fault == IO_NO_SPACE;
    return fault;
}

enum io_fault simfs_fault_at(struct fs_volume *volume, const struct fs_site *site)
{
    struct octo_world *const world = volume->world;

    if (!simfs_aims_faults(volume))
        return IO_FAULTS;
    enum io_fault fault = lasting_at(volume, site);
    if (fault == IO_FAULTS && !world_faults_off(world) &&
        !schedule_disk_spared(world, volume->host->id))
        fault = fault_decide(volume, site);
    if (fault < IO_KILL)
        record_fault(world, fault == IO_NO_SPACE ? OCTO_FAULT_DISK_NO_SPACE : io_fault_kind(fault),
                     volume->host->id, 0, 0);
    return fault;
}

/* ---- Errors of the uniform rate -------------------------------------------------------------- */

static void line_replace(struct octo_plan_line *line, const struct octo_key *key,
                         enum io_fault fault)
{
    octo_assert(line->key.purpose == OCTO_DECIDE_DISK);
    *line = (struct octo_plan_line){.key = *key, .at_ns = line->at_ns, .readable = true};
    plan_line_set(line, VALUE_HOW, fault);
    plan_line_set(line, VALUE_OPERATIONS, 1);
}

/* A dead disk fails without a decision, and counts no fault. A line `io-fault` would end an error
 * that lasts. */
uint64_t simfs_rate_ask(struct fs_volume *volume, const struct octo_disk_question *question)
{
    struct octo_world *const world = volume->world;
    struct octo_plan *const recording = plan_recorder();
    const uint32_t line = recording != nullptr ? recording->count : 0;
    const enum io_fault plain =
        question->kind == OCTO_CHANCE_SYNC_ERROR ? IO_PAGES_DROPPED : IO_WRITE_FAILED;
    const uint64_t before = world->faults[io_fault_kind(plain)];
    const uint64_t answer = volume->host->disk_host.ask(volume->host, question);
    const uint32_t faults = volume->passed.faults;

    if (world->faults[io_fault_kind(plain)] == before || (faults >> plain & 1) == 0 ||
        volume->lasting_count > 0)
        return answer;
    /* The answers are in the order of the faults. A variant that cannot be is a plain error. */
    const uint32_t variant = plain + (uint32_t)answer - 1;
    const enum io_fault fault = (faults >> variant & 1) != 0 ? (enum io_fault)variant : plain;
    volume->forced = 1 + fault;
    SURVEY_TELL(world, injects, fault);
    if (recording != nullptr && recording->form == OCTO_PLAN_READABLE)
        line_replace(&recording->lines[line], &volume->passed.key, fault);
    return answer;
}
