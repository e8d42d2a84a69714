/* Futexes. Waiters are woken in the order in which they began to wait. Threads have no priorities,
 * so a futex with priority inheritance (PI) is a lock that the model hands from owner to waiter. */
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/memory/maps.h"

#include <linux/futex.h>

#define ANY_BITS           FUTEX_BITSET_MATCH_ANY
#define OPERATION_LOCK_PI2 13 /* FUTEX_LOCK_PI2 is newer than some headers. */

/* One word as a call names it. */
struct word {
    guest_ptr address;
    struct futex_key key;
};

/* Without FUTEX_PRIVATE_FLAG, a word is known by what is mapped there. As on Linux, calls with and
 * without the flag never meet. */
static int word_find(const struct thread *thread, guest_ptr address, bool private,
                     struct word *word)
{
    const struct address_space *const space = thread->process->space;

    *word =
        (struct word){address, {private ? FUTEX_OF_PROCESS : FUTEX_OF_PAGE, space->id, address}};
    if (address % sizeof(uint32_t) != 0)
        return -EINVAL;
    if (private)
        return address < ADDRESS_END ? 0 : -EFAULT;
    const struct map *const map = maps_find(space, address);
    if (map == NULL || map->protection == PROT_NONE)
        return -EFAULT;
    if (!map->shared && (map->protection & PROT_WRITE) != 0)
        return 0;
    if (map->inode == NULL)
        return -EFAULT;
    word->key =
        (struct futex_key){FUTEX_OF_INODE, map->inode->number, map->offset + address - map->start};
    return 0;
}

static int word_read(const struct thread *thread, guest_ptr address, uint32_t *value)
{
    return guest_read(thread, address, value, sizeof *value);
}

static int word_write(const struct thread *thread, guest_ptr address, uint32_t value)
{
    return guest_write(thread, address, &value, sizeof value);
}

static int word_compare(const struct thread *thread, guest_ptr address, uint32_t expected)
{
    uint32_t value;

    if (word_read(thread, address, &value) != 0)
        return -EFAULT;
    return value != expected ? -EAGAIN : 0;
}

/* ---- Waiters --------------------------------------------------------------------------------- */

static bool keys_equal(const struct futex_key *a, const struct futex_key *b)
{
    return a->offset == b->offset && a->object == b->object && a->scope == b->scope;
}

static bool is_waiter(const struct thread *thread)
{
    return thread->wait == WAIT_FUTEX && !thread->futex.woken;
}

/* Returns the thread after `thread` on a computer, the first one for NULL, or NULL at the end. */
static struct thread *thread_after(const struct computer *computer, const struct thread *thread)
{
    if (thread != NULL && thread->next != NULL)
        return thread->next;
    const struct process *process = thread != NULL ? thread->process->next : computer->processes;
    while (process != NULL && process->threads == NULL)
        process = process->next;
    return process != NULL ? process->threads : NULL;
}

static struct thread *first_waiter(const struct computer *computer, const struct futex_key *key,
                                   uint32_t bits)
{
    struct thread *first = NULL;

    for (struct thread *thread = NULL; (thread = thread_after(computer, thread)) != NULL;) {
        if (is_waiter(thread) && keys_equal(&thread->futex.key, key) &&
            (thread->futex.bits & bits) != 0 &&
            (first == NULL || thread->futex.order < first->futex.order))
            first = thread;
    }
    return first;
}

static void waiter_add(struct thread *thread, const struct word *word, uint32_t bits, int owner)
{
    thread->futex = (struct futex_waiter){.key = word->key,
                                          .address = word->address,
                                          .order = ++model_of(thread)->serial,
                                          .bits = bits,
                                          .owner = owner};
}

static void waiter_wake(struct thread *waiter)
{
    octo_assert(is_waiter(waiter));
    waiter->futex.woken = true;
    thread_wake(waiter);
}

/* Returns how many it has woken, or -EINVAL at a waiter for a PI lock. Linux takes a stopped thread
 * from the queue, so that one does not count. */
static int wake(const struct computer *computer, const struct futex_key *key, uint32_t bits,
                int most)
{
    int count = 0;

    for (struct thread *waiter;
         count < most && (waiter = first_waiter(computer, key, bits)) != NULL;) {
        if (waiter->futex.owner != 0)
            return -EINVAL;
        count += !waiter->process->stopped;
        waiter_wake(waiter);
    }
    return count;
}

/* FUTEX_WAKE wakes one even if the count is not positive. */
static int at_least_one(uint32_t count)
{
    return (int)count > 0 ? (int)count : 1;
}

void futex_wake_shared(struct thread *thread, guest_ptr address)
{
    struct word word;

    if (word_find(thread, address, false, &word) == 0)
        (void)wake(thread->computer, &word.key, ANY_BITS, 1);
}

/* ---- Operations ------------------------------------------------------------------------------ */

/* `counts` has the most to wake, and the most to move. */
static int64_t requeue(struct thread *thread, const struct word *from, const struct word *to,
                       const int counts[2])
{
    int count = wake(thread->computer, &from->key, ANY_BITS, counts[0]);
    const uint64_t newest = model_of(thread)->serial;
    struct thread *waiter;

    for (int left = counts[1];
         count >= 0 && left > 0 &&
         (waiter = first_waiter(thread->computer, &from->key, ANY_BITS)) != NULL &&
         waiter->futex.order <= newest;
         left--, count++) {
        if (waiter->futex.owner != 0)
            return -EINVAL;
        waiter->futex.key = to->key;
        waiter->futex.order = ++model_of(thread)->serial;
    }
    return count;
}

static int32_t signed_12_bits(uint32_t field)
{
    return (int32_t)((field & 0xfff) ^ 0x800) - 0x800;
}

/* Changes a word as FUTEX_WAKE_OP does. It returns 1 if the old value meets the condition, 0 if it
 * does not, or a negative errno. */
static int word_change(const struct thread *thread, guest_ptr address, uint32_t code)
{
    const uint32_t change = code >> 28 & 7, condition = code >> 24 & 15;
    const uint32_t given = (uint32_t)signed_12_bits(code >> 12);
    const uint32_t operand = (code >> 28 & FUTEX_OP_OPARG_SHIFT) != 0 ? 1u << (given & 31) : given;
    uint32_t old;

    if (change > FUTEX_OP_XOR)
        return -ENOSYS;
    if (word_read(thread, address, &old) != 0)
        return -EFAULT;
    const uint32_t values[] = {[FUTEX_OP_SET] = operand,
                               [FUTEX_OP_ADD] = old + operand,
                               [FUTEX_OP_OR] = old | operand,
                               [FUTEX_OP_ANDN] = old & ~operand,
                               [FUTEX_OP_XOR] = old ^ operand};
    if (word_write(thread, address, values[change]) != 0)
        return -EFAULT;
    const int32_t a = (int32_t)old, b = signed_12_bits(code);
    const bool met[] = {[FUTEX_OP_CMP_EQ] = a == b,
                        [FUTEX_OP_CMP_NE] = a != b,
                        [FUTEX_OP_CMP_LT] =
                            a<b, [FUTEX_OP_CMP_LE] = a <= b, [FUTEX_OP_CMP_GT] = a> b,
                        [FUTEX_OP_CMP_GE] = a >= b};
    return condition <= FUTEX_OP_CMP_GE ? met[condition] : -ENOSYS;
}

static int64_t wake_and_change(struct thread *thread, const struct word words[2],
                               const uint32_t counts[2], uint32_t code)
{
    const int met = word_change(thread, words[1].address, code);
    int total = 0;

    if (met < 0)
        return met;
    for (int i = 0; i < (met != 0 ? 2 : 1); i++) {
        const int count = wake(thread->computer, &words[i].key, ANY_BITS, at_least_one(counts[i]));
        if (count < 0)
            return count;
        total += count;
    }
    return total;
}

/* ---- Priority inheritance -------------------------------------------------------------------- */

/* Returns true if `owner` waits for the thread through a chain of PI locks. */
static bool would_deadlock(const struct thread *thread, const struct thread *owner)
{
    for (uint32_t length = 0; owner != NULL && owner != thread && length < THREADS_MAX; length++)
        owner = is_waiter(owner) ? thread_find(thread->computer, owner->futex.owner) : NULL;
    return owner == thread;
}

/* Returns CALL_WAITS if the thread has become a waiter. */
static int64_t lock_take(struct thread *thread, const struct word *word, bool waits)
{
    uint32_t value;

    if (word_read(thread, word->address, &value) != 0)
        return -EFAULT;
    const int id = (int)(value & FUTEX_TID_MASK);
    const struct thread *const waiter = first_waiter(thread->computer, &word->key, ANY_BITS);
    if (id == thread->id)
        return -EDEADLK;
    if (waiter != NULL && (id == 0 || waiter->futex.owner != id))
        return -EINVAL;
    if (id == 0)
        return word_write(thread, word->address, (value & FUTEX_OWNER_DIED) | (uint32_t)thread->id);
    if (word_write(thread, word->address, value | FUTEX_WAITERS) != 0)
        return -EFAULT;
    const struct thread *const owner = thread_find(thread->computer, id);
    if (owner == NULL)
        return -ESRCH;
    if (!waits)
        return -EAGAIN;
    if (would_deadlock(thread, owner))
        return -EDEADLK;
    waiter_add(thread, word, ANY_BITS, id);
    return CALL_WAITS;
}

/* `died` is FUTEX_OWNER_DIED or 0. */
static void lock_hand_over(struct thread *heir, uint32_t died)
{
    (void)word_write(heir, heir->futex.address, (uint32_t)heir->id | FUTEX_WAITERS | died);
    waiter_wake(heir);
    for (struct thread *other = NULL; (other = thread_after(heir->computer, other)) != NULL;) {
        if (is_waiter(other) && other->futex.owner != 0 &&
            keys_equal(&other->futex.key, &heir->futex.key))
            other->futex.owner = heir->id;
    }
}

static int64_t lock_release(struct thread *thread, const struct word *word)
{
    struct thread *const heir = first_waiter(thread->computer, &word->key, ANY_BITS);
    uint32_t value;

    if (word_read(thread, word->address, &value) != 0)
        return -EFAULT;
    if ((int)(value & FUTEX_TID_MASK) != thread->id)
        return -EPERM;
    if (heir == NULL)
        return word_write(thread, word->address, 0);
    if (heir->futex.owner != thread->id)
        return -EINVAL;
    lock_hand_over(heir, 0);
    return 0;
}

/* ---- The call -------------------------------------------------------------------------------- */

struct request {
    int command;
    bool private, wall;
    struct word word;
    uint32_t value, third;
    uint64_t timeout; /* an address, or a second count */
    guest_ptr second;
};

/* Returns CALL_WAITS if the thread has become a waiter. */
static int64_t wait_begin(struct thread *thread, const struct request *request)
{
    uint64_t ns;
    int error = guest_time(thread, request->timeout, 1, &ns);

    if (error != 0)
        return error;
    if (request->command == FUTEX_WAIT)
        thread_timeout(thread, ns);
    else
        thread_deadline(thread, ns, request->wall || request->command == FUTEX_LOCK_PI);
    if (request->command == FUTEX_LOCK_PI || request->command == OPERATION_LOCK_PI2)
        return lock_take(thread, &request->word, true);
    if ((error = word_compare(thread, request->word.address, request->value)) != 0)
        return error;
    waiter_add(thread, &request->word, request->command == FUTEX_WAIT ? ANY_BITS : request->third,
               0);
    return CALL_WAITS;
}

/* A signal never ends the wait for a PI lock. */
static int64_t wait_continue(struct thread *thread)
{
    if (thread->futex.woken)
        return 0;
    const int64_t result = thread_wait(thread, WAIT_FUTEX, INTERRUPT_MAY_RESTART, -ETIMEDOUT);
    return result == -EINTR && thread->futex.owner != 0 ? CALL_RESTARTS : result;
}

static int64_t two_words(struct thread *thread, const struct request *request)
{
    const uint32_t counts[2] = {request->value, (uint32_t)request->timeout};
    struct word words[2] = {request->word};
    int error = word_find(thread, request->second, request->private, &words[1]);

    if (error != 0)
        return error;
    if (request->command == FUTEX_WAKE_OP)
        return wake_and_change(thread, words, counts, request->third);
    if ((int)counts[0] < 0 || (int)counts[1] < 0)
        return -EINVAL;
    if (request->command == FUTEX_CMP_REQUEUE &&
        (error = word_compare(thread, words[0].address, request->third)) != 0)
        return error;
    return requeue(thread, &words[0], &words[1], (const int[]){(int)counts[0], (int)counts[1]});
}

static int64_t request_perform(struct thread *thread, const struct request *request)
{
    const struct word *const word = &request->word;

    switch (request->command) {
    case FUTEX_WAIT:
    case FUTEX_WAIT_BITSET:
    case FUTEX_LOCK_PI:
    case OPERATION_LOCK_PI2:
        return wait_begin(thread, request);
    case FUTEX_WAKE:
        return wake(thread->computer, &word->key, ANY_BITS, at_least_one(request->value));
    case FUTEX_WAKE_BITSET:
        return wake(thread->computer, &word->key, request->third, at_least_one(request->value));
    case FUTEX_REQUEUE:
    case FUTEX_CMP_REQUEUE:
    case FUTEX_WAKE_OP:
        return two_words(thread, request);
    case FUTEX_TRYLOCK_PI:
        return lock_take(thread, word, false);
    case FUTEX_UNLOCK_PI:
        return lock_release(thread, word);
    case FUTEX_WAIT_REQUEUE_PI:
        return model_refuse(thread, ENOSYS, "FUTEX_WAIT_REQUEUE_PI");
    case FUTEX_CMP_REQUEUE_PI:
        return model_refuse(thread, ENOSYS, "FUTEX_CMP_REQUEUE_PI");
    default:
        return -ENOSYS;
    }
}

int64_t call_futex(struct thread *thread, guest_ptr address, int operation, uint32_t value,
                   uint64_t timeout, guest_ptr second, uint32_t third)
{
    struct request request = {.command = operation & FUTEX_CMD_MASK,
                              .private = (operation & FUTEX_PRIVATE_FLAG) != 0,
                              .wall = (operation & FUTEX_CLOCK_REALTIME) != 0,
                              .value = value,
                              .third = third,
                              .timeout = timeout,
                              .second = second};
    const int command = request.command;

    if (thread->retry)
        return wait_continue(thread);
    if (request.wall && command != FUTEX_WAIT_BITSET && command != FUTEX_WAIT_REQUEUE_PI &&
        command != OPERATION_LOCK_PI2)
        return -ENOSYS;
    if ((command == FUTEX_WAIT_BITSET || command == FUTEX_WAKE_BITSET) && third == 0)
        return -EINVAL;
    const int error = word_find(thread, address, request.private, &request.word);
    if (error != 0)
        return error;
    const int64_t result = request_perform(thread, &request);
    return result == CALL_WAITS ? wait_continue(thread) : result;
}

/* ---- Owners that die ------------------------------------------------------------------------- */

/* This is struct robust_list_head. The lowest bit of a link is set for a PI lock. */
struct robust_head {
    guest_ptr first;
    uint64_t offset;   /* from an entry to its word */
    guest_ptr pending; /* the entry that the thread is locking or unlocking, or 0 */
};

int64_t call_set_robust_list(struct thread *thread, guest_ptr head, size_t size)
{
    if (size != sizeof(struct robust_head))
        return -EINVAL;
    thread->robust_list = head;
    return 0;
}

int64_t call_get_robust_list(struct thread *thread, int id, guest_ptr head, guest_ptr size)
{
    const struct thread *const owner = id == 0 ? thread : thread_find(thread->computer, id);

    if (owner == NULL)
        return -ESRCH;
    if (guest_write(thread, size, &(uint64_t){sizeof(struct robust_head)}, sizeof(uint64_t)) != 0)
        return -EFAULT;
    return guest_write(thread, head, &owner->robust_list, sizeof owner->robust_list);
}

/* Returns true if the thread held the lock. One that is pending and free may have been unlocked
 * without a wake-up, or its wake-up may have gone to this thread. */
static bool robust_release(struct thread *thread, guest_ptr link, uint64_t offset, bool pending)
{
    const bool inherits = (link & 1) != 0;
    const guest_ptr address = (link & ~1ull) + offset;
    uint32_t value;

    if (address % sizeof value != 0 || word_read(thread, address, &value) != 0)
        return false;
    const int owner = (int)(value & FUTEX_TID_MASK);
    if (pending && !inherits && owner == 0)
        futex_wake_shared(thread, address);
    if (owner != thread->id ||
        word_write(thread, address, (value & FUTEX_WAITERS) | FUTEX_OWNER_DIED) != 0)
        return false;
    if (!inherits && (value & FUTEX_WAITERS) != 0)
        futex_wake_shared(thread, address);
    return true;
}

static bool robust_list_release(struct thread *thread)
{
    struct robust_head head;
    bool held = false;

    if (thread->robust_list == 0 ||
        guest_read(thread, thread->robust_list, &head, sizeof head) != 0)
        return false;
    guest_ptr link = head.first, next;
    for (uint32_t count = 0; (link & ~1ull) != thread->robust_list && count < ROBUST_LIST_LIMIT;
         count++, link = next) {
        const bool ends = guest_read(thread, link & ~1ull, &next, sizeof next) != 0;
        if ((link | 1) != (head.pending | 1))
            held |= robust_release(thread, link, head.offset, false);
        if (ends)
            return held;
    }
    return (head.pending != 0 && robust_release(thread, head.pending, head.offset, true)) || held;
}

bool futexes_release(struct thread *thread)
{
    const struct computer *const computer = thread->computer;

    thread->futex.woken = true;
    if (computer->powerless) /* No kernel marks a lock, which may be in a file. */
        return false;
    bool held = robust_list_release(thread);
    for (struct thread *other = NULL; (other = thread_after(computer, other)) != NULL;) {
        while (is_waiter(other) && other->futex.owner == thread->id) {
            struct thread *const heir = first_waiter(computer, &other->futex.key, ANY_BITS);
            lock_hand_over(heir, FUTEX_OWNER_DIED);
            held = true;
        }
    }
    return held;
}

/* No lock and no wake-up may go to a thread that is ending too. */
bool futexes_release_all(struct process *process)
{
    bool held = false;

    for (struct thread *thread = process->threads; thread != NULL; thread = thread->next)
        thread->futex.woken = true;
    for (struct thread *thread = process->threads; thread != NULL; thread = thread->next)
        held |= futexes_release(thread);
    return held;
}
