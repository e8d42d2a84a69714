/* Parsers for the value of the entry that is being applied. Private to sim/scenario/.
 *
 * If the value is invalid, they report an error with the entry's line and return false. */
#ifndef OCTO_SIM_SCENARIO_VALUES_H
#define OCTO_SIM_SCENARIO_VALUES_H

#include "sim/scenario/apply.h"
#include "sim/scenario/programs.h"

#define PPM_OF_A_PERCENT 10000u
#define ROLE_NAME_MAX    24u

/* The entry that is being applied, and its context. */
struct apply {
    const struct entries *entries;
    const struct entry *entry;
    struct octo_scenario *scenario;
};

enum value_unit {
    UNIT_PPM = 0,
    UNIT_COUNT = COMMAND_COUNT,
    UNIT_NS = COMMAND_TIME,
    UNIT_BYTES = COMMAND_BYTES,
};

struct value_range {
    enum value_unit unit;
    uint64_t least, most;
};

/* value_wants writes and returns a text such as "a whole number from 1 to 15". */
#define VALUE_WANTS_BYTES 96u
const char *value_wants(struct value_range range, char wants[VALUE_WANTS_BYTES]);

/* value_refuse reports which values the entry accepts, and returns false. */
bool value_refuse(const struct apply *apply, const char *wants);

/* value_number reads a number in the given unit, in the range least .. most. */
bool value_number(const struct apply *apply, enum value_unit unit, uint64_t least, uint64_t most,
                  uint64_t *value);
bool value_small_number(const struct apply *apply, enum value_unit unit, uint32_t least,
                        uint32_t most, uint32_t *value);

/* value_percent reads a percentage with at most four decimals, as parts per million. It does not
 * report errors. */
bool value_percent(const char *text, uint64_t *ppm);

/* value_switch reads on or off, in any spelling that command_switch accepts. */
bool value_switch(const struct apply *apply, bool *on);

/* value_word finds the value in `words`, which ends with NULL, and stores its index. */
bool value_word(const struct apply *apply, const char *const *words, const char *wants,
                uint32_t *number);

/* keys.c. scenario_key returns a key of a section by number, or NULL after the last. The section ""
 * has the other sections as keys. `programs` may be NULL, and adds its actions to `faults`.
 * scenario_key_range returns false unless a table has the range of the key's value. The lists end
 * with NULL, and the values of `scenario_list_keys` (scenario.c) have commas between their parts.
 */
const char *scenario_key(const char *section, const struct programs *programs, size_t number);
bool scenario_key_range(const char *section, const char *key, struct value_range *range);
extern const char *const scenario_sections[], *const scenario_list_keys[];

/* implied.c. entries_imply adds `name`, `summary` and `host` as entries if they are missing, so
 * that a plan embeds them. partitions_imply takes this key of `faults`, once the nodes are known.
 */
#define PARTITIONS_KEY "partition"
bool entries_imply(struct entries *entries);
bool partitions_imply(const struct entries *entries, struct octo_scenario *scenario);

/* programs.c. programs_begin prepares a scenario that has `host: programs`. programs_key returns a
 * key of its section by number, or NULL after the last, and programs_read takes its value. */
bool programs_begin(const struct entries *entries, struct scenario_origin *origin,
                    struct scenario_entry *entry, struct octo_scenario *scenario);
const char *programs_key(size_t number);
bool programs_read(const struct apply *apply, size_t number);

/* file_folder returns the absolute folder of a file that exists, which the caller frees, or NULL.
 */
char *file_folder(const char *path);

/* programs_text_read takes the entry's value as the text `number`, of the section or of a role. */
bool programs_text_read(const struct apply *apply, enum programs_text number, char **to);

/* values.c. key_refuse reports an unknown key of a role or an action. `keys` ends with NULL. */
bool key_refuse(const struct apply *apply, const char *const *keys);

/* roles.c. roles_read takes the section `roles`, before all other entries. counts_read takes one of
 * `count_keys`. roles_fit checks the roles against the rest of the scenario. */
bool roles_read(const struct entries *entries, struct octo_scenario *scenario);
extern const char *const count_keys[3];
bool counts_read(const struct apply *apply, size_t number, struct programs_counts *counts);
bool roles_fit(const struct entries *entries, const struct octo_scenario *scenario);
/* role_key returns a key of a role by number, or NULL after the last. */
const char *role_key(size_t number);
/* name_fits says whether a name has a small letter, and then those, digits, '-' and '_'. */
bool name_fits(const char *name, size_t most);
/* role_name_is_reserved says whether steps and targets give a name a meaning of their own. */
bool role_name_is_reserved(const char *name);

/* service.c. service_key_read takes one of `service_keys`, and services_link the dependencies of
 * all roles. The other two lists are for struct entries. Each ends with NULL. */
extern const char *const service_keys[], *const service_list_keys[], *const service_pair_keys[];
bool service_key_read(const struct apply *apply, size_t number, struct service *service);
bool services_link(const struct entries *entries, struct programs_cluster *cluster);
/* value_list returns the items of a list, or else the parts of the value between `separators`, and
 * then NULL. One free() releases all of it. */
char **value_list(const struct entry *entry, const char *separators);

/* actions.c. actions_name takes the names of the section `actions`, before the entries that use
 * them, and actions_read the rest, once the nodes are known. request_of returns the request that a
 * key of `faults` sets, or NULL if it is none of programs. request_name lists those keys. */
extern const char *const action_keys[]; /* This ends with NULL. */
bool actions_name(const struct entries *entries, struct octo_scenario *scenario);
bool actions_read(const struct entries *entries, struct octo_scenario *scenario);
struct programs_request *request_of(struct programs *programs, const char *name, size_t size);
const char *request_name(const struct programs *programs, size_t number);
bool request_read(const struct apply *apply, struct programs_request *request);
bool requests_fit(const struct entries *entries, const struct octo_scenario *scenario);

/* service.c. words_split splits a text as a shell does, but expands nothing. The caller frees *to,
 * which ends with NULL. It returns 0, a quote that lacks its pair, or a sign that needs a shell. */
char words_split(const char *at, char ***to);

/* targets.c. computers_named adds the computers that a word names, and returns false if it names
 * none of this scenario. computers_read takes a list of such words. targets_read takes the targets
 * of the section `schedule` that are lists, once the nodes are known. */
bool computers_named(const struct octo_sim_options *options, const char *word,
                     struct programs_computers *computers);
bool computers_read(const struct apply *apply, bool clients, struct programs_computers *computers);
bool targets_read(const struct entries *entries, struct octo_scenario *scenario);

/* damage.c. damage_key_read checks the value of `rot-files` or `rot-kinds`, and passes any other
 * key. damage_keys_fit checks them at the end. damage_pattern_flaw returns what is wrong with a
 * pattern that is not empty, or NULL. */
bool damage_key_read(const struct apply *apply, enum programs_text key);
bool damage_keys_fit(const struct entries *entries, const struct octo_scenario *scenario);
const char *damage_pattern_flaw(const char *pattern, size_t size);

/* kinds.c. A kind that is on request occurs only if the scenario names it. One that is asked for is
 * on under `faults`, or required. */
bool kind_is_on_request(enum octo_fault fault);
bool kind_is_asked(const struct octo_sim_tuning *tuning, enum octo_fault fault);

/* demands.c. demand_key_read takes the value of a key that adds faults or demands, and passes any
 * other key. demand_keys_fit checks them at the end. */
bool demand_key_read(const struct apply *apply, enum programs_text key);
bool demand_keys_fit(const struct entries *entries, const struct octo_scenario *scenario);

/* test.c. test_key_read takes the value of a key of test.h, and passes any other key.
 * test_keys_fit refuses the keys that do not go with `test`, and test_flaw returns what is wrong
 * with its options, or NULL. test_folder_imply gives `test-folder` an absolute path, if the file's
 * folder is known. */
bool test_key_read(const struct apply *apply, enum programs_text key);
bool test_keys_fit(const struct entries *entries);
const char *test_flaw(const struct octo_sim_options *options);
bool test_folder_imply(struct entries *entries);

/* edition.c. edition_apply gives a scenario the defaults of its edition, before its own entries. */
bool edition_apply(const struct entries *entries, struct octo_scenario *scenario);

/* vary.c. vary_read takes an entry of the section `vary`. */
bool vary_read(const struct apply *apply);

/* workloads.c. workload_key_read checks the value of such a key, if it is about workloads or
 * models, and points *text to its usual spelling. workload_keys_fit checks them together, at the
 * end. */
bool workload_key_read(const struct apply *apply, enum programs_text key, const char **text);
bool workload_keys_fit(const struct entries *entries, struct octo_scenario *scenario);
/* workload_key_words returns the values of such a key, and then NULL; or NULL if it has no list. */
const char *const *workload_key_words(enum programs_text key);

#endif
