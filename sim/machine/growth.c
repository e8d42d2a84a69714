#include "sim/machine/growth.h"

#include "oracle/verdict/verdict.h"

#include <stdio.h>

/* A table that doubles when it is full, and halves when a quarter is used, stays within this. */
#define FACTOR      4u
#define SLACK_BYTES 8192u

void growth_note(struct growth *growth, struct growth_sample writer, struct growth_sample restored)
{
    const struct octo_machine_tests *const tests = octo_machine_tests();
    const uint64_t slack =
        tests != NULL && tests->memory_slack_bytes != 0 ? tests->memory_slack_bytes : SLACK_BYTES;

    if (writer.node != 0 && restored.node != 0 &&
        writer.bytes > (uint64_t)FACTOR * restored.bytes + slack &&
        writer.bytes - restored.bytes > growth->writer.bytes - growth->restored.bytes)
        *growth = (struct growth){writer, restored};
}

void growth_judge(const struct growth *growth, uint64_t event, struct octo_verdict *verdict)
{
    if (growth->writer.node == 0 ||
        (verdict->property != OCTO_PROPERTY_NONE && verdict->property != OCTO_PROPERTY_NON_VACUOUS))
        return;
    char report[OCTO_WHY_BYTES];
    verdict->event = event;
    (void)snprintf(report, sizeof report,
                   "a replica uses far more memory than one restored from its snapshot; " SAY_NODE
                   " had %u "
                   "bytes allocated when it wrote the snapshot at event " SAY_EVENT
                   ", and " SAY_NODE " needs %u for it at event " SAY_EVENT
                   " (is an octo_free missing? memory_slack_bytes in the tests allows more)",
                   growth->writer.node, growth->writer.bytes, growth->writer.event,
                   growth->restored.node, growth->restored.bytes, growth->restored.event);
    verdict_set(verdict, OCTO_PROPERTY_MACHINE, report, false);
}
