/* This derives a rule from a minimized plan, and puts it into words (avoidance.h). */
#include "sim/plan/avoidance.h"

#include "sim/plan/fault_classes.h"
#include "sim/plan/file_words.h"
#include "sim/plan/parse.h"
#include "sim/plan/tries.h"
#include "sim/plan/waits.h"

#define PLAIN_EVERY 8u          /* One seed in so many avoids nothing. */
#define REACH_NS    OCTO_SECOND /* The minimizer anchors no fault at an earlier event. */

/* The place in a group selects a seed's strategy, so it differs between groups. */
const struct avoidances *avoidances_of(const struct octo_sim_options *options, uint64_t seed)
{
    const struct programs *const programs = programs_of(options);

    if (programs == NULL || (seed + octo_mix(programs_start_group(seed))) % PLAIN_EVERY == 0)
        return NULL;
    return programs->avoided;
}

/* ---- Lines ----------------------------------------------------------------------------------- */

/* Returns FAULT_CLASS_NONE unless the line is a timed fault. A power loss that loses nothing could
 * as well be a kill. */
static enum fault_class fault_of(const struct octo_plan_line *line)
{
    const enum fault_class which = line->timed ? plan_decision_class(NULL, line) : FAULT_CLASS_NONE;

    if (which > FAULT_CLASS_LINK_RESET)
        return FAULT_CLASS_NONE;
    return plan_line_has(line, VALUE_LOSES) ? FAULT_CLASS_KILL : which;
}

const struct octo_plan_line *avoidance_last_fault(const struct octo_plan *plan)
{
    for (uint32_t i = plan->count; i-- > 0;) {
        if (fault_of(&plan->lines[i]) != FAULT_CLASS_NONE)
            return &plan->lines[i];
    }
    return NULL;
}

static bool is_crash_at_io(const struct octo_plan_line *line)
{
    return line->key.purpose == OCTO_DECIDE_CRASH_AT_IO && !line->none;
}

/* Returns the one node that a fault hits, or 0. */
static octo_node_id victim_of(const struct octo_plan_line *line)
{
    return fault_of(line) == FAULT_CLASS_PARTITION || line->key.actor > OCTO_SIM_NODES_MAX
               ? 0
               : line->key.actor;
}

static void fault_take(const struct octo_plan *plan, const struct octo_plan_line *line,
                       struct avoidance *out)
{
    const struct programs_role *const role =
        victim_of(line) != 0 ? programs_role(programs_of(&plan->options), victim_of(line)) : NULL;
    char name[PLAN_PATTERN_BYTES];

    out->fault = fault_of(line);
    (void)snprintf(out->role, sizeof out->role, "%s", role != NULL ? role->name : "");
    (void)snprintf(out->action, sizeof out->action, "%.31s",
                   plan_line_text(plan->data, line, VALUE_NAME, name));
}

/* `path=` is the end of a path, whose digits are mostly a counter. */
static void files_put(struct octo_text *text, const struct octo_plan_line *line)
{
    char buffer[FS_TAG_BYTES];
    const char *tail = simfs_tag_text(line->key.identity[0], buffer);

    if (tail == NULL || strlen(tail) == FS_TAG_BYTES - 1)
        octo_text_add(text, "*");
    for (; tail != NULL && *tail != '\0'; tail++) {
        if (isdigit((unsigned char)*tail))
            octo_text_add(text, "[0-9]");
        else
            octo_text_add(text, "%c", *tail);
    }
}

/* ---- The rules ------------------------------------------------------------------------------- */

static bool loss_derive(const struct octo_plan *plan, const struct octo_plan_line *line,
                        struct avoidance *out)
{
    struct octo_text text = {out->files, sizeof out->files, 0};
    const char *word = NULL;

    (void)plan_line_text(plan->data, line, VALUE_LOSES, out->files);
    if (line->key.purpose == OCTO_DECIDE_FILE_LOST)
        word = line->key.detail == FS_DETAIL + OCTO_FS_OPEN ? "create"
                                                            : simfs_detail_text(line->key.detail);
    else if (line->key.purpose == OCTO_DECIDE_FILE_KEPT && plan_line_has(line, VALUE_HOW) &&
             plan_line_value(line, VALUE_HOW) != 0)
        word = "torn";
    if (word != NULL) {
        octo_text_add(&text, "%s ", word);
        files_put(&text, line);
    }
    out->rule = AVOID_LOSS;
    return !line->none && out->files[strspn(out->files, ", ")] != '\0';
}

static void window_take(const struct octo_plan *plan, const struct octo_plan_line *fault,
                        const struct trigger *event, struct avoidance *out)
{
    const octo_node_id victim = victim_of(fault);

    fault_take(plan, fault, out);
    out->rule = AVOID_WINDOW;
    out->node = victim == 0 || __builtin_popcount(event->nodes) != 1 ? ON_ANY_NODE
                : event->nodes == 1u << victim                       ? ON_THAT_NODE
                                                                     : ON_ANOTHER_NODE;
    out->event = *event;
    out->event.nodes = UINT32_MAX;
    out->event.count = 1;
}

bool avoidance_sets_scene(const struct trigger *trigger)
{
    return trigger->kind == EVENT_LEADER || trigger->kind == EVENT_OPERATION ||
           (trigger->kind == EVENT_LINE &&
            trigger->text[strspn(trigger->text, "0123456789")] == '\0');
}

/* Of several waits in a row, the first has the rare event, and the others only count from it. */
static bool window_derive(const struct octo_plan *plan, uint32_t index, struct avoidance *out)
{
    const struct octo_plan_line *const fault = &plan->lines[index];
    struct trigger trigger;

    while (index-- > 0 && fault_of(&plan->lines[index]) == FAULT_CLASS_NONE) {
        const struct octo_plan_line *const wait = &plan->lines[index];
        if (!plan_line_is_wait(wait) || fault->at_ns - wait->at_ns > REACH_NS ||
            plan_line_trigger(&plan->options, plan->data, wait, &trigger) != NULL ||
            trigger.kind == EVENT_SERVING ||
            (out->event.kind != EVENT_NONE && avoidance_sets_scene(&trigger)))
            continue;
        trigger.nodes = wait->key.actor != 0 ? 1u << wait->key.actor : trigger.nodes;
        trigger.delay_ns += fault->at_ns - wait->at_ns;
        window_take(plan, fault, &trigger, out);
    }
    return out->event.kind != EVENT_NONE;
}

static void operation_derive(const struct octo_plan_line *line, struct avoidance *out)
{
    out->rule = AVOID_OPERATION;
    out->operation = line->key.detail;
    files_put(&(struct octo_text){out->files, sizeof out->files, 0}, line);
}

/* Returns how many faults still last at this one. */
static uint32_t combination_derive(const struct octo_plan *plan, const struct octo_plan_line *fault,
                                   struct avoidance *out)
{
    uint32_t lasting = 0;

    out->rule = AVOID_COMBINATION;
    out->early = plan->options.tuning.engine_values[PROGRAMS_START] == PROGRAMS_START_FAULTY;
    fault_take(plan, fault, out);
    for (const struct octo_plan_line *line = plan->lines; line < plan->lines + plan->count;
         line++) {
        const enum fault_class family = avoided_family(fault_of(line));
        const enum plan_value length = plan_line_has(line, VALUE_FOR) ? VALUE_FOR : VALUE_DOWN;
        if (!line->timed || line->at_ns + (line >= fault) > fault->at_ns)
            continue;
        out->early &= !plan_line_is_wait(line) && line->key.purpose != OCTO_PLAN_OP;
        if (family == FAULT_CLASS_NONE)
            continue;
        out->begun[family]++;
        if (plan_line_has(line, length) &&
            line->at_ns + plan_line_value(line, length) > fault->at_ns) {
            out->lasting[family]++;
            lasting++;
        }
    }
    return lasting;
}

/* Later lines come first, because the earlier ones mostly set the scene. */
static bool rule_derive(const struct octo_plan *plan, struct avoidance *out)
{
    static const struct avoidance none;
    const struct plan_rate *const rate = plan_rate_of(plan);
    const struct octo_plan_line *const last = avoidance_last_fault(plan);
    uint32_t most = 0;

    for (uint32_t i = plan->count; i-- > 0; *out = none) {
        if (loss_derive(plan, &plan->lines[i], out))
            return true;
    }
    if (rate != NULL && rate->window.kind != EVENT_NONE && last != NULL) {
        window_take(plan, last, &rate->window, out);
        return true;
    }
    for (uint32_t i = plan->count; i-- > 0; *out = none) {
        if (is_crash_at_io(&plan->lines[i])) {
            operation_derive(&plan->lines[i], out);
            return true;
        }
        if (fault_of(&plan->lines[i]) != FAULT_CLASS_NONE && window_derive(plan, i, out))
            return true;
    }
    /* The more faults overlap, the rarer is the combination. */
    for (uint32_t i = 0; i < plan->count; i++) {
        struct avoidance one = none;
        if (fault_of(&plan->lines[i]) == FAULT_CLASS_NONE)
            continue;
        const uint32_t lasting = combination_derive(plan, &plan->lines[i], &one);
        if (lasting >= most) {
            most = lasting;
            *out = one;
        }
    }
    return out->rule == AVOID_COMBINATION;
}

/* A defect that one reset or one sort of restart shows mostly shows with the others too. What the
 * power loss of a final check loses, an earlier one may lose as well. */
static bool classes_derive(const struct octo_plan *plan, struct avoidance *out)
{
    const struct plan_rate *const rate = plan_rate_of(plan);
    const struct fault_counts counts = plan_fault_counts(plan);
    const fault_set needed = fault_counts_set(&counts) & (FAULT_SET(RESET) | FAULT_SET_LAST);

    if (needed != 0) {
        out->rule = AVOID_CLASSES;
        out->fault = (enum fault_class)__builtin_ctzll(needed);
        out->classes = out->fault == FAULT_CLASS_RESET ? FAULT_SET(RESET) | FAULT_SET(LINK_RESET)
                                                       : FAULT_SET_LAST;
    } else if (counts.of[FAULT_CLASS_FINAL_POWER_LOSS] > 0) {
        out->rule = AVOID_LOSS;
        (void)snprintf(out->files, sizeof out->files, "%s",
                       rate != NULL && rate->loses[0] != '\0' ? rate->loses : "any *");
    }
    return out->rule != 0;
}

const char *avoidance_derive(const struct octo_plan *plan, struct avoidance *out)
{
    uint32_t faults = 0;

    *out = (struct avoidance){.early = false};
    if (programs_of(&plan->options) == NULL)
        return "it is no plan of programs; list its signature instead";
    if (plan->expect[0] == '\0')
        return "it has no line 'expect', so it shows no failure";
    for (uint32_t i = 0; i < plan->count; i++)
        faults += fault_of(&plan->lines[i]) != FAULT_CLASS_NONE || is_crash_at_io(&plan->lines[i]);
    if (plan->base != OCTO_BASE_CALM)
        return "its faults come from its seed; minimize it with octo-min";
    if (faults > AVOIDANCE_FAULTS_MAX)
        return "it has more than 16 faults; minimize it with octo-min";
    if (!rule_derive(plan, out) && !classes_derive(plan, out))
        return "it needs no crash, partition or the like that a seed could leave out; list its "
               "signature instead";
    memcpy(out->signature, plan->expect, sizeof out->signature);
    return NULL;
}

/* ---- Words ----------------------------------------------------------------------------------- */

/* Databases of farms have digests of these words. */
static const char *words_of(enum fault_class which)
{
    return which == FAULT_CLASS_KILL      ? "a crash"
           : which == FAULT_CLASS_SIGTERM ? "a shutdown"
                                          : fault_class_words(which);
}

static void fault_put(struct octo_text *text, const struct avoidance *avoidance)
{
    octo_text_add(text, "no%s", strchr(words_of(avoidance->fault), ' '));
    if (avoidance->action[0] != '\0')
        octo_text_add(text, " '%s'", avoidance->action);
    if (avoidance->role[0] != '\0')
        octo_text_add(text, " in the role %s", avoidance->role);
}

static void window_put(struct octo_text *text, const struct avoidance *avoidance)
{
    static const char *const nodes[] = {[ON_ANY_NODE] = "",
                                        [ON_THAT_NODE] = " on that node",
                                        [ON_ANOTHER_NODE] = " on another node"};
    struct trigger event = avoidance->event;
    char words[PLAN_PATTERN_BYTES];

    event.delay_ns = 0;
    trigger_write(&event, words, sizeof words);
    octo_text_add(text, "%s, ", words);
    fault_put(text, avoidance);
    octo_text_add(text, "%s for %s", nodes[avoidance->node],
                  avoidance->event.delay_ns != 0 ? "a little over " : "a moment");
    if (avoidance->event.delay_ns != 0)
        plan_duration_put(text, 2 * avoidance->event.delay_ns);
}

static void counts_put(struct octo_text *text, const char *before, const uint8_t *counts,
                       const uint8_t *without)
{
    for (enum fault_class fault = 0; fault < FAULT_CLASS_COUNT; fault++) {
        const int count = counts[fault] - (without != NULL ? without[fault] : 0);
        if (count == 0)
            continue;
        octo_text_add(text, "%s%s", before, words_of(fault));
        if (count > 1)
            octo_text_add(text, " (%d times)", count);
        before = " and ";
    }
}

const char *avoidance_text(const struct avoidance *avoidance, char text[AVOIDANCE_TEXT_BYTES])
{
    struct octo_text out = {text, AVOIDANCE_TEXT_BYTES, 0};
    const char *const operation = simfs_detail_text(avoidance->operation);

    switch (avoidance->rule) {
    case AVOID_LOSS:
        octo_text_add(&out, "no loss of \"%s\"", avoidance->files);
        break;
    case AVOID_WINDOW:
        window_put(&out, avoidance);
        break;
    case AVOID_OPERATION:
        octo_text_add(&out, "no power loss at \"%s %s\"",
                      operation != NULL
                          ? operation
                          : octo_disk_kind_text((enum octo_disk_kind)avoidance->operation),
                      avoidance->files);
        break;
    case AVOID_CLASSES:
        octo_text_add(&out, "no %s",
                      avoidance->fault == FAULT_CLASS_RESET ? "reset of any connection"
                                                            : "last restart");
        break;
    case AVOID_COMMAND:
        octo_text_add(&out, "no command '%s'", avoidance->files);
        break;
    case AVOID_COMBINATION:
        fault_put(&out, avoidance);
        counts_put(&out, " during ", avoidance->lasting, NULL);
        counts_put(&out, " after ", avoidance->begun, avoidance->lasting);
        octo_text_add(&out, "%s", avoidance->early ? " before the cluster serves" : "");
        break;
    }
    return text;
}
