/* This keeps where the programs of a stuck run wait, for its report and its trace. */
#include "sim/programs/verdict/verdict.h"

#include <inttypes.h>
#include <stdlib.h>

#define HEADING    "  stacks    "
#define TAIL_BYTES 96u

/* A client that hangs is replaced at once, so a stop has to come just before. */
static void stacks_read(const struct octo_world *world, const bool computers[LINUX_COMPUTERS],
                        char text[STACKS_BYTES])
{
    const uint64_t ms = world->now / (uint64_t)OCTO_MS;
    const size_t start = (size_t)snprintf(
        text, STACKS_BYTES, HEADING "where the programs wait at %" PRIu64 " ms, innermost first\n",
        ms);
    const uint64_t hidden = linux_stacks(run_of(world)->model, computers, text + start,
                                         STACKS_BYTES - start - TAIL_BYTES);

    if (text[start] == '\0')
        text[0] = '\0';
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

    return judgement->verdict.property == OCTO_PROPERTY_LIVENESS ||
                   judgement->verdict.property == OCTO_PROPERTY_AVAILABILITY ||
                   judgement->verdict.undecided
               ? judgement->stacks
               : "";
}

void stacks_end(const struct octo_world *world)
{
    for (const char *line = stacks_text(world), *end; (end = strchr(line, '\n')) != NULL;
         line = end + 1) {
        const size_t indent = strspn(line, " ");
        const char *const words = line + (indent == 2 ? strlen(HEADING) : indent);
        text_request(world, 0,
                     indent == 2   ? "stacks"
                     : indent == 4 ? "stack"
                                   : "frame",
                     "%.*s", (int)(end - words), words);
    }
    for (uint32_t i = 0; i < LINUX_COMPUTERS; i++) {
        free(run_of(world)->judgement->kept_stacks[i]);
        run_of(world)->judgement->kept_stacks[i] = NULL;
    }
}
