/* TLS 1.3 encrypts a connection, but proves nothing about its ends: the certificate is made at each
 * start, and nobody verifies it. handshake.c authenticates the session through its exporter. */
#include "server/quic/endpoint.h"

#include <gnutls/x509.h>
#include <sodium.h>

#define PROTOCOL "octo/1"
#define LABEL    "EXPORTER-octo-noise"
/* With one group and one kind of signature, the messages of all handshakes have the same sizes. */
#define PRIORITY                                                                           \
    "NORMAL:-VERS-ALL:+VERS-TLS1.3:-CIPHER-ALL:+AES-128-GCM:+CHACHA20-POLY1305:-GROUP-ALL" \
    ":+GROUP-X25519:%DISABLE_TLS13_COMPAT_MODE"
#define VALID_UNTIL 2145916800 /* This is the start of 2038. */

static bool key_import(struct octo_quic_endpoint *endpoint, gnutls_x509_privkey_t key)
{
    uint8_t seed[crypto_sign_SEEDBYTES];
    uint8_t point[crypto_sign_PUBLICKEYBYTES];
    uint8_t expanded[crypto_sign_SECRETKEYBYTES];

    quic_random(endpoint, seed, sizeof seed);
    (void)crypto_sign_seed_keypair(point, expanded, seed);
    const int error = gnutls_x509_privkey_import_ecc_raw(
        key, GNUTLS_ECC_CURVE_ED25519, &(gnutls_datum_t){point, sizeof point}, NULL,
        &(gnutls_datum_t){seed, sizeof seed});
    sodium_memzero(seed, sizeof seed);
    sodium_memzero(expanded, sizeof expanded);
    return error == 0;
}

static bool certificate_sign(gnutls_x509_crt_t certificate, gnutls_x509_privkey_t key)
{
    return gnutls_x509_crt_set_version(certificate, 3) == 0 &&
           gnutls_x509_crt_set_serial(certificate, "\1", 1) == 0 &&
           gnutls_x509_crt_set_activation_time(certificate, 0) == 0 &&
           gnutls_x509_crt_set_expiration_time(certificate, VALID_UNTIL) == 0 &&
           gnutls_x509_crt_set_dn(certificate, "CN=octo", NULL) == 0 &&
           gnutls_x509_crt_set_key(certificate, key) == 0 &&
           gnutls_x509_crt_sign2(certificate, certificate, key, GNUTLS_DIG_SHA512, 0) == 0;
}

bool quic_tls_create(struct octo_quic_endpoint *endpoint)
{
    gnutls_x509_privkey_t key = NULL;
    gnutls_x509_crt_t certificate = NULL;
    const bool made =
        gnutls_priority_init(&endpoint->priority, PRIORITY, NULL) == 0 &&
        gnutls_certificate_allocate_credentials(&endpoint->credentials) == 0 &&
        gnutls_x509_privkey_init(&key) == 0 && gnutls_x509_crt_init(&certificate) == 0 &&
        key_import(endpoint, key) && certificate_sign(certificate, key) &&
        gnutls_certificate_set_x509_key(endpoint->credentials, &certificate, 1, key) == 0;

    gnutls_x509_crt_deinit(certificate);
    gnutls_x509_privkey_deinit(key);
    return made;
}

void quic_tls_destroy(struct octo_quic_endpoint *endpoint)
{
    if (endpoint->credentials != NULL)
        gnutls_certificate_free_credentials(endpoint->credentials);
    if (endpoint->priority != NULL)
        gnutls_priority_deinit(endpoint->priority);
}

static ngtcp2_conn *conn_of(ngtcp2_crypto_conn_ref *reference)
{
    return ((struct quic_connection *)reference->user_data)->conn;
}

/* ngtcp2 0.12.1 aborts if a handshake continues without the peer's transport parameters. They are
 * in the ClientHello, or in the extensions that precede the server's Finished. */
static int parameters_check(gnutls_session_t session, unsigned type, unsigned when,
                            unsigned incoming, const gnutls_datum_t *message)
{
    const bool due = type == GNUTLS_HANDSHAKE_FINISHED ||
                     (type == GNUTLS_HANDSHAKE_CLIENT_HELLO && when == GNUTLS_HOOK_POST);

    (void)message;
    if (incoming != 0 && due &&
        ngtcp2_conn_get_remote_transport_params(conn_of(gnutls_session_get_ptr(session))) == NULL)
        return GNUTLS_E_MISSING_EXTENSION;
    return 0;
}

/* QUIC forbids a KeyUpdate of TLS (RFC 9001, section 6), and ngtcp2 0.12.1 aborts when GnuTLS
 * installs its keys. Sessions are not resumed, so no message is due after the handshake. */
int quic_tls_received(ngtcp2_conn *conn, ngtcp2_encryption_level level, uint64_t offset,
                      const uint8_t *bytes, size_t size, void *context)
{
    struct quic_connection *connection = context;

    if (level == NGTCP2_ENCRYPTION_LEVEL_1RTT || ngtcp2_conn_get_handshake_completed(conn)) {
        connection->refusal = OCTO_REFUSAL_MALFORMED;
        return NGTCP2_ERR_CALLBACK_FAILURE;
    }
    return ngtcp2_crypto_recv_crypto_data_cb(conn, level, offset, bytes, size, context);
}

bool quic_tls_begin(struct quic_connection *connection)
{
    const struct octo_quic_endpoint *endpoint = connection->endpoint;
    const gnutls_datum_t protocol = {(unsigned char *)PROTOCOL, sizeof PROTOCOL - 1};
    const unsigned role = connection->dialed ? GNUTLS_CLIENT : GNUTLS_SERVER;
    gnutls_session_t session;

    if (gnutls_init(&session, role | GNUTLS_NO_TICKETS) != 0)
        return false;
    connection->session = session;
    connection->reference = (ngtcp2_crypto_conn_ref){conn_of, connection};
    gnutls_session_set_ptr(session, &connection->reference);
    gnutls_handshake_set_timeout(session, 0); /* It would read the system's clock. */
    gnutls_handshake_set_hook_function(session, GNUTLS_HANDSHAKE_ANY, GNUTLS_HOOK_BOTH,
                                       parameters_check);
    ngtcp2_conn_set_tls_native_handle(connection->conn, session);
    return (connection->dialed ? ngtcp2_crypto_gnutls_configure_client_session(session)
                               : ngtcp2_crypto_gnutls_configure_server_session(session)) == 0 &&
           gnutls_priority_set(session, endpoint->priority) == 0 &&
           gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, endpoint->credentials) == 0 &&
           gnutls_alpn_set_protocols(session, &protocol, 1, GNUTLS_ALPN_MANDATORY) == 0;
}

bool quic_tls_binding(const struct quic_connection *connection, uint8_t binding[QUIC_BINDING_BYTES])
{
    gnutls_datum_t protocol;

    return gnutls_alpn_get_selected_protocol(connection->session, &protocol) == 0 &&
           gnutls_prf_rfc5705(connection->session, sizeof LABEL - 1, LABEL, 0, NULL,
                              QUIC_BINDING_BYTES, (char *)binding) == 0;
}
