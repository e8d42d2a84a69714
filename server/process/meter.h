/* What a node counts and times while it runs, for octoctl and Prometheus. Private to server/.
 *
 * Cheap enough for every entry and every disk operation. All counts are since the process began.
 */
#ifndef OCTO_SERVER_PROCESS_METER_H
#define OCTO_SERVER_PROCESS_METER_H

#include "server/outcome.h"

/* Upper bounds of a histogram's buckets; one more takes what is above. */
#define OCTO_METER_BOUNDS 16u
extern const octo_time_ns octo_meter_bounds[OCTO_METER_BOUNDS];

struct octo_histogram {
    uint64_t buckets[OCTO_METER_BOUNDS + 1]; /* not cumulative */
    octo_time_ns sum;
};

#define OCTO_METER_SYNCS   64u   /* on their way that are timed; powers of two */
#define OCTO_METER_ENTRIES 8192u /* likewise */

struct octo_meter {
    struct octo_histogram syncs;     /* until what was written is durable */
    struct octo_histogram commits;   /* of a leader's entries, from its log to a majority's disks */
    uint64_t fates[OCTO_FATE_COUNT]; /* what became of this node's clients' requests */
    uint64_t elections[OCTO_CAUSE_COUNT]; /* that this node began */
    uint64_t disk_errors;
    uint64_t probes[OCTO_MARK_COUNT]; /* of earlier incarnations in this process */

    /* Its own. */
    octo_term led; /* the term that the node leads; 0: none */
    struct {
        uint64_t id; /* of the operation, or the entry's index; 0: none */
        octo_time_ns since;
    } sync[OCTO_METER_SYNCS], entry[OCTO_METER_ENTRIES];
};

/* octo_histogram_count: of all observations. octo_histogram_reach: the bound that `percent` of them
 * do not pass; 0: there are none; OCTO_NEVER: it is above the last. */
uint64_t octo_histogram_count(const struct octo_histogram *histogram);
octo_time_ns octo_histogram_reach(const struct octo_histogram *histogram, uint32_t percent);

/* octo_meter_submitted and octo_meter_completed go around each disk operation. */
void octo_meter_submitted(struct octo_meter *meter, octo_time_ns now,
                          const struct octo_disk_op *op);
void octo_meter_completed(struct octo_meter *meter, octo_time_ns now, uint64_t id,
                          enum octo_err result);

/* octo_meter_oldest_sync returns when the oldest timed sync in flight began, or OCTO_NEVER. */
octo_time_ns octo_meter_oldest_sync(const struct octo_meter *meter);

/* octo_meter_trace learns of entries, of their commitment and of the node's role. */
void octo_meter_trace(struct octo_meter *meter, octo_time_ns now, const struct octo_trace *trace);

/* octo_meter_ended keeps the marks of an incarnation that is over; octo_meter_probe is a mark's
 * sum, `probes` being the present one's (NULL: there is none). */
void octo_meter_ended(struct octo_meter *meter, const uint32_t *probes);
uint64_t octo_meter_probe(const struct octo_meter *meter, const uint32_t *probes,
                          enum octo_mark probe);

#endif
