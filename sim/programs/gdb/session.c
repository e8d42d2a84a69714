/* The owner's side of a session. gdb connects to a Unix socket in a private folder, which is
 * removed at once. */
#include "common/text/text.h"
#include "sim/base/child.h"
#include "sim/programs/gdb/gdb.h"
#include "sim/programs/gdb/state.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#define GDB_VARIABLE "OCTO_GDB"
#define FOLDER_BYTES 96u
#define POLL_MS      100

struct gdb_session *gdb;

static const char *gdb_program(void)
{
    const char *const given = getenv(GDB_VARIABLE);

    return given != NULL && given[0] != '\0' ? given : "gdb";
}

static bool is_installed(const char *program)
{
    const char *folder = getenv("PATH");
    char path[LINUX_PATH_BYTES];

    if (strchr(program, '/') != NULL)
        return access(program, X_OK) == 0;
    for (folder = folder != NULL ? folder : "/bin:/usr/bin"; *folder != '\0';
         folder += *folder == ':') {
        const size_t size = strcspn(folder, ":");
        (void)snprintf(path, sizeof path, "%.*s/%s", (int)size, folder, program);
        if (access(path, X_OK) == 0)
            return true;
        folder += size;
    }
    return false;
}

bool gdb_prepare(const struct inspection *inspection)
{
    if (!is_installed(gdb_program())) {
        octo_complain_as(inspection->name,
                         "--gdb cannot find '%s': install it, or set " GDB_VARIABLE, gdb_program());
        return false;
    }
    gdb = timeline_share(sizeof *gdb);
    travel_prepare();
    journey->holds = server_holds;
    journey->interrupted = connection_interrupted;
    journey->arrived = server_arrived;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, gdb->mailbox) == 0)
        return true;
    octo_complain_as(inspection->name, "--gdb cannot make a socket: %s", strerror(errno));
    return false;
}

[[noreturn]] static void gdb_execute(const char *socket)
{
    const struct inspection *const inspection = timeline_inspection();
    char target[FOLDER_BYTES + 32];
    /* The first answer has to wait until a runner is at the stop. */
    const char *const first[] = {gdb_program(), "-q",  "-ex", "set remotetimeout 1000000",
                                 "-ex",         target};
    size_t count = 0;

    (void)snprintf(target, sizeof target, "target remote %s", socket);
    while (inspection->gdb_words != NULL && inspection->gdb_words[count] != NULL)
        count++;
    char **const words = calloc(1, sizeof first + (count + 1) * sizeof *words);
    octo_assert(words != NULL);
    memcpy(words, first, sizeof first);
    for (size_t i = 0; i < count; i++)
        words[sizeof first / sizeof first[0] + i] = inspection->gdb_words[i];
    (void)dup2(fileno(inspection->out), STDOUT_FILENO);
    (void)signal(SIGINT, SIG_DFL);
    (void)execvp(words[0], words);
    octo_complain_as(inspection->name, "cannot execute '%s': %s", words[0], strerror(errno));
    _exit(1);
}

/* Returns -1 if gdb ends first. */
static int connection_await(int listener, pid_t child)
{
    while (poll(&(struct pollfd){.fd = listener, .events = POLLIN}, 1, POLL_MS) <= 0) {
        if (waitpid(child, NULL, WNOHANG) != 0)
            return -1;
    }
    return accept4(listener, NULL, NULL, SOCK_CLOEXEC);
}

/* Returns the connection, or -1 after a message. */
static int gdb_start(pid_t *child)
{
    const char *const name = timeline_inspection()->name, *const given = getenv("TMPDIR");
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    char folder[FOLDER_BYTES];
    int connection = -1;

    (void)snprintf(folder, sizeof folder, "%s/octo-XXXXXX",
                   given != NULL && given[0] == '/' && strlen(given) < FOLDER_BYTES - 16 ? given
                                                                                         : "/tmp");
    if (mkdtemp(folder) == NULL) {
        octo_complain_as(name, "--gdb cannot make the folder '%s': %s", folder, strerror(errno));
        return -1;
    }
    (void)snprintf(address.sun_path, sizeof address.sun_path, "%s/gdb", folder);
    const int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (listener < 0 || bind(listener, (const struct sockaddr *)&address, sizeof address) != 0 ||
        listen(listener, 1) != 0 || (*child = sim_child_fork()) < 0)
        octo_complain_as(name, "cannot start gdb: %s", strerror(errno));
    else if (*child == 0)
        gdb_execute(address.sun_path);
    else if ((connection = connection_await(listener, *child)) < 0)
        octo_complain_as(name, "gdb has ended before it connected");
    if (listener >= 0)
        (void)close(listener);
    (void)unlink(address.sun_path);
    (void)rmdir(folder);
    return connection;
}

static bool session_serve(void)
{
    while (travel_visit()) {
        const int thread = gdb->resumed_thread != 0 ? gdb->resumed_thread : journey->thread;
        if (gdb->wants == WANTS_END)
            return true;
        if (gdb->wants == WANTS_BACK ? !travel_back() : !travel_step_back(thread))
            break;
    }
    return false;
}

enum inspected gdb_session(const struct mark *stop, uint32_t computer)
{
    enum inspected result = INSPECTION_REFUSED;
    pid_t child = -1;

    journey->computer = computer;
    journey->position.mark = *stop;
    if (!timeline_job(stop, process_choose))
        return INSPECTION_FAILED;
    if (journey->process == 0)
        return INSPECTION_REFUSED;
    void (*const handler)(int) = signal(SIGINT, SIG_IGN);
    const int connection = gdb_start(&child);
    if (connection >= 0) {
        result = descriptor_send(gdb->mailbox[1], connection) && session_serve()
                     ? INSPECTED
                     : INSPECTION_FAILED;
        (void)shutdown(connection, SHUT_RDWR);
        (void)close(connection);
        (void)sim_child_wait(child);
    }
    (void)signal(SIGINT, handler);
    return result;
}
