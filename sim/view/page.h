/* The page's template, as sim/view/embed.py assembles it, and the encoder for its data. Private to
 * sim/view/. */
#ifndef OCTO_SIM_VIEW_PAGE_H
#define OCTO_SIM_VIEW_PAGE_H

#include "sim/view/model.h"

/* The parts of the template before and after the data. */
extern const char view_page_head[], view_page_tail[];
extern const size_t view_page_head_bytes, view_page_tail_bytes;

/* A base64 encoder that accepts its input in pieces of any size. */
struct base64 {
    FILE *out;
    size_t bytes; /* input bytes so far */
    uint32_t kept_count;
    uint8_t kept[3];
};

void base64_add(struct base64 *base64, const void *data, size_t bytes);
void base64_end(struct base64 *base64);

#endif
