/* A loop that moves data looks like work, so spins.c does not slow it down, and it may run up to
 * the limit on calls. A search gives such a run up much sooner (sim/results/patience.h).
 *
 * A *round* ends when a thread has opened a file anew, and reads the same bytes at the same place.
 * A database also rereads pages for each query, but keeps its file open. If the thread reads no
 * file, each write to the terminal ends a round. The count begins again at any sign of progress:
 * - It reads other bytes of a file, or anything from a socket or a pipe.
 * - It uses a path that it has not used lately.
 * - It reads no file, and prints a text that is new in more than its digits.
 * - A test begins.
 * - It writes anywhere but to the terminal. Between two reads of the same bytes, text is no
 *   progress, because it is probably a log.
 *
 * A wait takes back some calls. A thread that waits in each round therefore stays at zero, while
 * the pauses of a garbage collector do not hide a loop. Nothing here depends on real time or on
 * other runs, and nothing changes the run before it is given up. */
#include "sim/programs/linux/files/files.h"
#include "sim/programs/linux/threads/threads.h"
#include "sim/results/patience.h"

#include <inttypes.h>
#include <sys/syscall.h>

#define ROUNDS_MOST     2000u
#define CALLS_MOST      400000u   /* A loop needs both, so that a short one is never given up. */
#define ROUND_CALLS     16384u    /* So many without the end of a round are other work. */
#define CALL_BYTES      8192u     /* Reading so many costs about as much as another call. */
#define WAIT_CALLS      256u      /* A wait takes back so many, */
#define WAIT_CALL_NS    (50 * US) /* and one more for each such time that it has lasted. */
#define COMPARED_BYTES  256u      /* of a transfer */
#define DEAD_ENDS_STRAY 16u

void rounds_restart(struct rounds *rounds)
{
    rounds->count = rounds->calls = rounds->round_calls = rounds->read = 0;
}

/* Returns false if a hash is new. At most a quarter of the new ones count as old. */
static bool hash_recall(struct rounds *rounds, uint64_t hash)
{
    uint64_t *const word = &rounds->seen[hash / 64 % ROUNDS_SEEN_WORDS];
    const uint64_t bit = 1ull << hash % 64;

    if ((*word & bit) != 0)
        return true;
    if (++rounds->seen_count > ROUNDS_SEEN_WORDS * 64 / 4) {
        memset(rounds->seen, 0, sizeof rounds->seen);
        rounds->seen_count = 1;
    }
    *word |= bit;
    return false;
}

static void round_end(struct rounds *rounds)
{
    rounds->count++;
    rounds->round_calls = 0;
}

/* ---- Calls: these return true for progress. The model's scratch space still has the data. ---- */

static bool read_note(struct thread *thread, uint64_t offset, uint64_t size)
{
    const struct file *const file =
        descriptor_file(thread->process, (uint32_t)thread->call.arguments[0]);
    struct rounds *const rounds = &thread->spin.rounds;

    /* A runtime may read /proc or random bytes at any time. */
    if (file == NULL || file->kind != &regular_kind)
        return file == NULL || file->kind->ready != NULL;
    const uint64_t words[] = {file->inode->number, file->position, offset, size};
    const uint64_t hash = octo_hash(model_of(thread)->scratch, octo_min_u64(size, COMPARED_BYTES),
                                    octo_hash(words, sizeof words, 0));
    if (!hash_recall(rounds, hash))
        return true;
    rounds->calls += size / CALL_BYTES;
    if (rounds->read == 0) {
        rounds->read = hash;
        rounds->inode = file->inode;
        rounds->count = 0;
    }
    if (rounds->read == hash && rounds->file != file->number) {
        rounds->file = file->number;
        round_end(rounds);
    }
    return false;
}

static bool is_text(const uint8_t *bytes, uint64_t size)
{
    for (uint64_t i = 0; i < size; i++) {
        if (bytes[i] < ' ' && (bytes[i] == 0 || strchr("\t\n\r\033", bytes[i]) == NULL))
            return false;
    }
    return true;
}

static uint64_t words_hash(const uint8_t *bytes, uint64_t size)
{
    uint64_t hash = 0;

    for (uint64_t i = 0; i < size; i++)
        hash = bytes[i] >= '0' && bytes[i] <= '9' ? hash : octo_mix(hash + bytes[i]);
    return hash;
}

static bool write_note(struct thread *thread, uint64_t size)
{
    const struct file *const file =
        descriptor_file(thread->process, (uint32_t)thread->call.arguments[0]);
    struct rounds *const rounds = &thread->spin.rounds;
    const uint8_t *const bytes = model_of(thread)->scratch;
    const uint64_t compared = octo_min_u64(size, COMPARED_BYTES);

    if (file == NULL || file->kind != &terminal_kind)
        return rounds->read == 0 || !is_text(bytes, compared);
    if (rounds->read != 0)
        return false;
    round_end(rounds);
    return !hash_recall(rounds, words_hash(bytes, compared));
}

static bool call_note(struct thread *thread, int64_t result)
{
    const char *const path = model_of(thread)->path;

    if (!call_moves_data(thread, result))
        return *path != '\0' &&
               !hash_recall(&thread->spin.rounds, octo_hash(path, strlen(path), 0));
    switch (thread->call.number) {
    case SYS_read:
    case SYS_readv:
        return read_note(thread, 0, (uint64_t)result);
    case SYS_pread64:
    case SYS_preadv:
    case SYS_preadv2:
        return read_note(thread, thread->call.arguments[3], (uint64_t)result);
    case SYS_write:
    case SYS_writev:
        return write_note(thread, (uint64_t)result);
    default:
        return true;
    }
}

/* ---- The limit ------------------------------------------------------------------------------- */

/* Such a loop is cheap or soon will be, and a check may then find that it hangs. */
static bool is_paced(const struct thread *thread)
{
    return thread->idle_polls > POLLS_FREE || thread->spin.dead_ends > DEAD_ENDS_STRAY ||
           (thread->spin.paced != 0 && thread->spin.step + 1 == thread->steps);
}

void rounds_note(struct thread *thread, int64_t result, bool waited)
{
    struct rounds *const rounds = &thread->spin.rounds;

    if (!patience_is_on())
        return;
    if (waited) {
        const octo_time_ns waited_ns = model_of(thread)->world->now - thread->waits.began;
        rounds->calls -= octo_min_u64(rounds->calls, WAIT_CALLS + waited_ns / WAIT_CALL_NS);
    }
    const bool has_rested = waited && rounds->calls == 0;
    rounds->calls++;
    if (call_note(thread, result) || has_rested || ++rounds->round_calls > ROUND_CALLS ||
        is_paced(thread))
        rounds_restart(rounds);
}

static const char *file_name(const struct thread *thread, char path[PATH_BYTES])
{
    for (const struct inode *inode = model_of(thread)->inodes; inode != NULL; inode = inode->next) {
        if (inode == thread->spin.rounds.inode && inode_path(inode, path)) {
            names_clean(path);
            return path;
        }
    }
    return "a file";
}

bool rounds_are_exhausted(const struct thread *thread)
{
    const struct rounds *const rounds = &thread->spin.rounds;
    char path[PATH_BYTES], place[PLACE_BYTES];

    if (rounds->count < ROUNDS_MOST || rounds->calls < patience_scale(PATIENCE_CALLS, CALLS_MOST))
        return false;
    spin_warn(thread, "repeats the same calls");
    calls_give_up(thread,
                  "repeats the same calls in %s: it has %s%.120s %" PRIu64
                  " times, and read nothing new; a search gives such a loop up, and " PATIENCE_MARK,
                  thread_own_place(thread, place),
                  rounds->read != 0 ? "read the same bytes of " : "",
                  rounds->read != 0 ? file_name(thread, path) : "printed", rounds->count);
    return true;
}
