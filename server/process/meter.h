/* A node's counters and latency histograms, for octoctl and Prometheus. Private to server/.
 *
 * They are cheap enough for every entry and every disk operation. All count from the start of the
 * process. */
#ifndef OCTO_SERVER_PROCESS_METER_H
#define OCTO_SERVER_PROCESS_METER_H

#include "server/outcome.h"

/* Upper bounds of a histogram's buckets. One more bucket takes all larger values. */
#define OCTO_METER_BOUNDS 16u
extern const octo_time_ns octo_meter_bounds[OCTO_METER_BOUNDS];

struct octo_histogram {
    uint64_t buckets[OCTO_METER_BOUNDS + 1]; /* not cumulative */
    octo_time_ns sum;
};

#define OCTO_METER_SYNCS   64u   /* syncs in flight that are timed; a power of two */
#define OCTO_METER_ENTRIES 8192u /* likewise for entries */

struct octo_meter {
    struct octo_histogram syncs;          /* time until written data is durable */
    struct octo_histogram commits;        /* on a leader, time from append to commit */
    uint64_t fates[OCTO_FATE_COUNT];      /* outcomes of the requests of this node's clients */
    uint64_t elections[OCTO_CAUSE_COUNT]; /* elections that this node began */
    uint64_t disk_errors;
    uint64_t probes[OCTO_MARK_COUNT]; /* coverage probes of earlier incarnations in this process */

    /* Internal state. */
    octo_term led; /* the term that the node leads; 0: none */
    struct {
        uint64_t id; /* the operation's ID or the entry's index; 0: none */
        octo_time_ns since;
    } sync[OCTO_METER_SYNCS], entry[OCTO_METER_ENTRIES];
};

/* octo_histogram_count returns the number of observations. octo_histogram_reach returns the least
 * bucket bound that `percent` of them do not exceed. That is 0 if there are none, and OCTO_NEVER if
 * it is above the last bound. */
uint64_t octo_histogram_count(const struct octo_histogram *histogram);
octo_time_ns octo_histogram_reach(const struct octo_histogram *histogram, uint32_t percent);

/* octo_meter_submitted and octo_meter_completed are called before and after each disk operation. */
void octo_meter_submitted(struct octo_meter *meter, octo_time_ns now,
                          const struct octo_disk_op *op);
void octo_meter_completed(struct octo_meter *meter, octo_time_ns now, uint64_t id,
                          enum octo_err result);

/* octo_meter_oldest_sync returns when the oldest timed sync in flight began, or OCTO_NEVER. */
octo_time_ns octo_meter_oldest_sync(const struct octo_meter *meter);

/* octo_meter_trace takes the trace records of appends, commits and role changes. */
void octo_meter_trace(struct octo_meter *meter, octo_time_ns now, const struct octo_trace *trace);

/* octo_meter_ended adds the coverage probes of an incarnation that has ended. octo_meter_probe
 * returns a probe's total, where `probes` are those of the current incarnation, or NULL if there is
 * none. */
void octo_meter_ended(struct octo_meter *meter, const uint32_t *probes);
uint64_t octo_meter_probe(const struct octo_meter *meter, const uint32_t *probes,
                          enum octo_mark probe);

#endif
