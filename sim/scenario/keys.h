/* The table of keys, whose rows are in keys.def. Private to sim/scenario/. */
#ifndef OCTO_SIM_SCENARIO_KEYS_H
#define OCTO_SIM_SCENARIO_KEYS_H

#include "sim/scenario/test_kinds.h"
#include "sim/scenario/values.h"

#define EDITION_NEWEST 2u
#define KEY_WORKLOADS  "register, set, list-append, log, queue, lock, bank or store"

/* Sets of kinds of test */
#define FITS(kind)  (1u << KIND_##kind)
#define ANY_KIND    ((1u << KIND_COUNT) - 1)
#define NO_EXISTING (ANY_KIND & ~FITS(EXISTING))
#define NO_STORE    (NO_EXISTING & ~FITS(STORE))
#define NO_WORKLOAD (NO_STORE & ~FITS(WORKLOAD))

/* A reader takes the value of apply->entry. If that is invalid, it says why and returns false. */
typedef bool key_reader(const struct apply *apply);
/* This returns a key by number, or NULL after the last. `programs` may be NULL. */
typedef const char *key_lister(const struct programs *programs, size_t number);

/* A member of the scenario, of its struct programs, or of the role or action that is being read. */
struct key_member {
    enum { IN_NOTHING = 0, IN_SCENARIO, IN_PROGRAMS, IN_GROUP } owner;
    size_t offset, size;
};

struct key {
    const char *section, *name, *help; /* A row of OCTO_TUNES has no help. */
    enum key_type {
        KEY_TEXT = 0,
        KEY_COMMAND,
        KEY_SWITCH,
        KEY_NUMBER,
        KEY_WORD,
        KEY_SECTION,
        KEY_GROUPS, /* a section of named sections; entries_apply reads it separately */
        KEY_STEPS,  /* a list, likewise */
    } type;
    struct value_range range; /* of a number */
    const char *words;        /* as a message lists them; the value is the index of one */
    /* What a YAML list becomes: one text with commas, the items of one entry, the same for a
     * mapping too, or an entry for each item. See struct entries. */
    enum key_list { LIST_NONE = 0, LIST_JOINED, LIST_ITEMS, LIST_PAIRS, LIST_ENTRIES } list;

    uint64_t usual;     /* the default */
    const char *strict; /* a default that `edition: 1` lacks; see defaults.c */

    struct key_member to;   /* gets the value */
    struct key_member kept; /* gets a copy of the text, which must not be blank */
    key_reader *read;       /* replaces key_value_read; a section's takes the keys without a row */
    uint32_t variant;       /* a parameter of `read` */
    enum { MAKES_NOTHING = 0, MAKES_SERVICE, MAKES_CONTAINER } makes; /* of its role */
    bool is_translated; /* Only the translation of a compose file accepts it. */

    /* The kinds of test that it fits. 0 is ANY_KIND, and NO_EXISTING in the section `programs`. */
    uint32_t kinds;
    struct {
        const char *words, *text;
    } models; /* the workloads and models that it applies to, and how a message names them */
    struct {
        bool (*holds)(const struct programs *programs);
        const char *text;
    } needs;  /* what else a scenario needs if it states the key, unless as a switch that is off */
    int rank; /* Of several keys that do not fit, a message names that with the lowest rank. */

    /* The form in the schema, if it does not follow from the type: the name of a definition in
     * schema.c, or a list of words. A section's is that of its keys without a row. */
    const char *form;
    key_lister *names; /* the keys of a section that have no row */
    bool is_open;      /* The user may choose further keys of the section. */
};

/* keys.c. The table ends with a row without a name. key_row_find returns a row, or NULL.
 * key_name_at is a key_lister for any section, and sets *key to the row, or to NULL. tune_key_name
 * returns the key of a tuned value. */
extern const struct key scenario_keys[];
const struct key *key_row_find(const char *section, const char *name);
const char *key_name_at(const char *section, const struct programs *programs, size_t number,
                        const struct key **key);
const char *tune_key_name(enum octo_tune tune);
/* keys_default stores the defaults of a section. */
void keys_default(const struct apply *apply, const char *section);
/* key_row_apply reads an entry as that key, or refuses it as unknown if `key` is NULL. */
bool key_row_apply(const struct apply *apply, const struct key *key);
/* key_value_parse parses a value by the type of apply->key. key_value_read also stores it. */
bool key_value_parse(const struct apply *apply, uint64_t *value);
key_reader key_value_read;
/* scenario_key_apply finds the row of an entry and applies it. key_refuse reports it as unknown. */
key_reader scenario_key_apply, key_refuse;

/* key_checks.c. key_may_fit says whether a key fits the kind of test, as far as that is known
 * before any value is read. The others refuse a key that does not fit: keys_fit_early at that time,
 * and the rest when all values have been read. Those need a scenario of programs. */
bool key_may_fit(const struct entries *entries, const struct key *key);
bool keys_fit_early(const struct entries *entries);
bool keys_fit_kind(const struct entries *entries, const struct programs *programs);
bool keys_fit_model(const struct entries *entries, const struct programs *programs);
bool keys_fit_needs(const struct entries *entries, const struct programs *programs);
bool checks_plain_nodes(const struct programs *programs);
bool has_ready_command(const struct programs *programs);

/* The readers of the keys whose type does not say all, by file */
/* key_readers.c */
key_reader name_key_read, summary_key_read, nodes_key_read, operations_key_read, transport_key_read,
    target_key_read, file_system_key_read, feature_key_read, drawn_switch_key_read, tune_key_read,
    faults_key_read, link_key_read, oracles_key_read, engine_key_read;
key_lister faults_key_name, oracles_key_name, engine_key_name;
/* require.c and vary.c */
key_reader require_key_read, vary_key_read;
key_lister required_key_name;
/* programs.c, workloads.c, damage.c and demands.c */
key_reader setup_once_key_read, survives_key_read, signals_key_read, root_key_read,
    restart_key_read, model_key_read, workload_key_read, rot_files_key_read, rot_kinds_key_read,
    odd_inputs_key_read, client_recovery_key_read, load_key_read, long_outage_key_read;
/* date.c */
key_reader date_key_read;
/* test.c */
key_reader test_key_read, test_folder_key_read, test_environment_key_read, test_user_key_read,
    stall_key_read;
/* roles.c and service.c */
key_reader role_count_key_read, role_faults_key_read, line_key_read, lines_key_read,
    groups_key_read, folder_key_read, volumes_key_read, paths_key_read, container_key_read,
    arguments_key_read, variables_key_read, host_name_key_read, host_names_key_read,
    replica_name_key_read, extra_hosts_key_read, health_key_read, stop_signal_key_read;
/* actions.c */
key_reader action_target_key_read, action_on_key_read, action_effect_key_read;

#endif
