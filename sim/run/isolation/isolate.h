/* Runs a user's callbacks in a child process, and turns the child's death into a trap
 * (sim/world/trap.h). Private to sim/. docs/linked/machines.md describes what users
 * see. */
#ifndef OCTO_SIM_RUN_ISOLATION_ISOLATE_H
#define OCTO_SIM_RUN_ISOLATION_ISOLATE_H

#include "sim/base/child.h"
#include "sim/run/isolation/crash_cause.h"

#define SIM_ISOLATE_ERROR_BYTES 200u

/* A run that dies in more places than this is not deterministic enough to get a verdict. */
#define SIM_ISOLATE_ATTEMPTS 16u

struct sim_isolation {
    bool wanted;       /* the program has callbacks of a user, and OCTO_ISOLATE is not "off" */
    uint64_t limit_ns; /* CPU time of one callback; 0: no limit */
};

/* sim_isolation_read takes the settings from the environment. It returns false, with a message in
 * `error`, if a variable has a bad value. */
bool sim_isolation_read(struct sim_isolation *isolation, const struct octo_machine *machine,
                        char error[SIM_ISOLATE_ERROR_BYTES]) OCTO_MUST_USE;

/* sim_isolate_call calls body. No C++ exception unwinds out of it. */
void sim_isolate_call(void (*body)(void *context), void *context);

/* The workers of the minimizer and of searches. Each worker exchanges messages with its parent
 * over a socket, dies with its parent, and ignores Ctrl-C, which the parent handles. */
#define SIM_WORKERS_MAX 1024u
struct sim_workers {
    void (*work)(void *context, uint32_t number, int socket); /* The worker exits afterwards. */
    void *context;
    pid_t processes[SIM_WORKERS_MAX]; /* 0: none */
    int sockets[SIM_WORKERS_MAX];     /* the parent's ends */
};

/* sim_worker_start starts a worker that is not running; on an error it returns false and sets
 * errno. sim_worker_collect waits for a worker to end, and returns its wait status. sim_worker_end
 * kills the worker first, if it exists. */
bool sim_worker_start(struct sim_workers *workers, uint32_t number) OCTO_MUST_USE;
int sim_worker_collect(struct sim_workers *workers, uint32_t number);
int sim_worker_end(struct sim_workers *workers, uint32_t number);

/* These pass one message, in either direction. If the other process is gone, a message to it is
 * lost, and sim_worker_receive returns false once it has delivered all that had been sent. */
void sim_worker_send(int socket, const void *message, size_t size);
bool sim_worker_receive(int socket, void *message, size_t size) OCTO_MUST_USE;

/* sim_worker_is_ready waits up to `wait_ms` until sim_worker_receive would not block on the
 * socket. */
bool sim_worker_is_ready(int socket, int wait_ms);

/* sim_signal_text writes a name such as "SIGKILL", and returns it. */
#define SIM_SIGNAL_BYTES 24u
const char *sim_signal_text(int signal, char text[SIM_SIGNAL_BYTES]);

/* sim_isolate_learn adds the trap that avoids a child's death. It returns false if no callback was
 * running. A signal such as SIGKILL may have come from outside, so it gets a trap only if it also
 * ends the repetition. */
bool sim_isolate_learn(const struct sim_crash_cause *recorded, int status,
                       struct traps *traps) OCTO_MUST_USE;

/* sim_isolate_probe runs `body` in silenced children until one survives, and sets the traps under
 * which it did (trap_set). It returns the CPU time of the longest call that returned. */
uint64_t sim_isolate_probe(void (*body)(void *context), void *context, uint64_t limit_ns);

#endif
