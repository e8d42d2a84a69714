#include "sim/workload/kinds.h"

#include "sim/world/guard.h"
#include "sim/plan/values.h"
#include "sim/workload/malformed.h"
#include "sim/world/trap.h"

#include <stdio.h>

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

static _Thread_local struct command_kinds *watched;

void kinds_watch(struct command_kinds *kinds)
{
    watched = kinds;
}

bool kinds_broke_run(struct command_kinds *kinds)
{
    const bool broke = kinds->in_text;

    kinds->in_text = false;
    kinds->abandoned = kinds->abandoned || broke;
    return broke;
}

bool kinds_wanted(void)
{
    for (uint32_t i = 0; watched != NULL && !watched->abandoned && i < watched->count; i++) {
        if (!watched->kinds[i].succeeded)
            return true;
    }
    return false;
}

static bool is_printable(const uint8_t *bytes, uint32_t size)
{
    for (uint32_t i = 0; i < size; i++) {
        if (bytes[i] > '~' || (bytes[i] < ' ' && bytes[i] != '\t' && bytes[i] != '\n'))
            return false;
    }
    return true;
}

/* The text is empty if the command has none. An engine without `text` escapes bytes with '%'. */
static void text_of(const uint8_t *command, uint32_t size, char text[PLAN_TEXT_BYTES])
{
    const struct octo_machine_tests *const tests = octo_machine_tests();
    const struct octo_buffer asked = {.bytes = (uint8_t *)(uintptr_t)command, .size = size};
    struct octo_buffer out = {.bytes = (uint8_t *)text, .capacity = PLAN_TEXT_BYTES - 1};

    if (tests != NULL && tests->text != NULL) {
        watched->in_text = true;
        if (!trap_text(guard_place()->world, tests, &asked, &(struct octo_buffer){0}, &out))
            out.size = 0;
        watched->in_text = false;
    } else if (is_printable(command, size)) {
        out.size = (uint32_t)octo_min_u64(size, out.capacity);
        memcpy(text, command, out.size);
    }
    text[octo_min_u64(out.size, out.capacity)] = '\0';
    if (strchr(text, '%') != NULL && !is_printable(command, size))
        text[0] = '\0';
}

static void name_of(const uint8_t *command, uint32_t size, char name[KIND_NAME_BYTES])
{
    char text[PLAN_TEXT_BYTES];

    text_of(command, size, text);
    for (const char *at = text; *at != '\0';) {
        const size_t word = strspn(at, LETTERS "0123456789_-");
        if (word > 0 && strspn(at, LETTERS) > 0 && strspn(at, LETTERS "_-") == word) {
            (void)snprintf(name, KIND_NAME_BYTES, "%.*s", (int)word, at);
            return;
        }
        at += word > 0 ? word : 1;
    }
    (void)snprintf(name, KIND_NAME_BYTES, "first-byte-0x%02x", command[0]);
}

static struct command_kind *kind_named(const char *name)
{
    for (uint32_t i = 0; i < watched->count; i++) {
        if (strncmp(watched->kinds[i].name, name, KIND_NAME_BYTES - 1) == 0)
            return &watched->kinds[i];
    }
    return NULL;
}

/* NULL: nothing is left to learn. Malformed commands belong to no kind that a client has made. */
static struct command_kind *kind_of(const uint8_t *command, uint32_t size)
{
    char name[KIND_NAME_BYTES];

    if (command == NULL || size == 0 || !kinds_wanted() ||
        malformed_hidden(guard_place()->world, command, size))
        return NULL;
    name_of(command, size, name);
    return kind_named(name);
}

void kinds_note(const char *name, bool succeeded)
{
    if (watched == NULL)
        return;
    struct command_kind *kind = kind_named(name);
    if (kind == NULL && watched->count == KINDS_MAX) {
        watched->abandoned = true;
        return;
    }
    if (kind == NULL) {
        kind = &watched->kinds[watched->count++];
        (void)snprintf(kind->name, sizeof kind->name, "%s", name);
    }
    kind->succeeded = kind->succeeded || succeeded;
}

void kinds_sent(const struct octo_buffer *command)
{
    char name[KIND_NAME_BYTES];

    if (watched == NULL || watched->abandoned || command->size == 0 ||
        malformed_hidden(guard_place()->world, command->bytes, command->size))
        return;
    name_of(command->bytes, command->size, name);
    kinds_note(name, false);
}

void kinds_succeeded(const uint8_t *command, uint32_t size)
{
    struct command_kind *const kind = kind_of(command, size);

    if (kind != NULL)
        kind->succeeded = true;
}

void kinds_answered(const uint8_t *command, uint32_t size, const struct octo_buffer *result)
{
    struct command_kind *const kind = kind_of(command, size);

    if (kind == NULL)
        return;
    const uint64_t answer = octo_hash(result->bytes, result->size, 0) | 1;
    kind->succeeded = kind->succeeded || (kind->answer != 0 && kind->answer != answer);
    kind->answer = answer;
}

void kinds_merge(struct command_kinds *kinds, const struct command_kinds *more)
{
    struct command_kinds *const before = watched;

    watched = kinds;
    kinds->abandoned |= more->abandoned;
    for (uint32_t i = 0; i < more->count && i < KINDS_MAX && !kinds->abandoned; i++) {
        const struct command_kind *const other = &more->kinds[i];
        kinds_note(other->name, other->succeeded);
        struct command_kind *const kind = kind_named(other->name);
        if (kind == NULL || other->answer == 0)
            continue;
        kind->succeeded |= kind->answer != 0 && kind->answer != other->answer;
        kind->answer = other->answer;
    }
    watched = before;
}
