#include "sim/min/cause_survey.h"

#include "sim/base/texts.h"
#include "sim/files/volume.h"
#include "sim/min/follow.h"
#include "sim/scenario/masks.h"
#include "sim/scenario/programs.h"

/* A cause has no pointers, so this is beside it. A process surveys one run at a time. */
static const struct programs *surveyed;

static void world_take(void *, struct octo_world *world)
{
    surveyed = programs_of(&world->options);
}

/* The mask comes first, because it would not find what a pattern has kept of a secret. */
static void place_add(struct cause *cause, enum place_harm harm, const char *operation,
                      const char *path)
{
    struct place place = {.harm = harm};
    char masked[PATH_MAX];

    (void)snprintf(place.operation, sizeof place.operation, "%.20s", operation);
    (void)snprintf(masked, sizeof masked, "%s", path != nullptr ? path : "");
    text_mask_secrets(surveyed, masked, sizeof masked);
    min_files_of(masked, place.files);
    if (place.files[0] == '\0')
        (void)snprintf(place.files, sizeof place.files, "the directory");
    cause_place_add(cause, &place);
}

/* A write that is torn and one that is lost lack the same sync. */
static void loss_take(void *context, octo_time_ns, octo_node_id, const char *word, const char *path)
{
    const bool damaged =
        begins_with(word, "torn") || begins_with(word, "zeros") || begins_with(word, "garbage");

    place_add(context, PLACE_LOST, damaged ? "write" : word, path);
}

static void failure_take(void *context, uint32_t detail, const char *path)
{
    const char *const operation = simfs_detail_text(detail);

    place_add(context, PLACE_FAILED, operation != nullptr ? operation : "use", path);
}

struct run_survey cause_survey(struct cause *cause)
{
    *cause = (struct cause){};
    return (struct run_survey){.context = cause,
                               .context_bytes = sizeof *cause,
                               .begins = world_take,
                               .lost = loss_take,
                               .failed = failure_take};
}

/* The minimizer turns the stall of a test into a pause. */
void cause_take(struct cause *cause, const struct run_result *result, const char *signature)
{
    const bool has_stalls = options_kind(&result->options)->has_stalls;

    cause_symptom(signature, cause->symptom);
    cause->classes = 0;
    cause->fault_count = 0;
    for (enum fault_class which = FAULT_CLASS_NONE + 1; which < FAULT_CLASS_COUNT; which++) {
        const fault_set bit =
            has_stalls && which == FAULT_CLASS_PAUSE ? FAULT_SET(THREAD) : fault_set_of(which);
        cause->classes |= result->faults.of[which] > 0 ? bit : 0;
        cause->fault_count += (bit & FAULT_SET_TIMING) == 0 ? result->faults.of[which] : 0;
    }
}
