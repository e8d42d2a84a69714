/* What the user can see of a computer: its processes, its files and its memory. */
#include "sim/programs/linux/network/sockets.h"

#include <inttypes.h>

void memory_hash_add(const struct process *process)
{
    struct linux_model *const model = process->computer->model;

    if (process->threads != NULL && model->settings.hashes_memory)
        model->memory_hash =
            octo_mix(model->memory_hash ^ tracer_memory_hash(process->threads->tracee));
}

uint64_t linux_memory_hash(const struct linux_model *model)
{
    uint64_t hash = model->memory_hash;

    for (uint32_t i = 0; i < LINUX_COMPUTERS; i++) {
        for (const struct process *process =
                 model->computers[i] != NULL ? model->computers[i]->processes : NULL;
             process != NULL; process = process->next)
            hash = process->threads != NULL
                       ? octo_mix(hash ^ tracer_memory_hash(process->threads->tracee))
                       : hash;
    }
    return hash;
}

static void address_add(struct text_line *line, const char *before, const struct address *address)
{
    const struct inet inet = inet_of(address);
    const uint32_t host = (uint32_t)inet.host;

    if (address->as.family == AF_INET6 && !host_is_ipv4(inet.host))
        text_add(line, "%s[::%s]:%u", before, inet.host == HOST_ANY6 ? "" : "1", inet.port);
    else if (address->as.family == AF_INET || address->as.family == AF_INET6)
        text_add(line, "%s%u.%u.%u.%u:%u", before, host >> 24, host >> 16 & 0xff, host >> 8 & 0xff,
                 host & 0xff, inet.port);
    else if (address->as.family == AF_UNIX && address->as.local.sun_path[0] != '\0')
        text_add(line, "%s%.108s", before, address->as.local.sun_path);
}

static void file_describe(struct text_line *line, const struct file *file)
{
    static const char *const states[] = {"unconnected", "listening", "connecting", "connected",
                                         "ended"};
    char path[PATH_BYTES];

    text_add(line, "%s", file->kind->name);
    if (file->inode != NULL)
        text_add(line, " %s", inode_path(file->inode, path) ? path : "(deleted)");
    if (file->kind == &endpoint_kind) {
        const struct endpoint *const socket = (const struct endpoint *)file;
        text_add(line, ", %s", states[socket->state]);
        address_add(line, " at ", &socket->local);
        address_add(line, " to ", &socket->remote);
    }
    if (file->inode == NULL && file->kind->unread != NULL && file->kind->unread(file) > 0)
        text_add(line, ", %zu bytes unread", file->kind->unread(file));
}

void linux_dump(const struct linux_model *model, uint32_t computer, const struct octo_watch *watch)
{
    struct text_line line = {.size = 0};
    char path[PATH_BYTES];

    for (const struct process *process = model->computers[computer]->processes; process != NULL;
         process = process->next) {
        text_add(&line, "  process %d: %s%s", process->id,
                 process->program != NULL && inode_path(process->program, path) ? path
                                                                                : process->name,
                 process->threads == NULL ? ", ended" : "");
        text_dump(model->world, watch, &line);
        for (const struct thread *thread = process->threads; thread != NULL;
             thread = thread->next) {
            text_add(&line, "    thread %d (%s): %s%s at %#" PRIx64, thread->id, thread->name,
                     thread->retry ? "waits in " : "runs",
                     thread->retry ? tracer_call_name(thread->call.number) : "",
                     thread->call.address);
            text_dump(model->world, watch, &line);
        }
        for (uint32_t i = 0; i < process->descriptor_count; i++) {
            if (process->descriptors[i].file == NULL)
                continue;
            text_add(&line, "    descriptor %u: ", i);
            file_describe(&line, process->descriptors[i].file);
            text_dump(model->world, watch, &line);
        }
    }
}

int core_save(const struct thread *thread, int signal, const char *prefix,
              char path[LINUX_PATH_BYTES])
{
    if ((size_t)snprintf(path, LINUX_PATH_BYTES, "%s.%s.%d.core", prefix, thread->process->name,
                         thread->process->id) >= LINUX_PATH_BYTES)
        return ENAMETOOLONG;
    for (char *at = path + strlen(prefix); *at != '\0'; at++) { /* A program chooses its name. */
        if (*at == '/' || *at < ' ' || *at > '~')
            *at = '_';
    }
    return tracer_core(thread->tracee, signal, path) ? 0 : errno;
}

int linux_save_cores(const struct linux_model *model, uint32_t computer, const char *prefix)
{
    char path[LINUX_PATH_BYTES];
    int error = 0;

    for (const struct process *process = model->computers[computer]->processes;
         process != NULL && error == 0; process = process->next)
        error = process->threads != NULL ? core_save(process->threads, 0, prefix, path) : 0;
    return error;
}
