/* Copies of a list, and their merge. This is pure, apart from its heap. Private to sim/.
 *
 *                ┌─► fork ─► shard 1 ─┐
 *     baseline ──┼─► fork ─► shard 2 ─┼─► merge
 *                └─► marks, dismissals┘
 *
 * A fork records what it has inherited, so the merge can tell what each side has changed. */
#ifndef OCTO_SIM_DEFECTS_MERGE_H
#define OCTO_SIM_DEFECTS_MERGE_H

#include "sim/defects/list.h"

/* ---- fork.c ---------------------------------------------------------------------------------- */

/* list_copy returns a copy of all that is stored. list_digest is a digest of that, and never 0. */
struct defect_list *list_copy(const struct defect_list *list);
uint64_t list_digest(const struct defect_list *list);

/* list_seeds_end returns a seed from which on the list has run none. list_shard_end lets the
 * list of a shard go on from there, with all seeds. */
uint64_t list_seeds_end(const struct defect_list *list);
void list_shard_end(struct defect_list *list);

/* list_fork makes a list a fork of list->baseline. It may differ from that already. With `shares`,
 * other shards have the same baseline, and take a part of its work. */
void list_fork(struct defect_list *list, bool shares);

/* ---- merge.c --------------------------------------------------------------------------------- */

/* An entry of the joined list that needs the files of an entry of another list. */
struct merge_copy {
    const struct defect_list *list;
    const struct defect *from, *to;
};

struct merge_copies {
    struct merge_copy *at; /* The caller frees it. */
    size_t count;
};

/* list_merge joins other lists of its scenario into a list, in a way that does not depend on their
 * order. It skips those that it has joined lately, and then changes nothing. Afterwards
 * list->baseline is the list as it was. */
struct merge_copies list_merge(struct defect_list *list, const struct defect_list *const *others,
                               size_t count);

/* list_shard_id returns the id of the shard with a number in the search of the shard `one`. Those
 * of the shards that a merge has taken are in `merged`, if they have a baseline. */
uint64_t list_shard_id(const struct defect_list *one, uint32_t number);

#endif
