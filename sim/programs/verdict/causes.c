/* A test that has never worked is no finding. This turns the clues of such a run into its cause and
 * a remedy. Programs try much in vain without harm, so a file or a name counts only if the command
 * that wanted it has ended. */
#include "common/text/text.h"
#include "sim/programs/verdict/verdict.h"
#include "sim/scenario/date.h"

#include <ctype.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define RECENT_NS       OCTO_SECOND /* An exit may be due to an error this long before it. */
#define LISTENERS_SHOWN 4u
#define NOT_EXECUTABLE  126 /* These are statuses of the shell. */
#define NOT_FOUND       127
#define ANSWER_FORM     "one line of JSON whose \"type\" is \"ok\", \"fail\" or \"info\""

struct sentence {
    char text[OCTO_WHY_BYTES];
};

/* One computer that may be to blame. */
struct suspect {
    const struct octo_world *world;
    uint32_t computer;
    char name[SERVICE_HOST_BYTES];
    const struct clue *exit; /* its latest, or NULL */
    bool is_last_resort;     /* No other cause applies to any computer. */
    struct sentence cause, remedy;
};

/* Appends, and is true. */
#define say(sentence, ...) octo_append((sentence)->text, OCTO_WHY_BYTES, __VA_ARGS__)

static const struct clue *latest(const struct suspect *suspect, uint32_t kind)
{
    return clues_next(suspect->world, kind, suspect->computer, NULL);
}

static bool precedes_exit(const struct suspect *suspect, const struct clue *clue)
{
    return suspect->exit != NULL && clue->command == suspect->exit->command;
}

static bool is_just_before_exit(const struct suspect *suspect, const struct clue *clue)
{
    return precedes_exit(suspect, clue) && clue->at + RECENT_NS >= suspect->exit->at;
}

static bool exits_with(const struct suspect *suspect, int status)
{
    return suspect->exit != NULL && WIFEXITED(suspect->exit->status) &&
           WEXITSTATUS(suspect->exit->status) == status;
}

/* ---- The network ----------------------------------------------------------------------------- */

/* A client that has reached nobody has a reason. A server may do without a peer. */
static bool depends_on(const struct suspect *suspect, const struct clue *clue)
{
    if (suspect->computer > LINUX_CLIENT)
        return suspect->is_last_resort || latest(suspect, CLUE_CONNECTS) == NULL;
    return is_just_before_exit(suspect, clue);
}

static bool has_connected(const struct suspect *suspect, const struct clue *dial)
{
    FOR_CLUES (clue, suspect->world, CLUE_CONNECTS, suspect->computer) {
        if (clue->port == dial->port && clue->owner == dial->owner)
            return true;
    }
    return false;
}

/* The node 0 and the port 0 stand for any. */
static const struct clue *listener_find(const struct octo_world *world, uint32_t id, uint16_t port)
{
    const struct clue *found = NULL;

    FOR_CLUES (clue, world, CLUE_LISTENS, id) {
        if (clue->computer <= LINUX_CLIENT && (port == 0 || clue->port == port) &&
            (found == NULL || !clue->is_loopback))
            found = clue;
    }
    return found;
}

static void listeners_say(struct suspect *suspect, uint32_t id)
{
    char name[SERVICE_HOST_BYTES];
    uint32_t count = 0;

    FOR_CLUES (clue, suspect->world, CLUE_LISTENS, id) {
        if (count++ < LISTENERS_SHOWN)
            say(&suspect->cause, "%s %s listens on %s", count > 1 ? "," : ";",
                computer_name(run_of(suspect->world), clue->computer, name), clue->text);
    }
    say(&suspect->cause, "%s", count > LISTENERS_SHOWN ? ", and so on" : "");
}

/* Returns false if the address may be right. */
static bool dial_explain(struct suspect *suspect, const struct clue *dial)
{
    const struct octo_world *const world = suspect->world;
    const bool to_node = dial->owner != 0 && dial->owner <= LINUX_CLIENT;
    const bool to_peer = to_node && dial->owner != suspect->computer;
    const uint32_t id = to_node ? dial->owner : 0;
    const struct clue *const own = to_node ? listener_find(world, id, dial->port) : NULL;
    const struct clue *const other = to_peer ? NULL : listener_find(world, 0, dial->port);
    const char *const wait = dial->command == PROGRAMS_INVOKE || dial->command == PROGRAMS_READY
                                 ? ""
                                 : "; if the server is not up yet, try again or wait for it";
    char name[SERVICE_HOST_BYTES];

    if (own != NULL)
        return !own->is_any && own->is_loopback != dial->is_loopback &&
               say(&suspect->cause, "; %s listens only on %s",
                   computer_name(run_of(world), id, name), own->text) &&
               say(&suspect->remedy, "let the server listen on 0.0.0.0");
    if (other != NULL) {
        say(&suspect->cause, "; %s listens on that port",
            computer_name(run_of(world), other->computer, name));
        return say(&suspect->remedy,
                   "use the host name %s%s: each node and client is a computer "
                   "of its own",
                   name, other->is_loopback ? ", and let the server listen on 0.0.0.0" : "");
    }
    if (listener_find(world, to_peer ? id : 0, 0) != NULL) {
        listeners_say(suspect, to_peer ? id : 0);
        return say(&suspect->remedy, "use %s on which it listens%s",
                   to_peer ? "a port" : "the name of a node, and a port", wait);
    }
    return suspect->is_last_resort &&
           say(&suspect->cause, "; %s no TCP port",
               to_peer ? "that node listens on" : "the nodes listen on") &&
           say(&suspect->remedy, "let 'node' listen on 0.0.0.0:%u%s", dial->port, wait);
}

static bool connection_blame(struct suspect *suspect)
{
    FOR_CLUES (dial, suspect->world, CLUE_DIALS, suspect->computer) {
        suspect->cause.text[0] = '\0';
        if (has_connected(suspect, dial) || !depends_on(suspect, dial))
            continue;
        say(&suspect->cause, "%s asked %s ", suspect->name, dial->text);
        if (dial->count > 1)
            say(&suspect->cause, "%u times ", dial->count);
        say(&suspect->cause, "in vain");
        if (dial_explain(suspect, dial))
            return true;
    }
    return false;
}

static bool name_blame(struct suspect *suspect)
{
    const struct clue *const clue = latest(suspect, CLUE_NO_NAME);
    char name[SERVICE_HOST_BYTES];

    if (clue == NULL || !depends_on(suspect, clue))
        return false;
    say(&suspect->cause, "%s looked up the host name '%s', which does not exist", suspect->name,
        clue->text);
    say(&suspect->remedy, "use the name of a node:");
    for (octo_node_id id = 1; id <= suspect->world->options.node_count; id++)
        say(&suspect->remedy, "%s %s", id > 1 ? "," : "",
            computer_name(run_of(suspect->world), id, name));
    return say(&suspect->remedy, "; no other network is reachable");
}

static bool bind_blame(struct suspect *suspect)
{
    const struct clue *const clue = latest(suspect, CLUE_FOREIGN_ADDRESS);

    return clue != NULL && is_just_before_exit(suspect, clue) &&
           say(&suspect->cause, "%s could not bind %s, which is not its address", suspect->name,
               clue->text) &&
           say(&suspect->remedy, "listen on 0.0.0.0 or $OCTO_ADDRESS");
}

/* ---- Files and programs ---------------------------------------------------------------------- */

static bool is_beside_scenario(const struct suspect *suspect, const char *name, char path[PATH_MAX])
{
    const char *const folder = run_of(suspect->world)->programs->folder;

    return folder != NULL && snprintf(path, PATH_MAX, "%s/%s", folder, name) < PATH_MAX &&
           access(path, F_OK) == 0;
}

static bool file_blame(struct suspect *suspect)
{
    char path[PATH_MAX], folder[PATH_MAX];

    FOR_CLUES (clue, suspect->world, CLUE_MISSES, suspect->computer) {
        if (!precedes_exit(suspect, clue) || !is_beside_scenario(suspect, clue->text, path))
            continue;
        say(&suspect->cause, "%s did not find '%s': ", suspect->name, clue->text);
        char *const name = strrchr(path, '/');
        *name = '\0'; /* The file itself may be a link, as in a virtual environment. */
        if (strncmp(clue->text, "../", 3) == 0 && realpath(path, folder) != NULL)
            return say(&suspect->cause, "'..' does not lead out of the scenario's folder") &&
                   say(&suspect->remedy, "write %s/%s, or move it into that folder", folder,
                       name + 1);
        return say(&suspect->cause, "its working directory is not the scenario's folder") &&
               say(&suspect->remedy, "write $OCTO_FILES/%s", clue->text);
    }
    return false;
}

/* The programs of an image or of another root are not meant to be the caller's. */
static bool uses_host(const struct suspect *suspect)
{
    const octo_node_id id = suspect->computer <= LINUX_CLIENT ? suspect->computer : 0;

    return programs_root(run_of(suspect->world)->programs, id) == NULL &&
           service_of(suspect->world, id)->image == NULL;
}

/* Writes the path that the caller's shell would run. A virtual environment consists of links, so
 * only those of the folder are resolved. */
static bool callers_program(const char *name, char path[PATH_MAX])
{
    struct stat status;
    char given[PATH_MAX], folder[PATH_MAX];

    for (const char *at = getenv("PATH"); at != NULL && *(at += strspn(at, ":")) != '\0';) {
        const size_t size = strcspn(at, ":");
        (void)snprintf(given, sizeof given, "%.*s", (int)size, at);
        at += size;
        if (realpath(given, folder) != NULL &&
            snprintf(path, PATH_MAX, "%s/%s", folder, name) < PATH_MAX &&
            stat(path, &status) == 0 && S_ISREG(status.st_mode) && access(path, X_OK) == 0)
            return true;
    }
    return false;
}

static bool program_blame(struct suspect *suspect)
{
    const struct clue *const clue = latest(suspect, CLUE_NO_PROGRAM);
    char path[PATH_MAX];

    if (exits_with(suspect, NOT_EXECUTABLE))
        return say(&suspect->cause, "the shell on %s could not execute a file", suspect->name) &&
               say(&suspect->remedy, "make it executable with chmod +x, or name its interpreter");
    if (clue == NULL || !precedes_exit(suspect, clue) || !uses_host(suspect) ||
        (!exits_with(suspect, NOT_FOUND) && strstr(suspect->exit->text, clue->text) == NULL))
        return false;
    say(&suspect->cause, "%s did not find the program '%s'", suspect->name, clue->text);
    if (is_beside_scenario(suspect, clue->text, path))
        return say(&suspect->remedy, "write $OCTO_FILES/%s", clue->text);
    if (callers_program(clue->text, path))
        return say(&suspect->cause, ": your PATH is not passed on") &&
               say(&suspect->remedy, "write %s, or copy it beside the scenario", path);
    return say(&suspect->remedy, "install it, or write its absolute path");
}

/* The scenario may also name the program by that path. */
static bool is_searched(const struct suspect *suspect, const char *path)
{
    const char *command;

    for (uint32_t at = 0;
         (command = programs_command(run_of(suspect->world)->programs, &at)) != NULL;) {
        if (strstr(command, path) != NULL)
            return false;
    }
    return strncmp(path, "/usr/", 5) == 0 || strncmp(path, "/bin/", 5) == 0;
}

static bool version_blame(struct suspect *suspect)
{
    char path[PATH_MAX], given[CLUE_TEXT_BYTES], folder[PATH_MAX];

    if (suspect->exit == NULL || !uses_host(suspect) ||
        (!suspect->is_last_resort && strcasestr(suspect->exit->text, "module") == NULL))
        return false;
    FOR_CLUES (clue, suspect->world, CLUE_EXECUTES, suspect->computer) {
        const char *const name = strrchr(clue->text, '/');
        if (!precedes_exit(suspect, clue) || !is_searched(suspect, clue->text) ||
            !callers_program(name + 1, path))
            continue;
        (void)snprintf(given, sizeof given, "%.*s", (int)(name - clue->text), clue->text);
        *strrchr(path, '/') = '\0';
        if (realpath(given, folder) != NULL && strcmp(folder, path) != 0)
            return say(&suspect->cause, "%s%s ran %s, whereas your PATH finds %s%s",
                       suspect->is_last_resort ? "the cause is unknown, but " : "", suspect->name,
                       clue->text, path, name) &&
                   say(&suspect->remedy,
                       "if you mean that one, write %s%s: your PATH is not passed on", path, name);
    }
    return false;
}

static bool read_only_blame(struct suspect *suspect)
{
    const struct clue *const clue = latest(suspect, CLUE_READ_ONLY);
    const bool may_contain = suspect->computer <= LINUX_CLIENT &&
                             !service_of(suspect->world, suspect->computer)->container;

    return clue != NULL && is_just_before_exit(suspect, clue) &&
           say(&suspect->cause, "%s could not write '%s', which is read-only", suspect->name,
               clue->text) &&
           say(&suspect->remedy, "write to the working directory%s",
               may_contain && strncmp(clue->text, INPUTS_FILES, strlen(INPUTS_FILES)) != 0
                   ? ", or make the node a role with 'container: on'"
                   : "");
}

/* A complaint names a variable that the caller has, but the programs lack. */
static bool variable_blame(struct suspect *suspect)
{
    const char *const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
    char name[CLUE_TEXT_BYTES], enclosed[CLUE_TEXT_BYTES + 2];

    for (const char *at = suspect->exit != NULL ? suspect->exit->text : ""; *at != '\0';) {
        const size_t size = strspn(at, letters);
        (void)snprintf(name, sizeof name, "%.*s", (int)size, at);
        (void)snprintf(enclosed, sizeof enclosed, " %s ", name);
        at += size + (size == 0);
        if (size >= 3 && !isalpha((unsigned char)*at) && getenv(name) != NULL &&
            strncmp(name, "OCTO_", 5) != 0 &&
            strstr(" PATH HOME USER LOGNAME LC_ALL TERM NO_COLOR PWD HOSTNAME ", enclosed) == NULL)
            return say(&suspect->cause, "%s mentions %s, and your environment is not passed on",
                       suspect->name, name) &&
                   say(&suspect->remedy, "set it in the command, or with --env %s=VALUE", name);
    }
    return false;
}

/* ---- Answers and exits ----------------------------------------------------------------------- */

static bool answer_blame(struct suspect *suspect)
{
    const struct clue *clue;

    if (latest(suspect, CLUE_ANSWERS) != NULL)
        return false;
    if ((clue = latest(suspect, CLUE_ANSWERS_ON_ERRORS)) != NULL)
        return say(&suspect->cause, "%s printed %s on standard error", suspect->name, clue->text) &&
               say(&suspect->remedy, "print answers on standard output");
    if ((clue = latest(suspect, CLUE_PRINTS_NO_ANSWER)) != NULL &&
        (suspect->exit == NULL || exits_with(suspect, 0)))
        return say(&suspect->cause, "%s printed %s, which is no answer", suspect->name,
                   clue->text) &&
               say(&suspect->remedy, "print " ANSWER_FORM);
    return latest(suspect, CLUE_READS_AGAIN) != NULL && suspect->exit == NULL &&
           say(&suspect->cause, "%s read its input again without an answer", suspect->name) &&
           say(&suspect->remedy,
               "answer each line before reading the next, and flush: print " ANSWER_FORM);
}

/* exits.c has a hint for a service. */
static bool end_blame(struct suspect *suspect)
{
    if (!exits_with(suspect, 0) || latest(suspect, CLUE_ANSWERS) != NULL)
        return false;
    if (command_answers(suspect->world, (enum programs_text)suspect->exit->command))
        return say(&suspect->cause, "%s ended without an answer", suspect->name) &&
               say(&suspect->remedy,
                   "read operations from standard input until it ends, and answer each");
    return run_of(suspect->world)->clues->culprit == suspect->computer &&
           !service_of(suspect->world, suspect->computer)->stated &&
           say(&suspect->cause, "the command 'node' on %s ended by itself", suspect->name) &&
           say(&suspect->remedy, "keep the server running in the foreground, and move a "
                                 "command that prepares it to 'setup'");
}

/* ---- The report ------------------------------------------------------------------------------ */

/* Clients come first, since most of what a server tries in vain is harmless. */
static bool cause_find(const struct octo_world *world, bool is_last_resort, struct suspect *suspect)
{
    static bool (*const blames[])(struct suspect *) = {
        connection_blame, name_blame, file_blame,   program_blame,  version_blame,
        read_only_blame,  bind_blame, answer_blame, variable_blame, end_blame};
    const struct programs_run *const run = run_of(world);
    const uint32_t clients = run->client_count;

    for (size_t i = 0; i < sizeof blames / sizeof blames[0]; i++) {
        for (uint32_t at = 0; at < clients + world->options.node_count; at++) {
            const uint32_t computer = at < clients ? FIRST_CLIENT + at : at - clients + 1;
            *suspect = (struct suspect){.world = world,
                                        .computer = computer,
                                        .exit = clues_next(world, CLUE_EXITS, computer, NULL),
                                        .is_last_resort = is_last_resort};
            (void)computer_name(run_of(world), computer, suspect->name);
            if ((run->clues->culprit == 0 || run->clues->culprit == computer) && blames[i](suspect))
                return true;
        }
    }
    return false;
}

/* Without operations, or if a check fails, a run may have found a bug without any success. After a
 * fault, so may any that does not merely lack progress. Those get no line without a cause. */
void start_explain(const struct octo_world *world, FILE *out)
{
    const struct programs_run *const run = run_of(world);
    const enum octo_property property = run->judgement->verdict.property;
    const bool operates = run->kind->has_clients || run->kind->generates_operations;
    const bool stalls = property == OCTO_PROPERTY_LIVENESS || property == OCTO_PROPERTY_NON_VACUOUS;
    const bool faulted = has_had_faults(world);
    const bool is_certain =
        !faulted && (operates || run->phase <= PHASE_STARTING) &&
        (stalls || property == OCTO_PROPERTY_CRASH || run->judgement->verdict.undecided);
    struct suspect suspect;

    if (test_has_started(world) || (faulted && !(operates && stalls)))
        return;
    if (cause_find(world, false, &suspect) || (is_certain && cause_find(world, true, &suspect)))
        fprintf(out, "  cause     %s: %s\n  remedy    %s\n",
                faulted ? "no operation has succeeded" : "the test does not start",
                suspect.cause.text, suspect.remedy.text);
    else if (is_certain)
        fprintf(out,
                "  cause     the test does not start: it fails before any success or fault\n%s",
                run->programs->is_trial
                    ? ""
                    : "  remedy    --try shows each step, and what the programs print\n");
}

static void demands_write(const struct judgement *judgement, FILE *out)
{
    static const char *const notes[DEMAND_COUNT] = {
        [DEMAND_READY_AGAIN] = "if 'ready' can pass only once, write 'ready-again: off'",
        [DEMAND_ERREXIT] =
            "the command ends at its first failing line; 'errexit: off' lets it go on",
        [DEMAND_CHECK_ON_COPY] = "'check-node' had a copy of the files; if 'node' needs its "
                                 "repairs, write 'check-on-copy: off'",
        [DEMAND_STOP] = "'hangs: warn' makes this a warning, and a role's 'stop-timeout' gives it "
                        "more time",
        [DEMAND_END] = "'hangs: warn' makes this a warning",
        [DEMAND_HEALTH] = "if services need not recover, write 'health-recovery: off'",
        [DEMAND_MIN_SERVING] = "'min-serving' sets the number of nodes that have to serve"};

    for (enum demand demand = 0; demand < DEMAND_COUNT; demand++) {
        if ((judgement->demands >> demand & 1) != 0 && !judgement->verdict.undecided)
            fprintf(out, "  note      %s\n", notes[demand]);
    }
}

void notes_write(const struct octo_world *world, FILE *out)
{
    const struct programs_run *const run = run_of(world);
    const enum octo_property property = run->judgement->verdict.property;
    char name[SERVICE_HOST_BYTES];

    demands_write(run->judgement, out);
    if (run->judgement->restarted_at != 0)
        fprintf(out,
                "  note      the nodes had passed the final reads before their last restart, at "
                "%" PRIu64 " ms; 'last-restart: off' leaves that out\n",
                run->judgement->restarted_at / (uint64_t)OCTO_MS);
    if (run->clues->doubts_date != 0) {
        char date[DATE_BYTES];
        date_text(programs_date(run->programs), date);
        fprintf(out,
                "  note      %s says that a certificate or token is not valid at this time; the "
                "simulated date is %s, and %s sets another\n",
                computer_name(run, run->clues->doubts_date, name), date,
                run->kind->reports_tests ? "--date or the key 'date'" : "the key 'date'");
    }
    if (run->clues->hasty_client != 0) {
        fprintf(out,
                "  note      %s answered 'fail', but its connection broke or timed out after the "
                "request was sent; that may need 'info'\n",
                computer_name(run, run->clues->hasty_client, name));
        return;
    }
    if (property != OCTO_PROPERTY_CONSISTENCY && property != OCTO_PROPERTY_LINEARIZABLE &&
        property != OCTO_PROPERTY_ALWAYS)
        return;
    FOR_CLUES (clue, world, CLUE_SYNCS_MEMORY, 0) {
        if (run_of(world)->computers[clue->computer].power_lost_at <= clue->first_at)
            continue;
        fprintf(out,
                "  note      a power loss emptied %s, where %s had synced files; keep data in the "
                "working directory, which is the disk\n",
                clue->text, computer_name(run_of(world), clue->computer, name));
        return;
    }
}
