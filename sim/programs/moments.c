/* This names the moments that any program shows, and decides which of them a fault follows.
 *
 * A seed selects some of the names, however often each occurs. A rare line late in a failover thus
 * gets as many faults as the first line after a restart. */
#include "sim/programs/state.h"

#define NAME_WORDS      24u /* A name depends on this many words of a text. */
#define RARE_LINES      32u /* A line that the nodes have printed more often is routine. */
#define FIRST_MOMENTS   4u  /* The chance of a fault falls after so many moments of a name. */
#define FIRST_PPM       500000u
#define RESTART_PPM     750000u /* of the seeds that have moments */
#define OTHER_NAMES_PPM 400000u
#define FAULTS_PER_NAME 2u
#define FAULTS_PER_RUN  12u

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

/* Returns NULL for a new name once the table is half full. */
static struct moment_count *count_of(struct aims *aims, uint64_t name)
{
    uint64_t at = octo_range(name, MOMENT_SLOTS);

    octo_assert(name != 0);
    while (aims->counts[at].name != 0 && aims->counts[at].name != name)
        at = (at + 1) % MOMENT_SLOTS;
    if (aims->counts[at].name == 0) {
        if (aims->name_count == MOMENT_SLOTS / 2)
            return NULL;
        aims->name_count++;
        aims->counts[at].name = name;
    }
    return &aims->counts[at];
}

static bool is_selected(const struct octo_world *world, const struct moment *moment,
                        const struct moment_count *count)
{
    const struct aims *const aims = &run_of(world)->aims;
    const uint32_t ppm = moment->kind == MOMENT_RESTART ? RESTART_PPM
                         : moment->kind != MOMENT_LOG   ? OTHER_NAMES_PPM
                         : count->in_run <= RARE_LINES  ? aims->log_ppm
                                                        : 0;

    return aims->log_ppm != 0 && count->faults < FAULTS_PER_NAME &&
           aims->fault_count < FAULTS_PER_RUN &&
           octo_strikes(octo_mix(plan_branch_seed(world, aims->selection) ^ count->name), ppm);
}

static void moment_reached(struct octo_world *world, const struct moment *moment)
{
    struct aims *const aims = &run_of(world)->aims;
    struct moment_count *const count =
        aims->on && moment->node <= LINUX_CLIENT
            ? count_of(aims, octo_mix(moment->name + moment->kind) | 1)
            : NULL;
    uint64_t bits;
    uint8_t fault;

    if (count == NULL)
        return;
    count->in_run = (uint16_t)octo_min_u64(count->in_run + 1u, UINT16_MAX);
    if (world_faults_off(world))
        return;
    count->in_faults = (uint16_t)octo_min_u64(count->in_faults + 1u, UINT16_MAX);
    const struct octo_key key = {.purpose = OCTO_DECIDE_AIMED,
                                 .actor = (uint8_t)moment->node,
                                 .identity = {count->name, count->in_faults}};
    if (!is_selected(world, moment, count) ||
        world_planned(world, &key, &bits, &fault) == PLAN_NOTHING ||
        !octo_strikes(bits, FIRST_PPM * FIRST_MOMENTS /
                                (uint32_t)octo_max_u64(count->in_faults, FIRST_MOMENTS)) ||
        !aims_follow(world, moment, bits))
        return;
    count->faults++;
    aims->fault_count++;
}

void moment_logged(struct octo_world *world, uint32_t computer, const char *line)
{
    moment_reached(world, &(struct moment){MOMENT_LOG, computer, 0, text_name(line)});
}

void moment_unlinked(struct octo_world *world, uint32_t computer, const char *name)
{
    moment_reached(world, &(struct moment){MOMENT_FILE, computer, 0, text_name(name)});
}

void moment_connected(struct octo_world *world, uint32_t computer, uint32_t dialer, uint16_t port)
{
    if (dialer <= LINUX_CLIENT && dialer != computer)
        moment_reached(world,
                       &(struct moment){MOMENT_CONNECTION, computer, dialer, octo_mix(port)});
}

void moment_restarted(struct octo_world *world, octo_node_id id)
{
    moment_reached(world, &(struct moment){MOMENT_RESTART, id, 0, 0});
}
