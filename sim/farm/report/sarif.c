/* A farm as SARIF, with one result for each defect of a list, and each other group of failures. */
#include "sim/farm/report/formats.h"

#include "sim/farm/database/rows.h"
#include "sim/farm/run/defects.h"
#include "sim/findings/listing.h"
#include "sim/findings/source.h"
#include "sim/defects/cause.h"

#include <inttypes.h>
#include <stdlib.h>

/* GitHub refuses a result without a place, so its plan or its scenario stands in for a source
 * line. */
static void group_add(struct sarif_log *log, struct source_tree *tree,
                      const struct farm_group *group)
{
    const struct farm_plan *const plan = group->notes.plans;
    char *const story = farm_plan_story(plan->text), title[CAUSE_TEXT_BYTES];
    const char *const needs = group->notes.needs != nullptr ? group->notes.needs : "";
    struct buffer buffer = {};
    struct source_line source;
    struct cause cause;

    cause_symptom(group->signature, cause.symptom);
    fprintf(buffer_file(&buffer), "%s\n\n%" PRIu64 " run%s; repeat it: %s\n\n  Failure: %s\n%s",
            cause_title(&cause, title), group->runs, group->runs == 1 ? "" : "s", group->replay,
            group->why, story != nullptr ? story : "");
    char *const text = buffer_take(&buffer);
    if (!source_find(text, tree, &source)) {
        source_name(tree, plan->kept != nullptr ? plan->kept : group->scenario, source.file);
        source.line = 0;
    }
    sarif_result_add(
        log, &(struct sarif_result){.symptom = cause.symptom,
                                    .title = title,
                                    .text = text,
                                    .level = group->notes.suspected ? SARIF_WARNING
                                             : group->notes.known   ? SARIF_NOTE
                                                                    : SARIF_ERROR,
                                    .is_new = group->notes.status == nullptr ||
                                              strcmp(group->notes.status, "new") == 0,
                                    .acceptance = group->notes.known && !group->notes.suspected
                                                      ? "--known lists it"
                                                      : nullptr,
                                    .identity = octo_hash(needs, strlen(needs), 0),
                                    .file = source.file,
                                    .line = source.line});
    free(text);
    sqlite3_free(story);
}

void farm_sarif_write(FILE *out, const struct farm_summary *summary, struct farm_store *store)
{
    struct sarif_log log = {};
    struct source_tree tree = {};
    struct farm_rows rows;
    struct farm_group group;
    bool is_explained = summary->status == SIM_EXIT_OK;

    for (uint32_t i = 0; i < store->list_count; i++) {
        listing_sarif(store->lists[i], &log);
        is_explained |= listing_explains(store->lists[i], summary->status);
    }
    for (farm_groups_open(&rows, store); farm_groups_next(&rows, &group);) {
        if (group.notes.findings != nullptr)
            continue;
        group_add(&log, &tree, &group);
        is_explained |= !group.notes.known && summary->status == SIM_EXIT_BROKEN;
    }
    source_tree_free(&tree);
    sarif_log_end(&log, (int)summary->status, is_explained ? nullptr : FARM_HAS_NOT_PASSED, out);
}
