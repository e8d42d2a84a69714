#include "sim/programs/verdict/verdict.h"
#include "sim/workload/clients.h"

static_assert(LINUX_COMPUTERS <= UINT8_MAX, "a clue has a byte for a computer");

bool test_has_started(const struct octo_world *world)
{
    return world->clients->acked > 0 || run_of(world)->census->asserted;
}

const struct clue *clues_next(const struct octo_world *world, uint32_t kind, uint32_t computer,
                              const struct clue *after)
{
    const struct clue *const kept = run_of(world)->clues->kept[kind], *found = NULL;

    for (const struct clue *clue = kept; clue < kept + CLUES_KEPT; clue++) {
        if (clue->order > (found != NULL ? found->order : 0) &&
            (after == NULL || clue->order < after->order) &&
            (computer == 0 || clue->computer == computer))
            found = clue;
    }
    return found;
}

/* Returns the clue with this text, which may be a new one. */
static struct clue *clue_note(struct octo_world *world, uint32_t kind, uint32_t computer,
                              const char *text)
{
    struct clues *const clues = run_of(world)->clues;
    struct clue fresh = {.first_at = world->now, .computer = (uint8_t)computer};
    struct clue *const kept = clues->kept[kind], *clue = kept, *oldest = kept;

    for (size_t i = 0; i + 1 < sizeof fresh.text && text[i] != '\0'; i++)
        fresh.text[i] = (char)((unsigned char)text[i] < ' ' || text[i] == 0x7f ? '?' : text[i]);
    for (; clue < kept + CLUES_KEPT; clue++) {
        if (clue->computer == computer && strcmp(clue->text, fresh.text) == 0)
            break;
        oldest = clue->order < oldest->order ? clue : oldest;
    }
    if (clue == kept + CLUES_KEPT)
        *(clue = oldest) = fresh;
    clue->order = ++clues->order;
    clue->at = world->now;
    clue->count++;
    clue->command = (uint8_t)run_of(world)->computers[computer].command;
    return clue;
}

/* A program that has made the file itself does not miss it. */
static void miss_forget(struct octo_world *world, const struct linux_clue *told)
{
    struct clue *const kept = run_of(world)->clues->kept[CLUE_MISSES];

    for (struct clue *clue = kept; clue < kept + CLUES_KEPT; clue++) {
        if (clue->computer == told->computer && strcmp(clue->text, told->text) == 0)
            *clue = (struct clue){.order = 0};
    }
}

/* The operations of an adapter on a node count as those of the first client. */
static bool owes_answer(const struct programs_run *run, uint32_t computer)
{
    return run->judgement->deliveries.computers[octo_max_u64(computer, FIRST_CLIENT)].pending > 0;
}

void clues_take(struct octo_world *world, const struct linux_clue *told)
{
    if (told->kind == CLUE_DIALS &&
        run_of(world)->computers[told->computer].command == PROGRAMS_READY)
        run_of(world)->clues->asked_at[told->owner] = world->now;
    if (told->kind != CLUE_SYNCS_MEMORY && told->kind < CLUE_LOSES && test_has_started(world))
        return;
    if (told->kind == CLUE_READS_AGAIN && !owes_answer(run_of(world), told->computer))
        return;
    if (told->kind == CLUE_FINDS) {
        miss_forget(world, told);
        return;
    }
    run_of(world)->clues->delays += told->kind == CLUE_DELAYED;
    struct clue *const clue = clue_note(world, told->kind, told->computer, told->text);
    clue->owner = (uint8_t)told->owner;
    clue->port = told->port;
    clue->is_any = told->is_any;
    clue->is_loopback = told->is_loopback;
}

/* `words` are those of the common libraries for TLS and for tokens. */
void clues_printed(struct octo_world *world, uint32_t computer, const char *text)
{
    static const char *const words[] = {
        "not yet valid",           "not valid yet",     "NotYetValid",      "NotValidYet",
        "NOT_YET_VALID",           "not yet activated", "CERT_HAS_EXPIRED", "used before issued",
        "certificate has expired", "CertificateExpired"};
    struct clues *const clues = run_of(world)->clues;

    for (size_t i = 0; clues->doubts_date == 0 && i < sizeof words / sizeof words[0]; i++)
        clues->doubts_date = strstr(text, words[i]) != NULL ? computer : 0;
    if (computer > LINUX_CLIENT || text[0] == '\0')
        return;
    /* Programs warn of their settings at every start. */
    const octo_time_ns started = run_of(world)->computers[computer].started;
    last_error_forget(&clues->errors[computer], started);
    last_error_follow(&clues->errors[computer], text, world->now,
                      world->now >= started + OCTO_SECOND);
}

void clues_line(struct octo_world *world, uint32_t computer, const char *text, bool errors,
                bool is_answer)
{
    struct answer answer = {.numbers = NULL};

    if (test_has_started(world))
        return;
    if (is_answer)
        (void)clue_note(world, CLUE_ANSWERS, computer, "");
    else if (!errors && text[0] == '{')
        (void)clue_note(world, CLUE_PRINTS_NO_ANSWER, computer, text);
    else if (errors && answer_read(NULL, text, strlen(text), &answer) == ANSWER_MALFORMED)
        (void)clue_note(world, CLUE_ANSWERS_ON_ERRORS, computer, text);
    answer_free(&answer);
}

/* Only a command that gets operations, or `node`, is not meant to end with status 0. */
void clues_exited(struct octo_world *world, const struct linux_exit *exit)
{
    const enum programs_text command = run_of(world)->computers[exit->computer].command;
    const bool stays = command == PROGRAMS_NODE || command == PROGRAMS_INVOKE;
    char text[CLUE_TEXT_BYTES];

    if (test_has_started(world) || !exit->first || (exit->status == 0 && !(stays && exit->last)))
        return;
    exit_describe(world, exit, "", text, sizeof text);
    clue_note(world, CLUE_EXITS, exit->computer, text)->status = exit->status;
}

void clues_fault(struct octo_world *world, enum octo_fault kind, uint32_t actor)
{
    if (actor != 0 && actor <= world->options.node_count)
        run_of(world)->clues->hit[kind] |= 1u << actor;
}

void clues_length(struct octo_world *world, enum octo_sim_action action, octo_node_id node,
                  octo_time_ns length_ns)
{
    struct clues *const clues = run_of(world)->clues;

    if (length_ns <= clues->longest_ns)
        return;
    clues->longest_ns = length_ns;
    clues->longest_at = world->now;
    clues->longest_action = action;
    clues->longest_node = node;
}
