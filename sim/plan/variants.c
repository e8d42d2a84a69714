#include "sim/plan/variants.h"

#include "sim/base/host_memory.h"
#include "sim/plan/parse.h"
#include "sim/plan/tries.h"
#include "sim/plan/waits.h"

#define NOTCHES        5u
#define QUANTITIES_MAX 32u
#define WAITS_MAX      2u                 /* Only the last ones count other matches. */
#define LONGEST_NS     (30 * OCTO_SECOND) /* No interval grows by more. */

/* A count gets the addend of a notch, and a length its factor. */
static const int32_t addends[NOTCHES] = {1, -1, 2, -2, 3};
static const struct {
    uint32_t times, per;
} factors[NOTCHES] = {{4, 1}, {1, 4}, {16, 1}, {1, 16}, {1, 256}};

bool plan_is_outcome(const struct octo_plan_line *line)
{
    return line->key.purpose == OCTO_DECIDE_FILE_KEPT || line->key.purpose == OCTO_DECIDE_FILE_LOST;
}

static enum plan_value length_of(const struct octo_plan_line *line)
{
    return plan_line_has(line, VALUE_FOR) ? VALUE_FOR : VALUE_DOWN;
}

/* ---- Changing a quantity: each function returns whether it has ------------------------------- */

/* "write *.log, rename new" becomes "write *,rename *", which is never longer. */
static bool patterns_widen(struct octo_plan *plan, struct octo_plan_line *line)
{
    char given[PLAN_PATTERN_BYTES], list[PLAN_PATTERN_BYTES];
    struct octo_text text = {list, sizeof list, 0};

    for (const char *at = plan_line_text(plan->data, line, VALUE_LOSES, given);
         *(at += strspn(at, ", ")) != '\0'; at += strcspn(at, ","))
        octo_text_add(&text, "%s%.*s *", text.used > 0 ? "," : "", (int)strcspn(at, " "), at);
    if (text.used > 0)
        host_memory_require(
            plan_line_set_bytes(plan, line, VALUE_LOSES, list, (uint32_t)text.used));
    return text.used > 0;
}

/* Of the file systems that a seed would draw, btrfs allows the most. */
static bool losses_change(struct octo_plan *plan, uint32_t notch)
{
    enum octo_fs_profile *const profile = &plan->options.tuning.file_system;
    const uint32_t count = plan->count;
    bool changed = false;

    if (notch == 0 && (*profile == OCTO_FS_DEFAULT || *profile == OCTO_FS_ANY))
        *profile = OCTO_FS_BTRFS;
    plan->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct octo_plan_line line = plan->lines[i];
        changed |= notch == 0 ? patterns_widen(plan, &line)
                              : plan_line_has(&line, VALUE_LOSES) || plan_is_outcome(&line);
        if (notch > 0)
            plan_line_unset(&line, VALUE_LOSES);
        if (notch == 0 || !plan_is_outcome(&line))
            plan->lines[plan->count++] = line;
    }
    return changed && notch < 2;
}

static bool nth_change(struct octo_plan *plan, int64_t addend)
{
    const uint32_t count = plan->count;
    bool changed = false;

    plan->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct octo_plan_line line = plan->lines[i];
        uint64_t *const nth = &line.key.identity[1];
        if (plan_is_outcome(&line) && *nth != 0) {
            if (addend < 0 && *nth <= (uint64_t)-addend)
                continue;
            *nth += (uint64_t)addend;
            changed = true;
        }
        plan->lines[plan->count++] = line;
    }
    return changed;
}

static bool counts_matches(const struct octo_plan *plan, const struct octo_plan_line *line,
                           struct trigger *trigger)
{
    return plan_line_is_wait(line) &&
           plan_line_trigger(&plan->options, plan->data, line, trigger) == NULL &&
           trigger->text[0] != '\0';
}

static bool match_change(struct octo_plan *plan, struct octo_plan_line *line, int32_t addend)
{
    char text[PLAN_PATTERN_BYTES];
    struct trigger trigger;

    if (!counts_matches(plan, line, &trigger))
        return false;
    trigger.count += (uint32_t)addend;
    if (trigger.count - 1 >= TRIGGER_COUNT_MAX)
        return false;
    trigger_write(&trigger, text, sizeof text);
    host_memory_require(
        plan_line_set_bytes(plan, line, VALUE_TRIGGER, text, (uint32_t)strlen(text)));
    return true;
}

/* The interval from `from` to `to` gets the length `length_ns`. All times keep their order. */
struct warp {
    octo_time_ns from, to, length_ns;
};

static octo_time_ns time_warp(struct warp warp, octo_time_ns at)
{
    if (at <= warp.from || at > PLAN_TIME_MAX)
        return at;
    const octo_time_ns within = octo_min_u64(at, warp.to) - warp.from;
    const octo_time_ns scaled =
        (octo_time_ns)((octo_u128)within * warp.length_ns / (warp.to - warp.from));
    return octo_min_u64(at - within + octo_max_u64(scaled, 1), PLAN_TIME_MAX);
}

static void line_warp(const struct octo_plan *plan, struct octo_plan_line *line, struct warp warp)
{
    const struct octo_plan_line given = *line;
    const enum plan_value length = length_of(line);

    if (plan_line_has(line, VALUE_FROM) && line->key.purpose != OCTO_DECIDE_BRANCH)
        plan_line_set(line, VALUE_FROM, time_warp(warp, plan_line_from(line)));
    if (!line->timed)
        return;
    line->at_ns = time_warp(warp, given.at_ns);
    if (!plan_line_has(line, length))
        return;
    const octo_time_ns end = time_warp(warp, given.at_ns + plan_line_value(line, length));
    plan_line_set(line, length,
                  octo_min_u64(octo_max_u64(end - line->at_ns, 1), PLAN_DURATION_MAX));
    plan_outage_limit(plan, line, &given);
}

static bool time_change(struct octo_plan *plan, const struct plan_variant *variant)
{
    const uint32_t notch = variant->notch ^ (variant->shrinks_first && variant->notch < 4);
    const octo_time_ns length = variant->to - variant->from;
    const octo_time_ns scaled =
        octo_max_u64(length, OCTO_MS) * factors[notch].times / factors[notch].per;
    const struct warp warp = {variant->from, variant->to,
                              octo_min_u64(scaled, length + LONGEST_NS)};

    for (uint32_t i = 0; i < plan->count; i++)
        line_warp(plan, &plan->lines[i], warp);
    plan->quiet_ns = time_warp(warp, plan->quiet_ns);
    plan->stage_ns = time_warp(warp, plan->stage_ns);
    /* A length that an earlier notch has made shorter than this is not worth another run. */
    return scaled > length || length * 4 / factors[notch].per >= OCTO_MS;
}

bool plan_variant_make(struct octo_plan *out, const struct octo_plan *plan,
                       const struct plan_variant *variant)
{
    bool changed = false;

    octo_assert(variant->notch < NOTCHES);
    host_memory_require(plan_try_copy(out, plan));
    switch (variant->quantity) {
    case QUANTITY_LOSSES:
        changed = losses_change(out, variant->notch);
        break;
    case QUANTITY_NTH:
        changed = nth_change(out, addends[variant->notch]);
        break;
    case QUANTITY_MATCH:
        changed = match_change(out, &out->lines[variant->line], addends[variant->notch]);
        break;
    case QUANTITY_TIME:
        changed = time_change(out, variant);
        break;
    }
    if (!changed)
        octo_plan_free(out);
    return changed;
}

const char *plan_variant_text(const struct plan_variant *variant)
{
    static const char *const texts[] = {[QUANTITY_LOSSES] = "that loses more changes",
                                        [QUANTITY_NTH] = "that loses other changes",
                                        [QUANTITY_MATCH] = "that waits for another match",
                                        [QUANTITY_TIME] = "with a longer or shorter interval"};

    return texts[variant->quantity];
}

/* ---- The quantities of a plan ---------------------------------------------------------------- */

static bool is_cited(const struct plan_rate *rate, uint32_t operation)
{
    for (uint32_t i = 0; rate != NULL && i < rate->cited_count; i++) {
        if (rate->cited[i].operation == operation)
            return true;
    }
    return false;
}

struct instant {
    octo_time_ns at;
    bool is_operation;
};

/* Returns the last time before `end` at which a wait ends, a fault begins or ends, or a cited
 * operation begins; or else 0. */
static struct instant instant_before(const struct octo_plan *plan, const struct plan_rate *rate,
                                     octo_time_ns end)
{
    struct instant last = {0, false};

    for (uint32_t i = 0, operation = 0; i < plan->count; i++) {
        const struct octo_plan_line *const line = &plan->lines[i];
        const bool is_operation = line->key.purpose == OCTO_PLAN_OP;
        if ((is_operation && !is_cited(rate, operation++)) || !line->timed)
            continue;
        const octo_time_ns ends = plan_line_has(line, length_of(line))
                                      ? line->at_ns + plan_line_value(line, length_of(line))
                                      : OCTO_NEVER;
        const octo_time_ns at = ends < end ? ends : line->at_ns;
        if (at < end && at > last.at)
            last = (struct instant){at, is_operation};
    }
    return last;
}

static bool waits_at(const struct octo_plan *plan, octo_time_ns at)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan_line_is_wait(&plan->lines[i]) && plan->lines[i].at_ns == at)
            return true;
    }
    return false;
}

/* The last ones are nearest to the failure. The programs decide when a wait ends, so the interval
 * before one is no quantity. */
static uint32_t quantities_list(const struct octo_plan *plan, struct plan_variant *all)
{
    const struct plan_rate *const rate = plan_rate_of(plan);
    struct trigger trigger;
    uint32_t count = 0;

    all[count++] = (struct plan_variant){.quantity = QUANTITY_LOSSES};
    all[count++] = (struct plan_variant){.quantity = QUANTITY_NTH};
    for (uint32_t i = plan->count, waits = 0; i-- > 0 && waits < WAITS_MAX;) {
        if (!counts_matches(plan, &plan->lines[i], &trigger))
            continue;
        all[count++] = (struct plan_variant){QUANTITY_MATCH, .line = i};
        waits++;
    }
    for (struct instant to = instant_before(plan, rate, OCTO_NEVER), from;
         to.at > 0 && count < QUANTITIES_MAX; to = from) {
        from = instant_before(plan, rate, to.at);
        if (!waits_at(plan, to.at))
            all[count++] = (struct plan_variant){QUANTITY_TIME, .from = from.at, .to = to.at,
                                                 .shrinks_first = to.is_operation};
    }
    return count;
}

uint32_t plan_variants_list(const struct octo_plan *plan, struct plan_variant *variants,
                            uint32_t most)
{
    struct plan_variant all[QUANTITIES_MAX];
    const uint32_t quantities = quantities_list(plan, all);
    uint32_t count = 0;

    for (uint32_t i = 0; i < NOTCHES * quantities && count < most; i++) {
        struct octo_plan made;
        variants[count] = all[i % quantities];
        variants[count].notch = i / quantities;
        count += plan_variant_make(&made, plan, &variants[count]);
        octo_plan_free(&made);
    }
    return count;
}
