#include "sim/scenario/key_setters.h"

#include "sim/plan/vocabulary.h"
#include "sim/scenario/accepted.h"
#include "sim/scenario/user_code.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789-"

/* ---- Keys at the top ---------------------------------------------------------------------------
 */

static bool set_name(const struct apply *apply)
{
    const char *value = apply->entry->value;
    const size_t size = strlen(value);

    if (size == 0 || size >= OCTO_SCENARIO_NAME_BYTES || strspn(value, NAME_LETTERS) != size)
        return value_refuse(apply, "a name of up to 47 lowercase letters, digits and '-'");
    memcpy(apply->scenario->name, value, size + 1);
    return true;
}

static bool set_summary(const struct apply *apply)
{
    const size_t size = strlen(apply->entry->value);

    if (size == 0 || size >= OCTO_SCENARIO_SUMMARY_BYTES)
        return value_refuse(apply, "one line of 1 to 119 bytes");
    memcpy(apply->scenario->summary, apply->entry->value, size + 1);
    return true;
}

/* Reads one item of a list of numbers, from which each seed draws one. The options get the
 * highest. */
static bool item_number(const struct apply *apply, uint32_t most, uint32_t *number)
{
    struct entry named = *apply->entry;
    const struct apply item = {apply->entries, &named, apply->scenario};

    memcpy(named.key, named.section, sizeof named.key);
    return value_small_number(&item, UNIT_COUNT, 1, most, number);
}

bool key_add_operations(const struct apply *apply)
{
    struct octo_sim_options *options = &apply->scenario->options;
    uint32_t *const counts = options->tuning.operation_counts;
    uint32_t at = 0;

    while (at < OCTO_SIM_LENGTHS_MAX && counts[at] != 0)
        at++;
    if (at == OCTO_SIM_LENGTHS_MAX)
        return entries_refuse(apply->entries, apply->entry->line,
                              "'operations' lists at most %u numbers", OCTO_SIM_LENGTHS_MAX);
    if (!item_number(apply, 100000, &counts[at]))
        return false;
    if (at == 0 || counts[at] > options->operations)
        options->operations = counts[at];
    return true;
}

bool key_add_nodes(const struct apply *apply)
{
    struct octo_sim_options *options = &apply->scenario->options;
    uint32_t nodes = 0;

    if (!item_number(apply, OCTO_SIM_NODES_MAX, &nodes))
        return false;
    if (options->tuning.node_counts >> nodes == 0)
        options->node_count = nodes;
    options->tuning.node_counts |= (uint16_t)(1u << nodes);
    return true;
}

static bool set_nodes(const struct apply *apply)
{
    return value_small_number(apply, UNIT_COUNT, 1, OCTO_SIM_NODES_MAX,
                              &apply->scenario->options.node_count);
}

static bool set_operations(const struct apply *apply)
{
    return value_small_number(apply, UNIT_COUNT, 1, 100000, &apply->scenario->options.operations);
}

static bool set_seeds(const struct apply *apply)
{
    return value_small_number(apply, UNIT_COUNT, 1, OCTO_SCENARIO_SEEDS_MAX,
                              &apply->scenario->seeds);
}

static bool set_mix(const struct apply *apply)
{
    return octo_sim_faults_parse(apply->entry->value, &apply->scenario->options.faults) ||
           value_refuse(apply, "swarm, none, all or disk");
}

static bool set_host(const struct apply *apply)
{
    return octo_sim_host_parse(apply->entry->value, &apply->scenario->options.host) ||
           value_refuse(apply, "kernel, server, any or programs");
}

static bool set_crash_cycles(const struct apply *apply)
{
    return value_small_number(apply, UNIT_COUNT, 1, 100, &apply->scenario->options.crash_cycles);
}

static bool set_unbounded(const struct apply *apply)
{
    return value_switch(apply, &apply->scenario->options.unbounded);
}

static bool set_quic(const struct apply *apply, enum octo_sim_quic quic)
{
    apply->scenario->options.quic = quic;
    return octo_sim_quic() != NULL ||
           entries_refuse(
               apply->entries, apply->entry->line,
               "'transport: %s' needs a program with QUIC (octo_sim_quic_use, sim/sim.h)",
               apply->entry->value);
}

static bool set_transport(const struct apply *apply)
{
    const struct octo_transport *const transport = octo_sim_transport();
    const char *const name = transport != NULL ? transport->name : "";

    if (strcasecmp(apply->entry->value, "quic") == 0)
        return set_quic(apply, OCTO_SIM_QUIC_ALL);
    if (strcasecmp(apply->entry->value, "mixed") == 0)
        return set_quic(apply, OCTO_SIM_QUIC_MIXED);
    apply->scenario->options.transport = strcasecmp(apply->entry->value, "none") != 0;
    if (!apply->scenario->options.transport || strcasecmp(apply->entry->value, name) == 0)
        return true;
    if (transport == NULL)
        return entries_refuse(apply->entries, apply->entry->line,
                              "'transport: %s' is not available: this program was built without a "
                              "transport (octo_sim_transport_use, sim/sim.h)",
                              apply->entry->value);
    char wants[64];
    (void)snprintf(wants, sizeof wants, "none, %s, quic or mixed", name);
    return value_refuse(apply, wants);
}

/* ---- Sections ----------------------------------------------------------------------------------
 */

static bool target(const struct apply *apply, enum octo_sim_target *target)
{
    static const char *const words[] = {"any", "leader", "follower", "same", "turn", NULL};
    static_assert(OCTO_SIM_TARGET_DRAWN == 0 && OCTO_SIM_TARGET_TURN == 4,
                  "the words are in the order of the enum");
    uint32_t number = 0;

    /* For programs, anything else is a list, which targets_read takes. */
    if (!value_word(apply, words, "any, leader, follower, same or turn", &number))
        return programs_of(&apply->scenario->options) != NULL;
    *target = (enum octo_sim_target)number;
    return true;
}

static bool set_later(const struct apply *apply)
{
    (void)apply;
    return true;
}

static bool set_crash_target(const struct apply *apply)
{
    return target(apply, &apply->scenario->options.tuning.crash_target);
}

static bool set_disk_target(const struct apply *apply)
{
    return target(apply, &apply->scenario->options.tuning.disk_target);
}

static bool set_partition_target(const struct apply *apply)
{
    return target(apply, &apply->scenario->options.tuning.partition_target);
}

static bool set_kind(const struct apply *apply, uint8_t *kind)
{
    bool on = false;

    if (!value_switch(apply, &on))
        return false;
    *kind = on ? OCTO_SIM_KIND_ON : OCTO_SIM_KIND_OFF;
    return true;
}

static bool set_pre_vote(const struct apply *apply)
{
    return set_kind(apply, &apply->scenario->options.tuning.pre_vote);
}

static bool set_check_quorum(const struct apply *apply)
{
    return set_kind(apply, &apply->scenario->options.tuning.check_quorum);
}

static bool set_rot_target(const struct apply *apply)
{
    static const char *const words[] = {"any", "entry", "marker", "vote", "snapshot", NULL};
    static_assert(OCTO_SIM_ROT_DRAWN == 0 && OCTO_SIM_ROT_SNAPSHOT == 4,
                  "the words are in the order of the enum");
    uint32_t number = 0;

    if (!value_word(apply, words, "any, entry, marker, vote or snapshot", &number))
        return false;
    apply->scenario->options.tuning.rot_target = (enum octo_sim_rot)number;
    return true;
}

static bool set_file_system(const struct apply *apply)
{
    return octo_fs_profile_parse(apply->entry->value,
                                 &apply->scenario->options.tuning.file_system) ||
           value_refuse(apply, OCTO_FS_PROFILE_NAMES);
}

static bool set_excused(const struct apply *apply)
{
    return value_small_number(apply, UNIT_PPM, 0, 1000000, &apply->scenario->excused_max_ppm);
}

static bool set_undecided(const struct apply *apply)
{
    return value_small_number(apply, UNIT_PPM, 0, 1000000, &apply->scenario->undecided_max_ppm);
}

bool key_set_tune(const struct apply *apply, enum octo_tune tune, struct value_range range)
{
    struct octo_sim_tuning *tuning = &apply->scenario->options.tuning;

    tuning->set |= 1ull << tune;
    return value_number(apply, range.unit, range.least, range.most, &tuning->values[tune]);
}

/* `kind: on`, `kind: off`, or, for a kind with a rate, `kind: 5%`. */
bool key_set_fault(const struct apply *apply, enum octo_fault fault)
{
    struct octo_sim_tuning *tuning = &apply->scenario->options.tuning;
    const char *value = apply->entry->value;
    uint64_t ppm = 0;
    bool on = false;

    if (command_switch(value, &on) || !swarm_has_rate(fault))
        return set_kind(apply, &tuning->kinds[fault]);
    const uint32_t most = fault == OCTO_FAULT_CLOCK_DRIFT ? OCTO_SIM_DRIFT_MAX_PPM : 1000000;
    if (!value_percent(value, &ppm) || ppm > most) {
        char wants[96];
        (void)snprintf(wants, sizeof wants,
                       COMMAND_SWITCH_WORDS ", or a percentage from 0%% to %u%%",
                       most / PPM_OF_A_PERCENT);
        return value_refuse(apply, wants);
    }
    tuning->rates_ppm[fault] = (uint32_t)ppm;
    tuning->kinds[fault] = ppm > 0 ? OCTO_SIM_KIND_ON : OCTO_SIM_KIND_OFF;
    return true;
}

/* `n2` names all links of that node, including those to clients. `n1-n3` names one link. */
static bool links_named(const struct apply *apply, octo_node_id *a, octo_node_id *b)
{
    const char *key = apply->entry->key;
    const char *rest = plan_node_parse(key, a);

    *b = 0;
    if (rest != NULL && *rest == '-')
        rest = plan_node_parse(rest + 1, b);
    if (rest != NULL && *rest == '\0' && *a != *b)
        return true;
    return entries_refuse(
        apply->entries, apply->entry->line,
        "'%s' is not a link: write n2 for all links of a node, or n1-n3 for one link", key);
}

bool key_set_link(const struct apply *apply, bool lossy)
{
    struct octo_sim_tuning *tuning = &apply->scenario->options.tuning;
    octo_time_ns latency_ns = 0;
    uint32_t loss_ppm = 0;
    octo_node_id a = 0;
    octo_node_id b = 0;

    if (!links_named(apply, &a, &b) ||
        !(lossy ? value_small_number(apply, UNIT_PPM, 0, 1000000, &loss_ppm)
                : value_number(apply, UNIT_NS, 0, 10 * OCTO_SECOND, &latency_ns)))
        return false;
    for (octo_node_id other = 0; other <= OCTO_SIM_NODES_MAX; other++) {
        if (other == a || (b != 0 && other != b))
            continue;
        struct octo_sim_link *link = &tuning->links[a < other ? a : other][a < other ? other : a];
        if (lossy)
            link->loss_ppm = loss_ppm;
        else
            link->latency_ns = latency_ns;
    }
    return true;
}

/* `property: on`, or `off` if no other check depends on it. */
bool key_set_judged(const struct apply *apply, enum octo_property property)
{
    uint32_t *unjudged = &apply->scenario->options.tuning.unjudged;
    bool on = false;

    if (!value_switch(apply, &on))
        return false;
    if (property == OCTO_PROPERTY_CONSISTENCY && programs_of(&apply->scenario->options) != NULL)
        property = OCTO_PROPERTY_LINEARIZABLE; /* A history has one check, under either name. */
    if (property >= 32 || (vocabulary_optional() >> property & 1) == 0)
        return on || value_refuse(apply, "on: other checks depend on it");
    *unjudged &= ~(1u << property);
    if (!on)
        *unjudged |= 1u << property;
    return true;
}

/* The section `engine` has the tunables and the actions of a user's engine. */
bool key_set_engine(const struct apply *apply, uint32_t setting)
{
    struct octo_sim_tuning *tuning = &apply->scenario->options.tuning;
    uint64_t *const value = &tuning->engine_values[setting];
    bool on = false;

    tuning->engine_set |= 1u << setting;
    if (setting < SETTING_ACTIONS)
        return value_number(apply, UNIT_COUNT, user_engine()->tunables[setting].least,
                            user_engine()->tunables[setting].most, value);
    if (setting < SETTING_REORDERING)
        return strcasecmp(apply->entry->value, "off") == 0 ||
               value_number(apply, UNIT_NS, OCTO_MS, 600 * OCTO_SECOND, value);
    if (setting == SETTING_AVAILABILITY)
        return value_number(apply, UNIT_NS, CLAIM_LEAST_NS, CLAIM_MOST_NS, value);
    const bool valid = value_switch(apply, &on);
    *value = on;
    return valid;
}

static bool set_workload(const struct apply *apply, uint32_t bit)
{
    bool on = false;

    if (!value_switch(apply, &on))
        return false;
    apply->scenario->options.tuning.engine_set |= on ? bit : 0;
    return true;
}

static bool set_overload(const struct apply *apply)
{
    return set_workload(apply, SCENARIO_OVERLOAD);
}

static bool set_burst(const struct apply *apply)
{
    return set_workload(apply, SCENARIO_BURST);
}

const struct plain_key plain_keys[] = {
    {"", "name", set_name},
    {"", "summary", set_summary},
    {"", "edition", set_later},
    {"", "nodes", set_nodes},
    {"", "operations", set_operations},
    {"", "seeds", set_seeds},
    {"", "mix", set_mix},
    {"", "host", set_host},
    {"", "crash-cycles", set_crash_cycles},
    {"", "unbounded", set_unbounded},
    {"", "transport", set_transport},
    {"schedule", "crash-target", set_crash_target},
    {"schedule", "disk-target", set_disk_target},
    {"schedule", "partition-target", set_partition_target},
    {"schedule", "pause-target", set_later},
    {"schedule", "fault-target", set_later},
    {"schedule", "rot-target", set_rot_target},
    {"disk", "file-system", set_file_system},
    {"workload", "overload", set_overload},
    {"workload", "distant-burst", set_burst},
    {"consensus", "pre-vote", set_pre_vote},
    {"consensus", "check-quorum", set_check_quorum},
    {"ceilings", "excused", set_excused},
    {"ceilings", "undecided", set_undecided},
    {NULL, NULL, NULL},
};
