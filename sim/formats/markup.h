/* Text in XML and HTML. Private to sim/. */
#ifndef OCTO_SIM_FORMATS_MARKUP_H
#define OCTO_SIM_FORMATS_MARKUP_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* markup_write escapes text for use between tags or in a quoted attribute. Invalid UTF-8, and
 * characters that XML 1.0 does not allow, become U+FFFD. */
void markup_write(FILE *out, const char *text);

/* markup_short writes at most `letters` characters, followed by an ellipsis if the text is
 * longer. */
void markup_short(FILE *out, const char *text, size_t letters);

/* markup_attribute writes " name="text"", with a blank before it. */
void markup_attribute(FILE *out, const char *name, const char *text);

/* markup_path writes a path as a part of a URI, with percent signs for all that is not plain. */
void markup_path(FILE *out, const char *path);

/* markup_seconds writes nanoseconds as seconds with three decimals. */
void markup_seconds(FILE *out, uint64_t ns);

#endif
