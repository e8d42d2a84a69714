/* Text in XML and HTML. Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_REPORT_MARKUP_H
#define OCTO_SIM_FARM_REPORT_MARKUP_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* farm_markup escapes text for use between tags or in a quoted attribute. Invalid UTF-8, and
 * characters that XML 1.0 does not allow, become U+FFFD. */
void farm_markup(FILE *out, const char *text);

/* farm_markup_short writes at most `letters` characters, followed by an ellipsis if the text is
 * longer. */
void farm_markup_short(FILE *out, const char *text, size_t letters);

/* farm_markup_attribute writes " name="text"", with a blank before it. */
void farm_markup_attribute(FILE *out, const char *name, const char *text);

/* farm_markup_seconds writes nanoseconds as seconds with three decimals. */
void farm_markup_seconds(FILE *out, uint64_t ns);

#endif
