/* One connection, as the files of this folder see it.
 *
 * `command` holds what is on its way to the cluster and what is gathered for it: the header of a
 * command for the machine, complete calls up to `ready`, and the one whose bytes are coming in.
 * Nothing is read while a request is on its way: what the client sends meanwhile waits in `rest`.
 */
#ifndef OCTO_SERVER_RESP_CLIENT_H
#define OCTO_SERVER_RESP_CLIENT_H

#include "kernel/kernel.h"
#include "server/resp/parser.h"
#include "server/resp/remote.h"

#define RESP_LABEL_BYTES   256u /* of a name that the client gives itself, its end included */
#define RESP_SERVICE_BYTES 64u

enum resp_flight {
    RESP_FLIGHT_NONE = 0,
    RESP_FLIGHT_READY = 1, /* the host may take it */
    RESP_FLIGHT_TAKEN = 2, /* it is on its way */
};

/* This says why a connection may use the node. RESET does not change it. */
enum resp_access {
    RESP_ACCESS_ANONYMOUS = 0, /* It has not sent the password yet. */
    RESP_ACCESS_PASSWORD,
    RESP_ACCESS_FREE, /* The server had no password when it opened. */
};

/* CLIENT REPLY. */
enum resp_mute {
    RESP_MUTE_NONE = 0,
    RESP_MUTE_ALL = 1,
    RESP_MUTE_NEXT = 2, /* the command after this one is not answered */
    RESP_MUTE_THIS = 3,
};

/* Calls that go to the cluster together: bytes [from, to) of `command`. */
struct resp_batch {
    size_t from;
    size_t to;
    uint32_t calls;
    uint32_t scans; /* This many of them are SCAN. */
    bool reads;     /* all of them only read */
    bool spares;    /* none of them takes space */
    bool early;     /* One of them needs a version that this node does not know to be in force. */
};

/* A transaction: MULTI until EXEC has been answered. */
struct resp_multi {
    bool queueing;          /* MULTI came, EXEC did not */
    bool broken;            /* a command could not be queued */
    bool executing;         /* EXEC is on its way */
    struct resp_block here; /* commands that are answered here: how many calls stand before it u32,
                               size u32, and the command as in `command` */
    uint32_t here_count;
    bool guarded; /* Its first call verifies the watched keys, and is not the client's. */
};

/* WATCH, until the next transaction ends. */
struct resp_watch {
    struct resp_block pairs; /* These are the encoded arguments: a key, its revision, and so on. */
    uint32_t keys;
    bool pending; /* The request in flight is a WATCH. */
    bool failed;  /* A WATCH has failed, so the next transaction must not be executed. */
    bool told;    /* Its error is the latest reply. */
};

struct octo_resp {
    struct octo_resp_server *server;
    struct octo_resp *next; /* of the server's connections */
    struct octo_resp *previous;
    struct octo_resp_limits limits; /* with the defaults filled in */
    uint64_t id;
    octo_time_ns opened;
    octo_time_ns heard;
    uint32_t closing; /* enum octo_resp_closing */

    enum resp_access access;
    uint8_t password_hash[OCTO_RESP_HASH_BYTES]; /* It has last authenticated with this. */

    /* What the client told. */
    uint32_t protocol; /* 2 or 3 */
    uint32_t mute;     /* enum resp_mute */
    bool known;        /* told the password, or needs none */
    bool stale;        /* READONLY */
    bool sentinel;     /* It has come to the Sentinel port. */
    bool requested;    /* It has sent a request to the cluster. */
    bool deferred;     /* Its next command waits until the server's work is cleared. */
    char peer[RESP_LABEL_BYTES];
    char local[RESP_LABEL_BYTES];
    char name[RESP_LABEL_BYTES];
    char library[RESP_LABEL_BYTES];
    char library_version[RESP_LABEL_BYTES];
    char service[RESP_SERVICE_BYTES]; /* It has asked Sentinel for this name, unless it is empty. */
    const char *last;                 /* command, for CLIENT LIST; a name of a table */

    struct resp_parser parser;
    uint32_t commands; /* that have been read */
    struct resp_block command;
    struct resp_batch gathered; /* calls that are complete; `to` is where the next one begins */
    struct resp_batch sent;     /* the part of them that is on its way */
    uint32_t flight;            /* enum resp_flight */
    uint32_t calls_most;        /* so many go together, since more were too long; 0: all */
    bool cut;                   /* they go in runs of one kind: the disk is full */
    bool alone;                 /* No further call may join those that are gathered. */
    struct resp_multi multi;
    struct resp_watch watch;
    uint64_t subscriptions; /* This is a set of channels and patterns (sentinel.c). */
    struct resp_remote remote;
    struct resp_block rest;
    size_t rest_used;

    struct resp_block output;  /* replies that are gathered */
    struct resp_block writing; /* what the host was given */
    size_t written;
};

/* resp_client_close says why the connection is at its end; the first reason stays. */
void resp_client_close(struct octo_resp *client, enum octo_resp_closing closing);

/* resp_client_known says that the client told the password. */
void resp_client_known(struct octo_resp *client, bool known);

/* resp_client_uses returns true if the name of the client's library begins with `library`. */
bool resp_client_uses(const struct octo_resp *client, const char *library);

/* resp_client_unread is how many bytes of replies the client has not read. */
size_t resp_client_unread(const struct octo_resp *client);

/* resp_client_held says that its next request waits until it has read more. */
bool resp_client_held(const struct octo_resp *client);

/* resp_flow_read takes commands from piece until one has to wait for the cluster. resp_flow_next
 * drops the calls that were gathered. */
void resp_flow_read(struct octo_resp *client, struct resp_piece *piece);
void resp_flow_clear(struct octo_resp *client);

/* resp_flow_command takes the command that the parser has read. It returns false if the command has
 * to wait for earlier ones. */
bool resp_flow_command(struct octo_resp *client) OCTO_MUST_USE;

/* resp_outcome_text returns the error that reports an outcome. */
const char *resp_outcome_text(enum octo_resp_outcome fate);

/* resp_flow_add counts the call that ends `command` as gathered. */
void resp_flow_add(struct octo_resp *client, const struct octo_kv_call_info *info);

#endif
