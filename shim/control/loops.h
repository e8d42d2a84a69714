/* The threads that run the nodes of this process. Such a thread must not wait for its own node,
 * which could never answer. Private to shim/. */
#ifndef OCTO_SHIM_CONTROL_LOOPS_H
#define OCTO_SHIM_CONTROL_LOOPS_H

#include <pthread.h>
#include <sys/types.h>

/* The members belong to loops.c. */
struct octo_loop {
    struct octo_loop *next;
    pid_t process; /* A child of fork has a copy of the list, but none of its nodes. */
    dev_t device;  /* `device` and `inode` identify the node's directory. */
    ino_t inode;
    pthread_t thread;
    bool claimed; /* Until then, `thread` is the one that has started the node. */
};

/* octo_loop_add registers the zeroed `loop` of a node that the calling thread starts. It must stay
 * in place until octo_loop_remove, which ignores a loop that is not registered. */
void octo_loop_add(struct octo_loop *loop, const char *directory);
void octo_loop_remove(struct octo_loop *loop);

/* octo_loop_claim records that this thread runs the loop. */
void octo_loop_claim(struct octo_loop *loop, pthread_t thread);

/* These return true if the calling thread runs this loop, or that of the node in `directory`.
 * Before the first claim, the thread that has started the node waits up to a second for another one
 * to make it, and is otherwise taken for the loop's. */
bool octo_loop_is_own(const struct octo_loop *loop);
bool octo_loop_is_own_in(const char *directory);

#endif
