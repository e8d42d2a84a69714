/* The steps of a procedure. Each step names a goal, and the operator repeats its command until the
 * committed membership or an answer shows that the goal is reached. The operator never gives up, so
 * a procedure that does not succeed once the faults have stopped violates liveness. */
#include "sim/octo/server/backups/backups.h"
#include "sim/octo/server/operator/moves.h"
#include "sim/octo/strict/strict.h"
#include "sim/workload/clients.h"

#define RETRY_NS            (10 * OCTO_MS) /* This doubles with each failure, */
#define RETRY_DOUBLINGS_MAX 5u             /* at most this often. */
#define FORCE_ONE_IN        6u

enum {
    CHOICE_FORCE = 200,
    CHOICE_SETTINGS,
    CHOICE_PAUSE,
    CHOICE_COMMAND,
    CHOICE_STRAY,
    CHOICE_VIA,
    CHOICE_INITIALIZED
};

static octo_node_id id_of(const struct octo_world *world, octo_node_id machine)
{
    return replicas_of(world)->ids[machine];
}

static void start(struct octo_world *world, struct procedure *procedure, uint32_t machines)
{
    procedure->held &= ~machines;
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        if ((machines >> machine & 1) == 0 || cluster_enabled(world, machine))
            continue;
        text_request(world, machine, "operator", "starts the node");
        cluster_start(world, machine);
    }
}

/* Returns the member through which the step's commands go to the leader, or 0. A forwarded command
 * may arrive long after the step. That must not undo a later promotion, demotion or move. */
static octo_node_id via(const struct octo_world *world, const struct procedure *procedure,
                        const struct command *command)
{
    const uint64_t bits = operator_bits(procedure->bits + procedure->step, CHOICE_VIA);
    const bool reversible =
        command->verb == VERB_PROMOTE || command->verb == VERB_DEMOTE || command->verb == VERB_MOVE;
    const uint32_t running = machines_members(world) & ~procedure->held & ~world->budget.impaired;

    if (bits % 3 != 0 || command->unsafe || procedure->direct ||
        (reversible && operator_of(world)->faults_on))
        return 0;
    return machines_pick(running, bits);
}

enum progress step_ask(struct octo_world *world, struct procedure *procedure,
                       struct command command)
{
    /* Beside a permanent fault, the majority may need the members that the procedure has stopped.
     */
    if (world->permanent.begun && !world->quiet && !command.unsafe)
        start(world, procedure, procedure->held & machines_members(world));
    if (command.machine == 0) {
        command.machine = via(world, procedure, &command);
        command.forward = command.machine != 0;
    }
    if (command.machine == 0)
        command.machine = replicas_leader(world);
    if (command.machine == 0 || cluster_server(world, command.machine) == NULL)
        return PROGRESS_WAITS;
    command.of_step = true;
    procedure->answered = false;
    procedure->tries++;
    mistake_decide(world, procedure->window, ++procedure->commands, &command);
    procedure->waits = request_send(world, &command);
    return PROGRESS_WAITS;
}

/* This is for commands whose answer does not matter to the procedure. */
static enum progress ask_once(struct octo_world *world, struct procedure *procedure,
                              struct command command)
{
    if (procedure->tries == 0)
        (void)step_ask(world, procedure, command);
    return procedure->waits ? PROGRESS_WAITS : PROGRESS_DONE;
}

/* ---- Membership ------------------------------------------------------------------------------ */

static enum progress absent_remove(struct octo_world *world, struct procedure *procedure)
{
    const octo_node_id absent = member_absent(world);

    if (absent == 0)
        return PROGRESS_DONE;
    return step_ask(world, procedure, (struct command){.verb = VERB_REMOVE, .id = absent});
}

static enum progress absent_add(struct octo_world *world, struct procedure *procedure)
{
    return step_ask(world, procedure,
                    (struct command){.verb = VERB_ADD, .newcomer = newcomer_absent(world)});
}

static bool members_full(const struct octo_members *members)
{
    return octo_members_count(octo_members_all(members)) == OCTO_NODES_MAX;
}

static enum progress add(struct octo_world *world, struct procedure *procedure,
                         octo_node_id machine)
{
    const struct octo_members *members = operator_members(world);
    const octo_node_id id = newcomer_find(world, &procedure->newcomer, members);

    if (operator_of(world)->stray.machine != 0)
        return stray_corrected(world) ? PROGRESS_DONE : PROGRESS_WAITS;
    if (id != 0) {
        machine_join(world, machine, id, &procedure->newcomer,
                     operator_bits(procedure->bits, CHOICE_SETTINGS));
        stray_decide(world, machine, operator_bits(procedure->bits, CHOICE_STRAY));
        return stray_corrected(world) ? PROGRESS_DONE : PROGRESS_WAITS;
    }
    if (members_full(members) || newcomer_conflict(world, &procedure->newcomer, members) != 0)
        return absent_remove(world, procedure) == PROGRESS_DONE ? PROGRESS_ABANDONED
                                                                : PROGRESS_WAITS;
    return step_ask(world, procedure,
                    (struct command){.verb = VERB_ADD, .newcomer = procedure->newcomer});
}

/* This is the step for PROMOTE, DEMOTE and REMOVE. */
static enum progress change(struct octo_world *world, struct procedure *procedure, enum verb verb,
                            octo_node_id machine)
{
    struct operator_state *state = operator_of(world);
    const struct octo_members *members = operator_members(world);
    const uint32_t bit = 1u << machine;
    const bool promotes = verb == VERB_PROMOTE;
    const uint64_t bits = operator_bits(procedure->bits + procedure->step, CHOICE_FORCE);
    const struct command command = {.verb = verb,
                                    .id = id_of(world, machine),
                                    .force = octo_range(bits, FORCE_ONE_IN) == 0 && !promotes &&
                                             !world->permanent.drawn && !world->strict};

    if (members->outgoing != 0)
        return PROGRESS_WAITS;
    if (change_shown(world, &command, members)) {
        state->may_vote &= ~bit;
        return PROGRESS_DONE;
    }
    if (procedure->tries == 0 && !world->strict &&
        !machines_survive(world, promotes ? 0 : bit, promotes ? bit : 0, 0))
        return PROGRESS_ABANDONED;
    if (promotes && host_excused(world, machine))
        return PROGRESS_ABANDONED;
    state->may_vote |= promotes ? bit : 0;
    return step_ask(world, procedure, command);
}

static enum progress fill(struct octo_world *world, struct procedure *procedure)
{
    if (procedure->answered && procedure->answer.code == OCTO_ERR_FULL &&
        members_full(operator_members(world)))
        return PROGRESS_DONE;
    return absent_add(world, procedure);
}

static enum progress ids_use_up(struct octo_world *world, struct procedure *procedure)
{
    if (operator_members(world)->id_last < OCTO_NODES_MAX && member_absent(world) == 0)
        return absent_add(world, procedure);
    return absent_remove(world, procedure);
}

/* ---- Leadership and processes ---------------------------------------------------------------- */

static enum progress transfer(struct octo_world *world, struct procedure *procedure,
                              octo_node_id machine)
{
    const uint32_t able = machines_voters(world) & machines_may_lead(world) &
                          ~world->budget.impaired & ~procedure->held;
    const octo_node_id leader = replicas_leader(world);

    if (step_succeeded(procedure) || (machine != 0 && machine == leader))
        return PROGRESS_DONE;
    if ((able & (machine == 0 ? ~(1u << leader) : 1u << machine)) == 0)
        return PROGRESS_DONE;
    return step_ask(world, procedure,
                    (struct command){.verb = VERB_TRANSFER, .id = id_of(world, machine)});
}

/* This is the step for a set of machines that are to stay down. */
static enum progress stop(struct octo_world *world, struct procedure *procedure, uint32_t machines)
{
    enum progress progress = PROGRESS_DONE;

    procedure->held |= machines;
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        if ((machines >> machine & 1) == 0)
            continue;
        machine_stop(world, machine);
        if (world->hosts[machine].up)
            progress = PROGRESS_WAITS;
    }
    return progress;
}

static enum progress kill_machine(struct octo_world *world, struct procedure *procedure,
                                  octo_node_id machine)
{
    if ((procedure->held >> machine & 1) == 0) {
        text_request(world, machine, "operator", "takes the machine out of service");
        cluster_kill(world, machine);
    }
    procedure->held |= 1u << machine;
    return world->hosts[machine].up ? PROGRESS_WAITS : PROGRESS_DONE;
}

static enum progress stop_by_command(struct octo_world *world, struct procedure *procedure,
                                     octo_node_id machine)
{
    const struct command command = {.verb = VERB_STOP, .machine = machine};

    if (ask_once(world, procedure, command) == PROGRESS_WAITS ||
        operator_of(world)->processes[machine].stop_promised != OCTO_NEVER)
        return PROGRESS_WAITS;
    return PROGRESS_DONE;
}

static enum progress catch_up(struct octo_world *world, struct procedure *procedure,
                              octo_node_id machine)
{
    if (host_excused(world, machine) || (step_succeeded(procedure) && procedure->answer.ready))
        return PROGRESS_DONE;
    return step_ask(world, procedure, (struct command){.verb = VERB_STATUS, .machine = machine});
}

/* The operator accepts an outage if the other voters are too few, or have failed for good. */
static enum progress can_stop(struct octo_world *world, struct procedure *procedure,
                              octo_node_id machine)
{
    const uint32_t voters = machines_voters(world);
    uint32_t others = voters & ~(1u << machine);

    for (octo_node_id other = 1; other <= world->options.node_count; other++)
        others &= ~((uint32_t)host_excused(world, other) << other);
    const bool hopeless =
        2 * host_count(others) <= host_count(voters) || (others & machines_may_lead(world)) == 0;
    if (step_succeeded(procedure) || host_excused(world, machine) ||
        (hopeless && procedure->tries > 0))
        return PROGRESS_DONE;
    return step_ask(world, procedure, (struct command){.verb = VERB_CAN_STOP, .machine = machine});
}

static enum progress pause_for_elections(const struct octo_world *world,
                                         const struct procedure *procedure)
{
    const octo_time_ns length = octo_range(operator_bits(procedure->bits, CHOICE_PAUSE),
                                           3 * replicas_of(world)->config.election_timeout_ns);

    return world->now < procedure->began + length ? PROGRESS_WAITS : PROGRESS_DONE;
}

/* ---- Backups --------------------------------------------------------------------------------- */

static uint64_t command_bits(const struct procedure *procedure)
{
    return operator_bits(procedure->bits + procedure->step, CHOICE_COMMAND);
}

/* `octoctl backup` asks a running node for a snapshot, and copies that. */
static enum progress backup(struct octo_world *world, struct procedure *procedure,
                            octo_node_id machine)
{
    const bool stopped = (procedure->held >> machine & 1) != 0;

    if (world->strict && procedure->answered && !step_succeeded(procedure))
        return PROGRESS_ABANDONED;
    if (!stopped && !step_succeeded(procedure))
        return step_ask(world, procedure,
                        (struct command){.verb = VERB_SNAPSHOT, .machine = machine});
    return backups_take(world, machine, stopped ? 0 : procedure->answer.value,
                        command_bits(procedure))
               ? PROGRESS_DONE
               : PROGRESS_ABANDONED;
}

static enum progress restore(struct octo_world *world, const struct procedure *procedure)
{
    struct operator_state *state = operator_of(world);

    if (!backups_restore(world, command_bits(procedure)))
        return PROGRESS_ABANDONED;
    state->members_as_of = OCTO_NEVER;
    state->may_vote = 0;
    moves_restored(world, procedure);
    return PROGRESS_DONE;
}

/* ---- Rollbacks ------------------------------------------------------------------------------- */

static bool initializes(const struct procedure *procedure)
{
    return operator_bits(procedure->bits, CHOICE_INITIALIZED) % 3 == 0;
}

static enum progress roll_back(struct octo_world *world, struct procedure *procedure,
                               octo_node_id machine)
{
    if ((world->budget.out >> machine & 1) != 0 || !machines_survive(world, 0, 0, 1u << machine) ||
        !rollback_begin(world, machine, initializes(procedure))) {
        rollback_cancel(world);
        return PROGRESS_ABANDONED;
    }
    start(world, procedure, 1u << machine);
    return PROGRESS_DONE;
}

/* The node has to halt again after a restart. It is taken away if the witness is lost, or if a
 * fault has halted it first: it may then start again, and would hear nobody. */
static enum progress halt_await(struct octo_world *world, struct procedure *procedure,
                                octo_node_id machine)
{
    const bool taken = (procedure->held >> machine & 1) != 0;
    const enum octo_err halt = rollback_halt(world, machine);

    if (!taken && halt == OCTO_ERR_ROLLED_BACK) {
        if (procedure->tries++ == 0)
            cluster_start(world, machine);
        return procedure->tries > 1 ? PROGRESS_DONE : PROGRESS_WAITS;
    }
    if ((!taken && halt == OCTO_ERR_OK && rollback_witnessed(world, machine) &&
         !rollback_tried(world, machine)) ||
        kill_machine(world, procedure, machine) == PROGRESS_WAITS)
        return PROGRESS_WAITS;
    rollback_abandon(world, machine);
    return PROGRESS_DONE;
}

/* ---- Upgrades -------------------------------------------------------------------------------- */

/* Machine 0 stands for those that are no members. */
static enum progress install(struct octo_world *world, octo_node_id machine, bool next)
{
    const uint32_t machines = machine != 0 ? 1u << machine : ~machines_members(world);

    text_request(world, machine, "operator", "installs the %s release", next ? "next" : "previous");
    for (octo_node_id each = 1; each <= world->options.node_count; each++) {
        if ((machines >> each & 1) != 0)
            rollout_install(world, each, next);
    }
    return PROGRESS_DONE;
}

static enum progress upgrade(struct octo_world *world, struct procedure *procedure, bool once)
{
    const struct command command = {.verb = VERB_UPGRADE};

    replicas_of(world)->rollout.asked = true;
    if (once || !rollout_possible(world))
        return ask_once(world, procedure, command);
    if (step_succeeded(procedure) &&
        procedure->answer.value == replicas_of(world)->rollout.next.version)
        return PROGRESS_DONE;
    return step_ask(world, procedure, command);
}

/* ---- The procedure --------------------------------------------------------------------------- */

static enum progress step_run(struct octo_world *world, struct procedure *procedure,
                              enum step_kind kind, octo_node_id machine)
{
    switch (kind) {
    case STEP_ADD:
        return add(world, procedure, machine);
    case STEP_PROMOTE:
        return change(world, procedure, VERB_PROMOTE, machine);
    case STEP_DEMOTE:
        return change(world, procedure, VERB_DEMOTE, machine);
    case STEP_REMOVE:
        return change(world, procedure, VERB_REMOVE, machine);
    case STEP_MOVE:
    case STEP_MOVE_AGAIN:
    case STEP_MOVE_ON:
    case STEP_READDRESS:
    case STEP_AWAIT_WARNING:
    case STEP_MOVE_WRONGLY:
    case STEP_MOVE_BACK:
    case STEP_REACH:
    case STEP_CORRECT:
    case STEP_OLD_BOOTS:
    case STEP_OLD_ENDS:
        return move_step_run(world, procedure, (struct step){kind, machine});
    case STEP_REKEY:
        return rekey(world, procedure, machine);
    case STEP_AWAIT_REJECTION:
        return rejection_await(world, machine);
    case STEP_REMOVE_UNSAFELY:
        return ask_once(
            world, procedure,
            (struct command){.verb = VERB_REMOVE, .id = id_of(world, machine), .unsafe = true});
    case STEP_FILL:
        return fill(world, procedure);
    case STEP_USE_UP_IDS:
        return ids_use_up(world, procedure);
    case STEP_CLEAR:
        return absent_remove(world, procedure);
    case STEP_TRANSFER:
        return transfer(world, procedure, machine);
    case STEP_HAND_OVER:
    case STEP_CAMPAIGN:
        return ask_once(
            world, procedure,
            (struct command){.verb = kind == STEP_CAMPAIGN ? VERB_CAMPAIGN : VERB_TRANSFER,
                             .machine = machine});
    case STEP_CAN_STOP:
        return can_stop(world, procedure, machine);
    case STEP_STOP:
        return stop(world, procedure, 1u << machine);
    case STEP_STOP_ALL:
        return stop(world, procedure, (2u << world->options.node_count) - 2);
    case STEP_STOP_COMMAND:
        return stop_by_command(world, procedure, machine);
    case STEP_KILL:
        return kill_machine(world, procedure, machine);
    case STEP_RENEW:
        machine_renew(world, machine);
        procedure->held &= ~(1u << machine);
        procedure->newcomer = newcomer_of(world, machine);
        return PROGRESS_DONE;
    case STEP_RELIST:
        machine_list(world, machine, machines_members(world));
        return PROGRESS_DONE;
    case STEP_START:
        procedure->moving = procedure->moving == machine ? 0 : procedure->moving;
        start(world, procedure, 1u << machine);
        return PROGRESS_DONE;
    case STEP_START_ALL:
        start(world, procedure, machines_members(world));
        return PROGRESS_DONE;
    case STEP_CATCH_UP:
        return catch_up(world, procedure, machine);
    case STEP_PAUSE:
        return pause_for_elections(world, procedure);
    case STEP_BACKUP:
        return backup(world, procedure, machine);
    case STEP_RECOVER:
        return backups_recover(world, procedure->survivors, command_bits(procedure))
                   ? PROGRESS_DONE
                   : PROGRESS_ABANDONED;
    case STEP_RESTORE:
        return restore(world, procedure);
    case STEP_INSTALL_NEXT:
    case STEP_INSTALL_PREVIOUS:
        return install(world, machine, kind == STEP_INSTALL_NEXT);
    case STEP_AWAIT_RISE:
        return replicas_of(world)->rollout.appended ? PROGRESS_DONE
                                                    : pause_for_elections(world, procedure);
    case STEP_TRY_UPGRADE:
    case STEP_UPGRADE:
        return upgrade(world, procedure, kind == STEP_TRY_UPGRADE);
    case STEP_COPY:
        return rollback_copy(world, machine, initializes(procedure)) ? PROGRESS_DONE
                                                                     : PROGRESS_ABANDONED;
    case STEP_ROLL_BACK:
        return roll_back(world, procedure, machine);
    case STEP_AWAIT_HALT:
        return halt_await(world, procedure, machine);
    case STEP_AWAIT_REFUSAL:
        return rollback_tried(world, machine) ? PROGRESS_DONE : PROGRESS_WAITS;
    case STEP_UNFOUND:
        founder_undo(world, machine);
        return PROGRESS_DONE;
    case STEP_COUNT:
        break;
    }
    return PROGRESS_ABANDONED;
}

const char *procedure_step_text(const struct procedure *procedure)
{
#define STEP_TEXT(name, text) text,
    static const char *const texts[] = {OPERATOR_STEPS(STEP_TEXT)};
#undef STEP_TEXT

    octo_assert(procedure->steps[procedure->step].kind < STEP_COUNT);
    return texts[procedure->steps[procedure->step].kind];
}

void procedure_answered(struct octo_world *world, const struct answer *answer)
{
    struct procedure *procedure = &operator_of(world)->procedure;
    const enum step_kind kind = procedure->steps[procedure->step].kind;

    procedure->waits = false;
    procedure->answered = true;
    procedure->answer = *answer;
    const bool polls = kind == STEP_CATCH_UP || kind == STEP_REACH;
    procedure->failures = answer->ok && !polls ? 0 : procedure->failures + 1;
    procedure->resumes = world->now;
    if (procedure->failures > 0)
        procedure->resumes += RETRY_NS
                              << octo_min_u64(procedure->failures - 1, RETRY_DOUBLINGS_MAX);
    operator_wake(world, procedure->resumes);
}

static void step_begin(struct octo_world *world, struct procedure *procedure)
{
    procedure->began = world->now;
    procedure->tries = procedure->failures = 0;
    procedure->answered = false;
    procedure->reached = 0;
    if (world->strict)
        strict_progress(world);
    else if (world_rests(
                 world)) /* The time that the cluster may take to come to rest begins anew. */
        world->clients->progress = world->now;
}

void procedure_start(struct octo_world *world, struct procedure *procedure)
{
    text_request(world, 0, "operator", "begins %s", octo_fault_text(procedure->kind));
    step_begin(world, procedure);
    operator_wake(world, world->now);
}

void procedure_begin(struct octo_world *world, enum octo_fault kind, uint64_t window, uint64_t bits)
{
    struct procedure *procedure = &operator_of(world)->procedure;

    *procedure = (struct procedure){.kind = kind, .window = window, .bits = bits};
    procedure_plan(world, procedure);
    if (procedure->step_count > 0)
        procedure_start(world, procedure);
}

void procedure_repair(struct octo_world *world, uint32_t failed, uint64_t bits)
{
    struct procedure *procedure = &operator_of(world)->procedure;

    *procedure = (struct procedure){.kind = OCTO_FAULT_OPERATOR_REPLACE, .bits = bits};
    repair_plan(world, procedure, failed);
    procedure_start(world, procedure);
}

/* Nothing excuses a failure in the strict phase. */
static void strict_failure(struct octo_world *world, const struct procedure *procedure)
{
    const bool backs_up = procedure->kind == OCTO_FAULT_OPERATOR_BACKUP;

    world_break(world, backs_up ? OCTO_PROPERTY_BACKUP : OCTO_PROPERTY_LIVENESS,
                "in the strict phase, the step \"%s\" fails for " SAY_NODE,
                procedure_step_text(procedure), procedure->steps[procedure->step].machine);
    world->over = true;
}

void procedure_continue(struct octo_world *world)
{
    struct procedure *procedure = &operator_of(world)->procedure;

    while (procedure_runs(procedure) && !procedure->waits && world->now >= procedure->resumes &&
           !world->over) {
        const struct step step = procedure->steps[procedure->step];
        const enum progress progress = step_run(world, procedure, step.kind, step.machine);
        if (progress == PROGRESS_WAITS)
            return;
        if (progress == PROGRESS_ABANDONED && world->strict)
            strict_failure(world, procedure);
        procedure->step = progress == PROGRESS_DONE ? procedure->step + 1 : procedure->step_count;
        operator_of(world)->inspected = 0;
        step_begin(world, procedure);
        if (procedure_runs(procedure))
            continue;
        /* A rollback counts as it happens. */
        if (progress != PROGRESS_DONE)
            text_request(world, 0, "operator", "abandons %s", octo_fault_text(procedure->kind));
        else if (!world->strict && procedure->kind != OCTO_FAULT_OPERATOR_ROLLBACK)
            record_fault(world, procedure->kind, 0, 0, procedure->window);
        start(world, procedure, procedure->held & machines_members(world));
        procedure->held = 0;
    }
}
