/* The memory that the processes of a cache share. Private to checkpoints.c, which is the owner's
 * side, and checkpoint_process.c. */
#ifndef OCTO_SIM_MAIN_RUN_CHECKPOINT_BOARD_H
#define OCTO_SIM_MAIN_RUN_CHECKPOINT_BOARD_H

#include "sim/main/run/checkpoints.h"
#include "sim/world/holder.h"

#define HOLDERS_MAX 12u

#define BOARD_LINES_MAX (1u << 18) /* A longer plan runs from the start. */
#define BOARD_DATA_MAX  (1u << 26)

struct holder {
    pid_t pid;     /* 0: the slot is free. */
    uint64_t used; /* the number of the latest run that began here or passed it */
    uint64_t events, bytes;
    struct run_past past;
};

struct checkpoint_board {
    struct holder_family family;
    uint64_t runs;
    uint64_t last_bytes;           /* of the latest checkpoint, even if it was too large */
    bool done;                     /* The runner has written its result. */
    struct checkpoint_order order; /* Its source is here, too. */
    struct octo_plan plan;
    struct holder holders[HOLDERS_MAX];
    struct octo_plan_line lines[BOARD_LINES_MAX];
    uint8_t data[BOARD_DATA_MAX];
    max_align_t exchange[];
};

/* checkpoint_world creates the world of a run, or returns NULL. */
struct octo_world *checkpoint_world(const struct checkpoint_settings *settings,
                                    struct run_source source);

/* checkpoint_runner is the life of a new child of the owner, which runs the board's order from the
 * start. */
_Noreturn void checkpoint_runner(const struct checkpoint_settings *settings,
                                 struct checkpoint_board *board);

#endif
