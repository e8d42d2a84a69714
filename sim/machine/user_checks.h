/* What a machine's own tests say of a command (sim/machine_tests.h): invariant, marks, model, and
 * how people call it. Private to guard.c and models.c. */
#ifndef OCTO_SIM_MACHINE_USER_CHECKS_H
#define OCTO_SIM_MACHINE_USER_CHECKS_H

#include "sim/machine/models.h"

#define OWN_TEXT_BYTES 160u

struct own_text {
    char text[OWN_TEXT_BYTES];
};

/* own_say: a command and its result in the machine's own words, or in hexadecimal. result NULL: it
 * has none yet. */
struct own_text own_say(const struct octo_machine_tests *tests, const uint8_t *command,
                        uint32_t size, const uint8_t *result, uint32_t result_size);

/* own_line has the text stay one line, whatever is in it; returns it. */
const struct own_text *own_line(struct own_text *text);

struct own {
    const struct octo_machine_tests *tests;
    void *before; /* tests->before_bytes */
    bool foreign; /* The replica runs the previous release, whose state the tests cannot read. */
    bool invariant_broke;
    struct models models;
    uint64_t probes[OCTO_OWN_MARKS_MAX];
};

/* own_create makes it in the world's memory. False: there is none. */
bool own_create(struct octo_world *world, const struct octo_machine *machine,
                struct own *own) OCTO_MUST_USE;

/* own_before: a replica is about to apply something. own_judge looks at what came of it. False:
 * `why` says what is wrong. */
void own_before(struct own *own, const struct octo_machine_context *context);
bool own_judge(struct own *own, uint64_t entry, struct octo_applied *applied,
               char why[OCTO_WHY_BYTES]) OCTO_MUST_USE;

#endif
