#include "shim/host/tls.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define PRIORITIES       "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2"
#define FILE_BYTES_MAX   (1024 * 1024)
#define WRITE_BYTES_MAX  (256u * 1024u)
#define QUEUE_BYTES_MAX  (2 * WRITE_BYTES_MAX) /* Only a client that never reads gets here. */
#define RECORD_HANDSHAKE 22u                   /* This is the first byte from a TLS client. */
#define YEAR_10000_S     INT64_C(253402300799)

struct octo_tls_identity {
    gnutls_certificate_credentials_t credentials;
    gnutls_priority_t priorities;
    gnutls_datum_t ticket_key; /* It never leaves the process. GnuTLS rotates what it derives. */
    struct octo_tls_validity validity;
    uint32_t references;
};

struct octo_tls {
    gnutls_session_t session;
    struct octo_tls_identity *identity;
    uv_stream_t *stream;
    octo_tls_drained *drained;
    const uint8_t *input; /* This is set during octo_tls_read. */
    uint32_t input_size;
    uint32_t queued; /* This counts the write requests in flight. */
    bool begun, established;
    bool queue; /* The current write must not go to the socket at once. */
};

struct queued_write {
    uv_write_t request;
    uint8_t bytes[];
};

/* ---- Certificates ---------------------------------------------------------------------------- */

/* GnuTLS does not say which file it failed to read, and would wait for a pipe. */
static bool file_check(const char *setting, const char *path, bool secret, char *why,
                       size_t why_bytes)
{
    struct stat file;

    if (stat(path, &file) != 0 || access(path, R_OK) != 0)
        (void)snprintf(why, why_bytes, "%s: %s: %s", setting, path, uv_strerror(-errno));
    else if (!S_ISREG(file.st_mode) || file.st_size > FILE_BYTES_MAX)
        (void)snprintf(why, why_bytes, "%s: %s is not a file of at most 1 MiB", setting, path);
    else if (secret && (file.st_mode & (S_IWGRP | S_IWOTH)) != 0)
        (void)snprintf(why, why_bytes, "%s: other users may change %s: chmod 600 it", setting,
                       path);
    else
        return true;
    return false;
}

static int validity_read(struct octo_tls_identity *identity)
{
    struct octo_tls_validity *validity = &identity->validity;
    gnutls_x509_crt_t *chain = NULL;
    unsigned count = 0;
    const int error = gnutls_certificate_get_x509_crt(identity->credentials, 0, &chain, &count);

    if (error < 0)
        return error;
    *validity = (struct octo_tls_validity){.from = 0, .until = YEAR_10000_S};
    for (unsigned i = 0; i < count; i++) {
        const int64_t from = gnutls_x509_crt_get_activation_time(chain[i]);
        const int64_t until = gnutls_x509_crt_get_expiration_time(chain[i]);
        if (from > validity->from)
            validity->from = from;
        if (until != -1 && until < validity->until)
            validity->until = until;
        gnutls_x509_crt_deinit(chain[i]);
    }
    gnutls_free(chain);
    return 0;
}

struct octo_tls_validity octo_tls_validity(const struct octo_tls_identity *identity)
{
    return identity->validity;
}

struct octo_tls_identity *octo_tls_load(const char *certificate_file, const char *key_file,
                                        char *why, size_t why_bytes)
{
    if (!file_check("tls-certificate", certificate_file, false, why, why_bytes) ||
        !file_check("tls-key", key_file, true, why, why_bytes))
        return NULL;
    struct octo_tls_identity *identity = calloc(1, sizeof *identity);
    int error = GNUTLS_E_MEMORY_ERROR;

    if (identity != NULL) {
        identity->references = 1;
        error = gnutls_certificate_allocate_credentials(&identity->credentials);
    }
    if (error >= 0)
        error = gnutls_priority_init(&identity->priorities, PRIORITIES, NULL);
    if (error >= 0)
        error = gnutls_certificate_set_x509_key_file(identity->credentials, certificate_file,
                                                     key_file, GNUTLS_X509_FMT_PEM);
    if (error >= 0)
        error = validity_read(identity);
    if (error >= 0)
        error = gnutls_session_ticket_key_generate(&identity->ticket_key);
    if (error >= 0)
        return identity;
    (void)snprintf(why, why_bytes,
                   "tls-certificate: %s and %s are not a certificate and its unencrypted key in "
                   "PEM format: %s",
                   certificate_file, key_file, gnutls_strerror(error));
    octo_tls_release(identity);
    return NULL;
}

void octo_tls_release(struct octo_tls_identity *identity)
{
    if (identity == NULL || --identity->references > 0)
        return;
    if (identity->priorities != NULL)
        gnutls_priority_deinit(identity->priorities);
    if (identity->credentials != NULL)
        gnutls_certificate_free_credentials(identity->credentials);
    if (identity->ticket_key.data != NULL)
        gnutls_memset(identity->ticket_key.data, 0, identity->ticket_key.size);
    gnutls_free(identity->ticket_key.data);
    free(identity);
}

/* ---- The socket ------------------------------------------------------------------------------ */

static ssize_t pull(void *context, void *bytes, size_t capacity)
{
    struct octo_tls *tls = context;
    const uint32_t size = (uint32_t)octo_min_u64(capacity, tls->input_size);

    if (size == 0) {
        gnutls_transport_set_errno(tls->session, EAGAIN);
        return -1;
    }
    memcpy(bytes, tls->input, size);
    tls->input += size;
    tls->input_size -= size;
    return size;
}

static int pull_ready(void *context, unsigned milliseconds)
{
    (void)milliseconds;
    return ((const struct octo_tls *)context)->input_size > 0;
}

static void on_written(uv_write_t *request, int status)
{
    struct octo_tls *tls = request->data;

    free(request);
    if (--tls->queued == 0 || status != 0)
        tls->drained(tls->stream, status);
}

static bool enqueue(struct octo_tls *tls, const uint8_t *bytes, size_t size)
{
    struct queued_write *write = uv_stream_get_write_queue_size(tls->stream) <= QUEUE_BYTES_MAX
                                     ? malloc(sizeof *write + size)
                                     : NULL;

    if (write == NULL)
        return false;
    const uv_buf_t buffer = {.base = memcpy(write->bytes, bytes, size), .len = size};
    write->request.data = tls;
    if (uv_write(&write->request, tls->stream, &buffer, 1, on_written) != 0) {
        free(write);
        return false;
    }
    tls->queued++;
    return true;
}

/* Takes all of the bytes, so that no call of GnuTLS has to be repeated. */
static ssize_t push(void *context, const void *bytes, size_t size)
{
    struct octo_tls *tls = context;
    const uv_buf_t buffer = {.base = (char *)(uintptr_t)bytes, .len = size};
    const int result = tls->queue ? UV_EAGAIN : uv_try_write(tls->stream, &buffer, 1);
    const size_t written = result > 0 ? (size_t)result : 0;

    if (written == size || ((result >= 0 || result == UV_EAGAIN) &&
                            enqueue(tls, (const uint8_t *)bytes + written, size - written)))
        return (ssize_t)size;
    gnutls_transport_set_errno(tls->session, EPIPE);
    return -1;
}

/* ---- Sessions -------------------------------------------------------------------------------- */

struct octo_tls *octo_tls_accept(struct octo_tls_identity *identity, uv_stream_t *stream,
                                 octo_tls_drained *drained)
{
    struct octo_tls *tls = malloc(sizeof *tls);

    if (tls == NULL)
        return NULL;
    *tls = (struct octo_tls){.identity = identity, .stream = stream, .drained = drained};
    if (gnutls_init(&tls->session, GNUTLS_SERVER | GNUTLS_NONBLOCK) < 0) {
        free(tls);
        return NULL;
    }
    identity->references++;
    if (gnutls_priority_set(tls->session, identity->priorities) < 0 ||
        gnutls_session_ticket_enable_server(tls->session, &identity->ticket_key) < 0 ||
        gnutls_credentials_set(tls->session, GNUTLS_CRD_CERTIFICATE, identity->credentials) < 0) {
        octo_tls_free(tls);
        return NULL;
    }
    gnutls_transport_set_ptr(tls->session, tls);
    gnutls_transport_set_pull_function(tls->session, pull);
    gnutls_transport_set_pull_timeout_function(tls->session, pull_ready);
    gnutls_transport_set_push_function(tls->session, push);
    return tls;
}

void octo_tls_free(struct octo_tls *tls)
{
    if (tls == NULL)
        return;
    octo_assert(tls->queued == 0);
    gnutls_deinit(tls->session);
    octo_tls_release(tls->identity);
    free(tls);
}

/* Returns 1 after progress, 0 at the end of the session, or an error of GnuTLS. */
static int advance(struct octo_tls *tls, struct octo_buffer *plain)
{
    if (!tls->established) {
        const int result = gnutls_handshake(tls->session);
        tls->established = result == 0;
        return result == 0 ? 1 : result;
    }
    octo_assert(plain->size < plain->capacity);
    const ssize_t size =
        gnutls_record_recv(tls->session, plain->bytes + plain->size, plain->capacity - plain->size);
    plain->size += size > 0 ? (uint32_t)size : 0;
    return size > 0 ? 1 : (int)size;
}

int octo_tls_read(struct octo_tls *tls, const uint8_t *bytes, uint32_t size,
                  struct octo_buffer *plain)
{
    static const char hint[] = "-ERR this port expects TLS; connect with rediss:// or --tls\r\n";
    int result;

    if (!tls->begun && bytes[0] != RECORD_HANDSHAKE) {
        (void)push(tls, hint, sizeof hint - 1);
        return UV_EPROTO;
    }
    tls->begun = true;
    tls->input = bytes;
    tls->input_size = size;
    /* GnuTLS also asks to be called again after a record without data, such as a key update. */
    do
        result = advance(tls, plain);
    while (result > 0 || result == GNUTLS_E_WARNING_ALERT_RECEIVED ||
           (result == GNUTLS_E_AGAIN && tls->input_size > 0));
    tls->input_size = 0;
    if (result == 0 || result == GNUTLS_E_AGAIN)
        return result == 0 ? UV_EOF : 0;
    (void)gnutls_alert_send_appropriate(tls->session, result); /* This refuses renegotiation. */
    tls->established = false;
    return UV_EPROTO;
}

int octo_tls_write(struct octo_tls *tls, const uint8_t *bytes, uint32_t *size, bool queue)
{
    ssize_t sent = tls->established ? 1 : 0;

    *size = (uint32_t)octo_min_u64(*size, WRITE_BYTES_MAX);
    tls->queue = queue;
    for (uint32_t at = 0; at < *size && sent > 0; at += (uint32_t)sent)
        sent = gnutls_record_send(tls->session, bytes + at, *size - at);
    tls->queue = false;
    if (sent <= 0)
        return UV_EPIPE;
    return tls->queued > 0 ? UV_EAGAIN : 0;
}

void octo_tls_end(struct octo_tls *tls)
{
    if (tls->established && tls->queued == 0)
        (void)gnutls_bye(tls->session, GNUTLS_SHUT_WR);
}
