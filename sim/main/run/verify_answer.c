#include "sim/main/run/verify_answer.h"

#include "sim/plan/parse.h"
#include "sim/results/patience.h"

#include <stdlib.h>

#define UNRATED_TRIES 10u
#define PATIENCE      4u      /* It makes at most so many times the runs that have to count. */
#define SEARCH_EVENTS 150000u /* Short runs get more seeds, up to this much work. */

/* ---- One run --------------------------------------------------------------------------------- */

/* A correct program may rely on the scenario's limits. It may rely on its steps too, so with a
 * moved one only the plan's own failure is worth a report. */
static bool is_excused(const struct verify_evidence *evidence, const struct verify_run *run)
{
    if (run->stage == STAGE_MOVED_STEP)
        return !run->same;
    return (run->stage == STAGE_VARIANT || run->stage == STAGE_LOAD) &&
           (run->exceeded & ~evidence->waived) != 0;
}

static void run_count(struct verify_evidence *evidence, const struct verify_run *run)
{
    const bool passed = run->ending == TRY_SURVIVES, failed = run->ending == TRY_FAILS;

    evidence->given_up |= run->stage <= STAGE_TRY && run->ending == TRY_MISSES &&
                          strstr(run->why, PATIENCE_MARK) != NULL;
    switch (run->stage) {
    case STAGE_OWN_RUN:
        evidence->waived = run->exceeded;
        break;
    case STAGE_TRY:
        evidence->tries++;
        evidence->survived += passed;
        if (!passed && evidence->missed[0] == '\0')
            (void)snprintf(evidence->missed, sizeof evidence->missed, "%s%s",
                           !failed      ? ""
                           : run->known ? "a known failure ended the run: "
                                        : "another failure ended the run: ",
                           run->why);
        break;
    case STAGE_VARIANT:
    case STAGE_MOVED_STEP:
        evidence->varied++;
        evidence->variants += passed;
        break;
    case STAGE_LOAD:
        evidence->loaded++;
        evidence->loads += passed;
        break;
    case STAGE_OWN_SEED:
        evidence->own_seed_ran = true;
        evidence->own_seed_passed = passed;
        break;
    case STAGE_SEED:
        evidence->seeds++;
        evidence->seeds_passed += passed;
        evidence->seeds_known += failed && run->known;
        evidence->seeds_failed += failed && !run->known;
        evidence->seed_events += run->events;
        break;
    }
}

bool verify_hands_over(const struct verify_evidence *evidence, const struct verify_run *run)
{
    const bool may_be_other =
        run->stage == STAGE_TRY && evidence->is_seeded && (!run->same || evidence->has_rival);

    return evidence->hands_over != 0 && (run->stage >= evidence->hands_over || may_be_other) &&
           run->stage != STAGE_MOVED_STEP && run->ending == TRY_FAILS && !run->known &&
           !is_excused(evidence, run);
}

/* After another failure the search goes on, because the plan's own would say more. */
bool verify_evidence_add(struct verify_evidence *evidence, const struct verify_run *run)
{
    const bool in_search =
        run->stage >= STAGE_LOAD || (evidence->is_seeded && run->stage == STAGE_TRY && !run->same);

    octo_assert(!evidence->closed);
    run_count(evidence, run);
    const bool fails = run->ending == TRY_FAILS && !is_excused(evidence, run) &&
                       !verify_hands_over(evidence, run) &&
                       (!run->known || (run->same && !in_search));
    evidence->closed = run->ending == TRY_NOT_MADE || (fails && (run->same || !in_search));
    if (!evidence->closed && (!fails || evidence->finding.stage != 0))
        return false;
    evidence->finding = *run;
    evidence->finding.why = NULL;
    return true;
}

uint32_t verify_tries_wanted(const struct verify_evidence *evidence)
{
    const uint32_t most = evidence->fixed_tries != 0 ? evidence->fixed_tries
                          : evidence->needed == 0    ? UNRATED_TRIES
                          : evidence->survived > 0   ? evidence->needed * PATIENCE
                                                     : evidence->needed;

    if (evidence->closed || evidence->tries >= most)
        return 0;
    if (evidence->fixed_tries != 0 || evidence->needed == 0)
        return most - evidence->tries;
    return (uint32_t)octo_min_u64(most - evidence->tries, evidence->needed - evidence->survived);
}

/* The tries of a race meet only that one, so only seeds can show a second in the same test. */
bool verify_wants_seed(const struct verify_evidence *evidence)
{
    if (evidence->closed || !evidence->searches || evidence->seeds >= VERIFY_SEEDS_MOST)
        return false;
    return evidence->seed_events < SEARCH_EVENTS || evidence->unmet != 0 ||
           (evidence->races && evidence->seeds < VERIFY_SEEDS_RACING) ||
           (evidence->seeds_passed + evidence->seeds_failed < VERIFY_SEEDS_LEAST &&
            evidence->seeds < PATIENCE * VERIFY_SEEDS_LEAST);
}

/* ---- Resuming -------------------------------------------------------------------------------- */

/* clang-format off */
#define RESUMED(X) \
    X(tries) X(survived) X(varied) X(variants) X(loaded) X(loads) X(own_seed_ran) \
    X(own_seed_passed) X(seeds) X(seeds_passed) X(seeds_known) X(seeds_failed) X(seed_events) \
    X(given_up) X(unmet)
/* clang-format on */

void verify_resume_write(const struct verify_evidence *evidence, uint64_t key,
                         char text[VERIFY_RESUME_BYTES])
{
    struct octo_text out = {text, VERIFY_RESUME_BYTES, 0};

#define PUT(member) octo_text_add(&out, "%" PRIu64 " ", (uint64_t)evidence->member);
    RESUMED(PUT)
#undef PUT
    octo_text_add(&out, "%" PRIu64, octo_hash(text, out.used, key));
}

void verify_resume_read(struct verify_evidence *evidence, uint64_t key, const char *text)
{
    struct verify_evidence read = *evidence;
    char again[VERIFY_RESUME_BYTES], *rest = (char *)text;

#define TAKE(member) read.member = (typeof(read.member))strtoull(rest, &rest, 10);
    RESUMED(TAKE)
#undef TAKE
    verify_resume_write(&read, key, again);
    if (strcmp(again, text) != 0)
        return;
    if (read.survived < read.tries)
        (void)snprintf(read.missed, sizeof read.missed,
                       "an earlier try has not reached the situation of the failure");
    *evidence = read;
}

/* ---- The answer ------------------------------------------------------------------------------ */

bool verify_finding_is_note(const struct verify_evidence *evidence)
{
    return evidence->finding.stage != 0 && !evidence->closed && !evidence->binding;
}

static const char *scenario_text(const struct verify_evidence *evidence)
{
    return evidence->is_today ? "today's scenario" : "the plan's copy of the scenario";
}

static enum verify_answer finding_conclude(const struct verify_evidence *evidence,
                                           struct octo_text *text)
{
    const struct verify_run *const run = &evidence->finding;

    if (run->ending == TRY_NOT_MADE) {
        octo_text_add(text, "a run had no memory for its world, or ended the simulator's process");
        return VERIFY_NO_VERDICT;
    }
    switch (run->stage) {
    case STAGE_OWN_RUN:
        if (run->variant == nullptr)
            octo_text_add(text, "in the plan's own run");
        else
            octo_text_add(text, "in a try %s", run->variant);
        break;
    case STAGE_TRY:
        octo_text_add(text, "in try %" PRIu64, run->number);
        break;
    case STAGE_VARIANT:
    case STAGE_LOAD:
        octo_text_add(text, "in a try %s", run->variant);
        break;
    case STAGE_MOVED_STEP:
        octo_text_add(text,
                      "the failure returns if step %" PRIu64
                      " comes at another moment than the scenario says",
                      run->number);
        return run->known ? VERIFY_KNOWN : VERIFY_CANNOT_TELL;
    case STAGE_OWN_SEED:
        octo_text_add(text,
                      "in seed %" PRIu64
                      " of %s, from which the plan came, though in no try of the plan",
                      run->number, scenario_text(evidence));
        break;
    case STAGE_SEED:
        octo_text_add(text, "in seed %" PRIu64 " of %s%s", run->number, scenario_text(evidence),
                      run->same ? ", but not in the plan or its own seed, so it may be a second bug"
                                : "");
        break;
    }
    return run->known ? VERIFY_KNOWN : run->same ? VERIFY_STILL_FAILS : VERIFY_FAILS_DIFFERENTLY;
}

/* Returns false, and says why, unless the runs are enough for `fixed`. */
static bool suffices(const struct verify_evidence *evidence, struct octo_text *text)
{
    if (evidence->survived == 0)
        octo_text_add(text, "%s; none of %u tries counted%s%s", evidence->missed, evidence->tries,
                      evidence->unmet != 0 ? "; " : "", evidence->lack);
    else if (evidence->given_up)
        octo_text_add(text, "a try was given up in a loop; --verify runs it in full");
    else if (evidence->needed == 0)
        octo_text_add(text, "survived %u of %u tries, but %s", evidence->survived, evidence->tries,
                      evidence->unrated);
    else if (evidence->unmet != 0)
        octo_text_add(text, "%s", evidence->lack);
    else if (evidence->survived < evidence->needed)
        octo_text_add(text, "%s%s%u of %u tries counted, and %u have to", evidence->missed,
                      evidence->missed[0] != '\0' ? "; " : "", evidence->survived, evidence->tries,
                      evidence->needed);
    else if (evidence->searches && evidence->binding &&
             evidence->seeds_passed + evidence->seeds_failed < VERIFY_SEEDS_LEAST)
        octo_text_add(
            text,
            "the plan survived, but only %u of %u seeds passed, and %u have to; %u ended in "
            "known failures, and the rest without a verdict",
            evidence->seeds_passed, evidence->seeds, VERIFY_SEEDS_LEAST, evidence->seeds_known);
    if (evidence->refuses_anyway && evidence->survived == 0)
        octo_text_add(text, "; a cited write is refused even alone and without faults");
    return text->used == 0;
}

static void search_describe(const struct verify_evidence *evidence, struct octo_text *text)
{
    if (!evidence->searches) {
        octo_text_add(text, "; no seed was searched");
        return;
    }
    octo_text_add(text, "; with %s, ", scenario_text(evidence));
    if (evidence->loads > 0)
        octo_text_add(text, "%u more tries of its faults, ", evidence->loads);
    octo_text_add(text, "%s%u of %u other seeds passed",
                  evidence->own_seed_passed ? "its own seed and " : "", evidence->seeds_passed,
                  evidence->seeds);
    if (evidence->seeds_known > 0)
        octo_text_add(text, "; %u ended in known failures", evidence->seeds_known);
    if (evidence->hands_over != 0 && evidence->seeds_failed > 0)
        octo_text_add(text, "; %u ended in other failures", evidence->seeds_failed);
}

enum verify_answer verify_conclude(const struct verify_evidence *evidence,
                                   char summary[VERIFY_SUMMARY_BYTES])
{
    struct octo_text text = {summary, VERIFY_SUMMARY_BYTES, 0};

    summary[0] = '\0';
    if (evidence->finding.stage != 0 && !verify_finding_is_note(evidence))
        return finding_conclude(evidence, &text);
    if (!suffices(evidence, &text))
        return VERIFY_CANNOT_TELL;
    octo_text_add(&text, "failed %u of %u before, and survived %u of %u now%s",
                  evidence->failed_before, evidence->tries_before, evidence->survived,
                  evidence->tries,
                  evidence->survived < evidence->tries ? "; the others did not count" : "");
    if (evidence->replaced)
        octo_text_add(&text, "; the fault was aimed at the file's replacement by a rename");
    if (evidence->refused > 0)
        octo_text_add(&text, "; %u cited write%s no longer acknowledged in that situation",
                      evidence->refused, evidence->refused == 1 ? " is" : "s are");
    if (evidence->variants > 0)
        octo_text_add(&text, "; %u variant%s passed", evidence->variants,
                      evidence->variants == 1 ? "" : "s");
    if (evidence->unmoved)
        octo_text_add(&text, "; the last crash was tried at no other event");
    search_describe(evidence, &text);
    return VERIFY_FIXED;
}
