/* This keeps the last errors of a stuck run's nodes and where its programs wait, for its report and
 * its trace. */
#include "sim/base/texts.h"
#include "sim/programs/verdict/verdict.h"

#include <inttypes.h>
#include <stdlib.h>

#define HEADING      "  stacks    "
#define LOG_HEADING  "  log       "
#define TAIL_BYTES   96u
#define ERRORS_SHOWN 3u

/* Writes the last errors of these nodes, the gravest first, and returns their size. */
static size_t errors_write(const struct octo_world *world, const bool computers[LINUX_COMPUTERS],
                           char text[STACKS_BYTES])
{
    static const char *const nouns[] = {[ERROR_OF_CONNECTION] = "error of a connection",
                                        [ERROR_WARNING] = "warning",
                                        [ERROR_PROPER] = "error"};
    const struct programs_run *const run = run_of(world);
    char name[SERVICE_HOST_BYTES];
    size_t size = 0, count = 0;

    for (enum error_rank rank = ERROR_PROPER; rank > ERROR_NONE; rank--) {
        for (octo_node_id id = 1; id <= world->options.node_count && count < ERRORS_SHOWN; id++) {
            const struct logged_error *const error = last_error_of(&run->clues->errors[id]);
            if (!computers[id] || error->rank != rank || error->at < run->computers[id].started)
                continue;
            size += (size_t)snprintf(
                text + size, STACKS_BYTES - size,
                LOG_HEADING "%s's last %s, at %" PRIu64 " ms%s%s: %s%s%s\n",
                computer_name(run, id, name), nouns[rank], error->at / (uint64_t)OCTO_MS,
                error->frame[0] != '\0' ? ", in " : "", error->frame, error->message,
                error->message[0] != '\0' && error->exception[0] != '\0' ? ": " : "",
                error->exception);
            count++;
        }
    }
    text[size] = '\0';
    verdict_text_clean(text);
    return strlen(text);
}

/* A client that hangs is replaced at once, so a stop has to come just before. */
static void stacks_read(const struct octo_world *world, const bool computers[LINUX_COMPUTERS],
                        char text[STACKS_BYTES])
{
    const uint64_t ms = world->now / (uint64_t)OCTO_MS;
    const size_t heading = errors_write(world, computers, text);
    const size_t start = heading + (size_t)snprintf(text + heading, STACKS_BYTES - heading,
                                                    HEADING "where the programs wait at %" PRIu64
                                                            " ms, innermost first\n",
                                                    ms);
    const uint64_t hidden = linux_stacks(run_of(world)->model, computers, text + start,
                                         STACKS_BYTES - start - TAIL_BYTES);

    if (text[start] == '\0')
        text[heading] = '\0';
    else if (hidden > 0)
        (void)snprintf(text + strlen(text), TAIL_BYTES,
                       "    and %" PRIu64 " more; --until %" PRIu64 "ms --stacks prints all\n",
                       hidden, ms - (ms > 0));
}

void stacks_look(const struct octo_world *world, uint32_t computer)
{
    bool computers[LINUX_COMPUTERS] = {false};

    computers[computer] = true;
    stacks_read(world, computers, run_of(world)->judgement->stacks);
}

/* If some nodes serve, the clients work, and the others are the suspects. */
void stacks_look_for_stall(const struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    const uint32_t served = run->census->after;
    const uint32_t silent = programs_serving(&world->options) & roles_in_service(world) & ~served;
    bool computers[LINUX_COMPUTERS] = {false};

    for (uint32_t i = 1; i <= LINUX_ACTION; i++)
        computers[i] = served == 0 || silent == 0 || (i <= LINUX_CLIENT && (silent >> i & 1) != 0);
    stacks_read(world, computers, run->judgement->stacks);
}

/* A sound node may wait for a faulty one, and a client for either. */
void stacks_look_at_all(const struct octo_world *world)
{
    bool computers[LINUX_COMPUTERS] = {false};

    for (uint32_t i = 1; i <= LINUX_ACTION; i++)
        computers[i] = true;
    stacks_read(world, computers, run_of(world)->judgement->stacks);
}

/* The summary of a search shows only the warning, so that has the first frame of a node. */
void stacks_warn(struct octo_world *world, uint32_t nodes)
{
    struct programs_run *const run = run_of(world);
    bool computers[LINUX_COMPUTERS] = {false};
    char owner[LINUX_HOST_BYTES + 8], name[OBSERVATION_NAME_BYTES];

    if (nodes == 0)
        return;
    for (uint32_t rest = nodes; rest != 0; rest &= rest - 1)
        computers[nodes_nth(rest, 0)] = true;
    stacks_read(world, computers, run->judgement->warned_stacks);
    const char *const all = strstr(run->judgement->warned_stacks, HEADING);
    for (uint32_t rest = nodes; rest != 0; rest &= rest - 1) {
        const char *const host = linux_name(run->model, nodes_nth(rest, 0));
        (void)snprintf(owner, sizeof owner, " on %s ", host);
        const char *const stack = all != NULL ? strstr(all, owner) : NULL;
        const char *const next = stack != NULL ? strchr(stack, '\n') : NULL;
        const char *const frame = next != NULL && strspn(next + 1, " ") == 6 ? next + 7 : "";
        (void)snprintf(name, sizeof name, "%s%s%.*s", host, *frame != '\0' ? " in " : "",
                       (int)strcspn(frame, "\n"), frame);
        observations_add(&run->reached, OBSERVED_HUNG_NODE, name_clean(name), 1);
    }
}

void stacks_exercise(const struct octo_world *world)
{
    bool computers[LINUX_COMPUTERS];
    char text[STACKS_BYTES];

    if (getenv("OCTO_STACKS_ALWAYS") == NULL)
        return;
    memset(computers, true, sizeof computers);
    stacks_read(world, computers, text);
}

void stacks_keep(const struct octo_world *world, uint32_t computer)
{
    char **const kept = &run_of(world)->judgement->kept_stacks[computer];
    bool computers[LINUX_COMPUTERS] = {false};

    if (*kept != NULL)
        return;
    *kept = malloc(STACKS_BYTES);
    octo_assert(*kept != NULL);
    computers[computer] = true;
    stacks_read(world, computers, *kept);
}

void stacks_recall(const struct octo_world *world, uint32_t computer)
{
    struct judgement *const judgement = run_of(world)->judgement;
    const char *const kept = judgement->kept_stacks[computer];

    (void)snprintf(judgement->stacks, STACKS_BYTES, "%s", kept != NULL ? kept : "");
}

void stacks_drop(const struct octo_world *world)
{
    run_of(world)->judgement->stacks[0] = '\0';
}

const char *stacks_text(const struct octo_world *world)
{
    const struct judgement *const judgement = run_of(world)->judgement;

    if (judgement->verdict.property == OCTO_PROPERTY_LIVENESS ||
        judgement->verdict.property == OCTO_PROPERTY_AVAILABILITY || judgement->verdict.undecided)
        return judgement->stacks;
    return judgement->verdict.property == OCTO_PROPERTY_NONE ? judgement->warned_stacks : "";
}

void stacks_end(const struct octo_world *world)
{
    for (const char *line = stacks_text(world), *end; (end = strchr(line, '\n')) != NULL;
         line = end + 1) {
        const size_t indent = strspn(line, " ");
        const char *const words = line + (indent == 2 ? strlen(HEADING) : indent);
        text_request(world, 0,
                     begins_with(line, LOG_HEADING) ? "stuck"
                     : indent == 2                  ? "stacks"
                     : indent == 4                  ? "stack"
                                                    : "frame",
                     "%.*s", (int)(end - words), words);
    }
    for (uint32_t i = 0; i < LINUX_COMPUTERS; i++) {
        free(run_of(world)->judgement->kept_stacks[i]);
        run_of(world)->judgement->kept_stacks[i] = NULL;
    }
}
