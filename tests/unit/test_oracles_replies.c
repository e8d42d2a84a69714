/* Answers that nobody waits for any more have to be right as well. */
#include "oracle_clients.h"

/* n1 answers, in a step of its own. */
static void answers(octo_client_id client, uint64_t sequence, enum octo_err status,
                    const char *result, uint32_t size)
{
    rig.items[rig.effects.count++] = (struct octo_effect){
        .kind = OCTO_EFFECT_REPLY,
        .reply = {.client = client,
                  .sequence = sequence,
                  .status = status,
                  .result = (const uint8_t *)result,
                  .size = size},
    };
    cr_assert(rig_step(1), "%s", octo_oracles_verdict(rig.oracles)->why);
}

/* Client 5 has written 1 and then read it: 40 bytes, a long result. */
static const char wide[] = "\1"
                           "1234567890123456789012345678901234567890";

static void write_and_read(void)
{
    begin();
    ask(5, 1, set("a", wide + 1));
    commit(5, 1, set("a", wide + 1), 1);
    ask(5, 2, get("a"));
    commit(5, 2, get("a"), 1);
    settle();
}

Test(oracles_replies, a_late_answer_is_right)
{
    write_and_read();
    answers(5, 2, OCTO_ERR_OK, wide, sizeof wide - 1);
    answers(5, 1, OCTO_ERR_SUPERSEDED, NULL, 0);
    answers(6, 1, OCTO_ERR_NOT_LEADER, NULL, 0); /* says nothing */
    cr_assert(judged(), "%s", octo_oracles_verdict(rig.oracles)->why);
    rig_close();
}

Test(oracles_replies, a_late_answer_is_wrong)
{
    const struct {
        octo_client_id client;
        uint64_t sequence;
        enum octo_err status;
        uint32_t size;
    } wrong[] = {
        {5, 2, OCTO_ERR_OK, sizeof wide - 2}, /* another result */
        {5, 1, OCTO_ERR_OK, 1},               /* of a command that is no longer the last */
        {5, 2, OCTO_ERR_STALE, 0},            /* its result is kept */
        {5, 1, OCTO_ERR_STALE, 0},            /* the session cannot know that it took effect */
        {5, 2, OCTO_ERR_SUPERSEDED, 0},       /* it is the last */
        {5, 3, OCTO_ERR_STALE, 0},            /* it never took effect */
        {6, 1, OCTO_ERR_SESSIONS_FULL, 0},    /* one of four places is taken */
        {OCTO_CLIENT_OPENED + 9, 1, OCTO_ERR_SESSION_GONE, 0}, /* it was never there */
    };

    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        write_and_read();
        answers(wrong[i].client, wrong[i].sequence, wrong[i].status, wide, wrong[i].size);
        cr_assert_not(judged(), "answer %zu", i);
        rig_broke(REPLIES);
    }
}

/* Long results share 256 bytes a session, of which there may be four: 25 of 41 bytes are too much.
 */
Test(oracles_replies, a_result_is_forgotten_by_the_rule)
{
    for (uint64_t more = 23; more <= 25; more++) {
        write_and_read();
        for (uint64_t sequence = 1; sequence <= more; sequence++) {
            ask(6, sequence, get("a"));
            commit(6, sequence, get("a"), 1);
        }
        settle();
        answers(5, 2, OCTO_ERR_STALE, NULL, 0);
        cr_assert_eq(judged(), more > 23, "%s", octo_oracles_verdict(rig.oracles)->why);
        rig_close();
    }
}

Test(oracles_replies, a_late_answer_to_a_read)
{
    for (uint32_t right = 0; right < 2; right++) {
        write_and_read();
        const uint32_t operation = ask_read(6, 1, get("a"));
        const struct octo_read_state state = {.index = right == 1 ? 3 : 1};
        cr_assert(octo_oracles_overheard(rig.oracles, operation, ++rig.event, 1, &state,
                                         (const uint8_t *)wide, sizeof wide - 1));
        if (right == 1) {
            cr_assert(judged(), "%s", octo_oracles_verdict(rig.oracles)->why);
            rig_close();
            continue;
        }
        cr_assert_not(judged());
        rig_broke(REPLIES);
    }
}
