#include "sim/machine/user_checks.h"

#include "sim/machine/guard.h"
#include "sim/workload/malformed.h"
#include "sim/world/trap.h"
#include "sim/scenario/user_code.h"
#include "sim/results/assertions.h"

#include <stdio.h>

#define SHOWN_BYTES 16u

#define MARK_BYTES   40u
#define MARK_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789-"

static struct octo_machine_tests used; /* size 0: none */

/* Names of marks are keys in scenarios, and words in databases. */
static void probes_check(const struct octo_machine_tests *tests)
{
    for (uint32_t i = 0; i < OCTO_OWN_MARKS_MAX && tests->marks[i] != NULL; i++) {
        const size_t size = strlen(tests->marks[i]);
        if (size == 0 || size > MARK_BYTES || strspn(tests->marks[i], MARK_LETTERS) != size)
            octo_assert_failed("a mark's name has 1 to 40 small letters, digits and '-'",
                               "sim/machine_tests.h", (int)i);
    }
}

/* A program of an older header has fewer members: the others are 0. */
void octo_machine_tests_use(const struct octo_machine_tests *tests)
{
    used = (struct octo_machine_tests){.size = 0};
    if (tests == NULL)
        return;
    octo_assert(tests->size >= offsetof(struct octo_machine_tests, part));
    octo_assert(tests->size <= sizeof used); /* else the library is older than the header */
    memcpy(&used, tests, tests->size);
    probes_check(&used);
}

const struct octo_machine_tests *octo_machine_tests(void)
{
    return used.size != 0 ? &used : NULL;
}

const char *octo_own_mark_text(uint32_t mark)
{
    return mark < OCTO_OWN_MARKS_MAX ? used.marks[mark] : NULL;
}

uint32_t own_probe_add(const char *name)
{
    static char names[OCTO_OWN_MARKS_MAX][OWN_PROBE_BYTES];
    const size_t size = strlen(name);
    uint32_t mark = 0;

    if (size == 0 || size >= OWN_PROBE_BYTES)
        return OCTO_OWN_MARKS_MAX;
    while (mark < OCTO_OWN_MARKS_MAX && used.marks[mark] != NULL &&
           strcmp(used.marks[mark], name) != 0)
        mark++;
    if (mark < OCTO_OWN_MARKS_MAX && used.marks[mark] == NULL)
        used.marks[mark] = memcpy(names[mark], name, size + 1);
    return mark;
}

/* ---- Words -------------------------------------------------------------------------------------
 */

static size_t hex_add(char *out, size_t space, const uint8_t *bytes, uint32_t size)
{
    size_t used_bytes = 0;

    if (size == 0)
        return (size_t)snprintf(out, space, "nothing");
    for (uint32_t i = 0; i < size && i < SHOWN_BYTES; i++)
        used_bytes += (size_t)snprintf(out + used_bytes, space - used_bytes, "%02x", bytes[i]);
    if (size > SHOWN_BYTES)
        used_bytes +=
            (size_t)snprintf(out + used_bytes, space - used_bytes, "... (%u bytes)", size);
    return used_bytes;
}

const struct own_text *own_line(struct own_text *text)
{
    for (char *at = text->text; *at != '\0'; at++) {
        if ((unsigned char)*at < ' ')
            *at = '?';
    }
    return text;
}

struct own_text own_say(const struct octo_machine_tests *tests, const uint8_t *command,
                        uint32_t size, const uint8_t *result, uint32_t result_size)
{
    struct own_text own = {.text = ""};
    struct octo_buffer out = {.bytes = (uint8_t *)own.text, .capacity = OWN_TEXT_BYTES - 1};
    const struct octo_buffer asked = {.bytes = (uint8_t *)(uintptr_t)command, .size = size};
    const struct octo_buffer answer = {.bytes = (uint8_t *)(uintptr_t)result, .size = result_size};

    if (command == NULL) {
        (void)snprintf(own.text, sizeof own.text, "what fell due");
        return own;
    }
    const bool hidden = malformed_hidden(guard_place()->world, command, size);
    if (!hidden && tests != NULL && tests->text != NULL &&
        trap_text(guard_place()->world, tests, &asked, &answer, &out)) {
        /* The size may be what snprintf returned for a text that it has cut short. */
        own.text[octo_min_u64(out.size, OWN_TEXT_BYTES - 1)] = '\0';
        return *own_line(&own);
    }
    size_t words = (size_t)snprintf(own.text, sizeof own.text, "%s", hidden ? "malformed " : "");
    words += hex_add(own.text + words, sizeof own.text - words, command, size);
    if (result != NULL) {
        memcpy(own.text + words, " -> ", 5);
        (void)hex_add(own.text + words + 4, sizeof own.text - words - 4, result, result_size);
    }
    return own;
}

/* ---- Judgement ---------------------------------------------------------------------------------
 */

bool own_create(struct octo_world *world, const struct octo_machine *machine, struct own *own)
{
    own->tests = octo_machine_tests();
    if (own->tests == NULL)
        return true;
    own->before = octo_arena_alloc(&world->arena, octo_max_u64(own->tests->before_bytes, 1));
    return own->before != NULL && models_create(world, own->tests, machine, &own->models);
}

void own_before(struct own *own, const struct octo_machine_context *context)
{
    if (own->tests != NULL && own->tests->before_bytes > 0 && !own->foreign)
        memcpy(own->before, context->state, own->tests->before_bytes);
}

static void probes_count(struct own *own, const struct octo_applied *applied)
{
    if (own->tests->reached == NULL)
        return;
    guard_calls("'reached'");
    const uint32_t reached = own->tests->reached(applied);
    for (uint32_t i = 0; i < OCTO_OWN_MARKS_MAX; i++)
        own->probes[i] += reached >> i & 1;
}

bool own_judge(struct own *own, uint64_t entry, struct octo_applied *applied,
               char why[OCTO_WHY_BYTES])
{
    const struct octo_machine_tests *tests = own->tests;

    if (tests == NULL || malformed_sent(guard_place()->world))
        return true;
    if (own->foreign)
        return models_apply(&own->models, entry, applied, why);
    applied->before = tests->before_bytes > 0 ? own->before : NULL;
    probes_count(own, applied);
    guard_calls("'invariant'");
    const char *wrong = tests->invariant != NULL ? tests->invariant(applied) : NULL;
    if (wrong == NULL)
        return models_apply(&own->models, entry, applied, why);
    own->invariant_broke = true;
    (void)snprintf(why, OCTO_WHY_BYTES, "%.200s; after %s", wrong,
                   own_say(tests, applied->command, applied->command_size, applied->result,
                           applied->result_size)
                       .text);
    return false;
}
