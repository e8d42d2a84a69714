#include "sim/base/fault_sets.h"

#include "common/text/text.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

static_assert(FAULT_CLASS_COUNT <= 64, "a set has a bit for each class");

fault_set fault_counts_set(const struct fault_counts *counts)
{
    fault_set set = 0;

    for (enum fault_class which = FAULT_CLASS_NONE + 1; which < FAULT_CLASS_COUNT; which++)
        set |= (fault_set)(counts->of[which] > 0) << which;
    return set;
}

fault_set kind_set_classes(struct kind_set kinds)
{
    fault_set set = 0;

    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++)
        set |= kind_set_has(kinds, kind) ? fault_set_of(fault_linked_class(kind)) : 0;
    return set;
}

fault_set fault_set_whole(fault_set set)
{
    for (enum fault_kind kind = FAULT_KINDS_COUNTED; kind < FAULT_KIND_NONE; kind++) {
        if (fault_rows[kind].family == FAULT_FAMILY_CRASH &&
            fault_set_has(set, fault_row_of(fault_rows[kind].counter)->in_class))
            set |= fault_set_of(fault_rows[kind].in_class);
    }
    return set;
}

const char *fault_set_words(fault_set set, char text[FAULT_SET_BYTES])
{
    (void)snprintf(text, FAULT_SET_BYTES, "%s", set == 0 ? "no fault" : "");
    for (; set != 0; set &= set - 1) {
        const char *const separator = (set & (set - 1)) != 0 ? ", " : ", and ";
        octo_append(text, FAULT_SET_BYTES, "%s%s", text[0] != '\0' ? separator : "",
                    fault_class_words((enum fault_class)__builtin_ctzll(set)));
    }
    return text;
}

const char *fault_set_text(fault_set set, char text[FAULT_SET_BYTES])
{
#define CLASS_ID(id, ...) [FAULT_CLASS_##id] = #id,
    static const char *const ids[FAULT_CLASS_COUNT] = {FAULT_CLASSES(CLASS_ID)};
    char *end = text;

    for (; set != 0; set &= set - 1) {
        if (end > text)
            *end++ = ',';
        for (const char *at = ids[__builtin_ctzll(set)]; *at != '\0'; at++)
            *end++ = (char)(*at == '_' ? '-' : tolower(*at));
    }
    *end = '\0';
    return text;
}

bool fault_set_parse(const char *text, fault_set *set)
{
    char word[FAULT_SET_BYTES];
    fault_set found = 0;

    for (size_t size; *text != '\0'; text += size + (text[size] == ',')) {
        fault_set one = (fault_set)1 << (FAULT_CLASS_COUNT - 1);
        size = strcspn(text, ",");
        while (one > 1 &&
               (strlen(fault_set_text(one, word)) != size || memcmp(word, text, size) != 0))
            one >>= 1;
        if (one == 1)
            return false;
        found |= one;
    }
    *set = found;
    return true;
}
