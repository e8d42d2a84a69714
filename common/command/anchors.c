#include "common/command/anchors.h"

#include <stdlib.h>
#include <string.h>

#define OPEN UINT32_MAX

struct node {
    yaml_event_t event;
    uint32_t next;   /* the event after all of its contents, or OPEN if the text ends within it */
    uint32_t target; /* what an alias stands for; otherwise the node itself */
};

struct expansion {
    const struct entries *entries;
    anchors_taker *take;
    void *context;
    uint32_t count, steps, key_count;
    struct node nodes[ANCHORS_EVENTS_MAX];
    /* These are the keys that the mappings in progress already have. Each has cost a step. */
    const char *keys[ANCHORS_EVENTS_MAX];
};

static uint32_t line_at(const struct expansion *all, uint32_t at)
{
    return (uint32_t)all->nodes[at].event.start_mark.line + 1;
}

static bool opens(const yaml_event_t *event)
{
    return event->type == YAML_MAPPING_START_EVENT || event->type == YAML_SEQUENCE_START_EVENT;
}

static bool closes(const yaml_event_t *event)
{
    return event->type == YAML_MAPPING_END_EVENT || event->type == YAML_SEQUENCE_END_EVENT;
}

static bool limits_hold(const struct expansion *all, uint32_t at, uint32_t events, uint32_t depth)
{
    if (depth >= ANCHORS_DEPTH_MAX)
        return entries_refuse(all->entries, line_at(all, at),
                              "lists, sections and merges reach the limit of %u levels",
                              ANCHORS_DEPTH_MAX);
    return events < ANCHORS_EVENTS_MAX ||
           entries_refuse(
               all->entries, line_at(all, at),
               "the file, with its aliases expanded, reaches the limit of %u keys and values",
               ANCHORS_EVENTS_MAX);
}

/* ---- Loading --------------------------------------------------------------------------------- */

static const yaml_char_t *anchor_of(const yaml_event_t *event)
{
    if (event->type == YAML_SCALAR_EVENT)
        return event->data.scalar.anchor;
    if (event->type == YAML_SEQUENCE_START_EVENT)
        return event->data.sequence_start.anchor;
    return event->type == YAML_MAPPING_START_EVENT ? event->data.mapping_start.anchor : NULL;
}

static bool alias_resolve(struct expansion *all, uint32_t at)
{
    const char *const name = (const char *)all->nodes[at].event.data.alias.anchor;

    for (uint32_t i = at; i-- > 0;) {
        const char *const anchor = (const char *)anchor_of(&all->nodes[i].event);
        if (anchor == NULL || strcmp(anchor, name) != 0)
            continue;
        all->nodes[at].target = i;
        return all->nodes[i].next != OPEN ||
               entries_refuse(all->entries, line_at(all, at),
                              "the alias *%.40s is inside its own anchor", name);
    }
    return entries_refuse(
        all->entries, line_at(all, at),
        "no anchor &%.40s comes before this alias (a value that begins with '*' needs quotes)",
        name);
}

static bool events_load(struct expansion *all, yaml_parser_t *parser)
{
    uint32_t open[ANCHORS_DEPTH_MAX] = {0}, depth = 0;

    while (yaml_parser_parse(parser, &all->nodes[all->count].event) != 0) {
        const uint32_t at = all->count++;
        struct node *const node = &all->nodes[at];
        node->target = at;
        node->next = opens(&node->event) ? OPEN : at + 1;
        if (opens(&node->event))
            open[depth++] = at;
        else if (closes(&node->event) && depth > 0)
            all->nodes[open[--depth]].next = at + 1;
        if (!limits_hold(all, at, all->count, depth) ||
            (node->event.type == YAML_ALIAS_EVENT && !alias_resolve(all, at)))
            return false;
        if (node->event.type == YAML_STREAM_END_EVENT)
            break;
    }
    return true;
}

/* ---- Expanding ------------------------------------------------------------------------------- */

/* Whether a list or a mapping goes on at this event. */
static bool is_member(const struct expansion *all, uint32_t at)
{
    return at < all->count && !closes(&all->nodes[at].event);
}

static uint32_t after(const struct expansion *all, uint32_t at)
{
    return at < all->count ? all->nodes[at].next : OPEN;
}

static const yaml_event_t *event_at(const struct expansion *all, uint32_t at)
{
    return &all->nodes[all->nodes[at].target].event;
}

static const char *text_at(const struct expansion *all, uint32_t at)
{
    const yaml_event_t *const event = event_at(all, at);

    return event->type == YAML_SCALAR_EVENT ? (const char *)event->data.scalar.value : "";
}

static bool is_merge(const struct expansion *all, uint32_t key)
{
    return strcmp(text_at(all, key), "<<") == 0 &&
           event_at(all, key)->data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
}

static bool keys_have(const struct expansion *all, uint32_t from, uint32_t to, const char *key)
{
    while (from < to && strcmp(all->keys[from], key) != 0)
        from++;
    return from < to;
}

/* ANCHORS_DEPTH_MAX bounds the recursion. */
static bool node_emit(struct expansion *all, uint32_t at, uint32_t depth);
static bool merge_emit(struct expansion *all, uint32_t at, uint32_t first_key, uint32_t depth);

/* Emits the pairs of a mapping, except those whose keys are in all->keys from `first_key` on. */
static bool pairs_emit(struct expansion *all, uint32_t mapping, uint32_t first_key, uint32_t depth)
{
    const uint32_t own_keys = all->key_count;
    bool good = true;

    for (uint32_t key = mapping + 1; is_member(all, key); key = after(all, after(all, key))) {
        if (!limits_hold(all, key, ++all->steps, depth))
            return false;
        all->keys[all->key_count++] = text_at(all, key);
    }
    for (uint32_t key = mapping + 1; good && is_member(all, key);
         key = after(all, after(all, key))) {
        const char *const name = text_at(all, key);
        if (is_merge(all, key))
            good = merge_emit(all, after(all, key), first_key, depth + 1);
        else if (!keys_have(all, first_key, own_keys, name) &&
                 (depth > 0 || strncmp(name, "x-", 2) != 0))
            good = node_emit(all, key, depth + 1) && node_emit(all, after(all, key), depth + 1);
    }
    return good;
}

static bool merge_emit(struct expansion *all, uint32_t at, uint32_t first_key, uint32_t depth)
{
    if (at >= all->count)
        return true;
    if (!limits_hold(all, at, ++all->steps, depth))
        return false;
    if (event_at(all, at)->type == YAML_MAPPING_START_EVENT)
        return pairs_emit(all, all->nodes[at].target, first_key, depth);
    if (event_at(all, at)->type != YAML_SEQUENCE_START_EVENT)
        return entries_refuse(all->entries, line_at(all, at),
                              "'<<' needs a section, as in '<<: *name', or a list of them");
    for (at = all->nodes[at].target + 1; is_member(all, at); at = after(all, at)) {
        if (!merge_emit(all, at, first_key, depth + 1))
            return false;
    }
    return true;
}

static bool node_emit(struct expansion *all, uint32_t at, uint32_t depth)
{
    if (at >= all->count)
        return true;
    const uint32_t target = all->nodes[at].target, first_key = all->key_count;
    const struct node *const node = &all->nodes[target];
    bool good = limits_hold(all, at, ++all->steps, depth) && all->take(all->context, &node->event);

    if (!good || !opens(&node->event))
        return good;
    if (node->event.type == YAML_MAPPING_START_EVENT) {
        good = pairs_emit(all, target, first_key, depth);
    } else {
        for (at = target + 1; good && is_member(all, at); at = after(all, at))
            good = node_emit(all, at, depth + 1);
    }
    all->key_count = first_key;
    return good && node_emit(all, node->next - 1, depth);
}

bool anchors_expand(const struct entries *entries, yaml_parser_t *parser, anchors_taker *take,
                    void *context)
{
    struct expansion *const all = malloc(sizeof *all);

    if (all == NULL)
        return entries_refuse(entries, 0, "no memory to read it");
    all->entries = entries;
    all->take = take;
    all->context = context;
    all->count = all->steps = all->key_count = 0;
    bool good = events_load(all, parser);
    for (uint32_t at = 0; good && at < all->count; at = after(all, at))
        good = node_emit(all, at, 0);
    for (uint32_t at = 0; at < all->count; at++)
        yaml_event_delete(&all->nodes[at].event);
    free(all);
    return good;
}
