/* The keys of a scenario: their names, the values that they accept, and the settings that they
 * change. */
#include "sim/scenario/apply.h"
#include "sim/scenario/user_code.h"
#include "sim/plan/vocabulary.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/values.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "sim/scenario/accepted.h"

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

static bool add_operations(const struct apply *apply)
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

static bool add_nodes(const struct apply *apply)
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

static bool set_tune(const struct apply *apply, enum octo_tune tune)
{
    static const struct {
        enum value_unit unit;
        uint64_t least, most;
    } tunes[OCTO_TUNE_COUNT] = {
#define TUNE_ROW(name, section, key, unit, least, most) \
    [OCTO_TUNE_##name] = {UNIT_##unit, (least), (most)},
        OCTO_TUNES(TUNE_ROW)
#undef TUNE_ROW
    };
    struct octo_sim_tuning *tuning = &apply->scenario->options.tuning;

    tuning->set |= 1ull << tune;
    return value_number(apply, tunes[tune].unit, tunes[tune].least, tunes[tune].most,
                        &tuning->values[tune]);
}

/* `kind: on`, `kind: off`, or, for a kind with a rate, `kind: 5%`. */
static bool set_fault(const struct apply *apply, enum octo_fault fault)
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
        "'%s' is not a link: n2 is all of node 2, n1-n3 the one between two nodes", key);
}

static bool set_link(const struct apply *apply, bool lossy)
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
static bool set_judged(const struct apply *apply, enum octo_property property)
{
    uint32_t *unjudged = &apply->scenario->options.tuning.unjudged;
    bool on = false;

    if (!value_switch(apply, &on))
        return false;
    if (property == OCTO_PROPERTY_CONSISTENCY && programs_of(&apply->scenario->options) != NULL)
        property = OCTO_PROPERTY_LINEARIZABLE; /* A history has one check, under either name. */
    if (property >= 32 || (vocabulary_optional() >> property & 1) == 0)
        return on || value_refuse(apply, "on: other oracles rest on it");
    *unjudged &= ~(1u << property);
    if (!on)
        *unjudged |= 1u << property;
    return true;
}

/* The section `engine` has the tunables and the actions of a user's engine. */
static bool set_engine(const struct apply *apply, uint32_t setting)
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

/* ---- Which key is it ---------------------------------------------------------------------------
 */

static const struct {
    const char *section, *key;
    bool (*set)(const struct apply *apply);
} plain_keys[] = {
    {"", "name", set_name},
    {"", "summary", set_summary},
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
};

static const struct {
    const char *section, *key;
} tune_keys[OCTO_TUNE_COUNT] = {
#define TUNE_KEY(name, section, key, unit, least, most) [OCTO_TUNE_##name] = {(section), (key)},
    OCTO_TUNES(TUNE_KEY)
#undef TUNE_KEY
};

static const char *const sections[] = {
    "faults",  "schedule", "network",  "disk",     "clock",     "clients",    "workload",
    "storage", "oracles",  "require",  "ceilings", "consensus", "slow-links", "lossy-links",
    "steps",   "engine",   "programs", "vary",     "roles",     "actions"};

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

/* Returns the valid names of the section by number, or NULL after the last. */
static const char *candidate(const struct apply *apply, size_t number)
{
    const char *const section = apply->entry->section;
    size_t left = number;

    for (size_t i = 0; i < COUNT_OF(plain_keys); i++) {
        if (strcmp(plain_keys[i].section, section) == 0 && left-- == 0)
            return plain_keys[i].key;
    }
    for (size_t i = 0; i < OCTO_TUNE_COUNT; i++) {
        if (strcmp(tune_keys[i].section, section) == 0 && left-- == 0)
            return tune_keys[i].key;
    }
    for (uint32_t i = 0; strcmp(section, "engine") == 0 && i < SETTING_COUNT; i++) {
        if (user_setting(i) != NULL && left-- == 0)
            return user_setting(i);
    }
    if (strcmp(section, "programs") == 0)
        return programs_key(left);
    if (section[0] == '\0')
        return left < COUNT_OF(sections) ? sections[left] : NULL;
    if (strcmp(section, "oracles") == 0) /* skips OCTO_PROPERTY_NONE */
        return left + 1 < OCTO_PROPERTY_COUNT ? octo_property_text((enum octo_property)(left + 1))
                                              : NULL;
    const bool require = strcmp(section, "require") == 0;
    if (!require && strcmp(section, "faults") != 0)
        return NULL;
    return require || left < OCTO_FAULT_COUNT
               ? require_name((uint32_t)left)
               : request_name(programs_of(&apply->scenario->options), left - OCTO_FAULT_COUNT);
}

/* Returns the path of the manual page: that beside the program, which may have been moved, or the
 * installed one, or else that in the checkout. */
static const char *manual_page(void)
{
    static const char installed[] = OCTO_MANUAL "/docs/scenarios.md";
    static const char beside[] = "/share/doc/octo/docs/scenarios.md";
    static char path[OCTO_SCENARIO_ERROR_BYTES];
    const ssize_t size = readlink("/proc/self/exe", path, sizeof path - sizeof beside);
    const char *const name = size > 0 ? memrchr(path, '/', (size_t)size) : NULL;
    char *const folder = name != NULL ? memrchr(path, '/', (size_t)(name - path)) : NULL;

    if (folder != NULL) {
        memcpy(folder, beside, sizeof beside);
        if (access(path, R_OK) == 0)
            return path;
    }
    return access(installed, R_OK) == 0 ? installed : "docs/scenarios.md";
}

static bool refuse_unknown(const struct apply *apply)
{
    const struct entry *entry = apply->entry;
    const char *best = NULL;
    uint32_t least = 0;
    const char *name = candidate(apply, 0);

    for (size_t i = 0; name != NULL; name = candidate(apply, ++i)) {
        const uint32_t distance = octo_scenario_distance(entry->key, name);
        if (best == NULL || distance < least) {
            best = name;
            least = distance;
        }
    }
    const bool near = best != NULL && least <= 1 + strlen(entry->key) / 3;
    return entries_refuse(apply->entries, entry->line, "unknown key '%s'%s%s%s%s%s%s", entry->key,
                          entry->section[0] != '\0' ? " in '" : "", entry->section,
                          entry->section[0] != '\0' ? "'" : "", near ? "; did you mean '" : "; ",
                          near ? best : manual_page(), near ? "'?" : " lists the keys");
}

/* The probes of programs have the names that their scenario requires. An assertion is one, too. */
static bool require_probe(const struct apply *apply)
{
    const uint32_t probe = own_probe_add(entry_name(apply->entry));

    if (probe < OCTO_OWN_MARKS_MAX)
        return require_read(apply->entries, apply->entry,
                            OCTO_FAULT_COUNT + OCTO_MARK_COUNT + probe, apply->scenario);
    return entries_refuse(apply->entries, apply->entry->line,
                          "'require' may name %u probes and assertions, and no name is empty",
                          OCTO_OWN_MARKS_MAX);
}

static bool apply_setting(const struct apply *apply)
{
    const struct entry *entry = apply->entry;
    const bool faults = strcmp(entry->section, "faults") == 0;
    const bool require = strcmp(entry->section, "require") == 0;
    const bool oracles = strcmp(entry->section, "oracles") == 0;

    if (strcmp(entry->section, "slow-links") == 0 || strcmp(entry->section, "lossy-links") == 0)
        return set_link(apply, entry->section[0] == 'l');
    for (size_t i = 0; i < COUNT_OF(plain_keys); i++) {
        if (strcmp(plain_keys[i].section, entry->section) == 0 &&
            strcmp(plain_keys[i].key, entry->key) == 0)
            return plain_keys[i].set(apply);
    }
    for (uint32_t i = 0; i < OCTO_TUNE_COUNT; i++) {
        if (strcmp(tune_keys[i].section, entry->section) == 0 &&
            strcmp(tune_keys[i].key, entry->key) == 0)
            return set_tune(apply, (enum octo_tune)i);
    }
    for (uint32_t i = 0; i < OCTO_FAULT_COUNT && faults; i++) {
        if (strcmp(entry->key, octo_fault_text((enum octo_fault)i)) == 0)
            return set_fault(apply, (enum octo_fault)i);
    }
    struct programs_request *const request =
        request_of(programs_of(&apply->scenario->options), entry->key, strlen(entry->key));
    if (faults && request != NULL)
        return request_read(apply, request);
    for (uint32_t i = 1; i < OCTO_PROPERTY_COUNT && oracles; i++) {
        if (strcmp(entry->key, octo_property_text((enum octo_property)i)) == 0)
            return set_judged(apply, (enum octo_property)i);
    }
    for (uint32_t i = 0; strcmp(entry->section, "engine") == 0 && i < SETTING_COUNT; i++) {
        if (user_setting(i) != NULL && strcmp(entry->key, user_setting(i)) == 0)
            return set_engine(apply, i);
    }
    for (size_t i = 0; strcmp(entry->section, "programs") == 0 && programs_key(i) != NULL; i++) {
        if (strcmp(entry->key, programs_key(i)) == 0)
            return programs_read(apply, i);
    }
    for (uint32_t i = 0; require && require_name(i) != NULL; i++) {
        if (i == OCTO_FAULT_COUNT && apply->scenario->options.host == OCTO_SIM_HOST_PROGRAMS)
            return require_probe(apply);
        if (strcmp(entry->key, require_name(i)) == 0)
            return require_read(apply->entries, entry, i, apply->scenario);
    }
    return refuse_unknown(apply);
}

bool scenario_key_apply(const struct apply *apply)
{
    const struct entry *entry = apply->entry;

    if (strcmp(entry->section, "steps") == 0 || strcmp(entry->section, "roles") == 0 ||
        strcmp(entry->section, "actions") == 0) /* entries_apply reads these before or after */
        return true;
    if (strcmp(entry->section, "vary") == 0)
        return vary_read(apply);
    if (entry->is_item && strcmp(entry->section, "nodes") == 0)
        return add_nodes(apply);
    if (entry->is_item && strcmp(entry->section, "operations") == 0)
        return add_operations(apply);
    if (entry->is_item)
        return entries_refuse(apply->entries, entry->line,
                              "lists are not used here: '%s' wants lines of 'key: value'",
                              entry->section);

    for (size_t i = 0; i < COUNT_OF(sections); i++) {
        if (entry->section[0] != '\0' || strcmp(entry->key, sections[i]) != 0)
            continue;
        if (!entry->is_section)
            return value_refuse(apply, "a section: lines of 'key: value', indented");
        return true;
    }
    if (!entry->is_section)
        return apply_setting(apply);
    if (strcmp(entry->key, "nodes") == 0 || strcmp(entry->key, "operations") == 0) {
        const struct entry *end = apply->entries->items + apply->entries->count;
        return (entry + 1 < end && entry[1].is_item) ||
               entries_refuse(apply->entries, entry->line,
                              "'%s' wants one value, or a list of some", entry->key);
    }
    for (size_t i = 0; i < COUNT_OF(plain_keys); i++) {
        if (plain_keys[i].section[0] == '\0' && strcmp(plain_keys[i].key, entry->key) == 0)
            return entries_refuse(apply->entries, entry->line,
                                  "'%s' wants one value, not a section or a list", entry->key);
    }
    return refuse_unknown(apply);
}
