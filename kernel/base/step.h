/* The context of one step, and the functions with which kernel modules emit effects. Private to
 * kernel/. */
#ifndef OCTO_KERNEL_BASE_STEP_H
#define OCTO_KERNEL_BASE_STEP_H

#include "kernel/config.h"
#include "kernel/event.h"

/* The module that is changing the directory and will sync it. There is only one at a time: a failed
 * DIR_SYNC also discards other modules' changes, and their own DIR_SYNC may then succeed without
 * them. */
enum octo_directory_user {
    OCTO_DIRECTORY_FREE = 0,
    OCTO_DIRECTORY_LOG = 1,
    OCTO_DIRECTORY_SNAPSHOTS = 2,
};

struct octo_directory {
    enum octo_directory_user user;
    uint64_t turns; /* This counts how often it was taken. */
};

struct octo_step {
    const struct octo_config *config;
    struct octo_effects *effects;
    octo_time_ns now;
    octo_time_ns wall;                /* the host's wall clock; 0: it has none */
    uint32_t *probes;                 /* OCTO_MARK_COUNT counters of the node */
    uint64_t *next_op;                /* the node's counter of disk operations */
    struct octo_directory *directory; /* the node's directory lock; NULL: no other user */
    bool halfway;    /* the event is a successful log write or sync that ends no batch */
    bool unfinished; /* work is left for the next step, whatever its event */
    /* The entries that a leader encoded last, in the effects' bytes; most peers get the same ones.
     * The leader sends only after the step's last change to its log. */
    struct octo_encoded {
        octo_index first; /* 0: none yet */
        const uint8_t *bytes;
        uint32_t size, count;
    } encoded;
};

/* Each of these appends one effect, and asserts that it fits. */
void octo_step_trace(struct octo_step *step, enum octo_trace_kind kind, uint64_t a, uint64_t b,
                     uint64_t c, uint64_t d);
/* octo_step_disk gives op its id, never used before in this incarnation (K3), and returns it. */
uint64_t octo_step_disk(struct octo_step *step, const struct octo_disk_op *op);

/* octo_step_directory_take gives a user exclusive use of the directory, from its first change to
 * its DIR_SYNC. It returns false if another user holds it. Taking it twice is harmless, and so is
 * giving it back without holding it. */
static inline bool octo_step_directory_take(struct octo_step *step, enum octo_directory_user user)
{
    if (step->directory == NULL)
        return true;
    if (step->directory->user == OCTO_DIRECTORY_FREE) {
        step->directory->user = user;
        step->directory->turns++;
    }
    return step->directory->user == user;
}

static inline void octo_step_directory_give(struct octo_step *step, enum octo_directory_user user)
{
    if (step->directory != NULL && step->directory->user == user)
        step->directory->user = OCTO_DIRECTORY_FREE;
}

void octo_step_halt(struct octo_step *step, enum octo_err reason);

/* octo_step_bytes returns space for up to `size` bytes in the effects, in which to build a message
 * or a result. octo_step_send and octo_step_reply then keep the part that they are passed. */
uint8_t *octo_step_bytes(struct octo_step *step, uint32_t size);
void octo_step_send(struct octo_step *step, octo_node_id to, const uint8_t *bytes, uint32_t size);
void octo_step_reply(struct octo_step *step, octo_client_id client, uint64_t sequence,
                     enum octo_err status, octo_node_id leader, const uint8_t *result,
                     uint32_t size);

void octo_step_session(struct octo_step *step, uint64_t token, enum octo_err status,
                       octo_node_id leader, octo_client_id client);
void octo_step_read(struct octo_step *step, uint64_t id, octo_index index, octo_time_ns time);
void octo_step_read_refuse(struct octo_step *step, uint64_t id, enum octo_err status,
                           octo_node_id leader);
void octo_step_lead(struct octo_step *step, uint64_t id, enum octo_err status, octo_node_id leader);
void octo_step_members(struct octo_step *step, uint64_t token, octo_index index);
void octo_step_members_refuse(struct octo_step *step, uint64_t token, enum octo_err status,
                              octo_node_id leader, uint32_t nodes);
void octo_step_abandoned(struct octo_step *step, octo_term term);

/* octo_step_deadline lowers the node's next deadline to at. */
static inline void octo_step_deadline(struct octo_step *step, octo_time_ns at)
{
    step->effects->deadline = octo_min_u64(step->effects->deadline, at);
}

static inline void octo_step_probe(struct octo_step *step, enum octo_mark probe)
{
    step->probes[probe]++;
}

#endif
