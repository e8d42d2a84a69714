/* This writes messages as kernel/wire/messages.h and docs/internals/formats.md describe them, with
 * values at their limits and at most one defect. The decoder must accept each, or name the
 * defect. */
#include "tests/drills/drills.h"

#include <stdlib.h>

#define MESSAGES   400u
#define FIELDS_MAX 8u
#define CLUSTER    0x1234u
#define HEADER     OCTO_MESSAGE_HEADER_BYTES
#define TYPE(name) (draft->type == OCTO_MESSAGE_##name)

struct field {
    uint32_t width; /* This is 0 after the last field. */
    uint64_t least, most;
};

#define FIELD(type, name, least, most) {sizeof(octo_wire_##type), least, most},
#define LAYOUT(NAME, name, code)       [code] = {OCTO_MESSAGE_##NAME##_FIELDS(FIELD)},
static const struct field LAYOUTS[][FIELDS_MAX + 1] = {OCTO_MESSAGES(LAYOUT)};

/* An entry of each kind needs these. A payload of at most 40 bytes stands for one of any size. */
static const struct {
    bool client, sequence;
    uint32_t least, most;
} KINDS[] = {
    [OCTO_ENTRY_NOOP] = {false, false, 0, 0},      [OCTO_ENTRY_COMMAND] = {true, true, 0, 40},
    [OCTO_ENTRY_TIMED] = {true, true, 8, 40},      [OCTO_ENTRY_CALL] = {true, true, 8, 40},
    [OCTO_ENTRY_OPEN] = {true, false, 8, 8},       [OCTO_ENTRY_CLOSE] = {true, false, 8, 8},
    [OCTO_ENTRY_LIMITS] = {false, false, 32, 32},  [OCTO_ENTRY_TICK] = {false, false, 8, 8},
    [OCTO_ENTRY_MEMBERS] = {false, false, 24, 40}, [OCTO_ENTRY_VERSION] = {false, false, 12, 12},
};

struct draft {
    struct drill *drill;
    uint8_t type;
    octo_term term;
    uint64_t values[FIELDS_MAX];
    uint32_t size;
    enum octo_err err; /* This is the error for its defect. */
    uint8_t bytes[320];
};

/* Returns true if the draft, which has no defect yet, gets one with this error. */
static bool spoils(struct draft *draft, enum octo_err err)
{
    if (draft->err != OCTO_ERR_OK || drill_draw(draft->drill, 32) != 0)
        return false;
    draft->err = err;
    return true;
}

static void add(struct draft *draft, uint32_t width, uint64_t value)
{
    drill_put(draft->bytes + draft->size, width, value);
    draft->size += width;
}

static void entry_add(struct draft *draft, octo_term *term, bool last)
{
    struct drill *const drill = draft->drill;
    const uint32_t kind = 1 + drill_draw(drill, LENGTH(KINDS) - 1);
    uint32_t size = (uint32_t)drill_among(drill, KINDS[kind].least, KINDS[kind].most);

    if (size > 0 && size == KINDS[kind].least && spoils(draft, OCTO_ERR_MALFORMED))
        size--;
    else if (size == KINDS[kind].most && size < 40 && spoils(draft, OCTO_ERR_MALFORMED))
        size++;
    if (spoils(draft, OCTO_ERR_MALFORMED))
        *term = drill_among(drill, *term - (*term != 0), draft->term + 1);
    else
        *term = drill_among(drill, octo_max_u64(*term, 1), draft->term);
    add(draft, 8, *term);
    add(draft, 8, KINDS[kind].client != spoils(draft, OCTO_ERR_MALFORMED) ? 7 : 0);
    add(draft, 8, KINDS[kind].sequence != spoils(draft, OCTO_ERR_MALFORMED) ? 9 : 0);
    add(draft, 4, size);
    add(draft, 4,
        spoils(draft, OCTO_ERR_MALFORMED) ? drill_among(drill, 0, LENGTH(KINDS), kind + 256)
                                          : kind);
    memset(draft->bytes + draft->size, 3, size);
    if (kind >= OCTO_ENTRY_TIMED && size >= 8)
        octo_put_u64(draft->bytes + draft->size,
                     OCTO_FORMAT_NUMBER_MAX + spoils(draft, OCTO_ERR_MALFORMED));
    draft->size += size;
    draft->size -= last && spoils(draft, OCTO_ERR_TRUNCATED);
}

/* Makes the fields fit each other and a tail of `count` entries or bytes, or just fail to. */
static void fields_relate(struct draft *draft, uint32_t count)
{
    uint64_t *const values = draft->values;

    if (TYPE(PRE_VOTE_REQUEST) || TYPE(VOTE_REQUEST) || TYPE(TRANSFER_VOTE_REQUEST) ||
        TYPE(APPEND_REQUEST) || TYPE(FETCH_RESPONSE))
        values[1] = (values[0] != 0) != spoils(draft, OCTO_ERR_MALFORMED) ? 2 : 0;
    if (TYPE(APPEND_REQUEST) || TYPE(FETCH_RESPONSE))
        values[TYPE(APPEND_REQUEST) ? 4 : 2] = count;
    if (TYPE(SNAPSHOT_REQUEST) || TYPE(CHUNK_REQUEST))
        values[1] = draft->term + (draft->term == 3 && spoils(draft, OCTO_ERR_MALFORMED));
    if (TYPE(SNAPSHOT_REQUEST) && count == 0)
        values[5] = spoils(draft, OCTO_ERR_MALFORMED);
    if (TYPE(CHUNK_REQUEST)) {
        values[4] = 100;
        values[5] = 100 - count + spoils(draft, OCTO_ERR_MALFORMED);
    }
    if (TYPE(CHUNK_RESPONSE))
        values[3] = values[2] - (values[2] != 0 && spoils(draft, OCTO_ERR_MALFORMED));
}

static void body_add(struct draft *draft)
{
    struct drill *const drill = draft->drill;
    const struct field *const fields = LAYOUTS[draft->type];
    const uint32_t count = TYPE(FETCH_RESPONSE) + drill_draw(drill, 3);
    const bool chunk = TYPE(SNAPSHOT_REQUEST) || TYPE(CHUNK_REQUEST);

    for (uint32_t i = 0; fields[i].width != 0; i++)
        draft->values[i] = drill_among(drill, fields[i].least, fields[i].least + 1, fields[i].most);
    fields_relate(draft, count);
    for (uint32_t i = 0; fields[i].width != 0; i++) {
        const bool narrow = fields[i].most < UINT64_MAX >> (64 - 8 * fields[i].width);
        if (fields[i].least > 0 && spoils(draft, OCTO_ERR_RANGE))
            draft->values[i] = fields[i].least - 1;
        else if (narrow && spoils(draft, OCTO_ERR_RANGE))
            draft->values[i] = fields[i].most + 1;
        add(draft, fields[i].width, draft->values[i]);
    }
    if (spoils(draft, OCTO_ERR_TRUNCATED)) {
        draft->size--;
        return;
    }
    octo_term term = draft->values[1];
    for (uint32_t i = 0; (TYPE(APPEND_REQUEST) || TYPE(FETCH_RESPONSE)) && i < count; i++)
        entry_add(draft, &term, i + 1 == count);
    add(draft, chunk ? count : spoils(draft, OCTO_ERR_TRAILING), 5);
}

static void header_write(struct draft *draft)
{
    struct drill *const drill = draft->drill;
    const uint32_t size = draft->size;

    draft->size = 0;
    add(draft, 4, 0x4d54434fu + spoils(draft, OCTO_ERR_MALFORMED));
    add(draft, 1, 1 + spoils(draft, OCTO_ERR_VERSION));
    add(draft, 1,
        spoils(draft, OCTO_ERR_WRONG_TYPE) ? drill_among(drill, 0, LENGTH(LAYOUTS)) : draft->type);
    add(draft, 2, spoils(draft, OCTO_ERR_MALFORMED));
    add(draft, 8, 0);
    for (uint32_t i = 0; i < 2; i++)
        add(draft, 4,
            spoils(draft, OCTO_ERR_RANGE) ? drill_among(drill, 0, OCTO_NODE_ID_MAX + 1)
                                          : drill_among(drill, 1, OCTO_NODE_ID_MAX));
    add(draft, 8, spoils(draft, OCTO_ERR_RANGE) ? OCTO_WIRE_NUMBER_MAX + 1 : draft->term);
    const bool longer = spoils(draft, OCTO_ERR_TRUNCATED);
    add(draft, 4, size - HEADER + longer);
    add(draft, 4, spoils(draft, OCTO_ERR_MALFORMED));
    draft->size = size;
    add(draft, spoils(draft, OCTO_ERR_TRAILING), 0);
    const uint64_t seed = octo_mix(CLUSTER) ^ octo_get_u64(draft->bytes);
    octo_put_u64(draft->bytes + 8, octo_hash(draft->bytes + 16, draft->size - 16, seed) +
                                       spoils(draft, OCTO_ERR_CHECKSUM));
    if (spoils(draft, OCTO_ERR_TRUNCATED))
        draft->size = HEADER - 1;
}

/* The text has the type and each value, and a shorter one is its beginning. */
static void text_judge(struct draft *draft, const struct octo_message *message)
{
    struct drill *const drill = draft->drill;
    const char *const type = octo_message_type_text(message->type);
    char whole[400], part[400];

    memset(whole, 'x', sizeof whole);
    memset(part, 'x', sizeof part);
    const uint32_t length = octo_message_text(message, whole, sizeof whole);
    EXPECT(length < sizeof whole - 1 && memchr(whole, 0, sizeof whole) == whole + length);
    EXPECT(strncmp(whole, type, strlen(type)) == 0 && whole[strlen(type)] == ' ');
    char *at = whole;
    for (uint32_t i = 0; LAYOUTS[draft->type][i].width != 0; i++) {
        const char *const name = at;
        at = strchr(at, '=');
        EXPECT(at != NULL && at[-1] != ' ' && strchr(name, ' ') != NULL);
        EXPECT(strtoull(at + 1, &at, 10) == draft->values[i] && (*at == ' ' || *at == '\0'));
    }
    const uint32_t capacity = drill_draw(drill, length + 2);
    const uint32_t cut = octo_message_text(message, part, capacity);
    EXPECT(cut == capacity - (capacity != 0) && part[capacity] == 'x');
    EXPECT(capacity == 0 || (part[cut] == '\0' && memcmp(part, whole, cut) == 0));
}

static void draft_judge(struct draft *draft)
{
    struct drill *const drill = draft->drill;
    uint8_t again[sizeof draft->bytes];
    struct octo_message message;
    struct octo_message_name name;

    memset(&message, 0xa5, sizeof message);
    memset(again, 0xa5, sizeof again);
    const enum octo_err err = octo_message_decode(draft->bytes, draft->size, CLUSTER, &message);
    if (draft->size < HEADER)
        EXPECT(message.type == OCTO_MESSAGE_NONE &&
               !octo_message_peek(draft->bytes, draft->size, &name) &&
               !octo_message_begins(draft->bytes, draft->size, draft->type));
    EXPECT(err == draft->err);
    if (err != OCTO_ERR_OK)
        return;
    const uint32_t fixed = draft->size - message.entries_bytes;
    EXPECT(message.entries == NULL ? fixed == draft->size
                                   : message.entries == draft->bytes + fixed);
    EXPECT(octo_message_encode(&message, CLUSTER, again, draft->size - 1) == 0);
    EXPECT(octo_message_encode(&message, CLUSTER, again, draft->size) == draft->size &&
           memcmp(again, draft->bytes, draft->size) == 0);
    EXPECT(!octo_message_peek(again, fixed - 1, &name) && name.type == OCTO_MESSAGE_NONE);
    EXPECT(octo_message_peek(again, fixed, &name) && name.type == message.type &&
           name.from == message.from && name.to == message.to && name.term == draft->term &&
           name.checksum == octo_get_u64(again + 8));
    const bool unnamed =
        TYPE(PRE_VOTE_RESPONSE) || TYPE(VOTE_RESPONSE) || TYPE(STANDING) || TYPE(LOG_TIME);
    EXPECT(name.index == (unnamed ? 0 : draft->values[TYPE(APPEND_RESPONSE) || TYPE(LOG_END)]));
    EXPECT(octo_message_begins(again, HEADER, message.type));
    again[drill_among(drill, 0, 4, 5, 6)] ^= 0x40;
    EXPECT(!octo_message_begins(again, HEADER, message.type));
    if (drill_draw(drill, 4) == 0)
        text_judge(draft, &message);
}

void drill_of_wire(struct drill *drill)
{
    for (uint32_t i = 0; i < MESSAGES; i++) {
        struct draft draft = {.drill = drill, .size = HEADER};
        draft.type = i % 4 == 0 ? OCTO_MESSAGE_APPEND_REQUEST
                                : (uint8_t)(1 + drill_draw(drill, LENGTH(LAYOUTS) - 1));
        draft.term = drill_among(drill, 3, OCTO_WIRE_NUMBER_MAX);
        body_add(&draft);
        header_write(&draft);
        draft_judge(&draft);
    }
}
