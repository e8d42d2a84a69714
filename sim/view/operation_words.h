/* The text of an operation in a trace, such as "read [1 24]", in the words of a story. */
#ifndef OCTO_SIM_VIEW_OPERATION_WORDS_H
#define OCTO_SIM_VIEW_OPERATION_WORDS_H

#include "sim/view/story.h"

/* operation_say appends an invocation, or a completion that has no result: "write 25 to key 1".
 * Text of an unknown form stays as it is. */
void operation_say(struct text operation, char text[SENTENCE_BYTES]);

/* operation_end_say appends any completion but that of a successful read, with its error in
 * parentheses. The invocation may be empty. */
void operation_end_say(struct text invocation, struct text completion, bool is_ok,
                       char text[SENTENCE_BYTES]);

/* operation_result_say appends what a successful read has returned: "key 1: absent". It returns
 * false, and appends nothing, if the operation is no read. */
bool operation_result_say(struct text invocation, struct text completion,
                          char text[SENTENCE_BYTES]);

#endif
