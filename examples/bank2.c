/* Version 2 of the bank can freeze an account, which then makes no payments. docs/tutorial.md shows
 * how to test the upgrade from version 1, and how to roll it out.
 *
 *     cc -O2 bank2.c $(pkg-config --cflags --libs octo-sim octo) -o bank2
 *     ./bank2 --seeds 1..100                  # simulate clusters that are upgraded
 *     ./bank2 1                               # run node 1 on the data of ./bank 1
 *
 * The new command FREEZE freezes the account `from` if `amount` is not 0, and otherwise thaws it.
 * Its result is 1, or 0 while version 1 is in force.
 *
 * Set BANK_BUG to 4, 5 or 6 in the environment to enable one of three typical upgrade mistakes.
 */
#define BANK_VERSION_2
#include "bank.c" /* NOLINT(bugprone-suspicious-include): version 1 stays as it was released */

enum { FREEZE = 4 };

/* Applies a valid FREEZE to a set of accounts. Returns false for any other command. */
static bool freeze(const uint8_t *bytes, uint32_t size, uint64_t *frozen)
{
    if (size != COMMAND_BYTES || bytes[0] != FREEZE || bytes[1] >= ACCOUNTS)
        return false;
    *frozen &= ~(1u << bytes[1]);
    *frozen |= (uint64_t)(octo_get_u32(bytes + 3) != 0) << bytes[1];
    return true;
}

static bool pays_from(const uint8_t *bytes, uint32_t size, uint64_t accounts)
{
    struct command command;

    return command_read(bytes, size, &command) && command.op == PAY &&
           (accounts >> command.from & 1) != 0;
}

static void result_write(uint64_t answer, struct octo_buffer *result)
{
    octo_put_u64(result->bytes, answer);
    result->size = 8;
}

/* ---- State machine --------------------------------------------------------------------------- */

/* The state begins with that of version 1, so that the functions of version 1 work on it. */
struct bank2 {
    struct bank bank;
    uint64_t frozen; /* bit n stands for account n */
};

static enum octo_err bank2_init(struct octo_machine_context *context)
{
    struct bank2 *state = octo_alloc(context->allocator, sizeof *state);

    if (state == NULL)
        return OCTO_ERR_FULL;
    *state = (struct bank2){.frozen = 0};
    for (uint32_t i = 0; i < ACCOUNTS; i++)
        state->bank.accounts[i].money = MONEY;
    context->state = state;
    return OCTO_ERR_OK;
}

static void bank2_apply(struct octo_machine_context *context, const uint8_t *bytes, uint32_t size,
                        struct octo_buffer *result)
{
    struct bank2 *state = context->state;
    const bool can_freeze = context->version >= 2 || bug == 4; /* bug 4: does not wait */

    if (can_freeze && freeze(bytes, size, &state->frozen))
        result_write(1, result);
    else if (pays_from(bytes, size, state->frozen))
        result_write(0, result);
    else
        bank_apply(context, bytes, size, result);
}

/* Snapshots and digests of version 1 do not have the new field. */
static uint32_t state_bytes(uint32_t version)
{
    return version >= 2 ? sizeof(struct bank2) : sizeof(struct bank);
}

static bool bank2_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                           struct octo_buffer *out)
{
    const struct bank2 *state = context->state;

    out->size = 0;
    if (out->capacity < sizeof *state || !bank_snapshot(context, cursor, out))
        return false;
    octo_put_u64(out->bytes + out->size, state->frozen);
    out->size = state_bytes(bug == 5 ? 2 : context->version); /* bug 5: always the new format */
    return true;
}

static enum octo_err bank2_restore(struct octo_machine_context *context, const uint8_t *bytes,
                                   uint32_t size, bool last)
{
    struct bank2 *state = context->state;

    if (size == 0)
        return OCTO_ERR_OK;
    if (size != state_bytes(bug == 6 ? 2 : context->version)) /* bug 6: forgets old snapshots */
        return OCTO_ERR_MALFORMED;
    if (size == sizeof *state)
        state->frozen = octo_get_u64(bytes + sizeof state->bank);
    return bank_restore(context, bytes, sizeof state->bank, last);
}

static uint64_t bank2_digest(const struct octo_machine_context *context)
{
    return octo_hash(context->state, state_bytes(context->version), 0);
}

static void bank2_sample(const struct octo_workload *workload, uint64_t random, uint64_t choice,
                         struct octo_buffer *out)
{
    bank_sample(workload, random, choice, out);
    if (choice / 16 % 16 == 0)
        command_write(&(struct command){.op = FREEZE,
                                        .from = (uint8_t)(random % ACCOUNTS),
                                        .amount = choice / 256 % 3 == 0},
                      out);
}

static const struct octo_machine bank2 = {
    .name = "bank",
    .version = 2,
    .version_oldest = 1,
    .init = bank2_init,
    .apply = bank2_apply,
    .query = bank_query,
    .reads = bank_reads,
    .snapshot = bank2_snapshot,
    .restore = bank2_restore,
    .digest = bank2_digest,
    .sample = bank2_sample,
};

/* ---- Tests ----------------------------------------------------------------------------------- */

static void bank2_ask(const struct octo_client *client, uint64_t random, struct octo_buffer *out)
{
    if (random % 4 == 1)
        bank2_sample(client->workload, octo_mix(random + 2), octo_mix(random + 3), out);
    else
        bank_ask(client, random, out);
}

static void bank2_text(const uint8_t *bytes, uint32_t size, const uint8_t *result,
                       uint32_t result_size, struct octo_buffer *out)
{
    uint64_t frozen = 0;

    if (!freeze(bytes, size, &frozen)) {
        bank_text(bytes, size, result, result_size, out);
        return;
    }
    const char *answer = result_size != 8 ? "" : octo_get_u64(result) != 0 ? ": done" : ": refused";
    out->size = (uint32_t)snprintf((char *)out->bytes, out->capacity, "%s %u%s",
                                   frozen != 0 ? "freeze" : "thaw", bytes[1], answer);
}

/* ---- Real node ------------------------------------------------------------------------------- */

static struct command command2_parse(const char *line)
{
    unsigned account;

    if (sscanf(line, "freeze %u", &account) == 1 || sscanf(line, "thaw %u", &account) == 1)
        return (struct command){.op = FREEZE, .from = (uint8_t)account, .amount = line[0] == 'f'};
    return command_parse(line);
}

int main(int argc, char **argv)
{
    static struct octo_machine_tests tests;

    if (argc > 1 && argv[1][0] >= '1' && argv[1][0] <= '3')
        return node(&bank2, command2_parse, argc, argv);
    const char *planted = getenv("BANK_BUG");
    bug = planted != NULL ? atoi(planted) : 0;
    tests = bank_tests;
    tests.previous = &bank;
    tests.ask = bank2_ask;
    tests.text = bank2_text;
    tests.model = NULL; /* the book knows no frozen accounts */
    octo_machine_tests_use(&tests);
    return octo_sim_main(argc, argv, &bank2);
}
