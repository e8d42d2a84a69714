/* What the readers of the formats share. Private to sim/history/. */
#ifndef OCTO_SIM_HISTORY_READER_H
#define OCTO_SIM_HISTORY_READER_H

#include "sim/history/read.h"

#include <string.h>

/* history_refuse reports an error in the text at `offset`, like printf, and returns false. */
bool history_refuse(struct history *history, uint32_t offset, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* history_exhausted records that memory ran out, and returns false. */
bool history_exhausted(struct history *history);

/* history_shown copies a part of the text for a message: short, without control characters. */
#define HISTORY_SHOWN_BYTES 64u
const char *history_shown(const struct history *history, struct history_slice slice,
                          char out[HISTORY_SHOWN_BYTES]);

/* history_excerpt does the same for a buffer of `out_size` bytes, which is more than four. */
void history_excerpt(const struct history *history, struct history_slice slice, char *out,
                     size_t out_size);

/* history_has_maps says whether each event is a map, as in EDN and JSON. */
static inline bool history_has_maps(const struct history *history)
{
    return history->format == HISTORY_FORMAT_EDN || history->format == HISTORY_FORMAT_JSON;
}

/* history_is returns true if a part of the text equals this word. */
static inline bool history_is(const struct history *history, struct history_slice slice,
                              const char *word)
{
    const char *text = history->text + slice.at;

    return (slice.size == 0 || text[0] == word[0]) && slice.size == strlen(word) &&
           memcmp(text, word, slice.size) == 0;
}

/* history_add appends a zeroed operation, and returns it with its source. It returns NULL if memory
 * runs out. */
struct octo_history_operation *history_add(struct history *history, struct history_source **source);

/* The length of an append that was answered with 0, although it appends something. The search takes
 * 0 as unknown, and no value can grow to this length. */
#define HISTORY_LENGTH_IMPOSSIBLE UINT32_MAX

/* history_unescape decodes a word of Octo's own format into *count bytes, at most `size`. It
 * returns false if a % is not followed by two hexadecimal digits. */
bool history_unescape(const char *word, uint32_t size, char *bytes, uint32_t *count);

/* There is one reader per format. They add operations in any order. An operation without any
 * outcome is left out, because it failed or gives no information. */
bool history_parse_octo(struct history *history, const struct history_options *options);
bool history_parse_edn(struct history *history, const struct history_options *options);
bool history_parse_log(struct history *history, const struct history_options *options);

static inline bool is_plain_blank(char byte)
{
    return byte == ' ' || byte == '\t' || byte == '\r';
}

#endif
