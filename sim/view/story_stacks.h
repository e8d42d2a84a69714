/* The stacks at the end of a printed story. Private to sim/. */
#ifndef OCTO_SIM_VIEW_STORY_STACKS_H
#define OCTO_SIM_VIEW_STORY_STACKS_H

/* story_idle_stacks_remove keeps only the stacks whose wait is suspect, or that the story's lead
 * points to. Each line of `story` ends with a newline. */
void story_idle_stacks_remove(char *story);

#endif
