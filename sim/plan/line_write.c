/* Writes one line of a plan as text: docs/plans.md. */

#include "sim/plan/file_words.h"
#include "sim/plan/key_words.h"
#include "sim/plan/parse.h"
#include "sim/plan/vocabulary.h"
#include "sim/scenario/programs.h"
#include "vfs/vfs.h"

static void put_actor(struct octo_text *text, const char *name, uint8_t actor)
{
    if (actor == OCTO_ACTOR_OPERATOR)
        octo_text_add(text, " %s=operator", name);
    else if (actor >= OCTO_ACTOR_CLIENT)
        octo_text_add(text, " %s=c%u", name, actor - OCTO_ACTOR_CLIENT);
    else if (actor != 0)
        octo_text_add(text, " %s=n%u", name, actor);
}

static void put_target(struct octo_text *text, const struct octo_key *key)
{
    const char *op = octo_disk_kind_text((enum octo_disk_kind)key->target);

    if (key->purpose != OCTO_DECIDE_DISK)
        put_actor(text, "to", key->target);
    else if (key->target != 0 && strcmp(op, "unknown") != 0)
        octo_text_add(text, " op=%s", op);
    else if (key->target != 0)
        octo_text_add(text, " op=%u", key->target);
}

static void put_detail(struct octo_text *text, const struct octo_key *key)
{
    const bool copy = plan_key_is_message(key) && plan_key_among_nodes(key) &&
                      (key->detail & OCTO_MESSAGE_COPY) != 0;
    const uint8_t detail = copy ? key->detail & (uint8_t)~OCTO_MESSAGE_COPY : key->detail;
    const char *word = plan_key_detail_word(key, detail);

    if (word != NULL)
        octo_text_add(text, " what=%s%s", word, copy ? "+copy" : "");
    else if (key->detail != 0)
        octo_text_add(text, " what=%u", key->detail);
}

static void put_identity(struct octo_text *text, const struct octo_plan_line *line)
{
    const struct octo_key *key = &line->key;
    const struct plan_key_names *names = line->timed ? &plan_key_names[5] : plan_key_names_of(key);
    const uint32_t kind = (uint32_t)(key->identity[0] >> 32);
    const uint32_t number = (uint32_t)key->identity[0];
    const char *file = vocabulary_file(kind);
    char tag[FS_TAG_BYTES];
    const char *path =
        plan_key_is_disk(key) || line->timed ? simfs_tag_text(key->identity[0], tag) : NULL;

    if (path != NULL)
        octo_text_add(text, " path=%s", path);
    else if ((plan_key_is_disk(key) || line->timed) && kind != 0 && strcmp(file, "unknown") != 0)
        octo_text_add(text, number == 0 ? " %s=%s" : " %s=%s.%u", names->first, file, number);
    else if (key->identity[0] != 0)
        octo_text_add(text, " %s=%" PRIu64, names->first, key->identity[0]);
    if (key->identity[1] != 0)
        octo_text_add(text, " %s=%" PRIu64, names->second, key->identity[1]);
}

static void put_key(struct octo_text *text, const struct octo_plan_line *line)
{
    const struct octo_key *key = &line->key;

    if (key->purpose == OCTO_PLAN_OP) {
        octo_text_add(text, "op");
        put_actor(text, "by", key->actor);
        if (!plan_line_has_command(line))
            put_detail(text, key);
        return;
    }
    octo_text_add(text, "%s", octo_decision_text((enum octo_decision)key->purpose));
    put_actor(text, "by", key->actor);
    put_target(text, key);
    if (key->incarnation != 0)
        octo_text_add(text, " life=%u", key->incarnation);
    put_detail(text, key);
    put_identity(text, line);
    if (key->attempt != 0)
        octo_text_add(text, " try=%u", key->attempt);
}

void plan_line_put(struct octo_text *text, const struct octo_plan *plan,
                   const struct octo_plan_line *line)
{
    put_key(text, line);
    if (line->timed) {
        octo_text_add(text, " time=");
        plan_duration_put(text, line->at_ns);
    }
    if (line->fault != 0)
        octo_text_add(text, " fault=%s", octo_fault_text((enum octo_fault)line->fault));
    plan_values_put(text, plan, line);
    if (line->none)
        octo_text_add(text, " none");
    else if (!line->readable)
        octo_text_add(text, " bits=%" PRIx64, line->bits);
    else if (plan_form_of(line).random)
        octo_text_add(text, " seed=%" PRIx64, line->bits);
}

/* `op` lines and timed faults have always had the names. */
static bool is_counted_client(const struct octo_plan *plan, const struct octo_plan_line *line,
                              uint8_t actor)
{
    return plan->options.host == OCTO_SIM_HOST_PROGRAMS && !line->timed &&
           line->key.purpose != OCTO_PLAN_OP && actor >= OCTO_ACTOR_CLIENT &&
           actor < OCTO_ACTOR_OPERATOR;
}

static bool targets_counted_client(const struct octo_plan *plan, const struct octo_plan_line *line)
{
    return line->key.purpose != OCTO_DECIDE_DISK && is_counted_client(plan, line, line->key.target);
}

void plan_line_put_named(struct octo_text *text, const struct octo_plan *plan,
                         const struct octo_plan_line *line)
{
    struct octo_plan_line named = *line;

    named.key.actor += is_counted_client(plan, line, line->key.actor);
    named.key.target += targets_counted_client(plan, line);
    plan_line_put(text, plan, &named);
}

const char *plan_clients_take(const struct octo_plan *plan, struct octo_plan_line *line)
{
    uint8_t *const actors[] = {&line->key.actor, &line->key.target};
    const bool counted[] = {is_counted_client(plan, line, line->key.actor),
                            targets_counted_client(plan, line)};

    for (size_t i = 0; i < 2; i++) {
        if (counted[i] && programs_rules(&plan->options) >= PLAN_NAMED_CLIENTS_RULES)
            --*actors[i];
        if (counted[i] &&
            (*actors[i] < OCTO_ACTOR_CLIENT || *actors[i] >= OCTO_ACTOR_CLIENT + PLAN_CLIENTS_MAX))
            return "expected a client of the programs, whose first is c1";
    }
    return nullptr;
}

/* A message quotes the line as the plan's file has it. */
void plan_line_describe(const struct octo_plan *plan, const struct octo_plan_line *line,
                        char text[OCTO_PLAN_LINE_BYTES])
{
    struct octo_text out = {text, OCTO_PLAN_LINE_BYTES, 0};

    if (plan != nullptr && programs_rules(&plan->options) >= PLAN_NAMED_CLIENTS_RULES)
        plan_line_put_named(&out, plan, line);
    else
        plan_line_put(&out, plan, line);
}

void octo_plan_line_text(const struct octo_plan_line *line, char text[OCTO_PLAN_LINE_BYTES])
{
    plan_line_describe(NULL, line, text);
}
