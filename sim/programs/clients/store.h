/* The workload `store` (docs/programs/stores.md). Its adapter is the command `node` of the only
 * node, and its operations count as those of the first client. Private to sim/programs/.
 *
 *     work --> write --> crash --> write --> kill --> done
 *
 * Each start of the adapter is followed by reads of all keys, and then the stage goes on. */
#ifndef OCTO_SIM_PROGRAMS_CLIENTS_STORE_H
#define OCTO_SIM_PROGRAMS_CLIENTS_STORE_H

#include "sim/programs/linux/linux.h"
#include "sim/workload/generated/store_load.h"

#define STORE_KEYS_MAX 1024u /* Without `scan`, a restart reads no more. */

enum store_stage { STORE_WORK = 0, STORE_PUT, STORE_SYNC, STORE_CRASH, STORE_DONE };

struct store_run {
    struct store_load load;
    enum store_stage stage;
    uint32_t crashes;             /* by STORE_CRASH */
    int64_t keys[STORE_KEYS_MAX]; /* that have been written */
    uint32_t key_count;
    octo_time_ns due;  /* of the next operation that the seed draws */
    octo_time_ns wake; /* of its latest item */

    char hang[OCTO_WHY_BYTES]; /* It is reported if the last reads show nothing worse; or "". */

    /* The present process */
    bool runs, has_answered;
    bool closes;      /* Its input has ended. */
    bool is_troubled; /* Its disk has failed or been full. */
    bool scan_is_due;
    uint32_t unread;      /* So many of `keys` have yet to be read after its start. */
    uint32_t refusals[2]; /* So many reads, and other operations, have not succeeded in a row. */
    octo_time_ns ready;   /* It pauses until then. */

    /* The latest operation */
    struct generated_op op;
    enum { STORE_IDLE = 0, STORE_WORKS, STORE_REREADS, STORE_FINISHES } purpose;
    octo_time_ns began;
    bool garbled; /* It has printed something like an answer that is not JSON. */
};

void store_create(struct octo_world *world);

/* These follow the start and the end of the adapter's processes. */
void store_started(struct octo_world *world);
void store_ended(struct octo_world *world);

/* These are like driver_wake, driver_item and driver_line. store_look is called periodically. */
void store_wake(struct octo_world *world);
void store_item(struct octo_world *world);
bool store_line(struct octo_world *world, uint32_t computer, const char *text, size_t size);
void store_look(struct octo_world *world);

/* These accept any world. They say that the adapter has not answered since its start, that it has
 * owed an answer for a while, and that no disk error excuses its exit. */
bool store_opens(const struct octo_world *world);
bool store_is_silent(const struct octo_world *world);
bool store_has_to_go_on(const struct octo_world *world);

/* store_is_spared says that a store is spared until its first answer, as in three seeds of four.
 * Otherwise one defect in its creation would end most runs. */
bool store_is_spared(const struct octo_world *world);

/* store_has_had_enough says whether a store, having had so many faults of a sort, should work for a
 * while. Each restart costs as much as many operations, and only work leads to new states. */
bool store_has_had_enough(const struct octo_world *world, uint64_t faults);

/* store_name returns the words for the adapter in the report of its exit. */
const char *store_name(const struct octo_world *world);

#endif
