/* What a node concludes from the digests of a round. */
#include "server/process/digests.h"

#include <criterion/criterion.h>

/* Each node has a letter for its digest and a digit for its code, or "--" if it has not reported.
 * The nodes after the voters are learners, and those after the members are strangers. */
static const struct {
    const char *reports;
    uint32_t voters, members;
    enum digest_verdict verdict; /* This is the verdict of node 1. */
} rounds[] = {
    {"a1 a1 a1", 3, 3, DIGEST_AGREES},
    {"a1 -- --", 3, 3, DIGEST_AGREES},
    {"a1 b1 b1", 3, 3, DIGEST_OUTVOTED},
    {"a1 a1 b1", 3, 3, DIGEST_DIFFERS},
    {"a1 b1 --", 3, 3, DIGEST_DIFFERS},
    {"a1 b1 c1", 3, 3, DIGEST_DIFFERS},
    {"a1 b1", 2, 2, DIGEST_DIFFERS},
    {"a1 a1 b1 b1", 4, 4, DIGEST_DIFFERS},
    {"a1 b1 b1 -- --", 5, 5, DIGEST_DIFFERS},
    {"a1 a1 b1 b1 b1", 5, 5, DIGEST_OUTVOTED},
    {"a1 a1 b1 b1 b1", 3, 5, DIGEST_DIFFERS}, /* Learners outvote nobody. */
    {"a1 a1 a1 b0", 3, 3, DIGEST_AGREES},     /* A removed node counts for nothing. */
    {"a2 a1 a1", 3, 3, DIGEST_AGREES},
    {"a2 b1 --", 3, 3, DIGEST_NEWER},
    {"a2 b1 b1", 3, 3, DIGEST_NEWER},   /* This stops any state machine. */
    {"a2 a2 b1", 3, 3, DIGEST_NEWER},   /* A majority does not protect newer code, */
    {"a1 b2 b2", 3, 3, DIGEST_DIFFERS}, /* and does not stop older code. */
    {"a1 b2 b1", 3, 3, DIGEST_OUTVOTED},
    {"a2 b1 a1", 3, 3, DIGEST_DIFFERS}, /* Node 2 is the wrong one. */
    {"a2 b1 c3", 3, 3, DIGEST_NEWER},
};

Test(server_digests, verdicts)
{
    for (uint32_t i = 0; i < sizeof rounds / sizeof *rounds; i++) {
        const char *text = rounds[i].reports;
        struct digest_round round = {.term = 1};
        struct octo_members members;

        octo_members_first(&members, rounds[i].members);
        members.learners = members.voters & ~((2u << rounds[i].voters) - 1);
        members.voters &= ~members.learners;
        for (uint32_t at = 0; at < strlen(text); at += 3) {
            if (text[at] != '-')
                round.reports[at / 3] = (struct digest_report){
                    .node = at / 3 + 1, .code = text[at + 1] - '0', .digest = text[at]};
        }
        cr_assert_eq(digest_judge(&round, 1, &members), rounds[i].verdict, "%s", text);
    }
}

Test(server_digests, who_stops)
{
    static const struct octo_machine own = {.name = "own"};
    static const struct {
        const struct octo_machine *machine;
        enum octo_digest_check check;
        bool outvoted, newer;
    } nodes[] = {
        {NULL, OCTO_DIGEST_DEFAULT, true, true}, {&own, OCTO_DIGEST_DEFAULT, true, true},
        {&own, OCTO_DIGEST_STOP, true, true},    {NULL, OCTO_DIGEST_ALARM, false, false},
        {NULL, OCTO_DIGEST_OFF, false, false},
    };

    for (uint32_t i = 0; i < sizeof nodes / sizeof *nodes; i++) {
        const struct octo_shim_options options = {.machine = nodes[i].machine,
                                                  .digest_check = nodes[i].check};
        cr_assert_eq(digest_stops(&options, DIGEST_OUTVOTED), nodes[i].outvoted, "row %u", i);
        cr_assert_eq(digest_stops(&options, DIGEST_NEWER), nodes[i].newer, "row %u", i);
        cr_assert_not(digest_stops(&options, DIGEST_DIFFERS), "row %u", i);
        cr_assert_not(digest_stops(&options, DIGEST_AGREES), "row %u", i);
    }
}
