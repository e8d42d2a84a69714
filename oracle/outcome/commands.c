/* The model of a Redis connection: the commands that a server answers by itself, except those of
 * transactions. */
#include "oracle/outcome/connection.h"

enum label { NAME = 0, LIBRARY, VERSION };

/* ---- Words and patterns ---------------------------------------------------------------------- */

static bool word_equals(struct octo_kv_argument word, const char *text)
{
    return word.size == strlen(text) && memcmp(word.bytes, text, word.size) == 0;
}

void step_line_make(struct step *step)
{
    uint32_t size = 0;

    for (uint32_t i = 0; i < step->count && size < LINE_BYTES; i++) {
        for (uint32_t at = 0; at < step->words[i].size && size < LINE_BYTES - 1; at++) {
            const uint8_t byte = step->words[i].bytes[at];
            step->line[size++] = (char)(byte >= 'A' && byte <= 'Z' ? byte - 'A' + 'a' : byte);
        }
        step->line[size++] = ' ';
    }
    step->line[size > 0 ? size - 1 : 0] = '\0';
}

void step_reply_with(struct step *step, const char *pattern, const struct octo_kv_argument *words,
                     const uint32_t *numbers)
{
    struct octo_buffer *out = &step->setup->patterns;

    for (; *pattern != '\0'; pattern++) {
        if (*pattern == '$') {
            for (uint32_t i = 0; words->bytes != NULL && i < words->size; i++) {
                const char escaped[] = {'\\', (char)words->bytes[i]};
                if (escaped[1] < ' ') /* An error has a space in place of a line break. */
                    buffer_append(out, "?", 1);
                else if (strchr("*&#?%~>^\\!", escaped[1]) != NULL)
                    buffer_append(out, escaped, 2);
                else
                    buffer_append(out, escaped + 1, 1);
            }
            if ((words++)->bytes == NULL)
                buffer_append(out, "&", 1);
        } else if (*pattern == '@' && numbers != NULL) {
            buffer_append(out, &"0123456789"[*numbers++], 1);
        } else {
            buffer_append(out, pattern, 1);
        }
    }
    buffer_append(out, "", 1);
    step->due->count++;
}

void step_reply(struct step *step, const char *pattern)
{
    if (pattern == NULL)
        step->due->route = OCTO_REDIS_UNSPECIFIED;
    else
        step_reply_with(step, pattern, &step->words[step->count - 1], NULL);
}

void step_refuse(struct step *step, const char *pattern, struct octo_kv_argument word)
{
    step_reply_with(step, pattern, &word, NULL);
    step->model->spoiled = step->model->queueing;
}

/* ---- Who the client is ----------------------------------------------------------------------- */

static bool label_valid(struct step *step, struct octo_kv_argument word)
{
    for (uint32_t i = 0; i < word.size; i++) {
        if (word.bytes[i] < '!' || word.bytes[i] > '~') {
            step_reply(step, "-ERR * cannot contain spaces*");
            return false;
        }
    }
    if (word.size >= sizeof step->model->labels[0])
        step_reply(step, NULL);
    return word.size < sizeof step->model->labels[0];
}

static void label_set(struct octo_redis_model *model, enum label label,
                      struct octo_kv_argument word)
{
    memcpy(model->labels[label], word.bytes, word.size);
    model->labels[label][word.size] = '\0';
    model->label_unsure[label] = false;
}

static struct octo_kv_argument label_of(const struct octo_redis_model *model, enum label label)
{
    return model->label_unsure[label] ? (struct octo_kv_argument){NULL, 0}
                                      : word_of(model->labels[label]);
}

static void client_set(struct step *step)
{
    const enum label label = step->count == 3                             ? NAME
                             : step_is(step, "client setinfo lib-name *") ? LIBRARY
                                                                          : VERSION;

    if (label == VERSION && !step_is(step, "client setinfo lib-ver *")) {
        step_reply_with(step, "-ERR Unrecognized option '$'", &step->words[2], NULL);
    } else if (label_valid(step, step->words[step->count - 1])) {
        label_set(step->model, label, step->words[step->count - 1]);
        step_reply(step, "+OK");
    }
}

static void client_getname(struct step *step)
{
    const struct octo_kv_argument name = label_of(step->model, NAME);

    step_reply_with(step, name.bytes == NULL ? "*" : name.size == 0 ? "_" : "$", &name, NULL);
}

static uint32_t set_size(uint32_t set)
{
    return set == 0 ? 0 : 1 + set_size(set & (set - 1));
}

static bool is_subscriber(const struct octo_redis_model *model)
{
    return (model->subscribed[0] | model->subscribed[1]) != 0;
}

static void client_info(struct step *step)
{
    static const char *const flags[2][2] = {{"N", "r"}, {"P", "Pr"}};
    const struct octo_redis_model *model = step->model;
    const struct octo_kv_argument any = {NULL, 0};
    const struct octo_kv_argument words[] = {
        label_of(model, NAME),
        step->queued || model->stale_unsure ? any
                                            : word_of(flags[is_subscriber(model)][model->stale]),
        step->queued ? any : word_of("-1"), label_of(model, LIBRARY), label_of(model, VERSION)};
    const uint32_t numbers[] = {set_size(model->subscribed[0]), set_size(model->subscribed[1]),
                                model->protocol};

    step_reply_with(
        step,
        "^id=# addr=& laddr=& name=$ age=# idle=# flags=$ db=0 sub=@ psub=@ ssub=0 multi=$ "
        "* cmd=client|info * resp=@ lib-name=$ lib-ver=$\n",
        words, numbers);
}

/* A subscriber is not a normal client. */
static void client_list(struct step *step)
{
    step->due->lengthy++;
    if (!step_is(step, "* type normal") && !step_is(step, "* type pubsub"))
        step_report(step);
    else if (step->count == 4 && step_is(step, "* pubsub") == is_subscriber(step->model))
        step_reply(step, "^id=*cmd=client|list *");
    else
        step_reply(step, step->count == 4 ? "^*" : NULL);
}

/* A failure leaves a client authenticated if it was. */
static bool authenticate(struct step *step, struct octo_kv_argument user,
                         struct octo_kv_argument password)
{
    const char *const right = step->setup->password;
    const bool good =
        word_equals(user, "default") && (right == NULL || word_equals(password, right));

    if (!good)
        step_reply(step, "-WRONGPASS *");
    step->model->authenticated = step->model->authenticated || good;
    return good;
}

static void auth(struct step *step)
{
    if (step->count > 3)
        step_reply(step, "-ERR syntax error");
    else if (step->count == 2 && step->setup->password == NULL)
        step_reply(step, "-ERR AUTH * without any password*");
    else if (authenticate(step, step->count == 3 ? step->words[1] : word_of("default"),
                          step->words[step->count - 1]))
        step_reply(step, "+OK");
}

/* HELLO takes effect as a whole or not at all. */
static void hello(struct step *step)
{
    const struct octo_kv_argument *user = NULL;
    const struct octo_kv_argument *name = NULL;
    uint32_t protocol = step->model->protocol;

    if (step->count > 1 && !word_equals(step->words[1], "2") && !word_equals(step->words[1], "3")) {
        step_reply(step, step_is(step, "hello #*") ? "-NOPROTO *" : "-ERR Protocol version*");
        return;
    }
    if (step->count > 1)
        protocol = step->words[1].bytes[0] - (uint32_t)'0';
    for (uint32_t i = 2; i < step->count; i += 2) {
        struct step option = {.words = &step->words[i], .count = step->count - i};
        step_line_make(&option);
        if (step_is(&option, "auth & *")) {
            user = &step->words[++i];
        } else if (!step_is(&option, "setname *")) {
            step_reply_with(step, "-ERR Syntax error in HELLO option '$'", option.words, NULL);
            return;
        } else if (label_valid(step, option.words[1])) {
            name = &option.words[1];
        } else {
            return;
        }
    }
    if (user != NULL && !authenticate(step, user[0], user[1]))
        return;
    if (!step->model->authenticated) {
        step_reply(step, "-NOAUTH *");
        return;
    }
    if (name != NULL)
        label_set(step->model, NAME, *name);
    if (step->queued && protocol != step->model->protocol)
        step_reply(step, NULL); /* As in Redis, the reply of EXEC would mix the protocols. */
    step->model->protocol = (uint8_t)protocol;
    step_reply_with(step,
                    "%(server redis version & proto :@ id :# mode standalone role & modules ())",
                    NULL, &protocol);
}

/* ---- How the server replies ------------------------------------------------------------------ */

static void client_reply(struct step *step)
{
    if (step->queued) {
        step_reply(step, "-ERR * inside MULTI*");
    } else if (step_is(step, "* on")) {
        step->model->replies = OCTO_REPLIES_ON;
        step->due->muted = false;
        step_reply(step, "+OK");
    } else if (step_is(step, "* off") || step_is(step, "* skip")) {
        if (step->model->replies != OCTO_REPLIES_OFF)
            step->model->replies = step_is(step, "* off") ? OCTO_REPLIES_OFF : OCTO_REPLIES_SKIP;
    } else {
        step_reply(step, "-ERR syntax error");
    }
}

static void staleness(struct step *step)
{
    step->model->stale = step_is(step, "readonly");
    step->model->stale_unsure = false;
    step_reply(step, "+OK");
}

static void ping(struct step *step)
{
    if (step->count > 2)
        step_reply(step, "-ERR wrong number of arguments for 'ping' command");
    else if (is_subscriber(step->model) && step->model->protocol == 2)
        step_reply(step, step->count == 2 ? "(pong $)" : "(pong )");
    else
        step_reply(step, step->count == 2 ? "$" : "+PONG");
}

static void quit(struct step *step)
{
    step->model->closed = true;
    step_reply(step, "+OK");
}

/* The model knows these of Sentinel's channels, which never have a message. */
static uint8_t channel_bit(struct octo_kv_argument word)
{
    return (uint8_t)(word_equals(word, "+sdown") | word_equals(word, "-odown") << 1 |
                     word_equals(word, "+reboot") << 2);
}

/* Confirmations are pushed, whatever CLIENT REPLY says. Unlike Redis, Octo lets a subscriber send
 * any command in RESP2 as well. */
static void subscription(struct step *step)
{
    const bool patterns = step->line[0] == 'p';
    const bool ends = step->line[patterns] == 'u';
    uint8_t *set = &step->model->subscribed[patterns];
    const uint32_t others = set_size(step->model->subscribed[!patterns]);
    struct octo_kv_argument words[] = {
        {(const uint8_t *)step->line, (uint32_t)strcspn(step->line, " ")}, {NULL, 0}};

    for (uint32_t i = 1; !ends && i < step->count; i++) {
        if (channel_bit(step->words[i]) == 0) {
            step_reply(step, "-ERR Octo has no Pub/Sub*");
            return;
        }
    }
    step->due->muted = false;
    if (step->count == 1 && *set == 0)
        step_reply_with(step, ">($ _ :@)", words, &others);
    for (uint32_t i = 1; step->count == 1 ? *set != 0 : i < step->count; i++) {
        if (step->count > 1)
            words[1] = step->words[i];
        else if (i == 1 && *set == channel_bit(word_of("+sdown")))
            words[1] = word_of("+sdown"); /* Several channels end in any order. */
        const uint8_t bit = step->count > 1 ? channel_bit(words[1]) : *set & (uint8_t) - *set;
        *set = (uint8_t)(ends ? *set & ~bit : *set | bit);
        step_reply_with(step, ">($ $ :@)", words, &(uint32_t){others + set_size(*set)});
    }
}

void step_reset(struct step *step)
{
    struct octo_redis_model *model = step->model;

    label_set(model, NAME, word_of(""));
    step->due->muted = step->due->muted && model->replies != OCTO_REPLIES_OFF;
    model->replies = OCTO_REPLIES_ON;
    model->protocol = 2;
    model->authenticated = model->stale = model->stale_unsure = false;
    model->subscribed[0] = model->subscribed[1] = 0;
    step_reply(step, "+RESET");
}

/* ---- The table ------------------------------------------------------------------------------- */

static const struct rule RULES[] = {
    {"auth", -2, OPEN, auth},
    {"await", -4, NO_MULTI, step_report},
    {"client", -2, 0, NULL},
    {"client|getname", 2, 0, client_getname},
    {"client|help", 2, 0, step_report},
    {"client|id", 2, 0, step_report},
    {"client|info", 2, 0, client_info},
    {"client|list", -2, 0, client_list},
    {"client|no-evict", 3, 0, step_report},
    {"client|no-touch", 3, 0, step_report},
    {"client|reply", 3, 0, client_reply},
    {"client|setinfo", 4, 0, client_set},
    {"client|setname", 3, 0, client_set},
    {"command", -1, 0, NULL},
    {"command|count", 2, 0, step_report},
    {"command|docs", -2, 0, step_report},
    {"command|getkeys", -3, 0, step_report},
    {"command|help", 2, 0, step_report},
    {"command|info", -2, 0, step_report},
    {"command|list", -2, 0, step_report},
    {"config", -2, 0, NULL},
    {"config|get", -3, 0, step_report},
    {"config|help", 2, 0, step_report},
    {"config|resetstat", 2, 0, step_report},
    {"config|set", -4, 0, step_report},
    {"echo", 2, 0, step_report},
    {"hello", -1, OPEN, hello},
    {"info", -1, 0, step_report},
    {"ping", -1, 0, ping},
    {"propose", -2, 0, step_report},
    {"psubscribe", -2, NO_MULTI, subscription},
    {"punsubscribe", -1, NO_MULTI, subscription},
    {"query", 2, 0, step_report},
    {"quit", -1, OPEN | AT_ONCE, quit},
    {"readonly", 1, 0, staleness},
    {"readwrite", 1, 0, staleness},
    {"role", 1, 0, step_report},
    {"select", 2, 0, step_report},
    {"sentinel", -2, 0, NULL},
    {"sentinel|get-master-addr-by-name", 3, 0, step_report},
    {"sentinel|help", 2, 0, step_report},
    {"sentinel|master", 3, 0, step_report},
    {"sentinel|masters", 2, 0, step_report},
    {"sentinel|replicas", 3, 0, step_report},
    {"sentinel|sentinels", 3, 0, step_report},
    {"sentinel|slaves", 3, 0, step_report},
    {"session", -1, NO_MULTI, step_report},
    {"subscribe", -2, NO_MULTI, subscription},
    {"unsubscribe", -1, NO_MULTI, subscription},
};

struct rule step_rule_in(const struct step *step, const struct rule *rules, uint32_t count)
{
    struct rule found = {.name = NULL};

    for (uint32_t i = 0; i < count; i++) {
        const char *name = rules[i].name;
        const char *line = step->line;
        for (; *name != '\0' && *line == (*name == '|' ? ' ' : *name); name++)
            line++;
        if (*name == '\0' && (*line == '\0' || *line == ' ') &&
            (step->setup->keys || (rules[i].flags & KEYS) == 0))
            found = rules[i];
    }
    if (found.name != NULL && found.run == NULL && step->count == 1)
        found.run = step_report;
    return found;
}

struct rule step_rule(const struct step *step)
{
    return step_rule_in(step, RULES, LENGTH(RULES));
}
