/* The memory that the processes of a cache share. Private to checkpoints.c, which is the owner's
 * side, and checkpoint_process.c. */
#ifndef OCTO_SIM_RUN_CHECKPOINT_BOARD_H
#define OCTO_SIM_RUN_CHECKPOINT_BOARD_H

#include "sim/plan/avoidance.h"
#include "sim/run/checkpoints.h"
#include "sim/decisions/past.h"
#include "sim/run/pairs.h"
#include "sim/world/holder.h"
#include "sim/world/survey.h"

#define HOLDERS_MAX 12u

#define BOARD_LINES_MAX     (1u << 18) /* A longer plan runs from the start. */
#define BOARD_DATA_MAX      (1u << 26)
#define BOARD_CONTEXT_BYTES 4096u /* of a survey, such as a struct cause */

struct holder {
    pid_t pid;     /* 0: the slot is free. */
    uint64_t used; /* the number of the latest run that began here or passed it */
    uint64_t events, bytes;
    struct journal_extras extras; /* that a run from here can have */
    struct run_past past;
};

struct checkpoint_board {
    struct holder_family family;
    uint64_t runs;
    uint64_t last_bytes; /* of the latest checkpoint, even if it was too large */
    bool done;           /* The runner has written its result. */
    struct checkpoint_order order;
    struct run_request request; /* It points to the copies below. */
    struct run_survey survey;
    _Alignas(max_align_t) uint8_t context[BOARD_CONTEXT_BYTES];
    struct sim_pairs pairs;
    struct omission omission;
    struct run_result result;
    struct octo_plan plan;
    struct holder holders[HOLDERS_MAX];
    struct octo_plan_line lines[BOARD_LINES_MAX];
    uint8_t data[BOARD_DATA_MAX];
};

static inline struct run_source request_source(const struct run_request *request)
{
    return (struct run_source){request->plan != NULL ? &request->plan->options : request->options,
                               request->plan};
}

/* checkpoint_runner is the life of a new child of the owner, which runs the board's request from
 * the start. */
[[noreturn]] void checkpoint_runner(const struct checkpoint_settings *settings,
                                    struct checkpoint_board *board);

#endif
