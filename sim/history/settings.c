#include "sim/history/settings.h"

#include "sim/history/edn.h"
#include "sim/history/events.h"
#include "sim/history/finding.h"

#include <stdlib.h>

/* Returns 0 for an unknown word. */
static uint32_t word_number(const struct history *history, struct history_slice word,
                            const char *const *names)
{
    for (uint32_t i = 1; names[i] != NULL; i++) {
        if (history_is(history, word, names[i]))
            return i;
    }
    return 0;
}

static bool setting_read(struct history *history, struct history_slice key,
                         struct history_slice value)
{
    static const char *const gaps[] = {"", "final-reads", "writes", NULL};
    struct history_settings *const settings = &history->settings;
    const struct history_slice word = events_name(history, value);
    uint32_t number = 1;

    if (history_is(history, key, "model")) {
        number = word_number(history, word, history_model_names);
        settings->model = (enum history_model)number;
    } else if (history_is(history, key, "isolation")) {
        number = word_number(history, word, history_isolation_names);
        settings->checks.isolation = (enum octo_isolation)number;
    } else if (history_is(history, key, "lacks")) {
        number = word_number(history, word, gaps);
        settings->gap = (enum history_gap)number;
    } else if (history_is(history, key, "consistency") &&
               history_is(history, word, "linearizable")) {
        settings->checks.linearizable = true;
    } else if (history_is(history, key, "duplicates") && history_is(history, word, "true")) {
        settings->checks.duplicates = true;
    } else if (history_is(history, key, "durable") && history_is(history, word, "at-sync")) {
        settings->checks.needs_sync = true;
    } else if (history_is(history, key, "deadlines") && history_is(history, word, "true")) {
        settings->checks.deadlines = true;
    } else if (history_is(history, key, "failed-cas") && history_is(history, word, "different")) {
        settings->refusal = HISTORY_REFUSAL_DIFFERENT;
    } else if (history_is(history, key, "initial")) {
        free(settings->initial);
        settings->initial = strndup(history->text + value.at, value.size);
        return settings->initial != NULL || history_exhausted(history);
    } else {
        number = 0;
    }
    char shown[2][HISTORY_SHOWN_BYTES];
    return number != 0 ||
           history_refuse(history, key.at, "this release cannot check a history whose %s is %s",
                          history_shown(history, key, shown[0]),
                          history_shown(history, word, shown[1]));
}

bool history_settings_read(struct history *history, struct history_slice map)
{
    struct edn edn = {.text = history->text, .at = map.at, .end = map.at + map.size};
    struct history_slice key, value;

    if (edn_peek(&edn) != EDN_MAP)
        return history_refuse(history, map.at, ":octo/check has to be a map");
    (void)edn_enter(&edn);
    for (enum edn_form form; (form = edn_next(&edn, &key)) != EDN_END;) {
        if (form != EDN_BROKEN)
            form = edn_next(&edn, &value);
        if (form == EDN_BROKEN || form == EDN_END)
            return history_refuse(history, map.at, "a key of :octo/check has no value");
        if (!setting_read(history, events_name(history, key), value))
            return false;
    }
    return true;
}

struct history_options history_settings_merge(const struct history *history,
                                              const struct history_options *given)
{
    const struct history_settings *const settings = &history->settings;
    struct history_options options = *given;

    if (options.model == HISTORY_MODEL_SEEN)
        options.model = settings->model;
    if (options.refusal == HISTORY_REFUSAL_SEEN)
        options.refusal = settings->refusal;
    if (options.initial == NULL)
        options.initial = settings->initial;
    /* In the simulator, nil does not stand for the initial value. */
    if (options.nil_read == HISTORY_NIL_READ_SEEN && settings->initial != NULL)
        options.nil_read = HISTORY_NIL_READ_ABSENT;
    return options;
}
