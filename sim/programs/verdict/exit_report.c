/* This names the end of a command that is not allowed: by its signal and the function that got it,
 * and by the line with which the program has said why. */
#include "sim/programs/verdict/verdict.h"

#include <ctype.h>
#include <errno.h>
#include <signal.h>
#include <sys/wait.h>

#define STATUS_BYTES 48u
#define REFUSED_NS   (500 * OCTO_MS) /* An exit may be due to a refusal this long before it. */
#define ABORT_NS     (100 * OCTO_MS) /* The same holds for a crash and an error. */

/* An exception explains the exit of a check for this long. */
#define TRACE_NS (5 * OCTO_SECOND)

static void status_describe(const struct linux_exit *exit, char how[STATUS_BYTES])
{
    const bool signalled = WIFSIGNALED(exit->status);
    const char *const signal = signalled ? sigabbrev_np(WTERMSIG(exit->status)) : NULL;

    if (signal != NULL)
        (void)snprintf(how, STATUS_BYTES, "dies of SIG%s", signal);
    else
        (void)snprintf(how, STATUS_BYTES, "%s %d",
                       signalled ? "dies of signal" : "exits with status",
                       signalled ? WTERMSIG(exit->status) : WEXITSTATUS(exit->status));
}

/* Returns the line that explains an exit, or NULL. A crash comes unannounced, so an ordinary line
 * before it is a matter of chance. */
static const struct fatal_line *fatal_of(const struct octo_world *world,
                                         const struct linux_exit *exit)
{
    const struct fatal_line *const fatal = &run_of(world)->computers[exit->computer].fatal;

    if (!fatal_line_explains(fatal, world->now))
        return NULL;
    if (exit->crash == NULL)
        return fatal;
    const enum log_level least = exit->crash->signal == SIGABRT ? LEVEL_ERROR : LEVEL_FATAL;
    return fatal->line.level >= least && world->now - fatal->at <= ABORT_NS ? fatal : NULL;
}

void exit_describe(const struct octo_world *world, const struct linux_exit *exit, const char *who,
                   char *text, size_t size)
{
    const struct fatal_line *const fatal = fatal_of(world, exit);
    const char *const line = fatal != NULL && fatal->line.level >= LEVEL_ERROR
                                 ? fatal->line.text
                                 : run_of(world)->computers[exit->computer].last_line;
    char how[STATUS_BYTES];

    status_describe(exit, how);
    (void)snprintf(text, size, "%s %s%s%s", who, how, *line != '\0' ? ": " : "", line);
}

/* ---- What the model lacks -------------------------------------------------------------------- */

static bool has_words(const char *line, const char *words)
{
    for (const char *at = line; words != NULL && (at = strcasestr(at, words)) != NULL; at++) {
        if ((at == line || !isalnum((unsigned char)at[-1])) &&
            !isalnum((unsigned char)at[strlen(words)]))
            return true;
    }
    return false;
}

/* A library's name for a call may differ in its last part, as with io_uring_queue_init. */
static bool names_call(const char *line, const char *call)
{
    const char *const last = strrchr(call, '_');
    char family[32];

    if (last == NULL || last == strchr(call, '_') || !islower((unsigned char)call[0]))
        return has_words(line, call);
    (void)snprintf(family, sizeof family, "%.*s", (int)(last - call), call);
    return has_words(line, family);
}

/* Most programs are refused something, and do without it. So the fatal line must name the call.
 * In a first start, it may also give the call's error, or the program may end at once in silence.
 */
static bool is_to_blame(const struct octo_world *world, const struct linux_exit *exit,
                        const struct linux_lack *lack, bool first_start)
{
    const struct fatal_line *const fatal = &run_of(world)->computers[exit->computer].fatal;
    const bool speaks = fatal_line_explains(fatal, world->now);
    const bool grave = speaks && fatal->line.level >= LEVEL_ERROR;
    const bool recent = world->now - lack->at <= REFUSED_NS;
    const bool common = lack->error == EINVAL || lack->error == EPERM || lack->error == EACCES;
    const char *const line = fatal->line.text;

    if (!speaks || fatal->at < lack->at)
        return first_start && recent && lack->just_now && !grave;
    if (fatal->line.level <= LEVEL_WARNING && !(first_start && fatal->is_last))
        return false;
    if (names_call(line, lack->name))
        return grave || recent;
    return first_start && recent && lack->error != 0 && (lack->just_now || !common) &&
           (has_words(line, strerrordesc_np(lack->error)) ||
            has_words(line, strerrorname_np(lack->error)));
}

static bool lack_find(const struct octo_world *world, const struct linux_exit *exit, bool check,
                      struct linux_lack *lack)
{
    const bool restarted =
        exit->computer <= LINUX_CLIENT && world->hosts[exit->computer].incarnation > 1;

    if (WIFSIGNALED(exit->status) && WTERMSIG(exit->status) != SIGABRT)
        return false;
    for (uint32_t age = 0; linux_lacked(run_of(world)->model, exit->computer, age, lack); age++) {
        if (is_to_blame(world, exit, lack, !restarted && !check))
            return true;
    }
    return false;
}

/* ---- Reports --------------------------------------------------------------------------------- */

/* Returns whether it has named a function. */
static bool site_explain(const struct linux_exit *exit, FILE *out)
{
    if (exit->crash == NULL)
        return false;
    if (exit->crash->signal != WTERMSIG(exit->status))
        fprintf(out, " on SIG%s", sigabbrev_np(exit->crash->signal));
    if (exit->crash->site[0] != '\0')
        fprintf(out, " at <%s>", exit->crash->site);
    return exit->crash->site[0] != '\0';
}

static void name_explain(const struct fatal_line *fatal, FILE *out)
{
    char name[FATAL_NAME_BYTES];

    if (fatal == NULL)
        return;
    fatal_line_name(fatal, name);
    fprintf(out, SAY_SIGNATURE(" after %s"), name);
}

/* Cargo's folder differs between users, so a signature leaves it out. */
static void trace_explain(const char *text, const char *last_line, FILE *out)
{
    const bool is_rust =
        strstr(text, "panicked at ") == text && strstr(last_line, "note: ") == last_line;

    for (const char *at = text; is_rust && (at = strchr(at, ' ')) != NULL;) {
        const size_t size = cargo_folder_size(++at);
        if (size > 0) {
            fprintf(out, ": %.*s" SAY_NOTE("%.*s") "%s", (int)(at - text), text, (int)size, at,
                    at + size);
            return;
        }
    }
    fprintf(out, ": %s", text);
}

/* A check says why it fails in its last line, unless that belongs to a stack trace, or it crashes.
 * This and crash_explain return the line whose name ends the signature, or NULL. */
static const struct fatal_line *check_explain(const struct octo_world *world,
                                              const struct linux_exit *exit, FILE *out)
{
    const struct computer_state *const state = &run_of(world)->computers[exit->computer];
    const struct exception *const exception = &state->fatal.exception;

    if (exception->in_trace && world->now <= exception->at + TRACE_NS) {
        trace_explain(exception->text, state->last_line, out);
        return NULL;
    }
    const struct fatal_line *const fatal = fatal_of(world, exit);
    const bool has_site = site_explain(exit, out);
    if (has_site) {
        name_explain(fatal, out);
        fputs(SAY_SIGNATURE_ENDS, out);
    }
    if (state->last_line[0] != '\0')
        fprintf(out, SAY_NOTE("; its last line") ": %s", state->last_line);
    return has_site ? fatal : NULL;
}

static const struct fatal_line *crash_explain(const struct octo_world *world,
                                              const struct linux_exit *exit, FILE *out)
{
    const struct computer_state *const state = &run_of(world)->computers[exit->computer];
    const struct fatal_line *const fatal = fatal_of(world, exit);

    if (!site_explain(exit, out) && fatal == NULL)
        fputs(SAY_SIGNATURE(" without a message"), out);
    if (fatal != NULL) {
        name_explain(fatal, out);
        if (!fatal->is_last ||
            strstr(state->last_line, fatal->line.text + fatal->line.message) == NULL)
            fprintf(out, SAY_NOTE(" after %.200s"), fatal->line.text);
    }
    if (state->last_line[0] != '\0')
        fprintf(out, "; its last line: %s", state->last_line);
    return fatal;
}

static void crash_keep(struct octo_world *world, const struct linux_crash *crash)
{
    const bool kept = crash->core[0] != '\0' && crash->core_error == 0;

    inspection_fail(world, crash->core, crash->core_error);
    evidence_set(world, kept ? "%s  core      %s\n" : "%s", crash->stack, crash->core);
}

static const char *check_text(const struct programs_run *run, uint32_t computer)
{
    return computer <= LINUX_CLIENT ? programs_text(run->programs, computer, PROGRAMS_CHECK_NODE)
                                    : run->programs->texts[PROGRAMS_CHECK];
}

void exit_break(struct octo_world *world, const struct linux_exit *exit,
                enum octo_property property, const char *who)
{
    struct programs_run *const run = run_of(world);
    const struct computer_state *const state = &run->computers[exit->computer];
    const char *const name = linux_name(run->model, exit->computer);
    const bool check = property == OCTO_PROPERTY_ALWAYS;
    char how[STATUS_BYTES], why[VERDICT_REPORT_BYTES] = "";
    struct linux_lack lack;

    run->clues->culprit = world->over ? run->clues->culprit : exit->computer;
    status_describe(exit, how);
    output_trace(world, exit->computer, "exit", "%s %s", who, how);
    output_trace(world, exit->computer, "cites", "output");
    if (exit->crash != NULL)
        crash_keep(world, exit->crash);
    if (lack_find(world, exit, check, &lack)) {
        const bool speaks = fatal_line_explains(&state->fatal, world->now);
        (void)snprintf(why, sizeof why, "%s on %s %s after it %s what is not simulated: %s%s%s",
                       who, name, how, lack.error != 0 ? "was refused" : "did not find", lack.name,
                       speaks ? "; it reports " : "", speaks ? state->fatal.line.text : "");
        world->engine->checks->undecided(world, why);
        return;
    }
    if (check && !world->over && programs_errexit(run->programs, check_text(run, exit->computer)))
        demand_note(world, DEMAND_ERREXIT);
    FILE *const out = fmemopen(why, sizeof why - 1, "w");
    octo_assert(out != NULL);
    const struct fatal_line *const named =
        (check ? check_explain : crash_explain)(world, exit, out);
    if (state->last_line[0] == '\0')
        fputs("; it has printed nothing", out);
    (void)fclose(out);
    if (run->judgement->stall[0] != '\0' && exit->computer == FIRST_CLIENT) {
        world_break(world, OCTO_PROPERTY_LIVENESS, "%s; %s %s%s", run->judgement->stall, who, how,
                    why);
        return;
    }
    const bool is_first = run->judgement->verdict.property == OCTO_PROPERTY_NONE;
    world_break(world, property, "%s on %s %s%s", who, name, how, why);
    if (is_first && named != NULL && run->judgement->verdict.property == property) {
        char description[FATAL_DESCRIPTION_BYTES];
        fatal_line_describe(named, description);
        verdict_describe(&run->judgement->verdict, description);
    }
}
