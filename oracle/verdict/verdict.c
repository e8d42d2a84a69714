#include "oracle/verdict/verdict.h"

#include <stdio.h>
#include <stdlib.h>

#define TAG        '\037'
#define NAME_MARK  '\177' /* of SAY_NAME */
#define DEPTH_MAX  8u
#define HASH_BYTES 5u /* '~' and letters */

/* The digit after a tag is a set of these. */
enum stream { SENTENCE, SIGNATURE, STREAMS };

/* The layout of struct octo_verdict is released. A violation needs no reason for being undecided,
 * so most of `undecided_why` then holds this. */
struct stored {
    uint64_t seal; /* a hash of the property and the sentence that the finding belongs to */
    struct verdict_finding finding;
};
#define STORED_AT (OCTO_WHY_BYTES - sizeof(struct stored))
static_assert(sizeof(struct stored) < OCTO_WHY_BYTES, "the finding fits behind a string");

struct texts {
    char of[STREAMS][OCTO_WHY_BYTES];
    size_t sizes[STREAMS];
};

static uint64_t seal_of(const struct octo_verdict *verdict)
{
    return octo_hash(verdict->why, strlen(verdict->why), verdict->property);
}

/* ---- Reading a report ------------------------------------------------------------------------ */

static void list_add(uint32_t list[VERDICT_LIST_MAX], uint64_t value)
{
    for (uint32_t i = 0; i < VERDICT_LIST_MAX && value < UINT32_MAX && list[i] != value; i++) {
        if (list[i] == 0) {
            list[i] = (uint32_t)value;
            return;
        }
    }
}

static void node_add(struct verdict_subject *subject, uint64_t node)
{
    for (uint32_t i = 0; i < VERDICT_LIST_MAX && node <= OCTO_NODES_MAX; i++) {
        if (subject->nodes[i] == 0 || subject->nodes[i] == node) {
            subject->nodes[i] = (uint8_t)node;
            return;
        }
    }
}

static void file_add(struct verdict_subject *subject, const char *path)
{
    const size_t size = strcspn(path, " \037");
    const size_t kept = octo_min_u64(size, VERDICT_FILE_BYTES - 1);

    if (subject->file[0] == '\0')
        memcpy(subject->file, path + size - kept, kept);
}

static void subject_add(struct verdict_subject *subject, char tag, const char *text)
{
    const uint64_t value = strtoull(text + (tag == 'n' && text[0] == 'n'), NULL, 10);

    if (tag >= 'A' && tag <= 'Z')
        subject->topics |= 1u << (tag - 'A');
    else if (tag == 'n')
        node_add(subject, value);
    else if (tag == 'i' || tag == 'e')
        list_add(tag == 'i' ? subject->entries : subject->events, value);
    else if (tag == 'o')
        list_add(subject->operations, value + 1);
    else if (tag == 'c' && subject->client == 0)
        subject->client = value;
    else if (tag == 's' && subject->sequence == 0)
        subject->sequence = (uint32_t)value;
    else if (tag == 'r')
        subject->request = (uint32_t)value;
    else if (tag == 'f')
        file_add(subject, text);
}

static void text_add(struct texts *texts, enum stream stream, const char *text, size_t size)
{
    size = octo_min_u64(size, OCTO_WHY_BYTES - 1 - texts->sizes[stream]);
    memcpy(texts->of[stream] + texts->sizes[stream], text, size);
    texts->sizes[stream] += size;
}

/* A report that was cut short may lack the ends of its parts. */
static void report_read(const char *report, struct texts *texts, struct verdict_subject *subject)
{
    uint32_t sets[DEPTH_MAX] = {(1u << STREAMS) - 1}, depth = 0;

    for (const char *at = report; *at != '\0'; at++) {
        if (*at != TAG) {
            for (enum stream stream = SENTENCE; stream < STREAMS; stream++)
                text_add(texts, stream, at, sets[depth] >> stream & 1);
        } else if (*++at == '\0') {
            return;
        } else if (*at >= '0' && *at <= '3' && depth + 1 < DEPTH_MAX) {
            sets[depth + 1] = sets[depth] & (uint32_t)(*at - '0');
            depth++;
        } else if (*at == ')') {
            depth -= depth > 0;
        } else if ((sets[depth] >> SENTENCE & 1) != 0) {
            subject_add(subject, *at, at + 1);
        }
    }
}

/* ---- Signatures ------------------------------------------------------------------------------ */

static bool word_letter(char letter)
{
    return (letter >= '0' && letter <= '9') || (letter >= 'a' && letter <= 'z') ||
           (letter >= 'A' && letter <= 'Z');
}

/* The text is cut as it is made, so that the place does not depend on how long numbers are. A site
 * (" at <apply+0x4c>") keeps its digits, which tell two crashes in one function apart. */
static void signature_make(enum octo_property property, const char *reason,
                           char signature[VERDICT_SIGNATURE_BYTES])
{
    char text[OCTO_WHY_BYTES + 64]; /* a property's name, too */
    uint32_t used = 0;

    (void)snprintf(text, sizeof text, "%s: %.*s", octo_property_text(property), (int)OCTO_WHY_BYTES,
                   reason);
    const char *const site = strstr(text, " at <");
    for (const char *at = text; *at != '\0' && *at != ';';) {
        uint32_t length = 0;
        bool digit = false;
        const bool named = *at == NAME_MARK && word_letter(at[1]);
        at += named;
        for (; word_letter(at[length]); length++)
            digit = digit || (at[length] >= '0' && at[length] <= '9');
        if (strncmp(at, VERDICT_SECRET, strlen(VERDICT_SECRET)) == 0) {
            length = sizeof VERDICT_SECRET - 1;
            digit = true;
        }
        length += length == 0;
        digit = digit && !named && (site == NULL || at < site);
        const uint32_t size = digit ? 1 : length;
        if (used + size >= VERDICT_SIGNATURE_BYTES)
            break;
        memcpy(signature + used, digit ? "#" : at, size);
        used += size;
        at += length;
    }
    while (signature[used - 1] == ' ')
        used--;
    signature[used] = '\0';
}

/* ---- Verdicts -------------------------------------------------------------------------------- */

/* Returns the size of a UTF-8 sequence that is valid and no control, or 0. */
static size_t sequence_size(const unsigned char *at)
{
    const size_t size = 2u + (at[0] >= 0xe0) + (at[0] >= 0xf0);
    uint32_t code = at[0] & (0x7fu >> size);

    if (at[0] < 0xc2 || at[0] > 0xf4)
        return 0;
    for (size_t i = 1; i < size; i++) {
        if ((at[i] & 0xc0) != 0x80)
            return 0;
        code = code << 6 | (at[i] & 0x3fu);
    }
    const uint32_t least = size == 2 ? 0xa0 : size == 3 ? 0x800 : 0x10000;
    return code >= least && code <= 0x10ffff && (code < 0xd800 || code > 0xdfff) ? size : 0;
}

void verdict_text_clean(char *text)
{
    for (unsigned char *at = (unsigned char *)text; *at != '\0'; at++) {
        if ((*at >= ' ' && *at < 0x7f) || *at == '\t' || *at == '\n')
            continue;
        const size_t size = sequence_size(at);
        if (size > 0)
            at += size - 1;
        else
            *at = *at < 0xa0 || *at == 0xc2 ? ' ' : '?';
    }
}

static void unquote(char *text)
{
    for (; *text != '\0'; text++) {
        if (*text == '"' || *text == '\\' || (unsigned char)*text < ' ')
            *text = *text == '"' ? '\'' : ' ';
    }
}

/* A sentence would keep the letter of an escape such as \n. Signatures have been released so. */
static void escapes_blank(char *text)
{
    char *to = text;

    for (const char *from = text; *from != '\0'; from++) {
        *to++ = *from;
        from += from[0] == '\\' && from[1] != '\0' && strchr("nrt\\", from[1]) != NULL;
    }
    *to = '\0';
}

static void verdict_store(struct octo_verdict *verdict, enum octo_property property,
                          const struct texts *texts, const struct verdict_subject *subject)
{
    struct stored stored = {.finding.subject = *subject};

    verdict->property = property;
    memcpy(verdict->why, texts->of[SENTENCE], sizeof verdict->why);
    verdict_text_clean(verdict->why);
    stored.seal = seal_of(verdict);
    signature_make(property, texts->of[SIGNATURE], stored.finding.signature);
    verdict_text_clean(stored.finding.signature);
    verdict->undecided_why[STORED_AT - 1] = '\0';
    memcpy(verdict->undecided_why + STORED_AT, &stored, sizeof stored);
}

void verdict_set(struct octo_verdict *verdict, enum octo_property property, const char *report,
                 bool unquoted)
{
    struct texts texts = {.sizes = {0}};
    struct verdict_subject subject = {.topics = 0};

    report_read(report, &texts, &subject);
    if (unquoted)
        escapes_blank(texts.of[SENTENCE]);
    for (enum stream stream = SENTENCE; unquoted && stream < STREAMS; stream++)
        unquote(texts.of[stream]);
    verdict_store(verdict, property, &texts, &subject);
}

static void subject_merge(struct verdict_subject *to, const struct verdict_subject *from)
{
    for (uint32_t i = 0; i < VERDICT_LIST_MAX; i++) {
        node_add(to, from->nodes[i]);
        list_add(to->entries, from->entries[i]);
        list_add(to->events, from->events[i]);
        list_add(to->operations, from->operations[i]);
    }
    to->client = to->client != 0 ? to->client : from->client;
    to->sequence = to->sequence != 0 ? to->sequence : from->sequence;
    to->request = to->request != 0 ? to->request : from->request;
    to->topics |= from->topics;
    file_add(to, from->file);
}

void verdict_extend(struct octo_verdict *verdict, enum octo_property property, const char *before,
                    const char *after)
{
    const struct verdict_finding old = verdict_finding(verdict);
    const size_t name = strlen(octo_property_text(verdict->property)) + 1;
    const char *const middles[STREAMS] = {verdict->why, old.signature + name};
    struct texts texts = {.sizes = {0}};
    struct verdict_subject subject = {.topics = 0};

    octo_assert(verdict->property != OCTO_PROPERTY_NONE);
    report_read(before, &texts, &subject);
    for (enum stream stream = SENTENCE; stream < STREAMS; stream++) {
        const char *const middle = middles[stream] + (stream != SENTENCE && *middles[stream] != 0);
        text_add(&texts, stream, middle, strlen(middle));
    }
    subject_merge(&subject, &old.subject);
    report_read(after, &texts, &subject);
    verdict_store(verdict, property, &texts, &subject);
}

void verdict_rename(struct octo_verdict *verdict, const char *signature, const char *why)
{
    struct stored stored = {.finding = verdict_finding(verdict)};

    octo_assert(verdict->property != OCTO_PROPERTY_NONE);
    (void)snprintf(stored.finding.signature, VERDICT_SIGNATURE_BYTES, "%s", signature);
    (void)snprintf(verdict->why, sizeof verdict->why, "%s", why);
    escapes_blank(verdict->why);
    unquote(verdict->why);
    stored.seal = seal_of(verdict);
    verdict->undecided_why[STORED_AT - 1] = '\0';
    memcpy(verdict->undecided_why + STORED_AT, &stored, sizeof stored);
}

void verdict_describe(struct octo_verdict *verdict, const char *description)
{
    struct stored stored = {seal_of(verdict), verdict_finding(verdict)};
    const size_t used = strlen(stored.finding.signature);
    char *const end = stored.finding.signature + used, hash[HASH_BYTES + 1] = "";
    size_t size = strlen(description);

    octo_assert(verdict->property != OCTO_PROPERTY_NONE);
    if (size == 0 || used + sizeof " {}" + HASH_BYTES > VERDICT_SIGNATURE_BYTES)
        return;
    const size_t room = VERDICT_SIGNATURE_BYTES - used - sizeof " {}";
    if (size > room) {
        uint64_t bits = octo_hash(description, size, 0);
        hash[0] = '~';
        for (uint32_t i = 1; i < HASH_BYTES; i++, bits /= 26)
            hash[i] = (char)('a' + bits % 26);
        for (size = room - HASH_BYTES; size > 0 && (description[size] & 0xc0) == 0x80;)
            size--; /* to the start of a character */
    }
    (void)snprintf(end, VERDICT_SIGNATURE_BYTES - used, " {%.*s%s}", (int)size, description, hash);
    for (char *brace = end + 2; (brace = strchr(brace, '{')) != NULL;)
        *brace = '(';
    unquote(end);
    verdict_text_clean(end);
    verdict->undecided_why[STORED_AT - 1] = '\0';
    memcpy(verdict->undecided_why + STORED_AT, &stored, sizeof stored);
}

void verdict_undecided(struct octo_verdict *verdict, const char *why)
{
    verdict->undecided = true;
    (void)snprintf(verdict->undecided_why,
                   verdict->property == OCTO_PROPERTY_NONE ? OCTO_WHY_BYTES : STORED_AT, "%s", why);
}

bool verdict_is_internal_error(const struct octo_verdict *verdict)
{
    return verdict->property == OCTO_PROPERTY_NONE && verdict->undecided &&
           strncmp(verdict->undecided_why, VERDICT_INTERNAL_ERROR,
                   strlen(VERDICT_INTERNAL_ERROR)) == 0;
}

struct verdict_finding verdict_finding(const struct octo_verdict *verdict)
{
    struct verdict_finding plain = {.signature = ""};
    struct stored stored;

    if (verdict->property == OCTO_PROPERTY_NONE)
        return plain;
    memcpy(&stored, verdict->undecided_why + STORED_AT, sizeof stored);
    if (stored.seal == seal_of(verdict))
        return stored.finding;
    signature_make(verdict->property, verdict->why, plain.signature);
    return plain;
}

/* ---- The subject as text --------------------------------------------------------------------- */

/* Writes " name=value" for the first value of a field, and "+value" for the others. All fields
 * together have fewer than 400 bytes. */
static void field_add(char *text, const char *name, bool first, const char *word, uint64_t number)
{
    size_t used = strlen(text);

    used += (size_t)snprintf(text + used, OCTO_WHY_BYTES - used, first ? "%s%s=" : "+",
                             used > 0 ? " " : "", name);
    (void)snprintf(text + used, OCTO_WHY_BYTES - used, number != UINT64_MAX ? "%s%" PRIu64 : "%s",
                   word, number);
}

void verdict_subject_text(const struct verdict_subject *subject, char text[OCTO_WHY_BYTES])
{
    static const char *const topics[] = {VERDICT_TOPICS};

    text[0] = '\0';
    for (uint32_t i = 0; i < VERDICT_LIST_MAX && subject->nodes[i] != 0; i++)
        field_add(text, "nodes", i == 0, "n", subject->nodes[i]);
    for (uint32_t i = 0; i < VERDICT_LIST_MAX && subject->entries[i] != 0; i++)
        field_add(text, "entries", i == 0, "", subject->entries[i]);
    for (uint32_t i = 0; i < VERDICT_LIST_MAX && subject->events[i] != 0; i++)
        field_add(text, "events", i == 0, "", subject->events[i]);
    for (uint32_t i = 0; i < VERDICT_LIST_MAX && subject->operations[i] != 0; i++)
        field_add(text, "operations", i == 0, "", subject->operations[i] - 1);
    if (subject->client != 0)
        field_add(text, "client", true, "", subject->client);
    if (subject->sequence != 0)
        field_add(text, "sequence", true, "", subject->sequence);
    if (subject->request != 0)
        field_add(text, "request", true, "", subject->request);
    if (subject->file[0] != '\0')
        field_add(text, "file", true, subject->file, UINT64_MAX);
    for (uint32_t i = 0; i < sizeof topics / sizeof topics[0]; i++) {
        if ((subject->topics >> i & 1) != 0)
            field_add(text, "about", (subject->topics & ((1u << i) - 1)) == 0, topics[i],
                      UINT64_MAX);
    }
    if (text[0] == '\0')
        memcpy(text, "none", sizeof "none");
}

const char *verdict_elections_fail(const struct verdict_elections *elections, octo_time_ns since)
{
    if (elections->elected > since)
        return "leaders keep stepping down";
    if (elections->refused > since && elections->granted <= since)
        return "votes are refused";
    return elections->campaigned > since ? "candidates keep losing" : "nobody campaigns";
}
