/* From a client's bytes to commands: the Redis protocol's requests, and lines as typed.
 *
 * A command is written as the machine wants it (kernel/kv_calls.h: call u8, arguments u32, size and
 * bytes of each) while its bytes come in, so that a value is copied once, whatever the pieces it
 * comes in. Its name stands apart.
 */
#ifndef OCTO_SERVER_RESP_PARSER_H
#define OCTO_SERVER_RESP_PARSER_H

#include "server/resp/block.h"

#define RESP_NAME_MAX      128u /* bytes of a command's name that are kept; Redis shows so many */
#define RESP_CALL_HEADER   5u   /* call u8, arguments u32 */
#define RESP_HEADER_MAX    64u  /* of a line with a length */
#define RESP_INLINE_MAX    65536u
#define RESP_COMPLAINT_MAX 64u

enum resp_parse {
    RESP_PARSE_MORE = 1,    /* all bytes are used */
    RESP_PARSE_COMMAND = 2, /* a command is complete */
    RESP_PARSE_WAIT = 3,    /* its next argument fits only when what stands before it is gone */
    RESP_PARSE_ERROR = 4,   /* parser->complaint says what; nothing more can be read */
    RESP_PARSE_MEMORY = 5,  /* the host has none left */
};

/* Where commands are written: behind what is in `block`. */
struct resp_target {
    const struct octo_resp_memory *memory;
    struct resp_block *block;
    size_t begin;     /* where the present command begins */
    size_t bytes_max; /* of the block */
    bool alone;       /* nothing stands before it that will go away */
};

struct resp_parser {
    uint32_t stage;                     /* enum in parser.c */
    uint32_t arguments_max;             /* more is a protocol error */
    uint32_t argument_max;              /* bytes; likewise */
    bool stranger;                      /* has not told the password: may send little */
    uint32_t missing;                   /* arguments to come, the name included */
    uint32_t left;                      /* bytes to come of the present one */
    struct resp_block line;             /* of a line that comes in pieces */
    char complaint[RESP_COMPLAINT_MAX]; /* as Redis words it, "ERR " left out */

    /* The command: */
    uint32_t arguments; /* its name not counted */
    bool named;
    bool http;          /* It is the request line of HTTP. */
    bool too_large;     /* its arguments are not kept */
    uint32_t name_size; /* at most RESP_NAME_MAX are in name */
    uint8_t name[RESP_NAME_MAX];
};

/* resp_parse reads on from piece. After COMMAND the caller takes the command and calls
 * resp_parser_next; after WAIT it calls again with another target->begin. */
enum resp_parse resp_parse(struct resp_parser *parser, struct resp_target *target,
                           struct resp_piece *piece);

/* resp_parser_drop marks the present command as too large, and frees its space. */
void resp_parser_drop(struct resp_parser *parser, struct resp_target *target);

/* resp_parser_next makes ready for the next command. */
void resp_parser_next(struct resp_parser *parser);

/* resp_integer reads a decimal number as Redis does: nothing around it, no leading zeros or plus.
 */
bool resp_integer(const uint8_t *text, size_t size, int64_t *value);

#endif
