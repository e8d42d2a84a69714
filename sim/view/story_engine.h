/* Declarations shared by the files that build the story of a user's engine. Private to
 * sim/view/. */
#ifndef OCTO_SIM_VIEW_STORY_ENGINE_H
#define OCTO_SIM_VIEW_STORY_ENGINE_H

#include "sim/view/story.h"

enum rank { RANK_NONE, RANK_NOTED, RANK_TURNING, RANK_FAULT, RANK_TOLD };

struct telling {
    struct story *story;
    uint32_t end;   /* The story has no line from here on. */
    uint32_t stall; /* The stall begins at this line, when faults end; VIEW_NONE: there is none. */
    uint8_t *ranks; /* of each line */
    uint32_t *shape_of; /* for each line that begins an event, a row of `shapes` */
    struct table shapes;
};

/* story_engine.c. engine_sentence appends the sentence of a line to `text`. */
bool engine_is_event(const struct story *story, uint32_t line);
void engine_sentence(struct story *story, uint32_t line, char *text);

/* story_rounds.c. rounds_index fills in the shapes and `stall`, and returns false without memory.
 */
bool rounds_index(struct telling *telling);

/* rounds_tell adds the last complete round of each kind that a node (any node, if `node` is 0)
 * keeps starting after the faults. It returns the number of new lines, which is at most `most`. */
uint32_t rounds_tell(struct telling *telling, uint8_t node, uint32_t most);

/* rounds_fold removes the ranks of earlier repetitions. rounds_count adds their number to the
 * sentences that represent them. */
void rounds_fold(struct telling *telling);
void rounds_count(struct telling *telling);

#endif
