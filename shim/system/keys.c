/* The functions for node keys that users' own programs call. */
#include "shim/node.h"
#include "shim/transport/transport.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#define PATH_BYTES 4096u

static enum octo_err make(const char *key_file, uint8_t secret[OCTO_KEY_BYTES],
                          char error[OCTO_KEY_ERROR_BYTES])
{
    uint8_t random[OCTO_KEY_BYTES], key[OCTO_KEY_BYTES];
    char path[PATH_BYTES];

    octo_key_random(random, sizeof random);
    octo_key_make(random, secret, key);
    explicit_bzero(random, sizeof random);
    if ((size_t)snprintf(path, sizeof path, "%s.pub", key_file) >= sizeof path) {
        (void)snprintf(error, OCTO_KEY_ERROR_BYTES, "the name of the key's file is too long");
        return OCTO_ERR_RANGE;
    }
    return octo_key_write(OCTO_KEY_PRIVATE, key_file, secret, error) &&
                   octo_key_write(OCTO_KEY_PUBLIC, path, key, error)
               ? OCTO_ERR_OK
               : OCTO_ERR_IO;
}

enum octo_err octo_shim_key(const char *key_file, uint8_t public_key[OCTO_SHIM_KEY_BYTES],
                            char *why, size_t why_bytes)
{
    uint8_t secret[OCTO_KEY_BYTES];
    char error[OCTO_KEY_ERROR_BYTES] = "";
    enum octo_err err = OCTO_ERR_OK;

    if (access(key_file, F_OK) != 0 && errno == ENOENT)
        err = make(key_file, secret, error);
    else if (!octo_key_read(OCTO_KEY_PRIVATE, key_file, secret, error))
        err = OCTO_ERR_RANGE;
    if (err == OCTO_ERR_OK)
        octo_key_public(secret, public_key);
    else
        (void)snprintf(why, why_bytes, "%s", error);
    explicit_bzero(secret, sizeof secret);
    return err;
}
