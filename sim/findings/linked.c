/* What differs if the code under test is linked with the simulator, or is Octo's own: its
 * version, its name, and that it can take a worker with it. */
#include "sim/findings/task.h"

#include "common/text/text.h"
#include "oracle/verdict/verdict.h"
#include "sim/base/texts.h"
#include "sim/run/isolation/isolate.h"

#include <fcntl.h>
#include <link.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

constexpr uint64_t RUN_NS = 60 * OCTO_SECOND; /* for each 1,000 operations */
constexpr uint64_t MINIMIZER_RUNS = 30;

/* The program has no name here, and the vDSO has no file. */
static int object_add(struct dl_phdr_info *object, size_t, void *context)
{
    uint64_t *const digest = context;
    const char *const path = object->dlpi_name[0] != '\0' ? object->dlpi_name : "/proc/self/exe";
    struct stat facts;

    if (strchr(path, '/') == nullptr)
        return 0;
    const int file = open(path, O_RDONLY | O_CLOEXEC);
    void *const bytes = file >= 0 && fstat(file, &facts) == 0
                            ? mmap(nullptr, (size_t)facts.st_size, PROT_READ, MAP_PRIVATE, file, 0)
                            : MAP_FAILED;
    if (file >= 0)
        (void)close(file);
    if (bytes == MAP_FAILED)
        return 1;
    *digest = octo_hash(bytes, (size_t)facts.st_size, *digest);
    (void)munmap(bytes, (size_t)facts.st_size);
    return 0;
}

bool linked_digest(uint64_t *digest)
{
    return dl_iterate_phdr(object_add, digest) == 0;
}

uint64_t linked_budget_ns(const struct sim_program *program, const struct task *task)
{
    const struct octo_sim_options *const options = &program->arguments.options;
    struct sim_isolation isolation;
    char error[SIM_ISOLATE_ERROR_BYTES];

    if (options->host == OCTO_SIM_HOST_PROGRAMS || task->kind == TASK_VERIFY ||
        !sim_isolation_read(&isolation, program->machine, error) ||
        (isolation.wanted && isolation.limit_ns == 0))
        return 0;
    const uint64_t run_ns = RUN_NS * (1 + options->operations / 1000) + 10 * isolation.limit_ns;
    return task->kind <= TASK_RECORD || task->kind >= TASK_REPLAY ? run_ns
                                                                  : MINIMIZER_RUNS * run_ns;
}

void linked_death_explain(const struct search_run *run, struct task_result *result)
{
    struct task_report *const report = &result->report;
    char signal[SIM_SIGNAL_BYTES];

    if (run->ending != SEARCH_DIED)
        (void)snprintf(report->why, sizeof report->why, "the run does not end");
    else
        (void)snprintf(report->why, sizeof report->why, "the run ends its process (%s)",
                       WIFSIGNALED(run->status) ? sim_signal_text(WTERMSIG(run->status), signal)
                                                : "exit");
    verdict_set(&result->run.sim.verdict, OCTO_PROPERTY_CRASH, report->why, false);
}

void linked_test_name(const struct sim_program *program, char name[OCTO_SIGNATURE_BYTES])
{
    const struct sim_arguments *const arguments = &program->arguments;
    const bool has_scenario = arguments->scenario_name != nullptr;

    octo_text_add(&(struct octo_text){name, OCTO_SIGNATURE_BYTES, 0}, "%s%s%s%s",
                  program->machine->name, program->machine != &octo_machine_kv ? LINKED_MARK : "",
                  has_scenario ? ", scenario " : "", has_scenario ? arguments->scenario.name : "");
    (void)name_clean(name);
}
