/* Advisory locks. A lock of fcntl belongs to a process, or to an open file if it is an OFD lock. A
 * lock of flock belongs to an open file, and conflicts only with others of flock. */
#include "sim/programs/linux/calls.h"

#include <sys/file.h>

#define DEADLOCK_STEPS 11u /* Linux follows a chain of waiting processes no further. */
#define RANGE_END      ((uint64_t)INT64_MAX + 1)

/* A pipe, a socket or the terminal has no inode, and keeps its locks itself. */
static struct lock **locks_of(struct file *file)
{
    return file->inode != NULL ? &file->inode->locks : &file->locks;
}

/* All computers see one inode for a file of the host, but each has locks of its own on it. */
static struct lock lock_on(const struct file *file, const void *owner)
{
    const bool shared = file->inode != NULL && file->inode->writable;

    return (struct lock){
        .owner = owner, .computer = shared ? NULL : file->computer, .to = RANGE_END};
}

/* Returns the conflicting lock that begins first, or NULL. */
static const struct lock *conflict(struct file *file, const struct lock *wanted)
{
    const struct lock *first = NULL;

    for (const struct lock *lock = *locks_of(file); lock != NULL; lock = lock->next) {
        if (lock->owner != wanted->owner && lock->computer == wanted->computer &&
            lock->whole_file == wanted->whole_file && wanted->from < lock->to &&
            lock->from < wanted->to && (lock->exclusive || wanted->exclusive) &&
            (first == NULL || lock->from <= first->from))
            first = lock;
    }
    return first;
}

static void lock_add(struct linux_model *model, struct lock **link, struct lock lock)
{
    octo_assert(lock.from < lock.to && lock.to <= RANGE_END);
    lock.next = *link;
    *link = memcpy(model_alloc(model, sizeof lock), &lock, sizeof lock);
}

/* Clients share a directory, and containers a volume, so any computer may wait. */
static void waiters_wake(const struct file *file)
{
    const struct linux_model *const model = file->computer->model;
    const struct inode *const top = file->inode != NULL ? file->inode->top : NULL;

    for (uint32_t i = 0; i < LINUX_COMPUTERS; i++) {
        struct computer *const computer = model->computers[i];
        if (computer == file->computer ||
            (computer != NULL && top != NULL && computer_mounts(computer, top)))
            computer_wake(computer, NULL);
    }
}

/* Takes a range from the locks of its owner. */
static void unlock(struct file *file, const struct lock *range)
{
    struct linux_model *const model = file->computer->model;
    bool changed = false;

    for (struct lock **link = locks_of(file); *link != NULL;) {
        struct lock *const lock = *link;
        if (lock->owner != range->owner || lock->whole_file != range->whole_file ||
            lock->to <= range->from || range->to <= lock->from) {
            link = &lock->next;
            continue;
        }
        struct lock before = *lock, after = *lock;
        before.to = range->from;
        after.from = range->to;
        *link = lock->next;
        model_free(model, lock);
        if (before.from < before.to)
            lock_add(model, link, before);
        if (after.from < after.to)
            lock_add(model, link, after);
        changed = true;
    }
    if (changed)
        waiters_wake(file);
}

void locks_drop(struct file *file, const void *owner)
{
    if (file->kind == &path_kind)
        return;
    unlock(file, &(struct lock){.owner = owner, .to = RANGE_END});
    unlock(file, &(struct lock){.owner = owner, .to = RANGE_END, .whole_file = true});
}

/* A lock is merged with those of its owner that it touches, if they have its type. */
static void lock_set(struct file *file, struct lock wanted)
{
    struct lock merged = wanted;

    for (const struct lock *lock = *locks_of(file); lock != NULL; lock = lock->next) {
        if (lock->owner != wanted.owner || lock->whole_file != wanted.whole_file ||
            lock->exclusive != wanted.exclusive || lock->to < wanted.from || wanted.to < lock->from)
            continue;
        merged.from = octo_min_u64(merged.from, lock->from);
        merged.to = octo_max_u64(merged.to, lock->to);
    }
    unlock(file, &merged);
    lock_add(file->computer->model, locks_of(file), merged);
}

/* Returns a lock of another process that a process waits for, or NULL. */
static const struct lock *awaited_by(const struct process *process)
{
    for (const struct thread *thread = process->threads; thread != NULL; thread = thread->next) {
        const struct lock *const held =
            thread->lock.owner == process ? conflict(thread->file, &thread->lock) : NULL;
        if (held != NULL)
            return held;
    }
    return NULL;
}

/* Only locks that belong to processes are considered, as on Linux. */
static bool would_deadlock(const struct process *process, const struct lock *held)
{
    for (uint32_t step = 0; step < DEADLOCK_STEPS && held != NULL && held->process > 0; step++) {
        held = awaited_by(held->owner);
        if (held != NULL && held->owner == process)
            return true;
    }
    return false;
}

static int64_t lock_take(struct thread *thread, struct file *file, struct lock wanted, bool waits)
{
    const struct lock *const held = conflict(file, &wanted);

    octo_assert(file == thread->file);
    thread->lock.owner = NULL;
    file_use_note(thread, file->inode);
    if (held == NULL) {
        lock_set(file, wanted);
        return 0;
    }
    if (!waits)
        return -EAGAIN;
    if (wanted.owner == thread->process && would_deadlock(thread->process, held))
        return -EDEADLK;
    const int64_t result = thread_wait(thread, WAIT_COMPUTER, INTERRUPT_MAY_RESTART, 0);
    if (result == CALL_WAITS)
        thread->lock = wanted;
    return result;
}

/* ---- fcntl ----------------------------------------------------------------------------------- */

static int range_read(const struct file *file, const struct flock *request, struct lock *lock)
{
    int64_t from = request->l_whence == SEEK_CUR ? (int64_t)file->position : 0;

    if (request->l_whence == SEEK_END && file->inode != NULL)
        from = (int64_t)file->inode->size;
    if ((uint16_t)request->l_whence > SEEK_END)
        return -EINVAL;
    if (request->l_start > INT64_MAX - from)
        return -EOVERFLOW;
    from += request->l_start;
    if (from < 0 || (request->l_len < 0 && from + request->l_len < 0))
        return -EINVAL;
    if (request->l_len > 0 && request->l_len - 1 > INT64_MAX - from)
        return -EOVERFLOW;
    lock->from = (uint64_t)(request->l_len < 0 ? from + request->l_len : from);
    if (request->l_len != 0)
        lock->to = (uint64_t)from + (uint64_t)(request->l_len > 0 ? request->l_len : 0);
    lock->exclusive = request->l_type == F_WRLCK;
    return (uint16_t)request->l_type > F_UNLCK ? -EINVAL : 0;
}

static int lock_report(struct thread *thread, const struct lock *lock, const struct flock *request,
                       guest_ptr address)
{
    struct flock answer;

    memset(&answer, 0, sizeof answer);
    if (lock == NULL) {
        answer.l_type = F_UNLCK;
        answer.l_whence = request->l_whence;
        answer.l_start = request->l_start;
        answer.l_len = request->l_len;
    } else {
        answer.l_type = (short)(lock->exclusive ? F_WRLCK : F_RDLCK);
        answer.l_start = (off_t)lock->from;
        answer.l_len = lock->to == RANGE_END ? 0 : (off_t)(lock->to - lock->from);
        answer.l_pid = lock->process;
    }
    return guest_write(thread, address, &answer, sizeof answer);
}

int64_t locks_control(struct thread *thread, struct file *file, int command, guest_ptr address)
{
    const bool of_file = command >= F_OFD_GETLK;
    struct lock wanted = lock_on(file, of_file ? (const void *)file : thread->process);
    struct flock request;

    thread->lock.owner = NULL;
    wanted.process = of_file ? -1 : thread->process->id;
    if (file->kind == &path_kind)
        return -EBADF;
    int error = guest_read(thread, address, &request, sizeof request);
    if (error != 0 || (error = range_read(file, &request, &wanted)) != 0)
        return error;
    if (of_file && request.l_pid != 0)
        return -EINVAL;
    if (command == F_GETLK || command == F_OFD_GETLK)
        return request.l_type == F_UNLCK
                   ? -EINVAL
                   : lock_report(thread, conflict(file, &wanted), &request, address);
    if (request.l_type == F_UNLCK) {
        unlock(file, &wanted);
        return 0;
    }
    if (!file_allows(file, wanted.exclusive))
        return -EBADF;
    return lock_take(thread, file, wanted, command == F_SETLKW || command == F_OFD_SETLKW);
}

/* ---- flock ----------------------------------------------------------------------------------- */

int64_t call_flock(struct thread *thread, int descriptor, int operation)
{
    struct file *const file = call_file(thread, (uint32_t)descriptor);
    const int type = operation & ~LOCK_NB;

    if (type != LOCK_SH && type != LOCK_EX && type != LOCK_UN)
        return -EINVAL;
    if (file == NULL || file->kind == &path_kind)
        return -EBADF;
    struct lock wanted = lock_on(file, file);
    wanted.exclusive = type == LOCK_EX;
    wanted.whole_file = true;
    wanted.process = thread->process->id;
    if (!thread->retry)
        unlock(file, &wanted); /* A conversion is not atomic. */
    return type == LOCK_UN ? 0 : lock_take(thread, file, wanted, (operation & LOCK_NB) == 0);
}
