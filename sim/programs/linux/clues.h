/* What the model tells the observer's `clue`. None of it affects a run. Private to
 * sim/programs/linux/. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_CLUES_H
#define OCTO_SIM_PROGRAMS_LINUX_CLUES_H

#include "sim/programs/linux/network/sockets.h"

/* clue_tell is for a kind that has no address. clue_address ignores the DNS server. */
void clue_tell(const struct computer *computer, enum linux_clue_kind kind, const char *text);
void clue_address(struct computer *computer, enum linux_clue_kind kind, struct inet address);

/* clue_path follows a call that has taken a path. `result` may be a negative errno. */
void clue_path(const struct computer *computer, const char *path, int64_t result);

/* clue_name follows a query for an unknown name, which has the well-formed labels of DNS. */
void clue_name(const struct computer *computer, const uint8_t *labels);

/* clue_sync follows a sync of any inode. */
void clue_sync(const struct computer *computer, const struct inode *inode);

#endif
