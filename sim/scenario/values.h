/* Parsers for the value of the entry that is being applied. Private to sim/scenario/.
 *
 * If the value is invalid, they report an error with the entry's line and return false. */
#ifndef OCTO_SIM_SCENARIO_VALUES_H
#define OCTO_SIM_SCENARIO_VALUES_H

#include "sim/scenario/apply.h"
#include "sim/scenario/programs.h"

#define ROLE_NAME_MAX 24u

/* The entry that is being applied, and its context. */
struct apply {
    const struct entries *entries;
    const struct entry *entry;
    struct octo_scenario *scenario;
    struct programs *programs; /* NULL unless the scenario has `host: programs` */
    void *group;               /* the role or action that is being read, or NULL */
    const struct key *key;     /* the entry's row; key_row_apply sets this and the next */
    void *to;                  /* the member that the row names, or NULL */
};

/* ENTRY_REFUSE is entries_refuse for the line of the entry. */
#define ENTRY_REFUSE(apply, ...) entries_refuse((apply)->entries, (apply)->entry->line, __VA_ARGS__)

/* apply_at moves to the entry with this key, and returns false if the scenario has none. */
bool apply_at(struct apply *apply, const char *section, const char *key);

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

/* value_number reads a number within a range. */
bool value_number(const struct apply *apply, struct value_range range, uint64_t *value);

/* value_rate reads a switch, or a percentage up to `most_ppm` unless that is 0. */
bool value_rate(const struct apply *apply, uint32_t most_ppm, uint8_t *kind, uint32_t *ppm);

/* value_switch reads on or off, in any spelling that command_switch accepts. */
bool value_switch(const struct apply *apply, bool *on);

/* entry_is_blank says whether a value has only white space. */
bool entry_is_blank(const struct entry *entry);

/* value_part_next skips a part of `size` bytes and the commas and white space after it. It stores
 * the size of the next part, and returns false if there is none. */
bool value_part_next(const char **text, size_t *size);

/* These take a list such as "one, two or three". word_list_next copies its next word and moves on,
 * or returns false at its end. word_list_find stores the index of a word, in upper or lower case.
 */
bool word_list_next(const char **words, char word[ENTRY_KEY_BYTES]);
bool word_list_find(const char *words, const char *wanted, uint64_t *index);

/* implied.c. entries_imply adds `name`, `summary` and `host` as entries if they are missing, so
 * that a plan embeds them. partitions_imply takes this key of `faults`, once the nodes are known.
 */
#define PARTITIONS_KEY "partition"
bool entries_imply(struct entries *entries);
bool partitions_imply(struct apply apply);

/* programs.c. programs_begin prepares a scenario that has `host: programs`. */
bool programs_begin(const struct entries *entries, struct scenario_origin *origin,
                    struct scenario_entry *entry, struct octo_scenario *scenario);

/* file_folder returns the absolute folder of a file that exists, which the caller frees, or NULL.
 */
char *file_folder(const char *path);

/* roles.c. roles_read takes the section `roles`, before all other entries. roles_fit checks the
 * roles against the rest of the scenario. */
bool roles_read(struct apply apply);
bool roles_fit(const struct entries *entries, const struct octo_scenario *scenario);
/* name_fits says whether a name has a small letter, and then those, digits, '-' and '_'. */
bool name_fits(const char *name, size_t most);
/* role_name_is_reserved says whether steps and targets give a name a meaning of their own. */
bool role_name_is_reserved(const char *name);

/* service.c. services_link reads the dependencies of all roles. */
bool services_link(const struct entries *entries, struct programs_cluster *cluster);
/* value_list returns the items of a list, or else the parts of the value between `separators`, and
 * then NULL. One free() releases all of it. */
char **value_list(const struct entry *entry, const char *separators);

/* actions.c. actions_name takes the names of the section `actions`, before the entries that use
 * them, and actions_read the rest, once the nodes are known. request_of returns the request that a
 * key of `faults` sets, or NULL if it is none of programs. request_name lists those keys. */
bool actions_name(struct apply apply);
bool actions_read(struct apply apply);
struct programs_request *request_of(struct programs *programs, const char *name, size_t size);
const char *request_name(const struct programs *programs, size_t number);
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
bool targets_read(struct apply apply);

/* damage.c. damage_pattern_flaw returns what is wrong with a pattern that is not empty, or NULL. */
const char *damage_pattern_flaw(const char *pattern, size_t size);

/* kinds.c. A kind that is on request occurs only if the scenario names it. One that is asked for is
 * on under `faults`, or required. */
bool kind_is_on_request(enum octo_fault fault);
bool kind_is_asked(const struct octo_sim_tuning *tuning, enum octo_fault fault);

/* test.c. test_flaw returns what is wrong with the options of a test, or NULL. test_folder_imply
 * gives `test-folder` an absolute path, if the file's folder is known. */
const char *test_flaw(const struct octo_sim_options *options);
bool test_folder_imply(struct entries *entries);

/* entry_insert (implied.c) puts an entry before the one at that index, unless there are too many.
 */
bool entry_insert(struct entries *entries, size_t at, struct entry entry);

/* defaults.c. defaults_apply gives a scenario the strict defaults, before its own entries.
 * defaults_fit follows those, and drops the defaults that do not apply. entries_migrate adds the
 * keys with which the scenario of a plan with rules up to 6 means what it did. */
bool defaults_apply(struct apply apply);
bool defaults_fit(const struct entries *entries, struct programs *programs);
bool entries_migrate(struct entries *entries);

/* contradictions.c. contradictions_find fills in `contradictions`, once all keys have been read. */
void contradictions_find(const struct entries *entries, const struct octo_sim_options *options);

/* These check the keys of their files against the rest of a scenario of programs, at the end. */
bool workload_keys_fit(const struct entries *entries, struct octo_scenario *scenario);
bool damage_keys_fit(const struct entries *entries, const struct octo_scenario *scenario);
bool check_action_add(const struct entries *entries, const struct octo_sim_options *options);

#endif
