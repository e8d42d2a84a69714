/* A trace: any bytes give a page, and tables whose rows point at lines that there are. */
#define _POSIX_C_SOURCE 200809L /* fmemopen */

#include "fuzz/replay.h"
#include "sim/view/model.h"

#include <stdlib.h>

static void line_check(const struct view *view, uint32_t line)
{
    octo_assert(line == VIEW_NONE || line < view->lines.count);
}

static void tables_check(const struct view *view)
{
    const struct message_row *const messages = view->messages.rows;
    const struct operation_row *const operations = view->operations.rows;
    const struct attempt_row *const attempts = view->attempts.rows;
    const struct state_row *const states = view->states.rows;

    for (uint32_t i = 0; i < view->lines.count; i++) {
        const struct line_row *const line = view_line_at(view, i);
        octo_assert(line->cause == VIEW_NONE || line->cause < i);
        octo_assert(i == 0 || line->time >= line[-1].time);
        octo_assert(line->node < VIEW_NODES);
    }
    for (uint32_t i = 0; i < view->messages.count; i++) {
        octo_assert(messages[i].sent_line < view->lines.count);
        octo_assert(messages[i].arrived >= messages[i].sent);
        octo_assert(messages[i].delivery < DELIVERY_COUNT);
        octo_assert(i == 0 || messages[i - 1].sent <= messages[i].sent);
        line_check(view, messages[i].arrived_line);
    }
    for (uint32_t i = 0; i < view->operations.count; i++)
        line_check(view, operations[i].answered_line);
    for (uint32_t i = 0; i < view->attempts.count; i++) {
        octo_assert(attempts[i].operation < view->operations.count);
        octo_assert(attempts[i].line < view->lines.count);
        octo_assert(i == 0 || attempts[i - 1].operation <= attempts[i].operation);
    }
    for (uint32_t i = 0; i < view->states.count; i++)
        octo_assert(states[i].to >= states[i].from);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    static const struct view_about about = {.title = "fuzz"};
    static FILE *nowhere;
    struct view *const view = view_create();
    const char *why;

    if (nowhere == NULL)
        nowhere = fopen("/dev/null", "w");
    octo_assert(nowhere != NULL);
    octo_assert(view != NULL);
    FILE *const in = size == 0 ? NULL : fmemopen((void *)(uintptr_t)bytes, size, "r");
    if (in != NULL) {
        octo_assert(view_read(view, in, &why) == (why == NULL));
        (void)fclose(in);
    }
    octo_assert(view_page(view, &about, nowhere));
    tables_check(view);
    octo_assert(view_story(view, nowhere));
    octo_assert(view_perfetto(view, nowhere));
    octo_assert(view_shiviz(view, nowhere));
    view_destroy(view);
    return 0;
}

void fuzz_seeds(const char *directory)
{
    SEED_TEXT(directory, "run",
              "       1        100.000 n1 S    0 boot     incarnation=1 format=1\n"
              "       1        100.000 -- -     - fault    partition-one-way detail=f4240 "
              "cut=n1>n2,n3>n1\n"
              "       2        200.000 n1 L    1 request  client=7 sequence=3 size=9\n"
              "       2        200.000 n1 L    1   disk   #9     sync    main.1\n"
              "       2        200.000 n1 L    1   send   n2 append-request entry_count=2 term=3\n"
              "       2        200.000 n1 L    1 fault    message-delayed n2 detail=1 sent=2.1\n"
              "       3      50200.000 n1 L    1 disk     #9     ok\n"
              "       3      50200.000 n1 L    1   reply  client=7 sequence=3 ok size=3\n"
              "       3      50200.000 n1 L    1 fault    message-lost detail=7\n"
              "       3      50200.000 n1 L    1   trace  vote-saved term=1 vote=1 generation=3\n"
              "       4      50300.000 n2 F    1 message  n1 append-request term=3 sent=2.1\n"
              "       4      60000.000 n1 L    1 fault    power-loss detail=1\n"
              "       4      80000.000 -- -     - verdict  broken durable-ack event=2: why\n");
    SEED_TEXT(directory, "episode",
              "# n1 leads\nn1 L1  send    n1 -> n2 term=1 vote-request last_index=0\n"
              "n1 is cut off\nn2 f1  receive n1 -> n2 term=1 vote-request last_index=0\n"
              "n2 f1  power loss\n");
}
