/* Helpers for the text that a server reads and writes. */
#ifndef OCTO_SERVER_BASE_TEXT_H
#define OCTO_SERVER_BASE_TEXT_H

#include "kernel/kernel.h"

/* octo_put appends formatted text. It asserts that the text fits. */
void octo_put(struct octo_buffer *out, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* These append a Prometheus metric. octo_put_seconds appends a time as a decimal number that does
 * not depend on the locale. */
void octo_put_metric_header(struct octo_buffer *out, const char *name, const char *type,
                            const char *help);
void octo_put_gauge(struct octo_buffer *out, const char *name, uint64_t value, const char *help);
void octo_put_seconds(struct octo_buffer *out, octo_time_ns time);

#define OCTO_LOG_QUOTE_BYTES 1024u

/* octo_log_quote writes text in quotes, with \xHH for unprintable bytes, and cuts it to fit. It
 * returns `out`. */
const char *octo_log_quote(const char *text, size_t size, char out[OCTO_LOG_QUOTE_BYTES]);

/* octo_command_number parses a line that consists of `word`, spaces, and one to nine digits. */
bool octo_command_number(const char *line, const char *word, uint32_t *number) OCTO_MUST_USE;

#endif
