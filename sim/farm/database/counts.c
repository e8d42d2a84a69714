#include "sim/farm/database/counts.h"

#include "common/text/text.h"
#include "sim/main/report/json.h"
#include "sim/scenario/expected.h"

/* ---- Names ------------------------------------------------------------------------------------
 */

void farm_name_swap(char *name)
{
    for (; *name != '\0'; name++)
        *name = (char)(*name == ' ' ? '\t' : *name == '\t' ? ' ' : *name);
}

/* Writes the names, separated by spaces. */
static void names_text(char *out, size_t capacity, size_t count, const char *(*name)(size_t))
{
    size_t used = 0;
    out[0] = '\0';
    for (size_t i = 0; i < count; i++) {
        const int size = snprintf(out + used, capacity - used, "%s%s", i == 0 ? "" : " ", name(i));
        octo_assert(size > 0 && (size_t)size < capacity - used);
        farm_name_swap(out + used + (i > 0));
        used += (size_t)size;
    }
}

static size_t own_probe_count(void)
{
    uint32_t count = 0;
    while (octo_own_mark_text(count) != NULL)
        count++;
    return count;
}

static const char *own_probe_name(size_t at)
{
    return octo_own_mark_text((uint32_t)at);
}

/* If all scenarios run programs, this keeps the kinds of fault that they should have. */
static bool possible_faults_agree(struct farm_store *store, const struct farm_arguments *arguments)
{
    bool possible[OCTO_FAULT_COUNT] = {false};
    char text[OCTO_FAULT_COUNT * 32] = " ";

    for (uint32_t i = 0; i < arguments->scenario_count; i++) {
        const struct octo_sim_options *const options = &arguments->scenarios[i].options;
        if (options->host != OCTO_SIM_HOST_PROGRAMS)
            return true;
        for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++)
            possible[fault] |= fault_is_expected(options, fault);
    }
    for (size_t fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (possible[fault])
            octo_append(text, sizeof text, "%s ", sim_fault_name(fault));
    }
    return farm_store_agree(store, "possible faults", text);
}

bool farm_counts_agree(struct farm_store *store, const struct farm_arguments *arguments)
{
    static const struct {
        const char *key;
        const char *(*name)(size_t);
        size_t count;
    } kinds[] = {
        {"features", sim_feature_text, SIM_FEATURE_COUNT},
        {"faults", sim_fault_name, OCTO_FAULT_COUNT},
        {"marks", sim_probe_name, OCTO_MARK_COUNT},
        {"excuses", sim_excuse_name, OCTO_EXCUSE_COUNT},
        {"checks", counted_check_text, COUNTED_CHECK_COUNT},
    };
    static char text[1 << 14];

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        names_text(text, sizeof text, kinds[i].count, kinds[i].name);
        if (!farm_store_agree(store, kinds[i].key, text))
            return false;
    }
    names_text(text, sizeof text, own_probe_count(), own_probe_name);
    return (own_probe_count() == 0 || farm_store_agree(store, "own_marks", text)) &&
           possible_faults_agree(store, arguments);
}

/* ---- Counts ------------------------------------------------------------------------------------
 */

#define COUNTS_BYTES 8192u

static void add_counts(char text[COUNTS_BYTES], const uint64_t *counts, size_t count)
{
    size_t used = strlen(text);
    for (size_t i = 0; i < count; i++) {
        used += (size_t)snprintf(text + used, COUNTS_BYTES - used, "%s%llu", used == 0 ? "" : " ",
                                 (unsigned long long)counts[i]);
        octo_assert(used < COUNTS_BYTES);
    }
}

static void bind_counts(sqlite3_stmt *put, int column, const uint64_t *counts, size_t count)
{
    char text[COUNTS_BYTES] = "";
    add_counts(text, counts, count);
    (void)sqlite3_bind_text(put, column, text, -1, SQLITE_TRANSIENT);
}

/* The probes of the state machine's own tests follow a '|', at which older readers stop. */
static void bind_probes(sqlite3_stmt *put, int column, const struct octo_sim_result *result)
{
    char text[COUNTS_BYTES] = "";
    add_counts(text, result->marks, OCTO_MARK_COUNT);
    if (own_probe_count() > 0)
        memcpy(text + strlen(text), " |", 3);
    add_counts(text, result->own_marks, own_probe_count());
    (void)sqlite3_bind_text(put, column, text, -1, SQLITE_TRANSIENT);
}

/* farm_run_cases and farm_run_properties read this. The numbers of properties never change. */
static void add_cases(char text[COUNTS_BYTES], const struct case_counts *cases)
{
    add_counts(text, &cases->relied_on, 1);
    add_counts(text, &cases->failover_permille, 1);
    for (size_t check = 0; check < COUNTED_CHECK_COUNT; check++) {
        add_counts(text, &cases->judged[check], 1);
        add_counts(text, &cases->exempted[check], 1);
        add_counts(text, &cases->not_judged[check], 1);
    }
    memcpy(text + strlen(text), " |", 3);
    add_counts(text, &cases->properties, 1);
    add_counts(text, cases->of_property, OCTO_PROPERTY_COUNT);
}

/* The availability and the cases follow the faults, each after a '|', so the table needs no further
 * column. */
static void bind_faults(sqlite3_stmt *put, int column, const struct run_result *outcome)
{
    const struct octo_sim_availability *counts = &outcome->sim.availability;
#define AVAILABILITY_VALUE(name) counts->name,
    const uint64_t values[] = {SIM_AVAILABILITY_FIELDS(AVAILABILITY_VALUE)};
#undef AVAILABILITY_VALUE
    char text[COUNTS_BYTES] = "";

    add_counts(text, outcome->sim.faults, OCTO_FAULT_COUNT);
    memcpy(text + strlen(text), " |", 3);
    add_counts(text, values, sizeof values / sizeof values[0]);
    memcpy(text + strlen(text), " |", 3);
    add_cases(text, &outcome->cases);
    (void)sqlite3_bind_text(put, column, text, -1, SQLITE_TRANSIENT);
}

void farm_counts_bind(sqlite3_stmt *put, int column, const struct run_result *outcome)
{
    bind_faults(put, column, outcome);
    bind_probes(put, column + 1, &outcome->sim);
    bind_counts(put, column + 2, outcome->excuses, OCTO_EXCUSE_COUNT);
}
