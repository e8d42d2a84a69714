/* Replies to Redis's commands, RESP3. Private to kernel/kv*.c.
 *
 * Before every call there is room for a short reply, so only what has a client's bytes in it can
 * find none: those functions return false, and the reply is then not whole.
 */
#ifndef OCTO_KERNEL_KV_REPLY_H
#define OCTO_KERNEL_KV_REPLY_H

#include "kernel/machine.h"

#define KV_REPLY_SHORT 192u /* bytes of the longest short reply */

void octo_kv_reply_ok(struct octo_buffer *out);
void octo_kv_reply_type(struct octo_buffer *out, bool present);
void octo_kv_reply_null(struct octo_buffer *out);
void octo_kv_reply_integer(struct octo_buffer *out, int64_t value);

/* octo_kv_reply_error answers an error: its text with, if detail is not NULL, size bytes of that in
 * place of '%' (not more than fit, and on one line). */
void octo_kv_reply_error(struct octo_buffer *out, const char *text, const uint8_t *detail,
                         uint32_t size);

/* octo_kv_reply_string begins a string, and returns where its bytes have to go, or NULL if there is
 * no room; octo_kv_reply_array begins an array. */
uint8_t *octo_kv_reply_string(struct octo_buffer *out, uint32_t size);
bool octo_kv_reply_array(struct octo_buffer *out, uint32_t count);

/* Decimal numbers. octo_kv_number_write writes one to text, 20 characters at most, and returns how
 * many; octo_kv_number_read takes nothing but what that writes. */
uint32_t octo_kv_number_write(uint8_t text[20], int64_t value);
bool octo_kv_number_read(const uint8_t *text, uint32_t size, int64_t *value);

#endif
