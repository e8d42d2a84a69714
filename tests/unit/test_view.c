/* What octo-view makes of a trace: who sent what to whom, and what became of it. */
#include "sim/view/model.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

static struct view *read_trace(const char *const *lines)
{
    struct view *const view = view_create();
    cr_assert_not_null(view);
    for (; *lines != NULL; lines++)
        cr_assert(view_line(view, *lines, strlen(*lines)));
    cr_assert(view_end(view));
    return view;
}

static const struct message_row *messages_of(const struct view *view)
{
    return view->messages.rows;
}

Test(view, matches_messages_by_name)
{
    /* All of the same words: only their names tell them apart. */
    static const char *const lines[] = {
        "      10       1000.000 n1 L    3 timer    clock=1000000",
        "      10       1000.000 n1 L    3   send   n2 append-request entry_count=2 term=3",
        "      10       1000.000 n1 L    3   send   n2 append-request entry_count=2 term=3",
        "      10       1000.000 n1 L    3   send   n2 append-request entry_count=2 term=3",
        "      10       1000.000 n1 L    3   send   n2 append-request entry_count=2 term=3",
        "      10       1000.000 n1 L    3 fault    message-lost n2 detail=1 sent=10.1",
        "      10       1000.000 n1 L    3 fault    message-duplicated n2 detail=1 sent=10.2",
        "      10       1000.000 n1 L    3 fault    message-delayed n2 detail=1 sent=10.3",
        "      11       1200.000 n2 F    3 message  n1 damaged size=88: bad checksum sent=10.4",
        "      12       1300.000 n2 F    3 message  n1 append-request entry_count=2 term=3 "
        "sent=10.2",
        "      13       1400.000 n2 F    3 message  n1 append-request entry_count=2 term=3 "
        "sent=10.2",
        "      14       9000.000 n2 F    3 message  n1 append-request entry_count=2 term=3 "
        "sent=10.3",
        NULL};
    static const struct {
        uint32_t sent_line, arrived_line;
        enum delivery delivery;
    } wanted[] = {{1, VIEW_NONE, DELIVERY_LOST},
                  {2, 9, DELIVERY_ARRIVED},
                  {2, 10, DELIVERY_DUPLICATE},
                  {3, 11, DELIVERY_LATE},
                  {4, 8, DELIVERY_DAMAGED}};
    struct view *const view = read_trace(lines);

    cr_assert_eq(view->messages.count, sizeof wanted / sizeof wanted[0]);
    for (uint32_t i = 0; i < view->messages.count; i++) {
        const struct message_row *const message = &messages_of(view)[i];
        cr_assert_eq(message->sent_line, wanted[i].sent_line, "message %u", i);
        cr_assert_eq(message->arrived_line, wanted[i].arrived_line, "message %u", i);
        cr_assert_eq(message->delivery, wanted[i].delivery, "message %u: %s", i,
                     view_delivery_text((enum delivery)message->delivery));
        cr_assert_eq(message->entries, 2);
        cr_assert_eq(message->from * 16 + message->to, 0x12);
    }
    cr_assert_eq(view_line_at(view, 11)->cause, 3);
    view_destroy(view);
}

Test(view, a_message_in_the_queue_of_a_slow_link_is_not_lost)
{
    static const char *const lines[] = {
        "      10       1000.000 n1 L    3 timer    clock=1000000",
        "      10       1000.000 n1 L    3   send   n3 append-request term=3",
        "      10       1000.000 n1 L    3   send   n3 append-request term=3",
        "      10       1000.000 n1 L    3   send   n2 append-request term=3",
        "      10       1000.000 n1 L    3   send   n2 append-request term=3",
        "      10       1000.000 n1 L    3   send   n2 append-request term=3",
        "      11       1000.000 n2 F    3 timer    clock=1000000",
        "      12       1000.000 n3 F    3 timer    clock=1000000",
        "      13       1100.000 n3 F    3 message  n1 append-request term=3 sent=10.1",
        "      14       8000.000 n2 F    3 message  n1 append-request term=3 sent=10.4",
        "      15       9000.000 n1 L    3 timer    clock=9000000",
        NULL};
    struct view *const view = read_trace(lines);

    cr_assert_eq(messages_of(view)[1].delivery, DELIVERY_LOST, "its link is fast");
    cr_assert_eq(messages_of(view)[2].delivery, DELIVERY_LOST, "a later one has arrived");
    cr_assert_eq(messages_of(view)[4].delivery, DELIVERY_IN_FLIGHT);
    view_destroy(view);
}

/* Traces of the first release name no sending. */
Test(view, matches_messages_by_their_words)
{
    static const char *const lines[] = {
        "       1        100.000 n1 F    1   send   n2 pre-vote-request last_index=1 term=2",
        "       2        200.000 n1 F    1   send   n3 pre-vote-request last_index=1 term=2",
        "       3        300.000 n1 F    1   send   n2 pre-vote-request last_index=1 term=2",
        "       4        400.000 n2 F    1 message  n1 pre-vote-request last_index=1 term=2",
        "       5        500.000 n2 F    1 message  n1 pre-vote-request last_index=1 term=2",
        "       6        600.000 n2 F    1 message  n1 pre-vote-request last_index=1 term=2",
        "       7        700.000 n3 F    1 message  n1 vote-request last_index=1 term=2",
        "       8       9900.000 n3 F    1 timer    clock=1",
        NULL};
    struct view *const view = read_trace(lines);
    const struct message_row *const messages = messages_of(view);

    cr_assert_eq(view->messages.count, 4);
    cr_assert_eq(messages[0].arrived_line, 3);
    cr_assert_eq(messages[0].delivery, DELIVERY_ARRIVED);
    cr_assert_eq(messages[1].delivery, DELIVERY_NODE_DOWN, "n3 is not there yet");
    cr_assert_eq(messages[2].arrived_line, 4);
    cr_assert_eq(messages[3].delivery, DELIVERY_DUPLICATE);
    cr_assert_eq(view_line_at(view, 6)->cause, VIEW_NONE, "nobody sent it");
    view_destroy(view);
}

Test(view, ends_a_partition_when_something_comes_through)
{
    static const char *const lines[] = {
        "       1        100.000 n1 L    1 timer    clock=1",
        "       1        100.000 n2 F    1 timer    clock=1",
        "       1        200.000 -- -     - fault    partition-symmetric detail=f4240 cut=n1|n2+n3",
        "       2        300.000 n1 L    1   send   n2 append-request round=1 term=1 ",
        "       3        400.000 n1 L    1   send   n2 append-request round=2 term=1",
        "       4        500.000 n2 F    1 message  n1 append-request round=2 term=1",
        "       5       5000.000 n1 L    1 timer    clock=1",
        NULL};
    struct view *const view = read_trace(lines);
    const struct band_row *const band = view->bands.rows;

    cr_assert_eq(view->bands.count, 1);
    cr_assert_float_eq(band->from, 200, 0.01);
    cr_assert_float_eq(band->to, 400, 0.01, "not 1200, as was drawn");
    cr_assert_eq(band->cuts[1], 1u << 2 | 1u << 3);
    cr_assert_eq(band->cuts[3], 1u << 1);
    cr_assert_eq(messages_of(view)[0].delivery, DELIVERY_CUT_OFF);
    cr_assert_eq(messages_of(view)[1].delivery, DELIVERY_ARRIVED);
    view_destroy(view);
}

Test(view, has_each_nodes_states_its_disk_and_its_clients)
{
    static const char *const lines[] = {
        "       1        100.000 n1 S    0 boot     incarnation=1 format=1",
        "       2        200.000 n1 L    1 request  client=7 sequence=3 size=9",
        "       2        200.000 n1 L    1   disk   #9     sync    main.1",
        "       3      50200.000 n1 L    1 disk     #9     ok",
        "       3      50200.000 n1 L    1   trace  commit from=1 to=4 term=1",
        "       3      50200.000 n1 L    1   reply  client=7 sequence=3 ok size=3",
        "       3      60000.000 n1 L    1 fault    power-loss detail=1",
        "       3      60000.000 n1 L    1 fault    crash-in-recovery detail=1",
        "       4      70000.000 n1 S    0 boot     incarnation=2 format=0",
        "       4      80000.000 -- -     - run      octo-sim --seed 1",
        "       4      80000.000 -- -     - verdict  broken durable-ack event=2: it is \"gone\"",
        NULL};
    static const char roles[] = "SL-S";
    struct view *const view = read_trace(lines);
    const struct state_row *const states = view->states.rows;
    const struct operation_row *const operation = view->operations.rows;
    const struct band_row *const band = view->bands.rows;

    cr_assert_eq(view->states.count, 4);
    for (uint32_t i = 0; i < 4; i++) {
        cr_assert_eq(states[i].role, roles[i], "state %u", i);
        cr_assert_float_eq(states[i].to, i < 3 ? states[i + 1].from : 80000, 0.01);
    }
    cr_assert_eq(view->operations.count, 1);
    cr_assert_float_eq(operation->answered - operation->asked, 50000, 0.01);
    cr_assert_eq(view->bands.count, 1, "the disk that took 50 ms");
    cr_assert_float_eq(band->from, 200, 0.01);
    cr_assert_float_eq(band->to, 50200, 0.01);
    cr_assert_eq(view_line_at(view, 3)->cause, 2);
    cr_assert_eq(view_line_at(view, 5)->cause, 3);
    cr_assert_eq(view_line_at(view, 8)->cause, 6, "a boot has a crash before it");
    cr_assert_eq(((const struct commit_row *)view->commits.rows)->index, 4);
    cr_assert_eq(view->broke_line, 1);
    cr_assert_str_eq(view->run, "octo-sim --seed 1");
    view_destroy(view);
}

Test(view, keeps_every_line)
{
    static char bytes[BLOCK_BYTES];
    struct view *const view = view_create();
    char line[64];
    uint32_t number = 0;

    for (uint32_t i = 0; i < 30000; i++) {
        const int size =
            snprintf(line, sizeof line, "%8u %13u.000 n1 F    1 timer    clock=%u", i, i, i);
        cr_assert(view_line(view, line, (size_t)size));
    }
    cr_assert(view_end(view));
    cr_assert(view->packed.blocks.count > 1);
    for (uint32_t block = 0; block < view->packed.blocks.count; block++) {
        const char *at = bytes;
        const char *const end = bytes + packed_read(&view->packed, block, bytes);
        cr_assert_eq(((struct block_row *)view->packed.blocks.rows)[block].line, number);
        for (; at < end; at = strchr(at, '\n') + 1)
            cr_assert_eq(strtoul(at, NULL, 10), number++);
    }
    cr_assert_eq(number, 30000);
    view_destroy(view);
}
