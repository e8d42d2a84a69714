/* The readers of keys outside `programs`, `roles` and `actions` that need code of their own. */
#include "sim/scenario/keys.h"

#include "sim/plan/vocabulary.h"
#include "sim/scenario/accepted.h"
#include "sim/scenario/user_code.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789-"

bool name_key_read(const struct apply *apply)
{
    const char *value = apply->entry->value;
    const size_t size = strlen(value);

    if (size == 0 || size >= OCTO_SCENARIO_NAME_BYTES || strspn(value, NAME_LETTERS) != size)
        return value_refuse(apply, "a name of up to 47 lowercase letters, digits and '-'");
    memcpy(apply->scenario->name, value, size + 1);
    return true;
}

bool summary_key_read(const struct apply *apply)
{
    const size_t size = strlen(apply->entry->value);

    if (size == 0 || size >= OCTO_SCENARIO_SUMMARY_BYTES)
        return value_refuse(apply, "one line of 1 to 119 bytes");
    memcpy(apply->scenario->summary, apply->entry->value, size + 1);
    return true;
}

/* Reads one item of a list of numbers, from which each seed draws one. The options get the
 * highest. */
static bool item_number(const struct apply *apply, uint32_t *number)
{
    struct entry named = *apply->entry;
    struct apply item = *apply;

    memcpy(named.key, named.section, sizeof named.key);
    item.entry = &named;
    item.to = number;
    return key_value_read(&item);
}

bool operations_key_read(const struct apply *apply)
{
    struct octo_sim_options *options = &apply->scenario->options;
    uint32_t *const counts = options->tuning.operation_counts;
    uint32_t at = 0;

    if (!apply->entry->is_item)
        return key_value_read(apply);
    while (at < OCTO_SIM_LENGTHS_MAX && counts[at] != 0)
        at++;
    if (at == OCTO_SIM_LENGTHS_MAX)
        return ENTRY_REFUSE(apply, "'operations' lists at most %u numbers", OCTO_SIM_LENGTHS_MAX);
    if (!item_number(apply, &counts[at]))
        return false;
    if (at == 0 || counts[at] > options->operations)
        options->operations = counts[at];
    return true;
}

bool nodes_key_read(const struct apply *apply)
{
    struct octo_sim_options *options = &apply->scenario->options;
    uint32_t nodes = 0;

    if (!apply->entry->is_item)
        return key_value_read(apply);
    if (!item_number(apply, &nodes))
        return false;
    if (options->tuning.node_counts >> nodes == 0)
        options->node_count = nodes;
    options->tuning.node_counts |= (uint16_t)(1u << nodes);
    return true;
}

static bool set_quic(const struct apply *apply, enum octo_sim_quic quic)
{
    apply->scenario->options.quic = quic;
    return octo_sim_quic() != NULL ||
           ENTRY_REFUSE(apply,
                        "'transport: %s' needs a program with QUIC (octo_sim_quic_use, sim/sim.h)",
                        apply->entry->value);
}

bool transport_key_read(const struct apply *apply)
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
        return ENTRY_REFUSE(apply,
                            "'transport: %s' is not available: this program was built without a "
                            "transport (octo_sim_transport_use, sim/sim.h)",
                            apply->entry->value);
    char wants[64];
    (void)snprintf(wants, sizeof wants, "none, %s, quic or mixed", name);
    return value_refuse(apply, wants);
}

/* For programs, any other value is a list. */
bool target_key_read(const struct apply *apply)
{
    return key_value_read(apply) || apply->programs != NULL;
}

bool drawn_switch_key_read(const struct apply *apply)
{
    uint32_t ppm;

    return value_rate(apply, 0, apply->to, &ppm);
}

bool file_system_key_read(const struct apply *apply)
{
    return octo_fs_profile_parse(apply->entry->value,
                                 &apply->scenario->options.tuning.file_system) ||
           value_refuse(apply, apply->key->words);
}

bool feature_key_read(const struct apply *apply)
{
    bool on = false;

    if (!value_switch(apply, &on))
        return false;
    apply->scenario->options.tuning.engine_set |= on ? apply->key->variant : 0;
    return true;
}

bool tune_key_read(const struct apply *apply)
{
    apply->scenario->options.tuning.set |= 1ull << apply->key->variant;
    return key_value_read(apply);
}

const char *faults_key_name(const struct programs *programs, size_t number)
{
    if (number <= OCTO_FAULT_COUNT)
        return number < OCTO_FAULT_COUNT ? octo_fault_text((enum octo_fault)number)
                                         : PARTITIONS_KEY;
    number -= OCTO_FAULT_COUNT + 1;
    return number < PROGRAMS_FAULT_COUNT ? programs_fault_text((enum programs_fault)number)
                                         : request_name(programs, number);
}

/* partitions_imply takes the value of PARTITIONS_KEY. */
bool faults_key_read(const struct apply *apply)
{
    struct octo_sim_tuning *const tuning = &apply->scenario->options.tuning;
    const char *const name = apply->entry->key;
    struct programs_request *const request = request_of(apply->programs, name, strlen(name));

    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        const uint32_t most = fault == OCTO_FAULT_CLOCK_DRIFT ? OCTO_SIM_DRIFT_MAX_PPM : 1000000;
        if (strcmp(name, octo_fault_text(fault)) == 0)
            return value_rate(apply, swarm_has_rate(fault) ? most : 0, &tuning->kinds[fault],
                              &tuning->rates_ppm[fault]);
    }
    return request != NULL ? value_rate(apply, 1000000, &request->kind, &request->ppm)
                           : strcmp(name, PARTITIONS_KEY) == 0 || key_refuse(apply);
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
    return ENTRY_REFUSE(
        apply, "'%s' is not a link: write n2 for all links of a node, or n1-n3 for one link", key);
}

bool link_key_read(const struct apply *apply)
{
    struct octo_sim_tuning *tuning = &apply->scenario->options.tuning;
    uint64_t value = 0;
    octo_node_id a = 0, b = 0;

    if (!links_named(apply, &a, &b) || !value_number(apply, apply->key->range, &value))
        return false;
    for (octo_node_id other = 0; other <= OCTO_SIM_NODES_MAX; other++) {
        if (other == a || (b != 0 && other != b))
            continue;
        struct octo_sim_link *link = &tuning->links[a < other ? a : other][a < other ? other : a];
        if (apply->key->range.unit == UNIT_PPM)
            link->loss_ppm = (uint32_t)value;
        else
            link->latency_ns = value;
    }
    return true;
}

const char *oracles_key_name(const struct programs *programs, size_t number)
{
    (void)programs;
    return ++number < OCTO_PROPERTY_COUNT ? octo_property_text((enum octo_property)number) : NULL;
}

/* `property: on`, or `off` if no other check depends on it. */
bool oracles_key_read(const struct apply *apply)
{
    uint32_t *unjudged = &apply->scenario->options.tuning.unjudged;
    enum octo_property property = OCTO_PROPERTY_NONE + 1;
    bool on = false;

    while (strcmp(apply->entry->key, octo_property_text(property)) != 0) {
        if (++property == OCTO_PROPERTY_COUNT)
            return key_refuse(apply);
    }
    if (!value_switch(apply, &on))
        return false;
    if (property == OCTO_PROPERTY_CONSISTENCY && apply->programs != NULL)
        property = OCTO_PROPERTY_LINEARIZABLE; /* A history has one check, under either name. */
    if (property >= 32 || (vocabulary_optional() >> property & 1) == 0)
        return on || value_refuse(apply, "on: other checks depend on it");
    *unjudged &= ~(1u << property);
    if (!on)
        *unjudged |= 1u << property;
    return true;
}

const char *engine_key_name(const struct programs *programs, size_t number)
{
    (void)programs;
    for (uint32_t i = 0; i < SETTING_COUNT; i++) {
        if (user_setting(i) != NULL && number-- == 0)
            return user_setting(i);
    }
    return NULL;
}

bool engine_key_read(const struct apply *apply)
{
    struct octo_sim_tuning *tuning = &apply->scenario->options.tuning;
    uint32_t setting = 0;

    while (user_setting(setting) == NULL || strcmp(apply->entry->key, user_setting(setting)) != 0) {
        if (++setting == SETTING_COUNT)
            return key_refuse(apply);
    }
    uint64_t *const value = &tuning->engine_values[setting];
    bool on = false;

    tuning->engine_set |= 1u << setting;
    if (setting < SETTING_ACTIONS)
        return value_number(apply,
                            (struct value_range){UNIT_COUNT, user_engine()->tunables[setting].least,
                                                 user_engine()->tunables[setting].most},
                            value);
    if (setting < SETTING_REORDERING)
        return strcasecmp(apply->entry->value, "off") == 0 ||
               value_number(apply, (struct value_range){UNIT_NS, OCTO_MS, 600 * OCTO_SECOND},
                            value);
    if (setting == SETTING_AVAILABILITY)
        return value_number(apply, (struct value_range){UNIT_NS, CLAIM_LEAST_NS, CLAIM_MOST_NS},
                            value);
    const bool valid = value_switch(apply, &on);
    *value = on;
    return valid;
}
