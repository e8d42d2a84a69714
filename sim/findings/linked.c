/* What stands for "the programs" and "the test" if the code under test is linked with the
 * simulator, or is Octo's own. */
#include "sim/findings/task.h"

#include "common/text/text.h"
#include "sim/base/texts.h"

#include <fcntl.h>
#include <link.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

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

void linked_test_name(const struct sim_program *program, char name[OCTO_SIGNATURE_BYTES])
{
    const struct sim_arguments *const arguments = &program->arguments;
    const bool has_scenario = arguments->scenario_name != nullptr;

    octo_text_add(&(struct octo_text){name, OCTO_SIGNATURE_BYTES, 0}, "%s%s%s%s",
                  program->machine->name, program->machine != &octo_machine_kv ? LINKED_MARK : "",
                  has_scenario ? ", scenario " : "", has_scenario ? arguments->scenario.name : "");
    (void)name_clean(name);
}
