/* This header declares the functions for key files. It includes the encrypted transport between
 * nodes and the text form of its keys, which server/transport/transport.h declares. */
#ifndef OCTO_SHIM_TRANSPORT_TRANSPORT_H
#define OCTO_SHIM_TRANSPORT_TRANSPORT_H

#include "server/transport/transport.h"

OCTO_C_BEGIN

#define OCTO_KEY_ERROR_BYTES 512u /* This holds an error message and its NUL. */

/* octo_key_random fills `size` bytes, at most 256, from the system's random generator. It blocks
 * until the system has enough entropy and cannot fail otherwise. Only real nodes and tools may call
 * it, because it is not deterministic. */
void octo_key_random(void *bytes, size_t size);

/* octo_key_write durably creates a key file, with mode 0600 for a private key and 0644 for a public
 * one. It never replaces an existing file. On failure it returns false, and `error` gives the file
 * name and the reason. */
bool octo_key_write(enum octo_key_kind kind, const char *path, const uint8_t key[OCTO_KEY_BYTES],
                    char error[OCTO_KEY_ERROR_BYTES]) OCTO_MUST_USE;
/* octo_key_read reads a key file. It rejects a private key file that other users can read or that
 * its group can write. On failure it returns false, and `error` gives the file name and the
 * reason. */
bool octo_key_read(enum octo_key_kind kind, const char *path, uint8_t key[OCTO_KEY_BYTES],
                   char error[OCTO_KEY_ERROR_BYTES]) OCTO_MUST_USE;

OCTO_C_END

#endif
