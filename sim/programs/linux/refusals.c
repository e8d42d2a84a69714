/* What programs ask for and the model lacks. They get the error of a Linux without that feature,
 * and the user is told. */
#include "sim/programs/linux/model.h"

#include <stdio.h>

#define JUST_MISSED_NS (200 * US) /* of CPU time, which is as many system calls */

/* A process that asks for one thing again and again is noted when it first does. */
static void lack_note(const struct thread *thread, const char *what, int error)
{
    struct computer *const computer = thread->computer;
    struct lack lack = {.at = computer->model->world->now,
                        .cpu_ns = computer->cpu_ns,
                        .process = thread->process->id,
                        .error = error};

    (void)snprintf(lack.name, sizeof lack.name, "%s", what);
    for (uint32_t i = 0; i < octo_min_u64(computer->lack_count, LACKS_KEPT); i++) {
        if (computer->lacks[i].process == lack.process &&
            strcmp(computer->lacks[i].name, lack.name) == 0)
            return;
    }
    computer->lacks[computer->lack_count++ % LACKS_KEPT] = lack;
}

int64_t model_refuse(const struct thread *thread, int error, const char *what)
{
    struct linux_model *const model = model_of(thread);

    octo_assert(error > 0);
    octo_assert(thread->process != NULL);
    lack_note(thread, what, error);
    model->settings.observer->refused(model->world, what, thread->process->name);
    return -error;
}

const char *number_name(const struct named_number *names, uint32_t number)
{
    while (names->name != NULL && names->number != number)
        names++;
    return names->name;
}

int64_t model_refuse_number(const struct thread *thread, int error,
                            const struct named_number *names, const char *kind, uint32_t number)
{
    const char *const name = number_name(names, number);
    char text[LACK_NAME_BYTES];

    (void)snprintf(text, sizeof text, "%s %#x", kind, number);
    return model_refuse(thread, error, name != NULL ? name : text);
}

void model_misses(const struct thread *thread, const char *path)
{
    lack_note(thread, path, 0);
}

bool linux_lacked(const struct linux_model *model, uint32_t number, uint32_t age,
                  struct linux_lack *lack)
{
    const struct computer *const computer = model->computers[number];

    if (age >= octo_min_u64(computer->lack_count, LACKS_KEPT))
        return false;
    const struct lack *const kept = &computer->lacks[(computer->lack_count - 1 - age) % LACKS_KEPT];
    *lack = (struct linux_lack){kept->name, kept->error, kept->at,
                                computer->cpu_ns - kept->cpu_ns < JUST_MISSED_NS};
    return true;
}
