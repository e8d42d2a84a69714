/* execve. The model finds the program and the interpreters of scripts, and loader.c loads it. */
#include "sim/programs/linux/calls.h"
#include "sim/base/texts.h"
#include "sim/programs/linux/clues.h"
#include "sim/programs/linux/processes/launch.h"
#include "sim/programs/linux/processes/loader.h"
#include "sim/programs/tracer/storage.h"

#define HEAD_BYTES        256u /* of a script's first line */
#define SCRIPTS_MAX       4u   /* The interpreter of a script may be a script. */
#define WORDS_MAX         (1 + 2 * SCRIPTS_MAX)
#define SCRIPT_PATH_BYTES (PATH_BYTES + 32)

struct command_line {
    char heads[SCRIPTS_MAX + 1][HEAD_BYTES + 1];
    const char *words[WORDS_MAX]; /* Those from `first` on replace argv[0]. */
    uint32_t first;
    guest_ptr arguments, environment;
};

/* Puts the interpreter of a "#!" line, and its argument, in front. */
static int interpreter_add(struct command_line *line, char *head)
{
    char *const name = head + 2 + strspn(head + 2, " \t");
    char *end = name + strcspn(name, "\n");

    while (end > name && (end[-1] == ' ' || end[-1] == '\t'))
        end--;
    *end = '\0';
    char *const gap = name + strcspn(name, " \t");
    if (gap == head + HEAD_BYTES) /* The name may be cut off. */
        return -ENOEXEC;
    if (*gap != '\0') {
        *gap = '\0';
        line->words[--line->first] = gap + 1 + strspn(gap + 1, " \t");
    }
    line->words[--line->first] = name;
    return *name == '\0' ? -ENOEXEC : 0;
}

/* Follows scripts to the program, which is open if the result is 0. */
static int64_t program_find(struct thread *thread, struct place *place, struct command_line *line)
{
    for (uint32_t depth = 0;; depth++) {
        struct inode *const inode = place->inode;
        char *const head = line->heads[depth];
        int64_t error = executable_open(thread, inode);
        if (error != 0)
            return error;
        (void)storage_read(inode->handle, 0, head, HEAD_BYTES);
        const bool elf = memcmp(head, ELFMAG, SELFMAG) == 0;
        if (elf && head[EI_CLASS] == ELFCLASS64)
            return 0;
        inode_close(model_of(thread), inode);
        /* ldd tries the 32-bit loader first, and goes on if the kernel refuses it. */
        if (elf && strcmp(place->name, "ld-linux.so.2") != 0)
            return model_undecided(thread, "executes a 32-bit program, which is not simulated");
        if (memcmp(head, "#!", 2) != 0)
            return -ENOEXEC;
        if (depth == SCRIPTS_MAX)
            return -ELOOP;
        if ((error = interpreter_add(line, head)) != 0 ||
            (error = path_resolve(thread, HERE, line->words[line->first], RESOLVE_FOLLOW, place)) !=
                0)
            return error;
    }
}

/* Returns the number of arguments, or a negative errno. */
static int arguments_read(const struct thread *thread, uint64_t address, uint64_t *arguments)
{
    for (uint32_t count = 0; count < TRACER_ARGUMENTS_MAX; count++) {
        if (address != 0 && guest_read(thread, address + 8 * count, &arguments[count], 8) != 0)
            return -EFAULT;
        if (arguments[count] == 0)
            return (int)count;
    }
    return -E2BIG;
}

static void process_name(struct thread *thread, const char *path)
{
    struct process *const process = thread->process;

    (void)snprintf(process->name, sizeof process->name, "%.15s", last_name(path));
    memcpy(thread->comm, process->name, sizeof thread->comm);
    memcpy(thread->name, process->name, sizeof thread->name);
}

static void process_renew(struct thread *thread, struct inode *program, const char *path)
{
    struct process *const process = thread->process;

    process->program = program;
    process->execed = true;
    process_name(thread, path);
    thread->id = process->id;
    thread->clear_id_at = 0;
    for (int signal = 1; signal <= SIGNALS; signal++)
        process->actions[signal] = (struct signal_action){
            .handler = process->actions[signal].handler == (uintptr_t)SIG_IGN};
    descriptors_close(process, true);
    timers_drop(process, true);
    thread->robust_list = 0;
    space_release(process);
    space_begin(thread);
    process_release_parent(process);
}

/* The other threads end and the robust locks are freed before the real kernel has accepted the
 * arguments. That cannot be undone. */
static int64_t process_empty(struct thread *thread, const struct command_line *line)
{
    uint64_t *const arguments =
        model_alloc(model_of(thread), TRACER_ARGUMENTS_MAX * sizeof *arguments);
    const int count = arguments_read(thread, line->arguments, arguments);
    const bool script = line->first < WORDS_MAX - 1;
    const uint32_t skipped = script && count > 0;
    uint8_t random[TRACER_RANDOM_BYTES];

    model_free(model_of(thread), arguments);
    if (count < 0)
        return count;
    const bool final =
        futexes_release_all(thread->process) || thread->process->threads->next != NULL;
    for (struct thread *other = thread->process->threads; other != NULL; other = other->next) {
        if (other != thread)
            thread_end(other);
    }
    model_random(thread->computer, random, sizeof random);
    const int64_t error = tracer_exec(
        thread->tracee, &(struct exec){.words = line->words + line->first,
                                       .word_count = script ? WORDS_MAX - line->first : 0,
                                       .arguments = arguments + skipped,
                                       .argument_count = (uint32_t)count - skipped,
                                       .environment = line->environment,
                                       .random = random});
    if (error != 0 && final)
        return model_undecided(thread,
                               "has threads or robust locks, and fails to execute a program "
                               "with %s, which is not simulated",
                               strerrorname_np((int)-error));
    return error;
}

/* An interpreter finds a script that was named through a descriptor in /dev/fd. This returns false
 * if the descriptor will be closed by then. */
static bool script_name(const struct process *process, int at, const char *path,
                        char name[SCRIPT_PATH_BYTES])
{
    if (at == AT_FDCWD || path[0] == '/') {
        (void)snprintf(name, SCRIPT_PATH_BYTES, "%s", path);
        return true;
    }
    (void)snprintf(name, SCRIPT_PATH_BYTES, "/dev/fd/%d%s%s", at, path[0] != '\0' ? "/" : "", path);
    return !process->descriptors[at].closes_on_exec;
}

int64_t call_execveat(struct thread *thread, int at, guest_ptr path, guest_ptr arguments,
                      guest_ptr environment, uint32_t flags)
{
    struct linux_model *const model = model_of(thread);
    char given[PATH_BYTES], script[SCRIPT_PATH_BYTES];
    struct command_line line = {.words[WORDS_MAX - 1] = script,
                                .first = WORDS_MAX - 1,
                                .arguments = arguments,
                                .environment = environment};
    struct executable executable;
    struct place place;
    int64_t error = guest_string(thread, path, given, sizeof given);

    if ((flags & ~(uint32_t)(AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW)) != 0)
        return -EINVAL;
    if (error != 0)
        return error;
    if ((error = path_resolve(thread, (uint64_t)at, given, resolve_how(flags), &place)) != 0 ||
        (error = program_find(thread, &place, &line)) != 0) {
        clue_path(thread->computer, given, error);
        return error;
    }
    clue_tell(thread->computer, CLUE_EXECUTES, given);
    error = executable_read(thread, place.inode, &executable);
    if (!script_name(thread->process, at, given, script) && line.first < WORDS_MAX - 1)
        error = -ENOENT;
    if (error == 0 && (error = process_empty(thread, &line)) == 0) {
        process_renew(thread, place.inode, script);
        if (!executable_load(thread, &executable, script)) {
            process_exit(thread->process, SIGSEGV, true);
            error = CALL_SETTLED;
        }
    }
    executable_close(model, &executable);
    return error;
}

/* Finds the program of a command as execvp does, and writes its path. */
static int64_t command_find(struct thread *thread, const struct launch *launch,
                            char path[PATH_BYTES], struct place *place)
{
    const char *const name = launch->argv[0];
    const char *folder = strchr(name, '/') != NULL ? "" : launch->searched;

    for (int size;; folder += size + 1) {
        size = (int)strcspn(folder, ":");
        if (snprintf(path, PATH_BYTES, "%.*s%s%s", size, folder, size > 0 ? "/" : "", name) >=
            (int)PATH_BYTES)
            return -ENAMETOOLONG;
        const int64_t error = path_resolve(thread, HERE, path, RESOLVE_FOLLOW, place);
        if (folder[size] == '\0' ||
            (error == 0 && place->inode != NULL && S_ISREG(place->inode->mode) &&
             (place->inode->mode & 0111) != 0))
            return error;
    }
}

/* A script needs a process with other arguments. */
static int64_t interpreter_spawn(struct thread *thread, const struct launch *launch,
                                 const struct command_line *line)
{
    struct linux_model *const model = model_of(thread);
    struct byte_string argv = {.size = 0};

    string_append(model, &argv, line->words + line->first,
                  (WORDS_MAX - line->first) * sizeof *line->words);
    for (char *const *word = launch->argv; *word != NULL; word++)
        string_append(model, &argv, word + 1, sizeof *word);
    struct tracee *const tracee =
        tracer_spawn(model->tracer, thread->computer->clock, (void *)argv.bytes,
                     launch->environment, launch->random);
    model_free(model, argv.bytes);
    if (tracee == NULL)
        return -EAGAIN;
    tracer_kill(thread->tracee);
    thread->tracee = tracee;
    return 0;
}

void program_launch(struct thread *thread, const struct launch *launch)
{
    const char *const name = launch->argv[0];
    char path[PATH_BYTES];
    struct command_line line = {.words[WORDS_MAX - 1] = path, .first = WORDS_MAX - 1};
    struct executable executable = {.program.inode = NULL};
    struct place place;

    process_name(thread, name);
    int64_t error = command_find(thread, launch, path, &place);
    const bool found = error == 0 && place.inode != NULL;
    if (error == 0 && (error = program_find(thread, &place, &line)) == 0)
        error = executable_read(thread, place.inode, &executable);
    if (error == 0 && line.first < WORDS_MAX - 1)
        error = interpreter_spawn(thread, launch, &line);
    space_begin(thread);
    thread->process->program = executable.program.inode;
    if (error == 0 && !executable_load(thread, &executable, path))
        error = -ENOEXEC;
    if (error != 0 && error != CALL_SETTLED)
        (void)model_undecided(
            thread, "cannot start: %s%s gives %s%s",
            error == -ELIBBAD || (error == -ENOENT && found) ? "the interpreter of " : "", name,
            strerrorname_np((int)-error),
            strcmp(name, "/bin/sh") == 0 ? ", and commands need a shell" : "");
    executable_close(model_of(thread), &executable);
}

int64_t call_execve(struct thread *thread, guest_ptr path, guest_ptr arguments,
                    guest_ptr environment)
{
    return call_execveat(thread, AT_FDCWD, path, arguments, environment, 0);
}
