/* This reads the keys of the section `programs` that choose a workload and its checker
 * (docs/programs/workloads.md), and refuses those that do not go together. */
#include "sim/scenario/keys.h"

#include <strings.h>

/* These are Jepsen's names of workloads that Octo cannot check. */
static bool is_unsupported(const struct apply *apply)
{
    static const char *const names[] = {"rw-register", "read-write-register", "wr"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcasecmp(apply->entry->value, names[i]) == 0)
            return !ENTRY_REFUSE(apply,
                                 "'%s: %s' is not supported: Octo does not check "
                                 "read-write registers; 'list-append' tests transactions",
                                 apply->entry->key, names[i]);
    }
    return false;
}

bool model_key_read(const struct apply *apply)
{
    return !is_unsupported(apply) && key_value_read(apply);
}

bool workload_key_read(const struct apply *apply)
{
    uint64_t index = 0;

    if (is_unsupported(apply) || !key_value_parse(apply, &index))
        return false;
    apply->programs->workload = (enum generated_kind)(index + 1);
    return true;
}

/* ---- The keys together ----------------------------------------------------------------------- */

/* A function that takes values away needs one that stores them, and one that looks for them. */
static bool companions_fit(const struct entries *entries, uint32_t functions)
{
    static const struct {
        enum generated_function function, write, read;
    } needs[] = {
        {.function = FUNCTION_ABANDON, .write = FUNCTION_ENQUEUE, .read = FUNCTION_DEQUEUE},
        {.function = FUNCTION_REMOVE, .write = FUNCTION_ADD, .read = FUNCTION_READ_SET},
        {.function = FUNCTION_DELETE_KEY, .write = FUNCTION_WRITE, .read = FUNCTION_READ},
    };

    for (size_t i = 0; i < sizeof needs / sizeof needs[0]; i++) {
        if ((functions >> needs[i].function & 1) != 0 &&
            (functions >> needs[i].write & functions >> needs[i].read & 1) == 0)
            return entries_refuse(
                entries, entry_line(entries, "functions"), "'functions' needs %s and %s with %s",
                generated_function_name(needs[i].write), generated_function_name(needs[i].read),
                generated_function_name(needs[i].function));
    }
    return true;
}

/* Commas or spaces separate the names. */
static bool functions_read(const struct entries *entries, struct programs *programs)
{
    const uint32_t all = generated_functions_of(programs->workload);
    const char *text = programs->texts[PROGRAMS_FUNCTIONS];

    programs->functions = text == NULL ? all : 0;
    for (size_t size = 0; text != NULL && value_part_next(&text, &size);) {
        if (test_kind_of(programs)->drives_clients && size == strlen("local") &&
            memcmp(text, "local", size) == 0) {
            programs->compares = true;
            continue;
        }
        const enum generated_function function =
            generated_function_find(programs->workload, text, size);
        if (function == FUNCTION_COUNT || function == FUNCTION_REOPEN)
            return entries_refuse(entries, entry_line(entries, "functions"),
                                  "the workload '%s' has no function '%.*s'; its operations are %s",
                                  programs->texts[PROGRAMS_WORKLOAD], (int)octo_min_u64(size, 40),
                                  text, generated_op_examples(programs->workload));
        programs->functions |= 1u << function;
    }
    if (programs->functions == 0 && programs->compares)
        return entries_refuse(entries, entry_line(entries, "functions"),
                              "'functions' needs the workload's own functions beside 'local'; its "
                              "operations are %s",
                              generated_op_examples(programs->workload));
    if (programs->functions == 0 ||
        (programs->workload == GENERATED_LOCK && programs->functions != all))
        return entries_refuse(entries, entry_line(entries, "functions"), "'functions' needs %s",
                              programs->functions == 0 ? "names such as 'read, write'"
                                                       : "both acquire and release for a lock");
    if ((all >> FUNCTION_PUT & 1) != 0)
        return ((programs->functions >> FUNCTION_PUT & 1) != 0 &&
                (programs->functions & (1u << FUNCTION_GET | 1u << FUNCTION_SCAN)) != 0) ||
               entries_refuse(entries, entry_line(entries, "functions"),
                              "'functions' of a store needs put, and get or scan");
    return companions_fit(entries, programs->functions);
}

bool odd_inputs_key_read(const struct apply *apply)
{
    static const char *const words[ODD_INPUTS] = {[ODD_EMPTY_VALUES] = "empty-values",
                                                  [ODD_LONG_KEYS] = "long-keys",
                                                  [ODD_REPEATED_KEYS] = "repeated-keys"};
    const char *text = entry_text(apply->entry);
    bool known = true;

    for (size_t size = 0; known && value_part_next(&text, &size);) {
        enum odd_input input = 0;
        while (input < ODD_INPUTS &&
               (strlen(words[input]) != size || strncmp(words[input], text, size) != 0))
            input++;
        known = input < ODD_INPUTS;
        apply->programs->odd_inputs |= 1u << input;
    }
    return (known && apply->programs->odd_inputs != 0) ||
           value_refuse(apply, "some of empty-values, long-keys and repeated-keys");
}

bool workload_keys_fit(const struct entries *entries, struct octo_scenario *scenario)
{
    struct programs *const programs = programs_draft(&scenario->options);
    const struct test_kind *const kind = test_kind_of(programs);
    const struct entry *const roles = entry_find(entries, "", "roles");

    if (!keys_fit_kind(entries, programs))
        return false;
    if (kind->has_one_node && roles != NULL)
        return entries_refuse(entries, roles->line,
                              "the workload 'store' has one node, and no roles");
    if (kind->has_one_node && entry_find(entries, "", "nodes") == NULL)
        scenario->options.node_count = 1;
    if (kind->generates_operations && kind->has_clients && programs->texts[PROGRAMS_INVOKE] == NULL)
        return entries_refuse(entries, entry_line(entries, "workload"),
                              "'workload' needs the command 'invoke', which reads an operation, "
                              "performs it and prints the outcome");
    if (programs->workload == GENERATED_BANK && entry_line(entries, "initial") != 0)
        return entries_refuse(
            entries, entry_line(entries, "initial"),
            "the workload 'bank' takes no 'initial': it has %u accounts with %d each",
            GENERATED_ACCOUNTS, GENERATED_BALANCE);
    return keys_fit_model(entries, programs) &&
           (!kind->generates_operations || functions_read(entries, programs));
}
