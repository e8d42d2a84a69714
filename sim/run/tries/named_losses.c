#include "sim/run/tries/named_losses.h"

#include "sim/decisions/table.h"
#include "sim/files/volume.h"

static bool names_kind(const struct plan_loss *item, enum octo_fs_op op)
{
    const char *const word = item->word;

    return strcmp(word, "any") == 0 || strcmp(word, simfs_loss_word(FS_DETAIL + op)) == 0 ||
           (op == OCTO_FS_WRITE && (strcmp(word, "torn") == 0 || strcmp(word, "zeros") == 0 ||
                                    strcmp(word, "garbage") == 0));
}

bool named_loss_matches(const struct plan_loss *item, const struct fs_change *change)
{
    return names_kind(item, change->op) &&
           trigger_path_matches(item->files, simfs_change_path(change));
}

/* Contents go by the latest name of their file, which they may get only after their sync. A rename
 * also makes a name, and removes the file that had it. */
static bool brings_contents(const struct plan_loss *item, const struct fs_change *change)
{
    return (change->op == OCTO_FS_RENAME || change->op == OCTO_FS_LINK) &&
           (names_kind(item, OCTO_FS_WRITE) || names_kind(item, OCTO_FS_TRUNCATE) ||
            names_kind(item, OCTO_FS_ALLOCATE) || names_kind(item, OCTO_FS_PUNCH) ||
            names_kind(item, OCTO_FS_OPEN) || names_kind(item, OCTO_FS_UNLINK)) &&
           trigger_path_matches(item->files, change->to->path);
}

void named_losses_changed(struct named_losses *losses, const struct fs_volume *volume,
                          uint64_t first)
{
    const struct octo_host_node *const host = volume->host;

    for (const struct fs_change *change = volume->fs.newest;
         change != NULL && change->sequence >= first; change = change->older) {
        for (struct named_loss *one = losses->items; one < losses->items + losses->count; one++) {
            const struct octo_key *const key = &one->key;
            if (!named_loss_matches(&one->item, change) && !brings_contents(&one->item, change))
                continue;
            one->made |= 1u << host->id;
            if (!one->timed && host->incarnation <= key->incarnation &&
                plan_node(volume->world->plan, key->actor) == host->id)
                one->absent = false;
        }
    }
}

void named_losses_power_lost(struct named_losses *losses, const struct fs_volume *volume)
{
    const struct octo_world_plan *const table = volume->world->plan;

    named_losses_changed(losses, volume, 0);
    for (struct named_loss *one = losses->items; one < losses->items + losses->count; one++) {
        if (volume->loses != NULL && table->faults[table->faults_done - 1].number == one->number)
            one->absent = (one->made >> volume->host->id & 1) == 0;
    }
}

/* Writes the changes that a line names, in the form of `loses=`. */
static const char *list_of(const struct octo_plan *plan, const struct octo_plan_line *line,
                           char list[PLAN_PATTERN_BYTES])
{
    const struct octo_key *const key = &line->key;
    char tag[FS_TAG_BYTES];

    if (key->purpose != OCTO_DECIDE_FILE_KEPT && key->purpose != OCTO_DECIDE_FILE_LOST)
        return plan_line_text(plan->data, line, VALUE_LOSES, list);
    const char *const path = simfs_tag_text(key->identity[0], tag);
    const char *const word = simfs_loss_word(key->detail);
    if (key->detail == FS_DETAIL_OTHERS || path == NULL || word == NULL)
        return "";
    (void)snprintf(list, PLAN_PATTERN_BYTES, "%s %s%s", word, path == tag ? "*" : "", path);
    return list;
}

void named_losses_follow(struct named_losses *losses, const struct octo_plan *plan)
{
    char list[PLAN_PATTERN_BYTES];

    losses->count = 0;
    for (uint32_t i = plan->count; i-- > 0;) {
        const struct octo_plan_line *const line = &plan->lines[i];
        struct named_loss one = {
            .key = line->key, .timed = line->timed, .number = i, .absent = !line->timed};
        const char *rest = list_of(plan, line, list);
        while (losses->count < NAMED_LOSSES_MAX && plan_loss_take(&rest, &one.item))
            losses->items[losses->count++] = one;
    }
}

const struct plan_loss *named_losses_absent(const struct named_losses *losses)
{
    for (uint32_t i = losses->count; i-- > 0;) {
        if (losses->items[i].absent)
            return &losses->items[i].item;
    }
    return NULL;
}
