/* Reads one line of a plan from text: docs/plans.md. */
#include "sim/plan/file_words.h"
#include "sim/plan/key_words.h"
#include "sim/plan/parse.h"
#include "sim/plan/vocabulary.h"
#include "sim/scenario/accepted.h"
#include "sim/scenario/programs.h"
#include "vfs/vfs.h"

#define TEXT_BYTES  512u /* most bytes in a line */
#define DETAILS_MAX 128u

static bool actor_parse(const char *word, uint8_t *actor)
{
    uint64_t value;
    const bool client = word[0] == 'c';

    if (strcmp(word, "operator") == 0) {
        *actor = OCTO_ACTOR_OPERATOR;
        return true;
    }
    if ((!client && word[0] != 'n') ||
        !plan_number(word + 1, 10, client ? 200 : OCTO_SIM_NODES_MAX, &value))
        return false;
    *actor = (uint8_t)(client ? OCTO_ACTOR_CLIENT + value : value);
    return true;
}

static bool fault_parse(const char *word, uint8_t *fault)
{
    for (uint32_t i = 0; i < OCTO_FAULT_COUNT; i++) {
        if (strcmp(word, octo_fault_text((enum octo_fault)i)) == 0) {
            *fault = (uint8_t)i;
            return true;
        }
    }
    return false;
}

static bool op_parse(const char *word, uint8_t *op)
{
    uint64_t value = 0;

    for (uint32_t i = 1; i <= UINT8_MAX; i++) {
        if (strcmp(word, octo_disk_kind_text((enum octo_disk_kind)i)) == 0) {
            *op = (uint8_t)i;
            return strcmp(word, "unknown") != 0;
        }
    }
    const bool number = plan_number(word, 10, UINT8_MAX, &value);
    *op = (uint8_t)value;
    return number;
}

/* Parses a decision's detail: one of that decision's words, or a number. The words depend on
 * whether both endpoints are nodes, so `by` and `to` must come first. */
static bool detail_parse(char *word, struct octo_key *key)
{
    char *copy = strstr(word, "+copy");
    uint64_t value = 0;

    if (copy != NULL && copy[5] == '\0')
        *copy = '\0';
    else
        copy = NULL;
    const uint8_t end = key->purpose == OCTO_DECIDE_DRAWING ? UINT8_MAX : DETAILS_MAX;
    for (uint8_t i = 1; i < end; i++) {
        const char *known = plan_key_detail_word(key, i);
        if (known != NULL && strcmp(known, word) == 0) {
            key->detail = copy != NULL ? i | OCTO_MESSAGE_COPY : i;
            return true;
        }
    }
    const bool number = copy == NULL && plan_number(word, 10, UINT8_MAX, &value);
    if (number)
        key->detail = (uint8_t)value;
    return number;
}

/* A file's name, as in a trace: its kind and maybe a number. */
static bool file_parse(const char *word, uint64_t *identity)
{
    const size_t length = strcspn(word, ".");
    uint64_t number = 0;

    if (word[length] == '.' && !plan_number(word + length + 1, 10, UINT32_MAX, &number))
        return false;
    for (uint32_t kind = 1; kind < DETAILS_MAX; kind++) {
        const char *known = vocabulary_file(kind);
        if (strlen(known) != length || strncmp(known, word, length) != 0 ||
            strcmp(known, "unknown") == 0)
            continue;
        *identity = (uint64_t)kind << 32 | number;
        return true;
    }
    return false;
}

static bool identity_parse(const char *name, const char *text, struct octo_key *key, bool *known)
{
    *known = true;
    if ((plan_key_is_disk(key) || key->purpose == OCTO_DECIDE_DAMAGE) &&
        strcmp(name, "path") == 0) {
        key->identity[0] = simfs_tag(text);
        return true;
    }
    for (size_t i = 0; i < KEY_NAMES; i++) {
        if (strcmp(name, plan_key_names[i].first) == 0)
            return plan_number(text, 10, UINT64_MAX, &key->identity[0]) ||
                   ((plan_key_is_disk(key) || key->purpose == OCTO_DECIDE_DAMAGE) &&
                    file_parse(text, &key->identity[0]));
        if (strcmp(name, plan_key_names[i].second) == 0)
            return plan_number(text, 10, UINT64_MAX, &key->identity[1]);
    }
    *known = false;
    return false;
}

/* The fields of a line other than its key. Named values are parsed last, because the key decides
 * which of them are accepted. */
struct fields {
    const char *values[VALUE_COUNT]; /* NULL: not given */
    bool bits;
};

/* One "name=value". */
static bool field_parse(char *word, struct octo_plan_line *line, struct fields *fields,
                        char error[OCTO_PLAN_ERROR_BYTES])
{
    struct octo_key *key = &line->key;
    uint64_t value = 0;
    bool known;
    char *is = strchr(word, '=');

    if (strcmp(word, "none") == 0)
        return line->none = true;
    if (is == NULL)
        return plan_refuse(error, word, "expected name=value or none");
    *is = '\0';
    char *text = is + 1;
    const enum plan_value named = plan_value_named(word);
    if (named != VALUE_UNUSED) {
        fields->values[named] = text;
        return true;
    }
    if (strcmp(word, "time") == 0)
        return (line->timed = plan_duration_parse(text, PLAN_TIME_MAX, &line->at_ns)) ||
               plan_refuse(
                   error, text,
                   "time= needs a virtual time such as 250ms or 1.5s, up to " PLAN_TIME_MAX_TEXT);
    if (strcmp(word, "by") == 0)
        return actor_parse(text, &key->actor) ||
               plan_refuse(error, text, "by= needs n1 .. n15, c0 .. or operator");
    if (strcmp(word, "to") == 0)
        return actor_parse(text, &key->target) ||
               plan_refuse(error, text, "to= needs n1 .. n15, c0 .. or operator");
    if (strcmp(word, "op") == 0)
        return op_parse(text, &key->target) ||
               plan_refuse(error, text, "op= needs a disk operation");
    if (strcmp(word, "what") == 0)
        return detail_parse(text, key) ||
               plan_refuse(error, text, "what= needs a word of this decision, or 0 to 255");
    if (strcmp(word, "fault") == 0)
        return fault_parse(text, &line->fault) ||
               plan_refuse(error, text, "fault= needs a fault kind");
    if (strcmp(word, "bits") == 0)
        return (fields->bits = plan_number(text, 16, UINT64_MAX, &line->bits)) ||
               plan_refuse(error, text, "bits= needs up to 16 hex digits, lowercase letters");
    if (identity_parse(word, text, key, &known))
        return true;
    if (!known && strcmp(word, "life") != 0 && strcmp(word, "try") != 0) {
        char expected[176];
        (void)snprintf(expected, sizeof expected,
                       "expected by, to, op, life, what, what it is of (window, %s, %s, file, "
                       "nth, session, sequence), try, time, fault or a value of this decision",
                       vocabulary_message_first, vocabulary_message_second);
        return plan_refuse(error, word, expected);
    }
    if (known || !plan_number(text, 10, UINT32_MAX, &value))
        return plan_refuse(error, text, "expected a number in range");
    *(strcmp(word, "life") == 0 ? &key->incarnation : &key->attempt) = (uint32_t)value;
    return true;
}

/* The line of a window or of the permanent-fault phase must name a suitable fault. Other decisions
 * name none. */
static bool fault_fits(const struct octo_plan_line *line)
{
    const bool window = plan_key_is_window(&line->key);
    switch ((int)line->key.purpose) {
    case OCTO_DECIDE_CRASH:
        return !window || line->none || line->fault == OCTO_FAULT_POWER_LOSS ||
               line->fault == OCTO_FAULT_KILL || line->fault == OCTO_FAULT_CRASH_IN_RECOVERY ||
               line->fault == OCTO_FAULT_MAJORITY_CRASH;
    case OCTO_DECIDE_PARTITION:
        return line->none || (line->fault >= OCTO_FAULT_PARTITION_SYMMETRIC &&
                              line->fault <= OCTO_FAULT_PARTITION_CLIENTS);
    case OCTO_DECIDE_PAUSE:
        return line->none || line->fault == OCTO_FAULT_PAUSE;
    case OCTO_DECIDE_DAMAGE:
        return !window || line->none || line->fault == OCTO_FAULT_DISK_UNREADABLE ||
               (line->fault >= OCTO_FAULT_DISK_FULL && line->fault <= OCTO_FAULT_DISK_SWAP &&
                line->fault != OCTO_FAULT_DISK_NO_SPACE);
    case OCTO_DECIDE_STAGE:
        return line->none || fault_is_permanent((enum octo_fault)line->fault);
    default:
        return line->fault == 0;
    }
}

static bool decision_check(const struct octo_plan_line *line, const char *text,
                           char error[OCTO_PLAN_ERROR_BYTES])
{
    if (line->none && !octo_key_strikes(&line->key))
        return plan_refuse(error, "none", "this decision is always made; set its value with bits=");
    if (fault_fits(line))
        return true;
    if (line->key.purpose == OCTO_DECIDE_STAGE)
        return plan_refuse(error, text, "a stage needs fault= with a permanent fault, or none");
    return line->fault == 0
               ? plan_refuse(error, text, "a fault in a window needs fault= with its kind, or none")
               : plan_refuse(error, octo_fault_text((enum octo_fault)line->fault),
                             "fault= needs a kind that goes with the decision");
}

static bool is_node(uint8_t actor)
{
    return actor >= 1 && actor <= OCTO_SIM_NODES_MAX;
}

static bool is_computer(uint8_t actor)
{
    return is_node(actor) ||
           (actor > OCTO_ACTOR_CLIENT && actor <= OCTO_ACTOR_CLIENT + PROGRAMS_CLIENTS_MAX);
}

/* Returns what is wrong with a timed line that only programs have, or NULL. */
static const char *operator_check(const struct octo_plan_line *line)
{
    const struct octo_key *key = &line->key;

    if (key->purpose == OCTO_DECIDE_ACTION && key->actor != 0)
        return "an action takes no by=; node= names its target";
    if ((key->purpose == OCTO_DECIDE_RELEASE || key->purpose == OCTO_DECIDE_CLOCK) &&
        !is_node(key->actor))
        return "a timed line needs by= with its node";
    if (key->purpose == OCTO_DECIDE_CLIENT_FAULT &&
        (key->actor <= OCTO_ACTOR_CLIENT || key->actor > OCTO_ACTOR_CLIENT + PROGRAMS_CLIENTS_MAX))
        return "client-fault needs by= with a client, c1 to c64";
    const bool links = key->purpose == OCTO_DECIDE_NETWORK;
    if (links && (!is_computer(key->actor) || (key->target != 0 && !is_computer(key->target))))
        return "network needs by=, and may have to=, with a node or a client from c1 on";
    if ((key->target != 0 && !links) || key->detail != 0 || key->incarnation != 0 ||
        key->attempt != 0 || key->identity[0] != 0 || key->identity[1] != 0 || line->fault != 0 ||
        line->none)
        return "this line does not accept to=, fault=, window=, life=, what= and the like";
    return NULL;
}

/* Returns what is wrong with a timed fault, or NULL. Sets the fault if it has a default. */
static const char *timed_check(struct octo_plan_line *line)
{
    const struct octo_key *key = &line->key;
    const bool partition = key->purpose == OCTO_DECIDE_PARTITION;
    const bool crash = key->purpose == OCTO_DECIDE_CRASH;

    if (operator_decides((enum octo_decision)key->purpose) || plan_line_is_wait(line))
        return operator_check(line);
    if (!partition && !crash && key->purpose != OCTO_DECIDE_PAUSE &&
        key->purpose != OCTO_DECIDE_DAMAGE)
        return "time= goes only with crash, partition, pause, damage, action, release, "
               "client-fault, network, clock, wait and op";
    if (line->fault == 0 && !line->none && (partition || key->purpose == OCTO_DECIDE_PAUSE))
        line->fault = partition ? OCTO_FAULT_PARTITION_SYMMETRIC : OCTO_FAULT_PAUSE;
    const struct octo_plan_line window = {
        .key.purpose = key->purpose, .fault = line->fault, .none = line->none};
    const bool fits = crash && line->fault > OCTO_FAULT_KILL ? line->fault == OCTO_FAULT_TERMINATE
                                                             : fault_fits(&window);
    if (!fits || (line->none && line->fault != 0))
        return crash ? "a timed crash needs fault=kill or fault=power-loss, or for programs "
                       "fault=terminate"
                     : "a timed line needs fault= with a kind that goes with the decision";
    const bool rot = line->fault == OCTO_FAULT_DISK_ROT ||
                     line->fault == OCTO_FAULT_DISK_ROT_DOUBLE ||
                     line->fault == OCTO_FAULT_DISK_UNREADABLE;
    const uint64_t file = key->identity[0] >> 32;
    if (!is_node(key->actor) && (key->actor != 0 || !(partition || line->none)))
        return "a timed line needs by= with its node";
    if (line->fault == OCTO_FAULT_DISK_SWAP ? !is_node(key->target) : key->target != 0)
        return "a disk swap, and no other timed line, needs to= with the second node";
    if (rot && (key->identity[0] & FS_TAG_BIT) == 0 &&
        (file == 0 || file >= DETAILS_MAX || key->identity[1] > UINT32_MAX ||
         strcmp(vocabulary_file((uint32_t)file), "unknown") == 0))
        return "this fault needs file= with a name such as main.3, and sector=";
    if (key->detail != 0 || key->incarnation != 0 || key->attempt != 0 ||
        (!rot && (key->identity[0] != 0 || key->identity[1] != 0)))
        return "a timed line does not accept window=, life=, what= and the like";
    return NULL;
}

/* Returns what is wrong with an operation, or NULL. Sets the client if none is given. */
static const char *operation_check(struct octo_plan_line *line, const struct fields *fields)
{
    struct octo_key *key = &line->key;

    if (key->actor == 0)
        key->actor = OCTO_ACTOR_CLIENT;
    if (key->actor < OCTO_ACTOR_CLIENT || key->actor >= OCTO_ACTOR_CLIENT + PLAN_CLIENTS_MAX)
        return "op needs by= with a client, c0 to c199";
    if (key->target != 0 || key->incarnation != 0 || key->attempt != 0 || key->identity[0] != 0 ||
        key->identity[1] != 0 || key->detail > OCTO_COMMAND_REDIS || line->fault != 0 || line->none)
        return "op needs only by=, time=, node=, read=, command=, bytes=, result= and repeat=";
    if (fields->values[VALUE_COMMAND] == NULL && fields->values[VALUE_BYTES] == NULL &&
        !fields->bits)
        return "op needs command= or bytes=";
    return NULL;
}

static bool values_parse(const struct fields *fields, struct octo_plan *plan,
                         struct octo_plan_line *line, char error[OCTO_PLAN_ERROR_BYTES])
{
    const struct plan_form form = plan_form_of(line);

    for (enum plan_value name = VALUE_UNUSED + 1; name < VALUE_COUNT; name++) {
        const char *text = fields->values[name];
        const bool seed = name == VALUE_SEED && form.random;
        if (text == NULL ? (form.required >> name & 1) != 0
                         : (form.accepted >> name & 1) == 0 && !seed) {
            (void)snprintf(error, OCTO_PLAN_ERROR_BYTES,
                           "this line %s %s=", text == NULL ? "needs" : "does not accept",
                           plan_value_info(name)->name);
            return false;
        }
        if (text != NULL && line->key.purpose == OCTO_PLAN_OP &&
            line->names[OCTO_PLAN_LINE_VALUES - 1] != VALUE_UNUSED) {
            (void)snprintf(error, OCTO_PLAN_ERROR_BYTES,
                           "op mixes the fields of a state machine with those of a workload");
            return false;
        }
        if (text != NULL && !plan_value_parse(name, text, plan, line, error))
            return false;
        if (text != NULL && seed) {
            line->bits = plan_line_value(line, VALUE_SEED);
            plan_line_unset(line, VALUE_SEED);
        }
    }
    /* A line of format 1 may lack `bits=`, too. Its bits are then 0. */
    line->readable = line->timed && line->key.purpose != OCTO_PLAN_OP;
    line->readable |= !fields->bits && !line->none &&
                      (line->names[0] != VALUE_UNUSED || fields->values[VALUE_SEED] != NULL ||
                       ((form.accepted & ~(1ull << VALUE_FROM)) == 0 && !form.random) ||
                       line->key.purpose == OCTO_DECIDE_STEP);
    return true;
}

/* Cuts the next word off *rest. Returns NULL at the end. */
static char *word_next(char **rest)
{
    char *word = *rest + strspn(*rest, " \t");
    char *end = word + plan_span(word, " \t");

    *rest = end + (*end != '\0');
    *end = '\0';
    return *word == '\0' ? NULL : word;
}

/* Returns the purpose that the first word of a text names, or 0. */
static uint8_t purpose_of(const char *text)
{
    const char *const word = text + strspn(text, " \t");
    const size_t size = strcspn(word, " \t");

    for (uint32_t i = 1; i < OCTO_DECISION_COUNT; i++) {
        const char *const name = octo_decision_text((enum octo_decision)i);
        if (strncmp(word, name, size) == 0 && name[size] == '\0')
            return (uint8_t)i;
    }
    return size == 2 && strncmp(word, "op", 2) == 0 ? OCTO_PLAN_OP : 0;
}

bool plan_text_is_line(const char *text)
{
    return purpose_of(text) != 0;
}

bool plan_line_read(char *text, struct octo_plan *plan, struct octo_plan_line *line,
                    char error[OCTO_PLAN_ERROR_BYTES])
{
    struct fields fields = {.bits = false};
    char shown[64];

    (void)snprintf(shown, sizeof shown, "%.63s", text);
    *line = (struct octo_plan_line){.key.purpose = purpose_of(text)};
    const char *purpose = word_next(&text);
    if (line->key.purpose == 0)
        return plan_refuse(error, purpose == NULL ? "" : purpose,
                           "expected a header's name or a decision");
    for (char *word; (word = word_next(&text)) != NULL;) {
        if (!field_parse(word, line, &fields, error))
            return false;
    }
    const char *wrong = NULL;
    if (line->key.purpose == OCTO_PLAN_OP)
        wrong = operation_check(line, &fields);
    else if (line->timed)
        wrong = timed_check(line);
    else if (plan_line_is_wait(line))
        wrong = "a wait needs time=";
    else if (line->key.purpose == OCTO_DECIDE_NETWORK)
        wrong = "a fault of the network needs time=";
    else if (!decision_check(line, shown, error))
        return false;
    return wrong != NULL ? plan_refuse(error, shown, wrong)
                         : values_parse(&fields, plan, line, error);
}

bool octo_plan_line_parse(const char *text, struct octo_plan_line *line,
                          char error[OCTO_PLAN_ERROR_BYTES])
{
    char words[TEXT_BYTES];

    if (strlen(text) >= sizeof words)
        return plan_refuse(error, text, "expected a line of less than 512 bytes");
    memcpy(words, text, strlen(text) + 1);
    return plan_line_read(words, NULL, line, error);
}
