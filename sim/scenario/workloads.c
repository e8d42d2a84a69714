/* This reads the keys of the section `programs` that choose a workload and its checker
 * (docs/programs/workloads.md), and refuses those that do not go together. */
#include "sim/scenario/values.h"
#include "sim/scenario/apply.h"

#include <strings.h>

#define WORKLOADS "register, set, list-append, log, queue, lock, bank or store"

static const char *const models[] = {"register", "cas-register", "kv",   "set",  "list-append",
                                     "log",      "queue",        "lock", "bank", NULL};
static const char *const isolations[] = {"read-committed", "snapshot-isolation", "serializable",
                                         "strict-serializable", NULL};
static const char *const client_nodes[] = {"one", "any", NULL};
static const char *const consistencies[] = {"eventual", "linearizable", NULL};

/* These are Jepsen's names of workloads that Octo cannot check. */
static bool is_unsupported(const struct apply *apply)
{
    static const char *const names[] = {"rw-register", "read-write-register", "wr"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcasecmp(apply->entry->value, names[i]) == 0)
            return !entries_refuse(apply->entries, apply->entry->line,
                                   "'%s: %s' is not supported: Octo does not check "
                                   "read-write registers; 'list-append' tests transactions",
                                   apply->entry->key, names[i]);
    }
    return false;
}

static const struct choice {
    const char *const *words, *wants;
} choices[PROGRAMS_TEXT_COUNT] = {
    [PROGRAMS_WORKLOAD] = {generated_kind_names + 1, WORKLOADS},
    [PROGRAMS_MODEL] =
        {models, "register, cas-register or kv, or set, list-append, log, queue, lock or bank"},
    [PROGRAMS_ISOLATION] =
        {isolations, "read-committed, snapshot-isolation, serializable or strict-serializable"},
    [PROGRAMS_CONSISTENCY] = {consistencies, "eventual or linearizable"},
    [PROGRAMS_CLIENT_NODES] = {client_nodes, "one or any"},
};

const char *const *workload_key_words(enum programs_text key)
{
    return choices[key].words;
}

bool workload_key_read(const struct apply *apply, enum programs_text key, const char **text)
{
    struct programs *const programs = programs_draft(&apply->scenario->options);
    const char *const *const words = choices[key].words;
    uint32_t number = 0;

    if (key == PROGRAMS_CLIENT_COPIES) { /* This key of release 0.5.0 has no effect. */
        bool ignored = false;
        return value_switch(apply, &ignored);
    }
    if (key == PROGRAMS_DUPLICATES)
        return value_switch(apply, &programs->duplicates);
    if (key == PROGRAMS_MIN_SERVING)
        return value_number(apply, UNIT_COUNT, 1, OCTO_SIM_NODES_MAX, &programs->min_serving);
    if ((key == PROGRAMS_WORKLOAD || key == PROGRAMS_MODEL) && is_unsupported(apply))
        return false;
    if (words == NULL || !value_word(apply, words, choices[key].wants, &number))
        return words == NULL;
    *text = words[number];
    if (key == PROGRAMS_WORKLOAD)
        programs->workload = (enum generated_kind)(number + 1);
    programs->linearizable |= key == PROGRAMS_CONSISTENCY && number == 1;
    programs->clients_move |= key == PROGRAMS_CLIENT_NODES && number == 1;
    return true;
}

/* ---- The keys together ----------------------------------------------------------------------- */

/* Returns 0 if the section does not have the key. */
static uint32_t line_of(const struct entries *entries, const char *key)
{
    for (uint32_t i = 0; i < entries->count; i++) {
        if (strcmp(entries->items[i].section, "programs") == 0 &&
            strcmp(entries->items[i].key, key) == 0)
            return entries->items[i].line;
    }
    return 0;
}

/* Commas or spaces separate the names. */
static bool functions_read(const struct entries *entries, struct programs *programs)
{
    const uint32_t all = generated_functions_of(programs->workload);
    const char *text = programs->texts[PROGRAMS_FUNCTIONS];

    programs->functions = text == NULL ? all : 0;
    for (size_t size; text != NULL && *(text += strspn(text, ", \t\n")) != '\0'; text += size) {
        size = strcspn(text, ", \t\n");
        const enum generated_function function =
            generated_function_find(programs->workload, text, size);
        if (function == FUNCTION_COUNT || function == FUNCTION_REOPEN)
            return entries_refuse(entries, line_of(entries, "functions"),
                                  "the workload '%s' has no function '%.*s'; its operations are %s",
                                  programs->texts[PROGRAMS_WORKLOAD], (int)octo_min_u64(size, 40),
                                  text, generated_op_examples(programs->workload));
        programs->functions |= 1u << function;
    }
    if (programs->functions == 0 ||
        (programs->workload == GENERATED_LOCK && programs->functions != all))
        return entries_refuse(entries, line_of(entries, "functions"), "'functions' needs %s",
                              programs->functions == 0 ? "names such as 'read, write'"
                                                       : "both acquire and release for a lock");
    if (programs->workload == GENERATED_STORE)
        return ((programs->functions >> FUNCTION_PUT & 1) != 0 &&
                (programs->functions & (1u << FUNCTION_GET | 1u << FUNCTION_SCAN)) != 0) ||
               entries_refuse(entries, line_of(entries, "functions"),
                              "'functions' of a store needs put, and get or scan");
    if ((programs->functions & ~all) != 0 && (programs->functions & all) != all)
        return entries_refuse(entries, line_of(entries, "functions"),
                              "'functions' needs enqueue and dequeue with abandon");
    return true;
}

/* A key that means nothing for the model must not look like a check. A model that is detected may
 * be any. */
static bool model_keys_fit(const struct entries *entries, const struct programs *programs)
{
    static const struct {
        const char *key, *models, *text;
    } keys[] = {
        {"isolation", " list-append ", "list-append"},
        {"consistency", " set ", "set"},
        {"duplicates", " log queue ", "log and queue"},
        {"initial", " register cas-register kv bank ", "registers and kv, and to bank"},
    };
    const char *const model =
        programs->texts[programs->workload != GENERATED_NONE ? PROGRAMS_WORKLOAD : PROGRAMS_MODEL];
    char word[32];

    for (size_t i = 0; model != NULL && i < sizeof keys / sizeof keys[0]; i++) {
        const uint32_t line = line_of(entries, keys[i].key);
        (void)snprintf(word, sizeof word, " %s ", model);
        if (line != 0 && strstr(keys[i].models, word) == NULL)
            return entries_refuse(entries, line, "'%s' applies to %s, not to '%s'", keys[i].key,
                                  keys[i].text, model);
    }
    return true;
}

/* Octo drives the command `node` itself, and gives it as much time as its operations need. */
static bool store_keys_fit(const struct entries *entries, struct octo_scenario *scenario)
{
    static const char *const foreign[] = {
        "invoke",  "client",      "clients",      "check-node",      "ready", "setup-cluster",
        "timeout", "min-serving", "client-nodes", "client-recovery", "load",  "model"};
    struct programs *const programs = programs_draft(&scenario->options);
    const struct entry *const roles = entry_find(entries, "", "roles");

    for (size_t i = 0; i < sizeof foreign / sizeof foreign[0]; i++) {
        if (line_of(entries, foreign[i]) != 0)
            return entries_refuse(entries, line_of(entries, foreign[i]),
                                  "the workload 'store' takes no '%s': its adapter is the command "
                                  "'node', which performs one operation at a time",
                                  foreign[i]);
    }
    if (roles != NULL)
        return entries_refuse(entries, roles->line,
                              "the workload 'store' has one node, and no roles");
    if (entry_find(entries, "", "nodes") == NULL)
        scenario->options.node_count = 1;
    return model_keys_fit(entries, programs) && functions_read(entries, programs);
}

bool workload_keys_fit(const struct entries *entries, struct octo_scenario *scenario)
{
    static const char *const generated[] = {"invoke",          "functions",     "timeout",
                                            "min-serving",     "client-copies", "client-nodes",
                                            "client-recovery", "load"};
    static const char *const printed[] = {"client", "model"};
    struct programs *const programs = programs_draft(&scenario->options);

    if (programs == NULL)
        return true;
    if (programs->workload == GENERATED_STORE)
        return store_keys_fit(entries, scenario);
    const bool generates = programs->workload != GENERATED_NONE;
    for (size_t i = 0; !generates && i < sizeof generated / sizeof generated[0]; i++) {
        if (line_of(entries, generated[i]) != 0)
            return entries_refuse(entries, line_of(entries, generated[i]),
                                  "'%s' needs a 'workload': " WORKLOADS, generated[i]);
    }
    for (size_t i = 0; generates && i < sizeof printed / sizeof printed[0]; i++) {
        if (line_of(entries, printed[i]) != 0)
            return entries_refuse(entries, line_of(entries, printed[i]),
                                  "'%s' is for clients that print their own operations; a "
                                  "'workload' has the command 'invoke' instead",
                                  printed[i]);
    }
    if (generates && programs->texts[PROGRAMS_INVOKE] == NULL)
        return entries_refuse(entries, line_of(entries, "workload"),
                              "'workload' needs the command 'invoke', which reads an operation, "
                              "performs it and prints the outcome");
    if (programs->workload == GENERATED_BANK && line_of(entries, "initial") != 0)
        return entries_refuse(
            entries, line_of(entries, "initial"),
            "the workload 'bank' takes no 'initial': it has %u accounts with %d each",
            GENERATED_ACCOUNTS, GENERATED_BALANCE);
    return model_keys_fit(entries, programs) && (!generates || functions_read(entries, programs));
}
