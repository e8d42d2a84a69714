/* Who a thread is, as credentials(7) and capabilities(7) describe. Outside of a container there is
 * one user, without capabilities. Private to sim/programs/linux/. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_CREDENTIALS_H
#define OCTO_SIM_PROGRAMS_LINUX_CREDENTIALS_H

#include <linux/capability.h>
#include <stdint.h>

#define NO_ID UINT32_MAX

struct inode;
struct thread;

struct ids {
    uint32_t real, effective, saved, files;
};

struct credentials {
    struct ids uid, gid;
    const uint32_t *groups; /* sorted; they last as long as the model */
    uint32_t group_count;
    /* These are sets of capabilities. No thread can have one above 31. */
    uint32_t effective, permitted, inheritable, bounding, ambient;
    uint32_t secure_bits; /* without SECBIT_KEEP_CAPS, which struct process_options has */
};

static inline bool user_can(const struct credentials *user, uint32_t capability)
{
    return (user->effective >> capability & 1) != 0;
}

bool user_is_in(const struct credentials *user, uint32_t group);
/* user_owns says whether a user may do what the owner of an inode may. */
bool user_owns(const struct credentials *user, const struct inode *inode);
bool user_may_signal(const struct credentials *user, const struct credentials *target);
bool ids_have(const struct ids *ids, uint32_t id);

/* credentials_of gives root all capabilities of `bounding`. credentials_groups_set sorts and keeps
 * the groups. credentials_real returns those by which access(2) judges. */
struct credentials credentials_of(uint32_t uid, uint32_t gid, uint32_t bounding);
void credentials_groups_set(struct credentials *user, uint32_t *groups, uint32_t count);
struct credentials credentials_real(const struct credentials *user);
/* credentials_exec follows the execution of a program. */
void credentials_exec(struct thread *thread, const struct inode *program);
/* capabilities_control is prctl for PR_CAPBSET_DROP, PR_SET_SECUREBITS and PR_CAP_AMBIENT. */
int64_t capabilities_control(struct thread *thread, uint32_t option, uint64_t value);

#endif
