#include "sim/defects/steering.h"

#include "sim/base/texts.h"

constexpr uint32_t PLAIN_EVERY = 16; /* One seed in so many leaves out nothing. */
constexpr uint32_t FREQUENT_RUNS = 3;
constexpr uint32_t RARE_ONE_IN = 100;

static fault_set preventer_of(const struct defect_list *list, const struct defect *defect,
                              bool *is_broad)
{
    return cause_preventer(&defect->cause, defect_is_wide(defect), list->runs_with, is_broad);
}

/* A rare defect hides no other, so leaving it out would only cost the search its faults. Only
 * linked code has runs enough to tell, and most of them have a delay. A suspicion has to get
 * its chance to recur. */
static bool is_rare(const struct defect_list *list, const struct defect *defect)
{
    return list->runs_with[FAULT_CLASS_DELAY] / RARE_ONE_IN > defect->work.plain_runs ||
           defect_status(defect) == STATUS_SUSPECTED;
}

/* A rule that has let its own defect through is too narrow. But the last checks of a run send any
 * command, and a defect that needs no fault has nothing else to leave out. */
static bool follows_rule(const struct defect *defect)
{
    const bool is_all =
        cause_command(&defect->cause) != nullptr && cause_need_count(&defect->cause) == 0;

    return defect->rule.rule != 0 && (defect->strays == 0 || is_all) &&
           defect->number < DEFECT_RULES_MAX;
}

/* Says whether leaving the defect out would take all that power losses can lose, although it may
 * need only one loss, or only its other faults. A plan that is not minimized may have several. */
static bool is_guess(const struct defect *defect, fault_set preventer)
{
    const bool takes_all =
        follows_rule(defect)
            ? defect->rule.rule == AVOID_LOSS && strcmp(defect->rule.files, "any *") == 0
            : fault_set_has(preventer, FAULT_CLASS_POWER_LOSS) &&
                  !fault_set_has(preventer, FAULT_CLASS_KILL);

    return takes_all && (defect->stage != DEFECT_MINIMIZED || defect->cause.fault_count > 1 ||
                         cause_need_count(&defect->cause) > 1);
}

static bool rule_add(struct steering *steering, const struct defect *defect)
{
    const bool fits = __builtin_popcountll(steering->rules) < (int)OMISSION_RULES_MAX;

    steering->rules |= (uint64_t)fits << defect->number;
    return fits;
}

/* The last restart follows all other checks, so a seed gains nothing from having none. */
static struct steering with_last_restart(struct steering steering)
{
    if ((steering.classes & FAULT_SET_LAST) == FAULT_SET_LAST)
        steering.classes &= ~FAULT_SET(LAST_KILL);
    return steering;
}

/* Each rule and each set of classes draws by itself, so that some seeds allow one but not the
 * others. A draw for each defect would hardly ever allow what several need. For the same
 * reason, all guesses share one draw. */
struct steering list_steer(const struct defect_list *list, uint64_t seed)
{
    struct steering steering = {};

    for (size_t i = 0; i < list->count && octo_mix(seed) % PLAIN_EVERY != 0; i++) {
        const struct defect *const defect = list->defects[i];
        bool is_broad;
        const fault_set classes = preventer_of(list, defect, &is_broad);
        const bool guesses = is_guess(defect, classes);
        const uint64_t eighths = guesses                        ? 3
                                 : follows_rule(defect)         ? 7
                                 : defect->runs < FREQUENT_RUNS ? 5
                                 : is_broad                     ? 6
                                                                : 7;
        const uint64_t key = guesses                ? 0
                             : follows_rule(defect) ? defect->number
                                                    : octo_mix(classes);
        if (!defect_is_understood(defect) || is_rare(list, defect) ||
            octo_mix(octo_mix(seed) + key) % 8 >= eighths)
            continue;
        if (!follows_rule(defect) || !rule_add(&steering, defect))
            steering.classes |= classes;
    }
    return with_last_restart(steering);
}

/* Only a rule about losses at other files is sure to leave the way to the subject open. */
struct steering list_steer_around(const struct defect_list *list, const struct defect *subject)
{
    struct steering steering = {};

    for (size_t i = 0; i < list->count; i++) {
        const struct defect *const defect = list->defects[i];
        bool is_broad;
        const fault_set classes = preventer_of(list, defect, &is_broad);
        const bool is_apart = follows_rule(defect) && defect->rule.rule == AVOID_LOSS &&
                              defect->cause.place_count > 0 &&
                              !cause_shares_file(&defect->cause, &subject->cause);
        if (defect_is_understood(defect) && !(is_apart && rule_add(&steering, defect)) &&
            (classes & cause_needs(&subject->cause)) == 0)
            steering.classes |= classes;
    }
    return with_last_restart(steering);
}

/* Another way to the subject may need a restart that its plan got from the other defect. */
struct steering list_steer_at(const struct defect_list *list, const struct defect *subject)
{
    const fault_set kept =
        cause_needs(&subject->cause) | FAULT_SET_TIMING | fault_set_whole(FAULT_SET(KILL));
    struct steering steering = list_steer_around(list, subject);

    for (enum fault_class which = 0; which < FAULT_CLASS_COUNT; which++)
        steering.classes |= fault_set_of(which) & ~kept;
    return with_last_restart(steering);
}

bool list_has_rival(const struct defect_list *list, const struct defect *subject)
{
    struct cause run = subject->cause;

    /* A run is not minimized, so it names no earlier command. */
    run.place_count -=
        run.place_count > 0 && run.places[run.place_count - 1].harm == PLACE_AFTER_COMMAND;
    for (size_t i = 0; i < list->count; i++) {
        if (defect_is_understood(list->defects[i]) &&
            cause_explains(&list->defects[i]->cause, &run, false))
            return true;
    }
    return false;
}

const char *list_left_out(const struct defect_list *list, const struct defect *defect,
                          char text[CAUSE_TEXT_BYTES])
{
    char words[FAULT_SET_BYTES + AVOIDANCE_TEXT_BYTES];
    bool is_broad;
    const fault_set classes = preventer_of(list, defect, &is_broad);

    if (!defect_is_understood(defect) || is_rare(list, defect) ||
        (classes == 0 && !follows_rule(defect)))
        return NULL;
    if (is_guess(defect, classes))
        (void)snprintf(text, CAUSE_TEXT_BYTES, "some runs now leave out power losses");
    else if (follows_rule(defect) && defect->rule.rule == AVOID_LOSS)
        (void)snprintf(text, CAUSE_TEXT_BYTES, "many runs now leave out %s",
                       begins_with(defect->rule.files, "any ") ? "every loss at its files"
                                                               : "that loss");
    else if (follows_rule(defect))
        (void)snprintf(text, CAUSE_TEXT_BYTES, "many runs now keep to a rule: %.700s",
                       avoidance_text(&defect->rule, words));
    else
        (void)snprintf(text, CAUSE_TEXT_BYTES, "many runs now leave out %.700s",
                       cause_preventer_words(classes, words));
    return text;
}

void list_omission(const struct defect_list *list, struct steering steering, struct omission *out)
{
    out->classes = steering.classes;
    out->is_brief = steering.is_brief;
    out->step = steering.step;
    out->rule_count = 0;
    for (size_t i = 0; i < list->count && out->rule_count < OMISSION_RULES_MAX; i++) {
        const struct defect *const defect = list->defects[i];
        if (defect->number < DEFECT_RULES_MAX && (steering.rules >> defect->number & 1) != 0 &&
            defect->rule.rule != 0)
            out->rules[out->rule_count++] = defect->rule;
    }
}
