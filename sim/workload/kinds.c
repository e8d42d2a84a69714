#include "sim/workload/kinds.h"

#include "sim/plan/avoidance.h"
#include "sim/world/guard.h"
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
        if (!(watched->seeks_changes ? watched->kinds[i].changed : watched->kinds[i].succeeded))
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

/* An engine without `text` escapes bytes with '%'. */
void kind_name(struct plan_bytes command, struct plan_bytes text, char name[KIND_NAME_BYTES])
{
    const bool is_text = is_printable(command.bytes, command.size);
    const struct plan_bytes from = text.size == 0 && is_text ? command : text;
    char words[PLAN_TEXT_BYTES] = "";

    if (from.size > 0 && (is_text || memchr(from.bytes, '%', from.size) == nullptr))
        (void)snprintf(words, sizeof words, "%.*s", (int)from.size, (const char *)from.bytes);
    for (const char *at = words; *at != '\0';) {
        const size_t word = strspn(at, LETTERS "0123456789_-");
        if (word > 0 && strspn(at, LETTERS) > 0 && strspn(at, LETTERS "_-") == word) {
            (void)snprintf(name, KIND_NAME_BYTES, "%.*s", (int)word, at);
            return;
        }
        at += word > 0 ? word : 1;
    }
    (void)snprintf(name, KIND_NAME_BYTES, "first-byte-0x%02x",
                   command.size > 0 ? command.bytes[0] : 0);
}

void kind_of_command(struct octo_world *world, struct plan_bytes command,
                     char name[KIND_NAME_BYTES])
{
    char text[PLAN_TEXT_BYTES];
    const uint32_t size = plan_command_text(world, nullptr, command, text);

    kind_name(command, (struct plan_bytes){(const uint8_t *)text, size}, name);
}

bool kind_is_left_out(struct octo_world *world, const struct octo_buffer *command)
{
    const struct omission *const omission = world->hooks.omission;
    char name[KIND_NAME_BYTES];
    bool is_left_out = false;

    if (omission == nullptr || omission->rule_count == 0 || world->plan != nullptr ||
        world->guard == nullptr || world->strict)
        return false;
    kind_of_command(world, (struct plan_bytes){command->bytes, command->size}, name);
    for (const struct avoidance *at = omission->rules; at < omission->rules + omission->rule_count;
         at++)
        is_left_out |= at->rule == AVOID_COMMAND && strcmp(at->files, name) == 0;
    return is_left_out;
}

static void name_of(const uint8_t *command, uint32_t size, char name[KIND_NAME_BYTES])
{
    watched->in_text = true;
    kind_of_command(guard_place()->world, (struct plan_bytes){command, size}, name);
    watched->in_text = false;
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
        kind->succeeded = kind->changed = true;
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
