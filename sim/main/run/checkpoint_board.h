/* The memory that the processes of a cache share. Private to checkpoints.c, which is the owner's
 * side, and checkpoint_process.c.
 *
 * A *runner* performs a run, and exits. To leave a checkpoint, it stops for good and becomes a
 * *holder*, and a copy of it is the next runner. A holder makes another runner at each HOLDER_COPY.
 * Only one of these processes works at a time, and the owner waits until the runner has exited. */
#ifndef OCTO_SIM_MAIN_RUN_CHECKPOINT_BOARD_H
#define OCTO_SIM_MAIN_RUN_CHECKPOINT_BOARD_H

#include "sim/main/run/checkpoints.h"

#include <signal.h>

#define HOLDERS_MAX 12u
#define HOLDER_COPY SIGUSR1
#define HOLDER_END  SIGUSR2

#define BOARD_LINES_MAX (1u << 18) /* A longer plan runs from the start. */
#define BOARD_DATA_MAX  (1u << 26)

struct holder {
    pid_t pid;     /* 0: the slot is free. */
    uint64_t used; /* the number of the latest run that began here or passed it */
    uint64_t events, bytes;
    struct run_past past;
};

struct checkpoint_board {
    pid_t owner;
    pid_t runner; /* The kernel writes it before a new one runs. */
    int core;     /* on which the owner has last run */
    uint64_t runs;
    uint64_t last_bytes;                 /* of the latest checkpoint, even if it was too large */
    bool done;                           /* The runner has written its result. */
    char why[CHECKPOINT_NOTE_BYTES / 2]; /* a checkpoint or a copy has failed, or "" */
    struct checkpoint_order order;       /* Its source is here, too. */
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
