/* YAML's events, with aliases (*name) and merge keys (<<) replaced by what they stand for. Private
 * to common/command/.
 *
 * A mapping's own keys win over merged ones, and an earlier mapping of a merge wins over a later
 * one. Merged keys take the place of the `<<`. Keys of the top level that begin with "x-" only hold
 * anchors, and are left out. */
#ifndef OCTO_COMMON_COMMAND_ANCHORS_H
#define OCTO_COMMON_COMMAND_ANCHORS_H

#include "common/command/entries.h"

#include <yaml.h>

#define ANCHORS_EVENTS_MAX 10000u /* in a file, and again in its expansion */
#define ANCHORS_DEPTH_MAX  16u    /* of lists, mappings and merges */

typedef bool anchors_taker(void *context, const yaml_event_t *event);

/* anchors_expand passes each event to `take`, and returns false if that does, or if it has refused
 * the text through `entries`. At a syntax error it passes on what came before, and leaves the error
 * in the parser. */
bool anchors_expand(const struct entries *entries, yaml_parser_t *parser, anchors_taker *take,
                    void *context) __attribute__((warn_unused_result));

#endif
