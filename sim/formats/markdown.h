/* Users' text in Markdown. It goes into a code span or a code block that it cannot terminate, so it
 * is never read as Markdown, HTML, a link or a mention. Control characters and invalid UTF-8 become
 * U+FFFD. Private to sim/. */
#ifndef OCTO_SIM_FORMATS_MARKDOWN_H
#define OCTO_SIM_FORMATS_MARKDOWN_H

#include <stdio.h>

constexpr size_t MARKDOWN_SPAN_BYTES = 512;
constexpr size_t MARKDOWN_BLOCK_BYTES = 8192;

/* markdown_span writes the start of a text, between two pieces of Markdown. `before` must not be
 * empty, because three backticks at the start of a line begin a block. It is not for tables. */
void markdown_span(FILE *out, const char *before, const char *text, const char *after);

/* markdown_block writes the end of a text, because that is where a story reaches its failure. */
void markdown_block(FILE *out, const char *text);

#endif
