/* The page's template, and the encoder for its data. Private to sim/view/. */
#ifndef OCTO_SIM_VIEW_PAGE_H
#define OCTO_SIM_VIEW_PAGE_H

#include "sim/view/model.h"

/* These write the parts of the template before and after the data, which is in a script element. */
void view_page_begin(FILE *out);
void view_page_end(FILE *out);

/* A base64 encoder that accepts its input in pieces of any size. */
struct base64 {
    FILE *out;
    size_t kept_count;
    uint8_t kept[3 * 1024]; /* A multiple of three bytes is encoded without padding. */
};

void base64_add(struct base64 *base64, const void *data, size_t bytes);
void base64_end(struct base64 *base64);

#endif
