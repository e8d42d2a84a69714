/* These are the assertions of sim/engine_checks.h. */
#include "sim/engine/node.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define PROMISE_SALT 2u /* This keeps the keys of promises apart from those of agreements. */

void user_judged(struct octo_world *world, enum engine_check check, uint64_t cases)
{
#define CHECK_PROPERTY(name, text, how, property) OCTO_PROPERTY_##property,
    static const enum octo_property properties[] = {ENGINE_CHECKS(CHECK_PROPERTY)};
#undef CHECK_PROPERTY

    user_of(world)->checks |= 1u << check;
    property_judged(world, properties[check], cases);
}

static struct user_engine *check_used(struct octo_at *at, enum engine_check check,
                                      const char *function)
{
    octo_at_check(at, function);
    user_judged(at->world, check, 1);
    return user_of(at->world);
}

static uint64_t held_bits(uint64_t hash)
{
    return 1ull << (hash >> 8 & 63) | 1ull << (hash >> 16 & 63) | 1ull << (hash >> 24 & 63);
}

uint64_t user_false_assertion(const struct octo_world *world)
{
    return user_of(world)->false_assertion;
}

bool user_assertion_held(const struct octo_world *world, uint64_t hash)
{
    return (user_of(world)->held[hash >> 60] & held_bits(hash)) == held_bits(hash);
}

void octo_always(struct octo_at *at, bool holds, const char *name)
{
    struct user_engine *const user = check_used(at, CHECK_ALWAYS, __func__);
    const uint64_t hash = octo_mix(name_hash(name));

    if (!holds) {
        user->false_assertion = hash;
        octo_at_break(at, OCTO_PROPERTY_ALWAYS, "%s; this does not hold on " SAY_NODE, name,
                      at->id);
    }
    user->held[hash >> 60] |= held_bits(hash);
}

void octo_fail(struct octo_at *at, const char *name, const char *format, ...)
{
    char details[OCTO_WHY_BYTES];
    va_list list;

    (void)check_used(at, CHECK_ALWAYS, __func__);
    va_start(list, format);
    (void)vsnprintf(details, sizeof details, format, list);
    va_end(list);
    octo_at_break(at, OCTO_PROPERTY_ALWAYS, "%s; this does not hold on " SAY_NODE ": %s", name,
                  at->id, details);
}

void octo_sometimes(struct octo_at *at, bool holds, const char *name)
{
    struct user_engine *const user = check_used(at, CHECK_SOMETIMES, __func__);
    const char *const *const names = user->table->sometimes;

    for (uint32_t i = 0; i < OCTO_ENGINE_SOMETIMES_MAX && names[i] != NULL; i++) {
        if (strcmp(names[i], name) == 0) {
            user->sometimes[i] += holds;
            return;
        }
    }
    octo_at_break(at, OCTO_PROPERTY_ASSERT, "'%s' is not in `sometimes` of the engine", name);
}

/* A fact is the value, and event << 8 | node of the first report. */
void octo_agree(struct octo_at *at, const char *what, uint64_t place, uint64_t value)
{
    struct user_engine *const user = check_used(at, CHECK_AGREEMENT, __func__);
    uint64_t *const fact = word_map_at(at, &user->facts, name_hash(what), place);

    at->world->hash = record_chain(at->world->hash, place, value);
    if (fact[1] == 0) {
        fact[0] = value;
        fact[1] = at->world->events << 8 | at->id;
    } else if (fact[0] != value) {
        octo_at_break(at, OCTO_PROPERTY_AGREEMENT,
                      "%s %" PRIu64 " has two values; " SAY_NODE " reports %" PRIu64
                      ", but " SAY_NODE " reported %" PRIu64 " in event " SAY_EVENT,
                      what, place, at->id, value, (uint8_t)fact[1], fact[0], fact[1] >> 8);
    }
}

/* A fact is the position, and the event of the promise. */
static uint64_t *promise_of(struct octo_at *at, const char *what)
{
    return word_map_at(at, &user_of(at->world)->facts, name_hash(what) ^ PROMISE_SALT, at->id);
}

void octo_promise(struct octo_at *at, const char *what, uint64_t position)
{
    octo_at_check(at, __func__);
    uint64_t *const fact = promise_of(at, what);
    fact[0] = position;
    fact[1] = at->world->events;
    user_disk_acknowledge(at, true);
}

void octo_recovered(struct octo_at *at, const char *what, uint64_t position)
{
    octo_at_check(at, __func__);
    const uint64_t *const fact = promise_of(at, what);
    if ((at->world->options.tuning.unjudged >> OCTO_PROPERTY_DURABLE_ACK & 1) != 0)
        return;
    if (fact[1] != 0)
        user_judged(at->world, CHECK_PROMISES, 1);
    if (position < fact[0])
        octo_at_break(at, OCTO_PROPERTY_DURABLE_ACK,
                      SAY_NODE " recovers %s up to %" PRIu64 ", but had promised %" PRIu64
                               "; that was in event " SAY_EVENT,
                      at->id, what, position, fact[0], fact[1]);
}
