/* The model takes each entry once, when the first replica does: in the order of the log. So nothing
 * is searched, and each part's state is but what its own commands make. */
#include "sim/machine/guard.h"
#include "sim/machine/user_checks.h"
#include "sim/octo/replicas.h"
#include "sim/workload/malformed.h"

#include <stdio.h>

#define BUCKETS   256u
#define MEMORIES  16u /* of a machine, for the models of all parts; but not more than */
#define SHARED    (64u << 20)
#define CALL      "its model"
#define CALL_PART "'part'"

uint32_t models_bytes(const struct octo_config *config)
{
    const struct octo_machine_tests *tests = octo_machine_tests();
    const uint64_t one = config->machine_memory_bytes;

    if (tests == NULL || (tests->model == NULL && tests->part == NULL))
        return 0;
    return (uint32_t)(tests->part == NULL
                          ? one
                          : octo_max_u64(one, octo_min_u64(MEMORIES * one, SHARED)));
}

bool models_create(struct octo_world *world, const struct octo_machine_tests *tests,
                   const struct octo_machine *machine, struct models *models)
{
    const uint32_t bytes = models_bytes(&replicas_of(world)->config);

    if (bytes == 0)
        return true;
    void *memory = octo_arena_alloc(&world->arena, bytes);
    *models = (struct models){
        .tests = tests,
        .machine = tests->model != NULL ? tests->model : machine,
        .arena = &world->arena,
        .first = octo_arena_alloc(&world->arena, BUCKETS * sizeof *models->first),
        .expected = {.bytes = octo_arena_alloc(&world->arena,
                                               replicas_of(world)->config.result_bytes_max),
                     .capacity = replicas_of(world)->config.result_bytes_max},
    };
    if (memory == NULL || models->first == NULL || models->expected.bytes == NULL)
        return false;
    memset(models->first, 0, BUCKETS * sizeof *models->first);
    models->memory = octo_allocator_init(memory, bytes);
    return true;
}

void models_destroy(struct models *models)
{
    if (models->machine == NULL || models->machine->destroy == NULL)
        return;
    for (uint32_t i = 0; i < BUCKETS; i++) {
        while (models->first[i] != NULL) {
            struct model *model = models->first[i];
            models->first[i] = model->next;
            guard_calls("destroy of " CALL);
            models->machine->destroy(&model->context);
        }
    }
}

void models_clear(struct models *models)
{
    models_destroy(models);
    memset(models->first, 0, BUCKETS * sizeof *models->first);
    models->memory = octo_allocator_init(models->memory, octo_allocator_size(models->memory));
    models->due = models->entry = 0;
}

/* ---- Parts ------------------------------------------------------------------------------------
 */

static struct model *model_make(struct models *models, const struct model *named)
{
    struct model *model = octo_arena_alloc(models->arena, sizeof *model);

    if (model == NULL)
        return NULL;
    *model = *named;
    model->context.allocator = models->memory;
    model->context.machine = models->machine;
    guard_calls("init of " CALL);
    return models->machine->init(&model->context) == OCTO_ERR_OK ? model : NULL;
}

/* The model of what the command is about. NULL: there is no memory for one more. */
static struct model *model_of(struct models *models, const uint8_t *command, uint32_t size)
{
    struct model named = {.part_size = 0};
    struct octo_buffer part = {.bytes = (uint8_t *)named.part, .capacity = MODEL_PART_BYTES};

    if (models->tests->part != NULL) {
        guard_calls(CALL_PART);
        models->tests->part(command, size, &part);
        if (part.size > part.capacity)
            octo_assert_failed("`part` writes more than fits", "sim/machine_tests.h", 0);
    }
    named.part_size = part.size;
    struct model **at = &models->first[octo_hash(part.bytes, part.size, 0) % BUCKETS];
    while (*at != NULL &&
           ((*at)->part_size != part.size || memcmp((*at)->part, part.bytes, part.size) != 0))
        at = &(*at)->next;
    if (*at == NULL)
        *at = model_make(models, &named);
    return *at;
}

static bool no_memory(char why[OCTO_WHY_BYTES])
{
    (void)snprintf(why, OCTO_WHY_BYTES,
                   "the machine's model has no memory left; .memory_bytes of the tests, or "
                   "--machine-memory, gives it more");
    return false;
}

/* ---- Judgement ---------------------------------------------------------------------------------
 */

static bool result_judge(const struct models *models, const struct model *model,
                         const struct octo_buffer *command, const struct octo_buffer *result,
                         char why[OCTO_WHY_BYTES])
{
    const struct octo_machine_tests *tests = models->tests;
    const struct octo_buffer *expected = &models->expected;
    struct own_text part = {.text = ""};

    if (expected->size > expected->capacity) {
        (void)snprintf(why, OCTO_WHY_BYTES, "the model writes a result of %u bytes where %u fit",
                       expected->size, expected->capacity);
        return false;
    }
    if (expected->size == result->size && memcmp(expected->bytes, result->bytes, result->size) == 0)
        return true;
    if (model->part_size > 0)
        (void)snprintf(part.text, sizeof part.text, "%s: ", model->part);
    const struct own_text got =
        own_say(tests, command->bytes, command->size, result->bytes, result->size);
    const struct own_text wanted =
        own_say(tests, command->bytes, command->size, expected->bytes, expected->size);
    if (tests->model != NULL)
        guard_place()->world->difference = symptom_difference(got.text, wanted.text);
    (void)snprintf(
        why, OCTO_WHY_BYTES, "the machine answers otherwise than %s; %.70s%.160s; %s: %.160s",
        tests->model != NULL ? "its model" : "if there were this part alone", own_line(&part)->text,
        got.text, tests->model != NULL ? "the model" : "alone", wanted.text);
    return false;
}

/* Keeps when the next of them wants to be called: at the latest. */
static void due_note(struct models *models, const struct model *model)
{
    const octo_time_ns due = model->context.due;

    if (due != 0 && (models->due == 0 || due < models->due))
        models->due = due;
}

static void models_due(struct models *models, uint64_t entry,
                       const struct octo_machine_context *context)
{
    const octo_time_ns time = context->time;

    if (models->due == 0 || models->due > time)
        return;
    models->due = 0;
    for (uint32_t i = 0; i < BUCKETS; i++) {
        for (struct model *model = models->first[i]; model != NULL; model = model->next) {
            if (model->context.due != 0 && model->context.due <= time) {
                model->context.time = time;
                model->context.index = context->index;
                model->context.version = models->version;
                model->entry = entry;
                models->expected.size = 0;
                guard_calls(CALL);
                models->machine->apply(&model->context, NULL, 0, &models->expected);
            }
            due_note(models, model);
        }
    }
}

bool models_apply(struct models *models, uint64_t entry, const struct octo_applied *applied,
                  char why[OCTO_WHY_BYTES])
{
    const struct octo_buffer command = {.bytes = (uint8_t *)(uintptr_t)applied->command,
                                        .size = applied->command_size};
    const struct octo_buffer result = {.bytes = (uint8_t *)(uintptr_t)applied->result,
                                       .size = applied->result_size};

    if (models->machine == NULL || entry <= models->entry)
        return true;
    models->entry = entry;
    models->version = applied->context->version;
    models_due(models, entry, applied->context);
    if (applied->command == NULL)
        return true;
    struct model *model = model_of(models, command.bytes, command.size);
    if (model == NULL)
        return no_memory(why);
    model->context.time = applied->context->time;
    model->context.index = applied->context->index;
    model->context.version = models->version;
    model->entry = entry;
    models->expected.size = 0;
    guard_calls(CALL);
    models->machine->apply(&model->context, command.bytes, command.size, &models->expected);
    due_note(models, model);
    return result_judge(models, model, &command, &result, why);
}

/* What falls due does so by an entry: until then the machine does not show it (kernel/machine.h),
 * and the model may not know that. */
bool models_read(struct models *models, const struct octo_read_state *state, uint32_t version,
                 const struct octo_buffer *command, const struct octo_buffer *result,
                 char why[OCTO_WHY_BYTES])
{
    if (models->machine == NULL || malformed_sent(guard_place()->world))
        return true;
    struct model *model = model_of(models, command->bytes, command->size);
    if (model == NULL)
        return no_memory(why);
    if (model->entry > 2 * state->index + 1 ||
        (model->context.due != 0 && model->context.due <= state->time))
        return true;
    struct octo_machine_context context = model->context;
    context.time = state->time;
    context.version = version;
    models->expected.size = 0;
    guard_calls(CALL);
    if (models->machine->query != NULL)
        models->machine->query(&context, command->bytes, command->size, &models->expected);
    else
        models->machine->apply(&context, command->bytes, command->size, &models->expected);
    return result_judge(models, model, command, result, why);
}
