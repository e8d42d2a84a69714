/* The keys of a role replace the settings of its image, as those of a compose file do. */
#include "common/text/text.h"
#include "sim/programs/faults/faults.h"
#include "sim/programs/linux/meter.h"
#include "sim/programs/inputs/image_config.h"

#include <ctype.h>
#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/wait.h>

#define INTERVAL_NS       OCTO_SECOND
#define IMAGE_INTERVAL_NS (30 * OCTO_SECOND) /* These three are Docker's defaults. */
#define START_INTERVAL_NS (5 * OCTO_SECOND)
#define TIMEOUT_NS        (30 * OCTO_SECOND)
#define PATIENCE_NS       (3600 * OCTO_SECOND) /* Retries prolong a start by at most this. */
#define OPTIONAL_RETRIES  3u /* Docker's default; the wait for an optional node has to end. */
#define RECHECK_NS        (5 * OCTO_SECOND)  /* the longest pause from PHASE_HEALTH on */
#define HOLD_NS           (10 * OCTO_SECOND) /* A check that begins sooner may miss the damage. */

static const struct image_config *image_of(const struct octo_world *world, octo_node_id id)
{
    static const struct image_config none;
    const struct image_config *const config =
        inputs_image_config(run_of(world)->programs, id, node_of(world, id)->upgraded);

    return config != NULL ? config : &none;
}

/* ---- Commands -------------------------------------------------------------------------------- */

/* Unless it is empty, `items` ends with NULL. */
struct words {
    char **items;
    size_t count;
};

__attribute__((format(printf, 2, 3))) static void word_add(struct words *words, const char *format,
                                                           ...)
{
    char **const items = realloc(words->items, (words->count + 2) * sizeof *items);
    va_list list;

    octo_assert(items != NULL);
    va_start(list, format);
    const int size = vasprintf(&items[words->count++], format, list);
    va_end(list);
    octo_assert(size >= 0);
    items[words->count] = NULL;
    words->items = items;
}

/* Adds the list of a role, or that of its image if it has none. */
static void words_add(struct words *words, char *const *own, const char *const *image)
{
    for (const char *const *item = own != NULL ? (const char *const *)own : image;
         item != NULL && *item != NULL; item++)
        word_add(words, "%s", *item);
}

static void words_release(struct words *words)
{
    for (size_t i = 0; i < words->count; i++)
        free(words->items[i]);
    free(words->items);
}

static void hosts_add(const struct octo_world *world, struct words *words, const char *name,
                      uint32_t nodes)
{
    char hosts[OCTO_SIM_NODES_MAX * SERVICE_HOST_BYTES] = "";

    for (uint32_t rest = nodes; rest != 0; rest &= rest - 1)
        octo_append(hosts, sizeof hosts, "%s%s", rest != nodes ? " " : "",
                    linux_name(run_of(world)->model, nodes_nth(rest, 0)));
    word_add(words, "OCTO_%s=%s", name, hosts);
    for (char *at = words->items[words->count - 1]; *at != '='; at++)
        *at = (char)(*at == '-' ? '_' : toupper(*at));
}

/* A shell command gets Octo's own from command_variables. */
void supervisor_prepare(struct octo_world *world, octo_node_id id)
{
    const struct programs *const programs = run_of(world)->programs;
    const struct programs_role *const role = programs_role(programs, id);
    struct words words = {.count = 0};
    char name[sizeof "HOSTS_" + PROGRAMS_NAME_BYTES];

    if (role == NULL || !role->service.stated)
        return;
    for (uint32_t i = 0; i < programs->cluster.role_count; i++) {
        (void)snprintf(name, sizeof name, "HOSTS_%.31s", programs->cluster.roles[i].name);
        hosts_add(world, &words, name, programs->cluster.roles[i].nodes);
    }
    hosts_add(world, &words, "MEMBERS", roles_peers(world, id));
    word_add(&words, "OCTO_ROLE=%s", role->name);
    word_add(&words, "OCTO_ROLE_INDEX=%u", id + 1 - nodes_nth(role->nodes, 0));
    word_add(&words, "OCTO_RELEASE=%d", 1 + node_of(world, id)->upgraded);
    word_add(&words, "OCTO_JOINS=%d", node_of(world, id)->joins);
    words_add(&words, NULL, image_of(world, id)->environment);
    words_add(&words, role->service.environment, NULL);
    linux_environment(run_of(world)->model, id, words.items);
    words_release(&words);
}

void supervisor_launch(struct octo_world *world, octo_node_id id)
{
    const struct service *const service = service_of(world, id);
    const struct image_config *const image = image_of(world, id);
    struct words words = {.count = 0};

    words_add(&words, service->entrypoint, image->entry_point);
    words_add(&words, service->command, service->entrypoint == NULL ? image->command : NULL);
    if (words.count > 0)
        linux_start_program(run_of(world)->model, id, id, words.items);
    else
        (void)operations_refuse(world,
                                "%s cannot start: neither its role nor its image has a command",
                                linux_name(run_of(world)->model, id));
    words_release(&words);
}

int supervisor_stop_signal(const struct octo_world *world, octo_node_id id)
{
    const char *const text = image_of(world, id)->stop_signal;
    int signal = service_of(world, id)->stop_signal;

    if (signal == 0 && text != NULL)
        signal = service_signal(text);
    return signal != 0 ? signal : SIGTERM;
}

/* ---- Health ---------------------------------------------------------------------------------- */

/* A job often shares the image of a server, with its health check. */
bool has_health(const struct octo_world *world, octo_node_id id)
{
    const struct service *const service = service_of(world, id);
    const char *const *const test = image_of(world, id)->health_test;

    if (service->health.command != NULL)
        return service->health.command[0] != NULL;
    return !service->job && test != NULL && test[0] != NULL && test[1] != NULL &&
           strcmp(test[0], "NONE") != 0;
}

static octo_time_ns first_given(octo_time_ns own, octo_time_ns image, octo_time_ns usual)
{
    return own != 0 ? own : image != 0 ? octo_min_u64(image, 3600 * OCTO_SECOND) : usual;
}

static octo_time_ns start_period(const struct octo_world *world, octo_node_id id)
{
    return first_given(service_of(world, id)->health.start_period_ns,
                       image_of(world, id)->health_start_period_ns, 0);
}

static bool is_in_start_period(const struct octo_world *world, octo_node_id id, octo_time_ns time)
{
    return time < run_of(world)->computers[id].started + start_period(world, id);
}

bool supervisor_is_optional(const struct octo_world *world, octo_node_id id)
{
    uint32_t optional = 0, required = 0;

    for (octo_node_id other = 1; other <= world->options.node_count; other++) {
        const struct service *const service = service_of(world, other);
        optional |= service->optional;
        required |= (service->awaited[SERVICE_HEALTHY] | service->awaited[SERVICE_COMPLETED]) &
                    ~service->optional;
    }
    return ((optional & ~required) >> id & 1) != 0;
}

/* Returns 0 if there is no limit. */
static uint64_t health_retries(const struct octo_world *world, octo_node_id id)
{
    const uint32_t own = service_of(world, id)->health.retries;
    const uint64_t given = own != 0 ? own : image_of(world, id)->health_retries;

    return given == 0 && supervisor_is_optional(world, id) ? OPTIONAL_RETRIES : given;
}

/* Says whether the start goes on although the health check of a node has never passed. */
static bool health_is_waived(const struct octo_world *world, octo_node_id id)
{
    const struct node *const node = node_of(world, id);

    return !node->reached[SERVICE_HEALTHY] && node->health_failures > 0 &&
           supervisor_is_optional(world, id) && node->health_failures >= health_retries(world, id);
}

/* Says whether the settings of its health check still give a node time. One that exits gets none.
 */
static bool health_is_patient(const struct octo_world *world, octo_node_id id)
{
    const struct node *const node = node_of(world, id);

    if (!has_health(world, id) || node->reached[SERVICE_HEALTHY] || node->back_off_ns != 0)
        return false;
    return node->health_since == 0 || is_in_start_period(world, id, world->now) ||
           (node->health_failures < health_retries(world, id) &&
            world->now < run_of(world)->computers[id].started + PATIENCE_NS);
}

/* Returns the length of a pause that begins at `since`. */
static octo_time_ns health_interval(const struct octo_world *world, octo_node_id id,
                                    octo_time_ns since)
{
    const struct service_health *const own = &service_of(world, id)->health;
    const struct image_config *const image = image_of(world, id);

    if (is_in_start_period(world, id, since))
        return first_given(own->start_interval_ns, 0, START_INTERVAL_NS);
    return first_given(own->interval_ns, image->health_interval_ns,
                       own->command != NULL ? INTERVAL_NS : IMAGE_INTERVAL_NS);
}

static void health_begin(struct octo_world *world, octo_node_id id)
{
    static const char *const shell[] = {"/bin/sh", "-c", NULL};
    char *const *const own = service_of(world, id)->health.command;
    const char *const *const test = image_of(world, id)->health_test;
    struct node *const node = node_of(world, id);
    struct words words = {.count = 0};

    octo_assert(own != NULL || test != NULL);
    if (own == NULL && strcmp(test[0], "CMD-SHELL") == 0)
        words_add(&words, NULL, shell);
    words_add(&words, own, own == NULL ? test + 1 : NULL);
    if (node->reached[SERVICE_HEALTHY])
        node->health_line[0] = '\0';
    node->health_runs = true;
    node->health_since = world->now;
    meter_command(world->hooks.cost, LINUX_HEALTH + id, "health", "", START_UNTIL_CONNECT);
    linux_start_program(run_of(world)->model, id, LINUX_HEALTH + id, words.items);
    words_release(&words);
}

void health_line(struct octo_world *world, uint32_t owner, const char *text)
{
    struct node *const node = node_of(world, owner - LINUX_HEALTH);

    if (text[0] != '\0')
        (void)snprintf(node->health_line, sizeof node->health_line, "its last line: %.140s", text);
}

/* `failure` is NULL if the check has passed. */
static void health_ended(struct octo_world *world, octo_node_id id, const char *failure)
{
    struct node *const node = node_of(world, id);
    const char *const how = failure != NULL ? failure : "passes";

    if (failure == NULL && !node->reached[SERVICE_HEALTHY])
        node->health_took = world->now - run_of(world)->computers[id].started;
    node->reached[SERVICE_HEALTHY] |= failure == NULL;
    node->health_passed = failure == NULL ? node->health_since : 0;
    if (failure == NULL) /* Until the clients have ended, a healthy node may still fail them. */
        uncaught_served(&run_of(world)->computers[id].uncaught, node->health_since,
                        run_of(world)->phase == PHASE_HEALTH);
    node->health_failures +=
        !node->reached[SERVICE_HEALTHY] && !is_in_start_period(world, id, node->health_since);
    node->health_runs = false;
    node->health_since = world->now;
    if (node->health_line[0] == '\0')
        (void)snprintf(node->health_line, sizeof node->health_line, "it %s", how);
    output_trace(world, id, "health", "the check %s", how);
    if (failure == NULL || !is_in_start_period(world, id, world->now))
        flapping_checked(world, id, failure == NULL, health_retries(world, id));
}

void health_exited(struct octo_world *world, const struct linux_exit *exit)
{
    const octo_node_id id = exit->computer - LINUX_HEALTH;
    char how[32];

    if (!exit->first)
        return;
    (void)snprintf(how, sizeof how, "exits with status %d",
                   WIFEXITED(exit->status) ? WEXITSTATUS(exit->status)
                                           : 128 + WTERMSIG(exit->status));
    health_ended(world, id, exit->status == 0 ? NULL : how);
}

/* Ends a check that takes too long. If one is `wanted`, it begins after its pause. */
static void health_poll(struct octo_world *world, octo_node_id id, bool wanted)
{
    const struct node *const node = node_of(world, id);
    const octo_time_ns since =
        octo_max_u64(node->health_since, run_of(world)->computers[id].started);
    const octo_time_ns timeout = first_given(service_of(world, id)->health.timeout_ns,
                                             image_of(world, id)->health_timeout_ns, TIMEOUT_NS);

    if (node->state != NODE_RUNNING || node->computer != COMPUTER_ON || !has_health(world, id) ||
        (node->health_runs && world->now < since + timeout))
        return;
    linux_kill_guests(run_of(world)->model, id, LINUX_HEALTH + id);
    octo_time_ns pause = health_interval(world, id, since);
    if (run_of(world)->phase >= PHASE_HEALTH)
        pause = octo_min_u64(pause, RECHECK_NS);
    if (node->health_runs)
        health_ended(world, id, "times out");
    else if (wanted && world->now >= since + pause)
        health_begin(world, id);
}

/* ---- The order of the start ------------------------------------------------------------------ */

bool supervisor_orders(const struct octo_world *world)
{
    bool orders = programs_start_is_ordered(run_of(world)->programs);

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        orders |= has_health(world, id);
    return orders && !run_of(world)->programs->makes_images;
}

/* Nothing waits for a spare, or for a node that a step holds back: later steps count their times
 * from the end of the start. */
static bool is_pending(const struct octo_world *world, octo_node_id id,
                       enum service_condition condition)
{
    return !node_of(world, id)->reached[condition] && !world->hosts[id].held &&
           !steps_affect(world, id, OCTO_SIM_STOP) && !host_is_paused(world, id) &&
           !(condition == SERVICE_HEALTHY && health_is_waived(world, id));
}

bool supervisor_holds(const struct octo_world *world, octo_node_id id)
{
    bool holds = false;

    for (enum service_condition condition = 0; condition < SERVICE_CONDITIONS; condition++) {
        for (uint32_t rest = service_of(world, id)->awaited[condition]; rest != 0; rest &= rest - 1)
            holds |= is_pending(world, nodes_nth(rest, 0), condition);
    }
    return holds && !run_of(world)->cluster->services_up;
}

/* Returns the last condition that the start needs of a node. */
static enum service_condition goal_of(const struct octo_world *world, octo_node_id id)
{
    if (service_of(world, id)->job)
        return SERVICE_COMPLETED;
    return has_health(world, id) ? SERVICE_HEALTHY : SERVICE_STARTED;
}

/* The reader of scenarios cannot tell whether an image has a health check. */
static void dependencies_check(struct octo_world *world, octo_node_id id)
{
    const struct linux_model *const model = run_of(world)->model;

    for (uint32_t rest = service_of(world, id)->awaited[SERVICE_HEALTHY]; rest != 0;
         rest &= rest - 1) {
        if (!has_health(world, nodes_nth(rest, 0)))
            (void)operations_refuse(world,
                                    "%s waits until %s is healthy, which has no health check",
                                    linux_name(model, id), linux_name(model, nodes_nth(rest, 0)));
    }
}

void supervisor_waive(struct octo_world *world, octo_node_id id)
{
    char name[OBSERVATION_NAME_BYTES];

    (void)snprintf(name, sizeof name, "a passing %s of the optional %.24s",
                   service_of(world, id)->job ? "job" : "health check",
                   linux_name(run_of(world)->model, id));
    observations_add(&run_of(world)->reached, OBSERVED_MISSING_EVIDENCE, name, 1);
}

void supervisor_begin(struct octo_world *world)
{
    run_of(world)->cluster->services_up = !supervisor_orders(world);
}

bool supervisor_look(struct octo_world *world)
{
    bool up = true, is_patient = false;

    for (octo_node_id id = 1; id <= world->options.node_count && !world->over; id++) {
        const struct node *const node = node_of(world, id);
        const bool waited = node->state == NODE_WAITING;
        dependencies_check(world, id);
        node_proceed(world, id);
        is_patient |= node->state == NODE_RUNNING && (waited || health_is_patient(world, id));
        health_poll(world, id, !node->reached[SERVICE_HEALTHY]);
        up &= !is_pending(world, id, goal_of(world, id));
    }
    run_of(world)->cluster->services_up = up && !world->over;
    for (octo_node_id id = 1; id <= world->options.node_count && up; id++) {
        if (health_is_waived(world, id))
            supervisor_waive(world, id);
    }
    return is_patient;
}

/* Returns a node that has used up its retries while another waits for its health, or 0. */
static octo_node_id unhealthy_find(const struct octo_world *world)
{
    uint32_t awaited = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (node_of(world, id)->state == NODE_WAITING)
            awaited |= service_of(world, id)->awaited[SERVICE_HEALTHY];
    }
    for (; awaited != 0; awaited &= awaited - 1) {
        const octo_node_id id = nodes_nth(awaited, 0);
        const uint64_t retries = health_retries(world, id);
        if (retries != 0 && node_of(world, id)->health_failures >= retries &&
            is_pending(world, id, SERVICE_HEALTHY))
            return id;
    }
    return 0;
}

bool supervisor_gives_up(const struct octo_world *world)
{
    return unhealthy_find(world) != 0;
}

void supervisor_explain(const struct octo_world *world, char *text, size_t size)
{
    const struct programs_run *const run = run_of(world);
    const octo_node_id unhealthy = unhealthy_find(world);

    (void)snprintf(text, size, "a dependency is not met");
    for (octo_node_id id = world->options.node_count; id >= 1; id--) {
        const struct node *const node = node_of(world, id);
        const bool job = service_of(world, id)->job;
        if (node->state == NODE_WAITING || !is_pending(world, id, goal_of(world, id)) ||
            (unhealthy != 0 && id != unhealthy))
            continue;
        const char *const line = run->computers[id].last_line;
        (void)snprintf(text, size, "the %s of %s has not passed%s%s%s%s%.120s",
                       job ? "job" : "health check", linux_name(run->model, id),
                       unhealthy != 0 ? " within its retries" : "",
                       node->health_line[0] != '\0' ? "; " : "", node->health_line,
                       line[0] != '\0' ? "; the node's last line: " : "", line);
    }
}

/* ---- Health after the faults ----------------------------------------------------------------- */

/* Returns the nodes in service that have been healthy. */
static uint32_t nodes_obliged(const struct octo_world *world)
{
    uint32_t nodes = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (node_of(world, id)->reached[SERVICE_HEALTHY] && has_health(world, id) &&
            !service_of(world, id)->job && !world->hosts[id].held)
            nodes |= 1u << id;
    }
    return nodes;
}

bool health_is_demanded(const struct octo_world *world)
{
    const struct programs *const programs = run_of(world)->programs;

    return programs->health_recovers && liveness_is_on(world) &&
           (nodes_obliged(world) != 0 || !programs_check_data(programs));
}

/* Returns when a check shows that a node has recovered. With 0, only the faults count. */
static octo_time_ns convincing_from(const struct octo_world *world, octo_node_id id)
{
    return octo_max_u64(octo_max_u64(world->quiet_since, host_late(world)),
                        run_of(world)->computers[id].started) +
           octo_min_u64(HOLD_NS, programs_value(world, PROGRAMS_RECOVERY) / 2);
}

static uint32_t nodes_unhealthy(const struct octo_world *world)
{
    uint32_t nodes = nodes_obliged(world);

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (node_of(world, id)->state == NODE_RUNNING &&
            node_of(world, id)->health_passed >= convincing_from(world, id))
            nodes &= ~(1u << id);
    }
    return nodes;
}

/* Any service may have to wait for the one that starts most slowly. */
static bool health_is_overdue(const struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    octo_time_ns slowest = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        slowest = octo_max_u64(
            slowest, octo_max_u64(node_of(world, id)->health_took, start_period(world, id)));
    return world->now >= octo_max_u64(run->phase_since, run->judgement->rescued_at) +
                             recovery_time(world) + slowest + RECHECK_NS;
}

/* Without clients, the checks are the only requests that meet the faults. */
void health_watch(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    const enum phase phase = run->phase;

    if (phase < PHASE_WORK || phase == PHASE_CHECK || phase == PHASE_DONE ||
        (phase < PHASE_HEALTH && run->kind->has_clients) || !health_is_demanded(world))
        return;
    for (uint32_t rest = nodes_obliged(world); rest != 0 && !world->over; rest &= rest - 1) {
        if (!host_is_paused(world, nodes_nth(rest, 0)))
            health_poll(world, nodes_nth(rest, 0),
                        phase != PHASE_HEALTH || !health_is_overdue(world));
    }
}

bool health_is_excused(const struct octo_world *world)
{
    return (census_damaged(world) | census_failing(world)) != 0;
}

/* Returns the first of these nodes that depends on no other one. */
static octo_node_id culprit_find(const struct octo_world *world, uint32_t nodes)
{
    for (uint32_t rest = nodes;; rest &= rest - 1) {
        const uint32_t *const awaited = service_of(world, nodes_nth(rest, 0))->awaited;
        if (((awaited[SERVICE_STARTED] | awaited[SERVICE_HEALTHY]) & nodes) == 0)
            return nodes_nth(rest, 0); /* Dependencies form no cycle. */
    }
}

/* Where no data is checked, a service that has failed must then run for a while, also without a
 * health check. If it keeps failing, that is a crash once `recovery` has passed. */
static bool may_fail_again(const struct octo_world *world)
{
    bool may = false;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        may |= node_of(world, id)->excuse == EXIT_RESTART_ON_FAILURE &&
               world->now < convincing_from(world, id);
    return may && !programs_check_data(run_of(world)->programs);
}

bool health_awaited(const struct octo_world *world, char why[OCTO_WHY_BYTES])
{
    const struct programs_run *const run = run_of(world);
    const uint32_t unhealthy = nodes_unhealthy(world);
    bool awaited = !health_is_overdue(world);

    why[0] = '\0';
    if (unhealthy == 0)
        return world->now < convincing_from(world, 0) || may_fail_again(world);
    for (uint32_t rest = unhealthy; rest != 0; rest &= rest - 1) {
        const struct node *const node = node_of(world, nodes_nth(rest, 0));
        awaited |= node->health_runs && node->state == NODE_RUNNING;
    }
    if (awaited || health_is_excused(world))
        return awaited;
    const octo_node_id id = culprit_find(world, unhealthy);
    const struct node *const node = node_of(world, id);
    const char *const line = run->computers[id].last_line;
    (void)snprintf(why, OCTO_WHY_BYTES,
                   "the service on %s is not healthy after healing; %" PRIu64
                   " ms have passed; %s%.160s%s%.100s",
                   linux_name(run->model, id),
                   (world->now - world->quiet_since) / (uint64_t)OCTO_MS,
                   node->health_passed == 0 ? "its health check fails; " : "it keeps restarting",
                   node->health_passed == 0 ? node->health_line : "",
                   line[0] != '\0' ? "; the node's last line: " : "", line);
    return false;
}

void health_judge(struct octo_world *world)
{
    const uint32_t excused = health_is_excused(world) ? nodes_unhealthy(world) : 0;

    if (excused != 0)
        observations_add(&run_of(world)->reached, OBSERVED_EXCUSE,
                         "unhealthy services after damage to a disk", host_count(excused));
    check_judged(world, PROGRAMS_CHECKED_HEALTH, host_count(nodes_obliged(world) & ~excused));
}
