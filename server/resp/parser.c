#include "server/resp/parser.h"
#include "server/resp/inline.h"

#include <stdio.h>

#define STRANGER_ARGUMENTS_MAX 10u
#define STRANGER_ARGUMENT_MAX  16384u

enum stage {
    STAGE_BEGIN = 0,    /* a command's first byte */
    STAGE_COUNT = 1,    /* "*3", how many arguments */
    STAGE_LENGTH = 2,   /* "$5", how long the next one is */
    STAGE_SPACE = 3,    /* room for it is looked for */
    STAGE_BYTES = 4,    /* its bytes */
    STAGE_END = 5,      /* the two bytes behind it */
    STAGE_TYPED = 6,    /* a line as typed */
    STAGE_SPLIT = 7,    /* such a line is complete */
    STAGE_COMPLETE = 8, /* the command is */
    STAGE_BROKEN = 9,   /* nothing more can be read */
};

/* What a stage came to: on to the next stage, or out of resp_parse. */
#define GO_ON ((enum resp_parse)0)

bool resp_integer(const uint8_t *text, size_t size, int64_t *value)
{
    const bool negative = size > 0 && text[0] == '-';
    const size_t first = negative ? 1 : 0;
    uint64_t sum = 0;

    if (size == first || size > 20 || (text[first] == '0' && size > 1))
        return false;
    for (size_t i = first; i < size; i++) {
        if (text[i] < '0' || text[i] > '9')
            return false;
        const uint64_t digit = (uint64_t)(text[i] - '0');
        if (sum > (UINT64_MAX - digit) / 10)
            return false;
        sum = sum * 10 + digit;
    }
    if (sum > (uint64_t)INT64_MAX + (negative ? 1 : 0))
        return false;
    *value = negative ? (int64_t)(0 - sum) : (int64_t)sum;
    return true;
}

static enum resp_parse complain(struct resp_parser *parser, const char *what)
{
    snprintf(parser->complaint, sizeof parser->complaint, "Protocol error: %s", what);
    parser->stage = STAGE_BROKEN;
    return RESP_PARSE_ERROR;
}

/* ---- Lines ----------------------------------------------------------------------------------- */

/* A line without its end: in the piece if it is there as a whole, else gathered in parser->line.
 * MORE: its end is still to come; ERROR: it is longer than bytes_max. */
static enum resp_parse line_take(struct resp_parser *parser, const struct octo_resp_memory *memory,
                                 struct resp_piece *piece, size_t bytes_max,
                                 struct resp_piece *line)
{
    struct resp_block *kept = &parser->line;
    const size_t look = (size_t)octo_min_u64(piece->left, bytes_max - kept->size + 1);
    const uint8_t *end = memchr(piece->at, '\n', look);
    const size_t run = end == NULL ? look : (size_t)(end - piece->at);

    octo_assert(kept->size <= bytes_max);
    if (end == NULL && kept->size + run > bytes_max)
        return RESP_PARSE_ERROR;
    if (end != NULL && kept->size == 0) {
        *line = (struct resp_piece){piece->at, run};
    } else {
        if (!resp_block_reserve(memory, kept, run))
            return RESP_PARSE_MEMORY;
        if (run > 0)
            memcpy(kept->bytes + kept->size, piece->at, run);
        kept->size += run;
        *line = (struct resp_piece){kept->bytes, kept->size};
    }
    piece->at += run + (end != NULL);
    piece->left -= run + (end != NULL);
    if (end == NULL)
        return RESP_PARSE_MORE;
    if (line->left > 0 && line->at[line->left - 1] == '\r')
        line->left--;
    return GO_ON;
}

/* A line such as "$5", its number without the first byte. `wrong` is said when there is none. */
static enum resp_parse number_take(struct resp_parser *parser, struct resp_target *target,
                                   struct resp_piece *piece, const char *wrong, int64_t *value)
{
    struct resp_piece line = {NULL, 0};
    const enum resp_parse parse = line_take(parser, target->memory, piece, RESP_HEADER_MAX, &line);

    if (parse == RESP_PARSE_ERROR)
        return complain(parser, wrong);
    if (parse != GO_ON)
        return parse;
    const bool good = line.left > 0 && resp_integer(line.at + 1, line.left - 1, value);
    parser->line.size = 0;
    return good ? GO_ON : complain(parser, wrong);
}

/* ---- The protocol's requests ----------------------------------------------------------------- */

static enum resp_parse begin(struct resp_parser *parser, const struct resp_piece *piece)
{
    octo_assert(piece->left > 0);
    octo_assert(!parser->named);
    octo_assert(parser->name_size == 0);
    octo_assert(parser->arguments == 0);
    octo_assert(parser->line.size == 0);
    parser->stage = *piece->at == '*' ? STAGE_COUNT : STAGE_TYPED;
    return GO_ON;
}

static enum resp_parse count(struct resp_parser *parser, struct resp_target *target,
                             struct resp_piece *piece)
{
    int64_t value = 0;
    const enum resp_parse parse =
        number_take(parser, target, piece, "invalid multibulk length", &value);

    if (parse != GO_ON)
        return parse;
    if (value > parser->arguments_max)
        return complain(parser, "invalid multibulk length");
    if (value > STRANGER_ARGUMENTS_MAX && parser->stranger)
        return complain(parser, "unauthenticated multibulk length");
    parser->missing = value > 0 ? (uint32_t)value : 0;
    parser->stage = value > 0 ? STAGE_LENGTH : STAGE_BEGIN;
    return GO_ON;
}

static enum resp_parse length(struct resp_parser *parser, struct resp_target *target,
                              struct resp_piece *piece)
{
    int64_t value = 0;

    if (parser->line.size == 0 && *piece->at != '$') {
        const uint8_t byte = *piece->at;
        char what[32];
        snprintf(what, sizeof what, "expected '$', got '%c'",
                 byte >= ' ' && byte < 127 ? byte : ' ');
        return complain(parser, what);
    }
    const enum resp_parse parse = number_take(parser, target, piece, "invalid bulk length", &value);
    if (parse != GO_ON)
        return parse;
    if (value < 0 || value > parser->argument_max)
        return complain(parser, "invalid bulk length");
    if (value > STRANGER_ARGUMENT_MAX && parser->stranger)
        return complain(parser, "unauthenticated bulk length");
    parser->left = (uint32_t)value;
    parser->stage = parser->named ? STAGE_SPACE : STAGE_BYTES;
    return GO_ON;
}

void resp_parser_drop(struct resp_parser *parser, struct resp_target *target)
{
    parser->too_large = true;
    target->block->size = target->begin;
}

/* Room for the call's header, or for an argument: reserved before its bytes come, so that they are
 * copied once. */
static enum resp_parse space(struct resp_parser *parser, struct resp_target *target, uint64_t bytes)
{
    if (parser->too_large)
        return GO_ON;
    if (target->block->size + bytes > target->bytes_max) {
        if (!target->alone)
            return RESP_PARSE_WAIT;
        resp_parser_drop(parser, target);
        return GO_ON;
    }
    return resp_block_reserve(target->memory, target->block, (size_t)bytes) ? GO_ON
                                                                            : RESP_PARSE_MEMORY;
}

static enum resp_parse argument_space(struct resp_parser *parser, struct resp_target *target)
{
    const enum resp_parse parse = space(parser, target, 4 + (uint64_t)parser->left);

    if (parse != GO_ON)
        return parse;
    if (!parser->too_large) {
        octo_assert(target->block->size >= target->begin + RESP_CALL_HEADER);
        octo_put_u32(target->block->bytes + target->block->size, parser->left);
        target->block->size += 4;
    }
    parser->stage = STAGE_BYTES;
    return GO_ON;
}

static void name_keep(struct resp_parser *parser, const uint8_t *bytes, size_t size)
{
    if (parser->name_size < RESP_NAME_MAX) {
        const size_t run = (size_t)octo_min_u64(size, RESP_NAME_MAX - parser->name_size);
        memcpy(parser->name + parser->name_size, bytes, run);
    }
    parser->name_size += (uint32_t)size;
}

static enum resp_parse bytes_take(struct resp_parser *parser, struct resp_target *target,
                                  struct resp_piece *piece)
{
    const uint32_t run = (uint32_t)octo_min_u64(parser->left, piece->left);

    if (run > 0 && !parser->named) {
        name_keep(parser, piece->at, run);
    } else if (run > 0 && !parser->too_large) {
        octo_assert(run <= target->block->capacity - target->block->size);
        memcpy(target->block->bytes + target->block->size, piece->at, run);
        target->block->size += run;
    }
    piece->at += run;
    piece->left -= run;
    parser->left -= run;
    if (parser->left > 0)
        return RESP_PARSE_MORE;
    parser->left = 2;
    parser->stage = STAGE_END;
    return GO_ON;
}

/* The bytes behind an argument. Whoever sends others counts them wrong, and would go on with his
 * own data as commands. */
static enum resp_parse end_take(struct resp_parser *parser, struct resp_piece *piece)
{
    octo_assert(parser->left == 1 || parser->left == 2);
    while (parser->left > 0 && piece->left > 0) {
        if (*piece->at != (parser->left == 2 ? '\r' : '\n'))
            return complain(parser, "an argument is longer than its length");
        piece->at++;
        piece->left--;
        parser->left--;
    }
    if (parser->left > 0)
        return RESP_PARSE_MORE;
    if (parser->named)
        parser->arguments++;
    parser->named = true;
    octo_assert(parser->missing > 0);
    parser->missing--;
    parser->stage = parser->missing > 0 ? STAGE_LENGTH : STAGE_COMPLETE;
    return GO_ON;
}

/* ---- Lines as typed -------------------------------------------------------------------------- */

static enum resp_parse typed(struct resp_parser *parser, struct resp_target *target,
                             struct resp_piece *piece)
{
    struct resp_piece line = {NULL, 0};
    const enum resp_parse parse = line_take(parser, target->memory, piece, RESP_INLINE_MAX, &line);

    if (parse == RESP_PARSE_ERROR)
        return complain(parser, "too big inline request");
    if (parse != GO_ON)
        return parse;
    /* It may have to wait: kept until it is a command. */
    if (line.at != parser->line.bytes) {
        if (!resp_block_reserve(target->memory, &parser->line, line.left + 1))
            return RESP_PARSE_MEMORY;
        if (line.left > 0)
            memcpy(parser->line.bytes, line.at, line.left);
    }
    parser->line.size = line.left;
    parser->stage = STAGE_SPLIT;
    return GO_ON;
}

/* The line's words, into a block that has room for them all. */
static bool words_take(struct resp_parser *parser, struct resp_block *block)
{
    const uint8_t *at = parser->line.bytes;
    const uint8_t *const end = at + parser->line.size;

    for (;;) {
        uint8_t *const size_at = block->bytes + block->size;
        uint32_t size = 0;
        octo_assert(4 + (size_t)(end - at) <= block->capacity - block->size);
        const enum resp_word word = resp_inline_word(&at, end, size_at + 4, &size);
        if (word != RESP_WORD_ONE)
            return word == RESP_WORD_NONE;
        if (parser->named) {
            octo_put_u32(size_at, size);
            block->size += 4 + size;
            parser->arguments++;
        } else {
            name_keep(parser, size_at + 4, size);
            parser->named = true;
        }
    }
}

/* A request line is a method, a target and a version. `SET key HTTP/1.1` has that form too, and
 * stays a command unless the key is a path or a URL. */
static bool is_request_line(const struct resp_parser *parser, const struct resp_target *target)
{
    if (parser->arguments < 2 || !resp_inline_names_http(parser->line.bytes, parser->line.size))
        return false;
    const uint8_t *const first = target->block->bytes + target->begin + RESP_CALL_HEADER;
    const uint32_t size = octo_get_u32(first);
    const uint8_t *const slash = memchr(first + 4, '/', size);

    return slash == first + 4 || (slash != NULL && slash[-1] == ':') ||
           parser->name_size > RESP_NAME_MAX ||
           octo_kv_call_named(parser->name, parser->name_size) == NULL;
}

static enum resp_parse split(struct resp_parser *parser, struct resp_target *target)
{
    struct resp_block *block = target->block;

    /* A line that had to wait is split again from its start. */
    octo_assert(!parser->named);
    octo_assert(parser->name_size == 0);
    octo_assert(parser->arguments == 0);
    /* Every other byte may be a word. */
    if (!resp_block_reserve(target->memory, block, 8 + 3 * parser->line.size))
        return RESP_PARSE_MEMORY;
    if (!words_take(parser, block))
        return complain(parser, "unbalanced quotes in request");
    parser->http = is_request_line(parser, target);
    if (block->size > target->bytes_max) {
        if (!target->alone) { /* all of it again, later */
            block->size = target->begin + RESP_CALL_HEADER;
            parser->named = false;
            parser->name_size = 0;
            parser->arguments = 0;
            return RESP_PARSE_WAIT;
        }
        resp_parser_drop(parser, target);
    }
    resp_block_empty(target->memory, &parser->line);
    parser->stage = parser->named ? STAGE_COMPLETE : STAGE_BEGIN;
    return GO_ON;
}

/* ---- All of it ------------------------------------------------------------------------------- */

static enum resp_parse stage_do(struct resp_parser *parser, struct resp_target *target,
                                struct resp_piece *piece)
{
    switch ((enum stage)parser->stage) {
    case STAGE_BEGIN:
        return begin(parser, piece);
    case STAGE_COUNT:
        return count(parser, target, piece);
    case STAGE_LENGTH:
        return length(parser, target, piece);
    case STAGE_SPACE:
        return argument_space(parser, target);
    case STAGE_BYTES:
        return bytes_take(parser, target, piece);
    case STAGE_END:
        return end_take(parser, piece);
    case STAGE_TYPED:
        return typed(parser, target, piece);
    case STAGE_SPLIT:
        return split(parser, target);
    case STAGE_COMPLETE:
        return RESP_PARSE_COMMAND;
    case STAGE_BROKEN:
        break;
    }
    return RESP_PARSE_ERROR;
}

/* Each command has the header of a call, filled in by whoever takes it. */
static enum resp_parse call_begin(struct resp_parser *parser, struct resp_target *target)
{
    const bool needed = parser->stage == STAGE_SPACE || parser->stage == STAGE_SPLIT ||
                        parser->stage == STAGE_COMPLETE;
    if (!needed || parser->too_large || target->block->size != target->begin)
        return GO_ON;
    const enum resp_parse parse = space(parser, target, RESP_CALL_HEADER);
    if (parse == GO_ON && !parser->too_large)
        target->block->size += RESP_CALL_HEADER;
    return parse;
}

enum resp_parse resp_parse(struct resp_parser *parser, struct resp_target *target,
                           struct resp_piece *piece)
{
    octo_assert(target->begin <= target->block->size);
    /* From STAGE_SPLIT on no further byte is needed. */
    while (piece->left > 0 || parser->stage >= STAGE_SPLIT) {
        enum resp_parse parse = call_begin(parser, target);
        if (parse == GO_ON)
            parse = stage_do(parser, target, piece);
        if (parse != GO_ON)
            return parse;
    }
    return RESP_PARSE_MORE;
}

void resp_parser_next(struct resp_parser *parser)
{
    octo_assert(parser->stage == STAGE_COMPLETE);
    octo_assert(parser->missing == 0);
    parser->stage = STAGE_BEGIN;
    parser->arguments = 0;
    parser->named = false;
    parser->http = false;
    parser->too_large = false;
    parser->name_size = 0;
}
