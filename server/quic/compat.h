/* This includes ngtcp2, and gives version 0.12 the names of 1.x. Private to server/quic/. */
#ifndef OCTO_SERVER_QUIC_COMPAT_H
#define OCTO_SERVER_QUIC_COMPAT_H

#include <ngtcp2/ngtcp2.h>
#include <ngtcp2/ngtcp2_crypto.h>
#include <ngtcp2/ngtcp2_crypto_gnutls.h>

#if NGTCP2_VERSION_NUM < 0x010000

#define ngtcp2_ccerr                      ngtcp2_connection_close_error
#define ngtcp2_ccerr_default              ngtcp2_connection_close_error_default
#define ngtcp2_conn_info                  ngtcp2_conn_stat
#define ngtcp2_conn_get_conn_info         ngtcp2_conn_get_conn_stat
#define ngtcp2_encryption_level           ngtcp2_crypto_level
#define NGTCP2_ENCRYPTION_LEVEL_HANDSHAKE NGTCP2_CRYPTO_LEVEL_HANDSHAKE
#define NGTCP2_ENCRYPTION_LEVEL_1RTT      NGTCP2_CRYPTO_LEVEL_APPLICATION

static inline ngtcp2_vec compat_token(const ngtcp2_pkt_hd *header)
{
    return header->token;
}

static inline void compat_validated(ngtcp2_settings *settings, ngtcp2_transport_params *params,
                                    ngtcp2_vec token)
{
    (void)params;
    settings->token = token;
}

static inline uint64_t compat_close_code(ngtcp2_conn *conn)
{
    ngtcp2_ccerr error;

    ngtcp2_conn_get_connection_close_error(conn, &error);
    return error.error_code;
}

#else

static inline ngtcp2_vec compat_token(const ngtcp2_pkt_hd *header)
{
    return (ngtcp2_vec){(uint8_t *)header->token, header->tokenlen};
}

/* compat_validated prepares a server whose client has returned a Retry token. */
static inline void compat_validated(ngtcp2_settings *settings, ngtcp2_transport_params *params,
                                    ngtcp2_vec token)
{
    settings->token = token.base;
    settings->tokenlen = token.len;
    settings->token_type = NGTCP2_TOKEN_TYPE_RETRY;
    params->original_dcid_present = 1;
}

static inline uint64_t compat_close_code(ngtcp2_conn *conn)
{
    return ngtcp2_conn_get_ccerr(conn)->error_code;
}

#endif

#endif
