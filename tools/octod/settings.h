/* A node's settings for octod and octoctl: a settings file, flags that override it, and key
 * files. */
#ifndef OCTO_TOOLS_OCTOD_SETTINGS_H
#define OCTO_TOOLS_OCTOD_SETTINGS_H

#include "shim/shim.h"
#include "common/command/command.h"

#define SETTINGS_PATH_BYTES     4096u
#define SETTINGS_PASSWORD_BYTES 1024u

/* The flags, and the keys of the file, in the order of the help. */
extern const struct command_flag settings_flags[];
extern const uint32_t settings_flag_count;

struct settings {
    const char *config; /* path of the settings file */
    const char *directory, *key_file, *keys, *password_file, *second_password_file;
    const char *tls_certificate, *tls_key, *transport;
    const char *sentinel_listen;
    const char *client_listen, *node_listen, *metrics_listen, *log_level, *log_format;
    const char *digest_check;
    uint64_t cluster_id, node_id;
    uint64_t memory_bytes, sessions_max, clients_max, request_bytes_max, output_bytes_max;
    uint64_t reply_bytes_max, priority, lease_drift_ppm;
    bool never_leads, follower_reads, joins, defer_upgrade;
    bool trust_local_users, allow_tmpfs, allow_old_ngtcp2;
    uint64_t request_timeout_ns, idle_timeout_ns, election_timeout_ns, stop_timeout_ns;
    uint64_t session_timeout_ns;

    /* The storage that the options point to. */
    struct octo_shim_options options;
    struct octo_shim_node nodes[OCTO_NODES_MAX];
    struct entries entries;
    char paths[7][SETTINGS_PATH_BYTES];
    char password[SETTINGS_PASSWORD_BYTES], second_password[SETTINGS_PASSWORD_BYTES];
};

/* settings_read fills `settings` from the command line and the file that it names.
 * settings->options has then passed octo_shim_check. The struct is large, and must not move while
 * the options are in use. Errors are printed on standard error. */
enum command_verdict settings_read(const struct command *command, int argc, char **argv,
                                   struct settings *settings,
                                   struct command_given *given) OCTO_MUST_USE;

#endif
