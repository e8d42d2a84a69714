/* A folder of findings beside others: its baseline, and those that it merges. Private to sim/. */
#ifndef OCTO_SIM_FINDINGS_COPIES_H
#define OCTO_SIM_FINDINGS_COPIES_H

#include "sim/findings/folder.h"

struct findings_start {
    const char *scenario;
    const char *baseline; /* its folder, or NULL */
    bool is_shard, only_new;
};

/* Each of these is folder_open, with its rules, and more. Neither writes to another folder.
 *
 * copies_open is for a search. A folder that has not begun from this baseline yet gets the
 * baseline's defects and numbers, and keeps its own defects beside them. copies_merge joins the
 * lists at one or more `paths`, and sets folder->missing. */
[[nodiscard]] bool copies_open(struct findings_folder *folder, const struct findings_start *start,
                               struct defect_list *list);
[[nodiscard]] bool copies_merge(struct findings_folder *folder, const char *const *paths,
                                size_t count, struct defect_list *list);

/* sighting_today returns the date, and the commit that OCTO_COMMIT or else Git names. */
struct sighting sighting_today(void);

#endif
