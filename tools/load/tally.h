/* The outcomes of the operations, and the gaps between them. Times are in ns of uv_hrtime. */
#ifndef OCTO_TOOLS_LOAD_TALLY_H
#define OCTO_TOOLS_LOAD_TALLY_H

#include "tools/load/histogram.h"
#include "tools/load/workload.h"

#define LOAD_COMPLAINTS_MAX 16u
#define LOAD_COMPLAINT_SIZE 96u

/* The longest interval without some event. */
struct gap {
    uint64_t last; /* time of the last event, or of the start */
    uint64_t longest;
    uint64_t began; /* start of the longest gap */
};

/* gap_end records an event at `now`. */
void gap_end(struct gap *gap, uint64_t now);

struct tally_kind {
    uint64_t ok, failed, unknown;
    uint64_t in_time;           /* successful operations that ended before the end of the run */
    struct histogram latencies; /* of the successful operations, in ns */
};

/* A server's error or the reason for a lost connection, with its count. */
struct complaint {
    char text[LOAD_COMPLAINT_SIZE];
    uint64_t count;
};

struct tally {
    uint64_t begin, end;
    struct tally_kind kinds[LOAD_KIND_COUNT];
    uint64_t unsent; /* operations that were due, but found no free client */
    struct gap gap;  /* between successful operations */
    struct complaint complaints[LOAD_COMPLAINTS_MAX]; /* the last one counts all others */
    uint32_t complaint_count;
};

/* tally_complain counts a complaint; control characters in it are shown as '?'. */
void tally_complain(struct tally *tally, const char *text, size_t size);

#endif
