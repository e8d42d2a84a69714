#include "sim/base/fault_kinds.h"

#include <string.h>

#define S(one)               one, one "s"
#define ES(one)              one, one "es"
#define DETAIL               .is_detail = true
#define LOSS                 .is_loss = true
#define PER_START            .is_per_start = true
#define NO_VICTIM            .has_no_victim = true
#define TRACED(word, phrase) .trace_word = word, .trace_phrase = phrase
#define ROW(its_family, its_class, counted, ...)                                          \
    {FAULT_FAMILY_##its_family, FAULT_CLASS_##its_class, .counter = OCTO_FAULT_##counted, \
     __VA_ARGS__},
#define WORLD(id, family, in_class, harsh, ...) \
    ROW(family, in_class, id, .harshness = HARSH_##harsh, .name = __VA_ARGS__)
#define OWN(id, family, in_class, counter, ...) \
    ROW(family, in_class, counter, .is_own = true, NO_VICTIM, .name = __VA_ARGS__)

const struct fault_row fault_rows[FAULT_KIND_NONE + 1] = {
#include "sim/base/fault_kinds.def"
    {.one = "other fault", .many = "other faults", .counter = OCTO_FAULT_COUNT},
};

enum fault_kind fault_kind_named(const char *name, size_t size)
{
    enum fault_kind kind = 0;

    while (kind < FAULT_KIND_NONE && (strlen(fault_rows[kind].name) != size ||
                                      memcmp(fault_rows[kind].name, name, size) != 0))
        kind++;
    return kind;
}

enum fault_kind fault_kind_counted(enum octo_fault counter)
{
#define KIND_OF(id, text) FAULT_KIND_##id,
    static const uint8_t kinds[] = {OCTO_FAULTS(KIND_OF)};

    return counter < OCTO_FAULT_COUNT ? (enum fault_kind)kinds[counter] : FAULT_KIND_NONE;
}

const struct fault_row *fault_row_of(enum octo_fault counter)
{
    return &fault_rows[fault_kind_counted(counter)];
}

/* A protocol cannot tell a partition from a pause, a slow disk or lost messages, so a minimized
 * plan has any of them for one defect. */
enum fault_class fault_linked_class(enum octo_fault counter)
{
    const enum fault_class own = fault_row_of(counter)->in_class;

    if (counter == OCTO_FAULT_MESSAGE_DUPLICATED)
        return FAULT_CLASS_DUPLICATE;
    if (counter == OCTO_FAULT_MESSAGE_CORRUPTED)
        return FAULT_CLASS_CORRUPTION;
    if (counter == OCTO_FAULT_ALLOCATION_FAILED)
        return FAULT_CLASS_ALLOCATION;
    return own == FAULT_CLASS_PARTITION || own == FAULT_CLASS_PAUSE || own == FAULT_CLASS_MESSAGE ||
                   own == FAULT_CLASS_SLOW_DISK
               ? FAULT_CLASS_DELAY
               : own;
}

const char *fault_class_words(enum fault_class which)
{
#define CLASS_WORDS(id, words, limit) [FAULT_CLASS_##id] = words,
    static const char *const words[FAULT_CLASS_COUNT] = {FAULT_CLASSES(CLASS_WORDS)};

    return words[which];
}
