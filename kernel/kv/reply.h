/* Replies to Redis's commands, in RESP3. Private to kernel/kv/.
 *
 * Before every call, there is space for a short reply. So only a reply that contains a client's
 * bytes may not fit. Those functions then return false, and leave the reply incomplete. */
#ifndef OCTO_KERNEL_KV_REPLY_H
#define OCTO_KERNEL_KV_REPLY_H

#include "kernel/machine.h"

#define KV_REPLY_SHORT 192u /* bytes of the longest short reply */

void octo_kv_reply_ok(struct octo_buffer *out);
void octo_kv_reply_type(struct octo_buffer *out, bool present);
void octo_kv_reply_null(struct octo_buffer *out);
void octo_kv_reply_integer(struct octo_buffer *out, int64_t value);

/* octo_kv_reply_error writes an error reply. If `detail` is not NULL, its `size` bytes replace the
 * '%' in the text, truncated to fit and kept on one line. */
void octo_kv_reply_error(struct octo_buffer *out, const char *text, const uint8_t *detail,
                         uint32_t size);

/* octo_kv_reply_string begins a string, and returns where to write its bytes, or NULL if they do
 * not fit. octo_kv_reply_array begins an array. */
uint8_t *octo_kv_reply_string(struct octo_buffer *out, uint32_t size);
bool octo_kv_reply_array(struct octo_buffer *out, uint32_t count);

/* octo_kv_number_write writes a decimal number of at most 20 characters to `text`, and returns its
 * length. octo_kv_number_read accepts only that exact format. */
uint32_t octo_kv_number_write(uint8_t text[20], int64_t value);
bool octo_kv_number_read(const uint8_t *text, uint32_t size, int64_t *value);

#endif
