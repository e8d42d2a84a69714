#include "sim/plan/waits.h"

#include "sim/plan/parse.h"
#include "sim/scenario/programs.h"
#include "sim/plan/preemptions.h"

const char *plan_line_text(const uint8_t *data, const struct octo_plan_line *line,
                           enum plan_value name, char text[PLAN_PATTERN_BYTES])
{
    text[0] = '\0';
    if (plan_line_has(line, name)) {
        const struct plan_bytes bytes = plan_line_bytes(data, line, name);
        (void)snprintf(text, PLAN_PATTERN_BYTES, "%.*s", (int)bytes.size,
                       (const char *)bytes.bytes);
    }
    return text;
}

const char *plan_line_trigger(const struct octo_sim_options *options, const uint8_t *data,
                              const struct octo_plan_line *line, struct trigger *trigger)
{
    char text[PLAN_PATTERN_BYTES];
    const char *rest = plan_line_text(data, line, VALUE_TRIGGER, text);
    const char *const wants = trigger_parse(options, &rest, trigger);

    return wants == NULL && *rest != '\0' ? "a wait has only a trigger; its fault is the next line"
                                          : wants;
}

/* ---- Lines that float ------------------------------------------------------------------------ */

octo_time_ns plan_line_from(const struct octo_plan_line *line)
{
    return plan_line_has(line, VALUE_FROM) ? plan_line_value(line, VALUE_FROM) : 0;
}

static bool is_of_file(const struct octo_key *key)
{
    return key->purpose == OCTO_DECIDE_IO_FAULT || key->purpose == OCTO_DECIDE_FILE_FAULT;
}

bool plan_line_may_float(const struct octo_plan_line *line)
{
    return line->key.purpose == OCTO_DECIDE_MESSAGE_LOST ||
           line->key.purpose == OCTO_DECIDE_MESSAGE_DELAYED ||
           line->key.purpose == OCTO_DECIDE_CONNECTION_RESET || is_of_file(&line->key);
}

bool plan_line_floats(const struct octo_plan_line *line)
{
    return plan_line_may_float(line) && plan_line_has(line, VALUE_FROM);
}

void plan_line_float(struct octo_plan_line *line, octo_time_ns from)
{
    if (!is_of_file(&line->key))
        line->key.identity[0] = 0;
    line->key.identity[1] = line->key.incarnation = line->key.attempt = 0;
    plan_line_set(line, VALUE_FROM, from);
}

/* ---- Losses ---------------------------------------------------------------------------------- */

bool plan_loss_take(const char **text, struct plan_loss *loss)
{
    const char *const word = *text + strspn(*text, ", ");
    const size_t size = strcspn(word, ", ");
    const char *const files = word + size + strspn(word + size, " ");

    *text = files + strcspn(files, ", ");
    (void)snprintf(loss->word, sizeof loss->word, "%.*s", (int)size, word);
    (void)snprintf(loss->files, sizeof loss->files, "%.*s", (int)(*text - files), files);
    char *const colon = strchr(loss->word, ':');
    loss->seed = 0;
    if (colon != NULL && plan_number(colon + 1, 16, UINT64_MAX, &loss->seed))
        *colon = '\0';
    return size > 0;
}

bool plan_loses(const char *patterns, const char *word, const char *path, uint64_t *seed)
{
    for (struct plan_loss loss; plan_loss_take(&patterns, &loss);) {
        *seed = loss.seed;
        if (strcmp(loss.word, word) == 0 && trigger_path_matches(loss.files, path))
            return true;
    }
    return false;
}

bool plan_losses_are_valid(const char *patterns)
{
    static const char *const words[] = {"any",   "create", "write", "truncate", "allocate",
                                        "punch", "rename", "link",  "symlink",  "unlink",
                                        "mkdir", "rmdir",  "torn",  "zeros",    "garbage"};

    for (struct plan_loss loss; plan_loss_take(&patterns, &loss);) {
        bool known = false;
        for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
            known |= strcmp(loss.word, words[i]) == 0;
        if (!known || loss.files[0] == '\0')
            return false;
    }
    return true;
}

/* A run finds the hits of such a line by its key, which does not have the function. */
static const char *function_flaw(const struct octo_plan *plan, const struct octo_plan_line *line)
{
    if (line->key.actor != 0 || line->key.incarnation != 0 || line->none ||
        !plan_line_has(line, VALUE_IN) || !plan_line_has(line, VALUE_DELAY))
        return "a preemption in a function needs in= and delay=, and no by=, life= or none";
    for (uint32_t i = 0; i < plan->count; i++) {
        if (octo_key_hash(0, &plan->lines[i].key) == octo_key_hash(0, &line->key))
            return "preemptions with equal what=, site= and nth= need different numbers in try=";
    }
    return NULL;
}

const char *plan_line_flaw(const struct octo_plan *plan, const struct octo_plan_line *line)
{
    const struct octo_key *const key = &line->key;
    char text[PLAN_PATTERN_BYTES];
    struct trigger trigger;

    if (plan_key_names_function(key))
        return function_flaw(plan, line);
    if (!plan_line_is_wait(line) && !plan_line_floats(line) && !plan_line_has(line, VALUE_LOSES))
        return NULL;
    if (programs_of(&plan->options) == NULL)
        return "wait, loses= and from= need a plan of programs";
    if (is_of_file(key))
        return key->actor == 0 || key->detail == 0 || key->incarnation != 0 || key->attempt != 0
                   ? "a file-fault or an io-fault with from= needs by= and what=, and no life= or "
                     "try="
                   : NULL;
    if (plan_line_floats(line) &&
        (key->identity[0] | key->identity[1] | key->incarnation | key->attempt) != 0)
        return "from= cannot be combined with life=, connection=, nth= and try=";
    if (!plan_losses_are_valid(plan_line_text(plan->data, line, VALUE_LOSES, text)))
        return "loses= needs kinds of change with their files, such as \"write *.log, any tmp/*\"";
    if (!plan_line_is_wait(line))
        return NULL;
    if (plan_line_from(line) > line->at_ns)
        return "a wait needs a from= that is not after its time=";
    return plan_line_trigger(&plan->options, plan->data, line, &trigger);
}
