/* This makes many stacks short. It keeps only a program's own frames, and says in words what they
 * wait for. Equal stacks become one group, also across computers. The groups are ordered by how
 * likely their kind of wait is to be the one that is stuck, and only the first are shown. */
#include "common/text/text.h"
#include "sim/base/texts.h"
#include "sim/programs/stacks/stacks.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define GROUPS_MAX   512u
#define FRAMES_SHOWN 8u
#define LINES_SHOWN  24u /* No group begins after so many. */
#define NAMES_SHOWN  4u  /* of computers */
#define PATH_SHOWN   72u
#define COUNT(array) (sizeof(array) / sizeof(array)[0])

enum rank {
    RANK_STUCK = 1, /* It spins, or is part of a deadlock. */
    RANK_LOCK,
    RANK_OVERDUE, /* A thread that used to wake often has set itself a long timeout. */
    RANK_ENDLESS, /* any other wait of a thread without a timeout, or of a task */
    RANK_NOTE,
    RANK_OTHER, /* Most goroutines wait like this, whether they are stuck or not. */
    RANK_JOIN,  /* for others, which have stacks of their own */
    RANK_SLEEP,
    RANK_IDLE, /* for new work */
};

struct line {
    char text[FRAMES_SHOWN * 256];
};

struct stack_group {
    uint64_t key;
    enum rank rank;
    enum stack_owner owner; /* 0: It is a note. */
    uint64_t id, count;     /* The ID is that of the first. */
    uint32_t order, depth;  /* of its arrival; its own frames */
    bool is_on[SUMMARY_COMPUTERS];
    char program[32];
    const char *verb;
    struct line how, frames;
};

#define put(line, ...) octo_append((line)->text, sizeof(line)->text, __VA_ARGS__)

/* Counts the own frames that have names. */
static uint32_t depth_count(const struct source_stack *stack)
{
    uint32_t depth = 0;

    for (uint32_t i = 0; i < stack->count; i++)
        depth += stack->frames[i].is_own && strstr(stack->frames[i].function, "+0x") == NULL;
    return depth;
}

/* ---- What a stack waits for ------------------------------------------------------------------ */

/* The first row counts that fits one of the library's frames inside the innermost own frame. */
static const struct known_wait {
    const char *function; /* its start */
    const char *file;     /* a part of it */
    enum rank rank;
    const char *words; /* for what Go has as syntax */
} known_waits[] = {
    {"sync.(*Mutex).", "", RANK_LOCK, NULL},
    {"sync.(*RWMutex).", "", RANK_LOCK, NULL},
    {"sync.(*WaitGroup).", "", RANK_JOIN, NULL},
    {"testing.", "", RANK_JOIN, NULL},
    {"time.Sleep", "", RANK_SLEEP, NULL},
    {"internal/poll.(*FD).Accept", "", RANK_IDLE, NULL},
    {"runtime.chansend", "", RANK_LOCK, "to send on a channel"},
    {"runtime.chanrecv", "", RANK_OTHER, "to receive from a channel"},
    {"runtime.selectgo", "", RANK_OTHER, "in a select"},
    {"runtime.block", "", RANK_IDLE, "in an empty select"},
    {"", "/asyncio/locks.py", RANK_LOCK, NULL},
    {"sleep", "/asyncio/tasks.py", RANK_SLEEP, NULL},
    {"", "/asyncio/tasks.py", RANK_JOIN, NULL},
    {"", "/asyncio/taskgroups.py", RANK_JOIN, NULL},
    {"", "/asyncio/base_events.py", RANK_IDLE, NULL},
    {"", "/socketserver.py", RANK_IDLE, NULL},
    {"", "/queue.py", RANK_OTHER, NULL},
    {"Thread.join", "/threading.py", RANK_JOIN, NULL},
    {"join", "/threading.py", RANK_JOIN, NULL},
    {"ReentrantLock.lock", "java/util/", RANK_LOCK, NULL},
    {"ReentrantReadWriteLock$", "java/util/", RANK_LOCK, NULL},
    {"Thread.join", "java/lang/", RANK_JOIN, NULL},
    {"Thread.sleep", "java/lang/", RANK_SLEEP, NULL},
    {"ServerSocket.accept", "java/net/", RANK_IDLE, NULL},
    {"", "BlockingQueue.java", RANK_OTHER, NULL},
};

static const struct known_wait *known_wait_find(const struct source_stack *stack, uint32_t inner)
{
    for (size_t row = 0; row < COUNT(known_waits); row++) {
        const struct known_wait *const known = &known_waits[row];
        /* A task that is in the event loop's code, as to connect, is not the loop. */
        if (known->rank == RANK_IDLE && stack->owner == OWNER_TASK)
            continue;
        for (uint32_t i = 0; i < inner; i++) {
            if (begins_with(stack->frames[i].function, known->function) &&
                strstr(stack->frames[i].file, known->file) != NULL)
                return known;
        }
    }
    return NULL;
}

static enum rank call_rank(const struct thread_activity *activity)
{
    const char *const call = activity->call;

    if (activity->holder != 0)
        return RANK_LOCK;
    if (call == NULL)
        return RANK_OTHER;
    if (activity->reads_input || begins_with(call, "accept") || begins_with(call, "epoll_") ||
        begins_with(call, "rt_sig") || strcmp(call, "pause") == 0)
        return RANK_IDLE;
    if (activity->joined != 0 || begins_with(call, "wait"))
        return RANK_JOIN;
    if (strstr(call, "nanosleep") != NULL)
        return RANK_SLEEP;
    return activity->has_timeout ? RANK_OTHER : RANK_ENDLESS;
}

static void activity_describe(struct stack_group *group, const char *callee,
                              const struct thread_activity *activity)
{
    if (activity->call == NULL) {
        group->verb = activity->is_stuck ? "spin" : "run";
    } else if (activity->holder != 0) {
        put(&group->how, " for a lock that thread %d holds", activity->holder);
    } else if (activity->joined != 0) {
        put(&group->how, " for thread %d to end", activity->joined);
    } else if (activity->reads_input) {
        put(&group->how, " for standard input");
    } else {
        if (callee == NULL && strcmp(activity->call, "futex") == 0)
            put(&group->how, " for a lock");
        else /* A native frame ends with its file. */
            put(&group->how, " in %.*s",
                (int)strcspn(callee != NULL ? callee : activity->call, " "),
                callee != NULL ? callee : activity->call);
        if (activity->is_overdue &&
            (group->rank == RANK_OVERDUE || (group->rank == RANK_OTHER && !activity->has_timeout)))
            put(&group->how, activity->has_timeout ? ", with an unusually long timeout"
                                                   : ", for unusually long");
        else if (group->rank != RANK_IDLE && group->rank != RANK_SLEEP)
            put(&group->how, activity->has_timeout ? ", with a timeout" : ", without a timeout");
    }
}

/* Says whether a goroutine does nothing but the select of the function that was started with it. */
static bool is_idle_loop(const struct source_stack *stack, uint32_t inner)
{
    uint32_t functions = 0;

    if (inner == 0 || !begins_with(stack->frames[inner - 1].function, "runtime.selectgo"))
        return false;
    for (const struct source_frame *frame = stack->frames + inner;
         frame < stack->frames + stack->count; frame++)
        functions += strstr(frame->function, ".func") == NULL &&
                     strstr(frame->function, ".gowrap") == NULL &&
                     strcmp(frame->file, "<autogenerated>") != 0 &&
                     !begins_with(frame->function, "runtime.goexit");
    return functions <= 1;
}

static enum rank rank_find(const struct source_stack *stack, const struct known_wait *known,
                           const struct thread_activity *activity)
{
    if (activity == NULL)
        return known != NULL ? known->rank : stack->owner == OWNER_TASK ? RANK_ENDLESS : RANK_OTHER;
    if (activity->is_stuck)
        return RANK_STUCK;
    if (stack->awaits_lock)
        return RANK_LOCK;
    const enum rank rank = activity->is_helper && depth_count(stack) <= 1 ? RANK_IDLE
                           : known != NULL && activity->call != NULL      ? known->rank
                                                                          : call_rank(activity);
    if (!activity->is_overdue || rank < RANK_OTHER || rank == RANK_JOIN)
        return rank;
    /* An event loop without a timeout only lacks input, but a worker may have missed its signal. */
    return activity->has_timeout ? RANK_OVERDUE : activity->is_helper ? RANK_OTHER : rank;
}

/* Returns the function of a library that the innermost own frame has called, or NULL. */
static const char *callee_find(const struct source_stack *stack, uint32_t inner)
{
    while (inner > 0 && strcmp(stack->frames[inner - 1].file, "<autogenerated>") == 0)
        inner--;
    const char *const name = inner > 0 ? stack->frames[inner - 1].function : NULL;
    if (name == NULL || strstr(name, "+0x") != NULL)
        return NULL;
    return stack->frames[inner - 1].file[0] == '\0' ? name + strspn(name, "_") : name;
}

/* `inner` is the number of frames inside the innermost own one. */
static void wait_describe(struct stack_group *group, const struct source_stack *stack,
                          uint32_t inner, const struct thread_activity *activity)
{
    const struct known_wait *const known = known_wait_find(stack, inner);
    const char *const callee = callee_find(stack, inner);

    group->verb = "wait";
    group->rank = activity == NULL && stack->is_parked && is_idle_loop(stack, inner)
                      ? RANK_IDLE
                      : rank_find(stack, known, activity);
    if (activity != NULL) {
        activity_describe(group, callee, activity);
    } else if (!stack->is_parked) {
        group->verb = "run";
    } else if (callee == NULL) {
        put(&group->how, "%s", stack->owner == OWNER_TASK ? " for a future" : "");
    } else if (known == NULL || known->words == NULL) {
        put(&group->how, " in %s", callee);
    } else if (begins_with(callee, "runtime.")) {
        put(&group->how, " %s", known->words);
    } else {
        put(&group->how, " %s, within %s", known->words, callee);
    }
}

/* ---- Groups ---------------------------------------------------------------------------------- */

/* Leaves out where packages are installed, and the start of a path that is still long. */
static void path_put(struct line *line, const char *path)
{
    static const char *const roots[] = {"/octo/files/", "-packages/", "/pkg/mod/"};

    for (size_t i = 0; i < COUNT(roots); i++) {
        const char *const root = strstr(path, roots[i]);
        path = root != NULL ? root + strlen(roots[i]) : path;
    }
    const char *const tail =
        strlen(path) > PATH_SHOWN ? strchr(path + strlen(path) - PATH_SHOWN, '/') : NULL;
    put(line, "%s%.*s", tail != NULL ? "..." : "", (int)PATH_SHOWN, tail != NULL ? tail : path);
}

static void frame_put(struct line *line, const struct source_frame *frame, enum stack_owner owner)
{
    const char *name = frame->function;

    /* The file repeats the path of a package of Go. */
    while (owner == OWNER_GOROUTINE && name[strcspn(name, "/[(")] == '/')
        name = strchr(name, '/') + 1;
    put(line, "      %.140s", name);
    if (frame->file[0] != '\0') {
        put(line, " at ");
        path_put(line, frame->file);
        put(line, ":%" PRIu32, frame->line);
    }
    put(line, "\n");
}

static bool folder_is_same(const char *file, const char *other)
{
    const char *const end = strrchr(file, '/');

    return end != NULL && strncmp(file, other, (size_t)(end - file) + 1) == 0 &&
           strchr(other + (end - file) + 1, '/') == NULL;
}

/* Frames without names say little, so a stripped program gets one. A deep stack often begins in
 * packages that the program only uses, so it soon has just one frame for each folder. */
static void frames_put(struct stack_group *group, const struct source_stack *stack)
{
    const uint32_t depth = group->depth;
    const uint32_t most = depth == 0 ? 1 : FRAMES_SHOWN;
    const char *file = "";
    uint32_t shown = 0;
    bool is_gap = false;

    for (const struct source_frame *frame = stack->frames; frame < stack->frames + stack->count;
         frame++) {
        if (!frame->is_own)
            continue;
        const bool skips = shown == most ||
                           (depth > most && shown >= most / 2 && folder_is_same(file, frame->file));
        if (!skips)
            frame_put(&group->frames, frame, stack->owner);
        else if (!is_gap && depth > 0)
            put(&group->frames, "      ...\n");
        shown += !skips;
        is_gap = skips;
        file = frame->file;
    }
}

/* When all places are taken, a group displaces one that would be shown after it. */
static void group_add(struct stack_summary *summary, struct stack_origin origin,
                      struct stack_group *group)
{
    struct stack_group *last = summary->groups;

    octo_assert(origin.computer < SUMMARY_COMPUTERS);
    (void)snprintf(group->program, sizeof group->program, "%s", origin.program);
    group->key = octo_hash(group->program, strlen(group->program), group->owner);
    group->key = octo_hash(group->verb, strlen(group->verb), group->key);
    group->key = octo_hash(group->how.text, strlen(group->how.text), group->key);
    group->key = octo_hash(group->frames.text, strlen(group->frames.text), group->key);
    for (struct stack_group *known = summary->groups; known < summary->groups + summary->count;
         known++) {
        if (known->key == group->key) {
            known->count++;
            known->is_on[origin.computer] = true;
            return;
        }
        last = known->rank >= last->rank ? known : last;
    }
    group->count = 1;
    group->order = summary->count;
    group->is_on[origin.computer] = true;
    if (summary->count < GROUPS_MAX) {
        summary->groups[summary->count++] = *group;
        return;
    }
    const struct stack_group *const lost = group->rank < last->rank ? last : group;
    summary->dropped += lost->rank != RANK_IDLE ? lost->count : 0;
    if (lost == last) {
        group->order = last->order;
        *last = *group;
    }
}

static void groups_prepare(struct stack_summary *summary)
{
    if (summary->groups == NULL)
        summary->groups = calloc(GROUPS_MAX, sizeof *summary->groups);
    octo_assert(summary->groups != NULL);
}

void summary_add(struct stack_summary *summary, struct stack_origin origin,
                 const struct source_stack *stack, const struct thread_activity *activity)
{
    struct stack_group group = {.owner = stack->owner, .id = stack->id};
    uint32_t inner = 0;

    while (inner < stack->count && !stack->frames[inner].is_own)
        inner++;
    if (inner == stack->count)
        return;
    wait_describe(&group, stack, inner, activity);
    group.depth = depth_count(stack);
    if (group.rank != RANK_IDLE)
        frames_put(&group, stack);
    groups_prepare(summary);
    group_add(summary, origin, &group);
}

void summary_note(struct stack_summary *summary, struct stack_origin origin, const char *text)
{
    struct stack_group group = {.rank = RANK_NOTE, .verb = ""};

    put(&group.how, "%s", text);
    groups_prepare(summary);
    group_add(summary, origin, &group);
}

/* ---- The text -------------------------------------------------------------------------------- */

/* A deep stack is in the middle of some work, where a shallow one is often a loop that awaits it.
 */
static int by_interest(const void *left, const void *right)
{
    const struct stack_group *const a = left, *const b = right;

    if (a->rank != b->rank)
        return a->rank < b->rank ? -1 : 1;
    if (a->depth != b->depth)
        return a->depth > b->depth ? -1 : 1;
    return (a->order > b->order) - (a->order < b->order);
}

static void computers_put(struct line *line, const struct stack_group *group,
                          const char *const *names)
{
    uint32_t count = 0, done = 0;

    for (uint32_t i = 0; i < SUMMARY_COMPUTERS; i++)
        count += group->is_on[i];
    for (uint32_t i = 0; i < SUMMARY_COMPUTERS && done < NAMES_SHOWN; i++) {
        if (!group->is_on[i])
            continue;
        put(line, "%s%s", done == 0 ? "" : done + 1 < count ? ", " : " and ", names[i]);
        done++;
    }
    if (done < count)
        put(line, " and %" PRIu32 " more", count - done);
}

static void heading_put(struct line *line, const struct stack_group *group,
                        const char *const *names)
{
    static const char *const owners[] = {
        [OWNER_THREAD] = "thread", [OWNER_GOROUTINE] = "goroutine", [OWNER_TASK] = "task"};

    put(line, "    ");
    if (group->owner != 0 && group->count > 1)
        put(line, "%" PRIu64 " %ss of ", group->count, owners[group->owner]);
    else if (group->owner == OWNER_TASK)
        put(line, "a task of ");
    else if (group->owner != 0)
        put(line, "%s %" PRIu64 " of ", owners[group->owner], group->id);
    put(line, "%s on ", group->program);
    computers_put(line, group, names);
    if (group->owner == 0)
        put(line, ": %s\n", group->how.text);
    else if (group->rank == RANK_IDLE)
        put(line, " %s idle, waiting%s\n", group->count > 1 ? "are" : "is", group->how.text);
    else
        put(line, " %s%s%s\n", group->verb, group->count > 1 ? "" : "s", group->how.text);
}

/* A computer that has only idle stacks gets one line, which says so. */
static bool is_wanted(const struct stack_group *group, bool seen[SUMMARY_COMPUTERS])
{
    bool is_first = false;

    for (uint32_t i = 0; i < SUMMARY_COMPUTERS; i++) {
        is_first |= group->is_on[i] && !seen[i];
        seen[i] |= group->is_on[i];
    }
    return is_first || group->rank != RANK_IDLE;
}

uint64_t summary_end(struct stack_summary *summary, const char *const *names, char *text,
                     size_t capacity)
{
    uint64_t hidden = summary->dropped;
    bool seen[SUMMARY_COMPUTERS] = {false};
    size_t size = 0, lines = 0;

    text[0] = '\0';
    if (summary->count > 0)
        qsort(summary->groups, summary->count, sizeof *summary->groups, by_interest);
    for (uint32_t i = 0; i < summary->count; i++) {
        const struct stack_group *const group = &summary->groups[i];
        struct line heading = {""};
        if (!is_wanted(group, seen))
            continue;
        heading_put(&heading, group, names);
        if ((lines >= LINES_SHOWN && group->owner != 0) ||
            strlen(heading.text) + strlen(group->frames.text) >= capacity - size) {
            hidden += group->rank != RANK_IDLE ? group->count : 0;
            continue;
        }
        (void)snprintf(text + size, capacity - size, "%s%s", heading.text, group->frames.text);
        for (; text[size] != '\0'; size++)
            lines += text[size] == '\n';
    }
    free(summary->groups);
    *summary = (struct stack_summary){.count = 0};
    return hidden;
}
