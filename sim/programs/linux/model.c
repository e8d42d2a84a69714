/* This creates the model and its computers, and has the services that all calls use. */
#include "common/text/text.h"
#include "sim/decisions/table.h"
#include "sim/programs/linux/processes/launch.h"
#include "sim/programs/linux/network/sockets.h"
#include "sim/programs/linux/files/files.h"
#include "sim/programs/linux/threads/threads.h"
#include "sim/programs/tracer/storage.h"
#include "sim/programs/tracer/spin.h"
#include "sim/world/timer.h"

#include <stdarg.h>
#include <stdlib.h>

#define FIRST_ID       100
#define FIRST_PORT     40000u
#define NODE_NETWORK   0x0a000000u /* 10.0.0.N */
#define CLIENT_NETWORK 0x0a000100u /* 10.0.1.C */
#define ACTION_NETWORK 0x0a000300u /* 10.0.3.A */

/* ---- Memory ---------------------------------------------------------------------------------- */

struct block {
    alignas(16) struct block *next;
    struct block **link;
};

static void block_link(struct block **list, struct block *block)
{
    *block = (struct block){*list, list};
    if (block->next != NULL)
        block->next->link = &block->next;
    *list = block;
}

static void blocks_free(struct block **list)
{
    for (struct block *block = *list, *next; block != NULL; block = next) {
        next = block->next;
        free(block);
    }
    *list = NULL;
}

void *model_alloc(struct linux_model *model, size_t size)
{
    struct block *const block = calloc(1, sizeof *block + size);

    octo_assert(block != NULL);
    block_link(&model->blocks, block);
    return block + 1;
}

void model_free(struct linux_model *model, void *memory)
{
    if (memory == NULL)
        return;
    struct block *const block = (struct block *)memory - 1;
    *block->link = block->next;
    if (block->next != NULL)
        block->next->link = block->link;
    block_link(&model->freed, block);
}

char *model_string(struct linux_model *model, const char *text)
{
    return memcpy(model_alloc(model, strlen(text) + 1), text, strlen(text) + 1);
}

void string_append(struct linux_model *model, struct byte_string *string, const void *bytes,
                   size_t size)
{
    if (string->size + size >= string->capacity) {
        string->capacity = 2 * (string->size + size) + 256;
        char *const grown = model_alloc(model, string->capacity);
        if (string->size > 0)
            memcpy(grown, string->bytes, string->size);
        model_free(model, string->bytes);
        string->bytes = grown;
    }
    memcpy(string->bytes + string->size, bytes, size);
    string->size += size;
    string->bytes[string->size] = '\0';
}

void string_add(struct linux_model *model, struct byte_string *string, const char *format, ...)
{
    char *text;
    va_list list;

    va_start(list, format);
    const int size = vasprintf(&text, format, list);
    va_end(list);
    octo_assert(size >= 0);
    string_append(model, string, text, (size_t)size);
    free(text);
}

/* ---- Chance and limits ----------------------------------------------------------------------- */

uint64_t model_draw(const struct computer *computer, enum draw purpose, uint64_t a, uint64_t b)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_ENGINE,
                                 .detail = (uint8_t)purpose,
                                 .actor = computer->actor,
                                 .incarnation = computer->incarnation,
                                 .identity = {a, b}};

    return octo_base_seeded(plan_branch_seed(computer->model->world, computer->model->seed), &key);
}

void model_random(struct computer *computer, uint8_t *bytes, size_t size)
{
    const uint64_t draw = computer->draws++;

    for (size_t at = 0; at < size; at += 8) {
        const uint64_t word = model_draw(computer, DRAW_BYTES, draw, at);
        memcpy(bytes + at, &word, octo_min_u64(8, size - at));
    }
}

int64_t model_undecided(const struct thread *thread, const char *format, ...)
{
    struct octo_world *const world = model_of(thread)->world;
    char why[OCTO_WHY_BYTES];
    struct octo_text text = {why, sizeof why, 0};
    va_list list;

    octo_text_add(&text, "%s on %s ",
                  thread->process != NULL ? thread->process->name : thread->name,
                  thread->computer->name);
    va_start(list, format);
    octo_text_add_list(&text, format, list);
    va_end(list);
    world->engine->checks->undecided(world, why);
    return CALL_SETTLED;
}

/* ---- The memory of programs ------------------------------------------------------------------ */

void model_hash(struct linux_model *model, const void *bytes, size_t size)
{
    model->world->hash = record_chain(model->world->hash, octo_hash(bytes, size, 0), size);
}

int guest_read(const struct thread *thread, uint64_t address, void *bytes, size_t size)
{
    return tracer_read(thread->tracee, address, bytes, size) ? 0 : -EFAULT;
}

int guest_write(const struct thread *thread, uint64_t address, const void *bytes, size_t size)
{
    model_hash(model_of(thread), bytes, size);
    return tracer_write(thread->tracee, address, bytes, size) ? 0 : -EFAULT;
}

int guest_write_if(const struct thread *thread, uint64_t address, const void *bytes, size_t size)
{
    return address == 0 ? 0 : guest_write(thread, address, bytes, size);
}

int guest_string(const struct thread *thread, uint64_t address, char *text, size_t size)
{
    for (size_t have = 0; have < size;) {
        const size_t piece = octo_min_u64(octo_min_u64(size - have, 256),
                                          PAGE_BYTES - (address + have) % PAGE_BYTES);
        if (guest_read(thread, address + have, text + have, piece) != 0)
            return -EFAULT;
        if (memchr(text + have, '\0', piece) != NULL) {
            model_hash(model_of(thread), text, strlen(text));
            return 0;
        }
        have += piece;
    }
    return -ENAMETOOLONG;
}

/* ---- Computers ------------------------------------------------------------------------------- */

static void boot_id_draw(struct computer *computer)
{
    for (uint32_t i = 0; i < 2; i++)
        computer->boot_id[i] = model_draw(computer, DRAW_BOOT_ID, computer->boots, i);
}

static bool computer_add(struct linux_model *model, uint32_t number)
{
    struct computer *const computer = model_alloc(model, sizeof *computer);
    const bool node = number <= LINUX_CLIENT, acts = number > LINUX_ACTION;
    const uint32_t own = node ? number : number - (acts ? LINUX_ACTION : LINUX_CLIENT);

    computer->model = model;
    computer->number = number;
    computer->node = node ? number : 0;
    computer->actor = (uint8_t)(node ? number : OCTO_ACTOR_CLIENT + number - LINUX_CLIENT - 1);
    computer->address = (node ? NODE_NETWORK : acts ? ACTION_NETWORK : CLIENT_NETWORK) + own;
    computer->next_id = FIRST_ID;
    computer->next_port = FIRST_PORT;
    computer->timers_due = OCTO_NEVER;
    (void)snprintf(computer->label, sizeof computer->label, "%c%u",
                   node   ? 'n'
                   : acts ? 'a'
                          : 'c',
                   own & 0xff);
    (void)snprintf(computer->name, sizeof computer->name, "%s",
                   node ? model->settings.hosts[number] : computer->label);
    computer->clock = tracer_clock(model->tracer);
    boot_id_draw(computer);
    model->computers[number] = computer;
    return computer->clock != NULL;
}

void computer_halt(struct computer *computer)
{
    octo_assert(computer->node != 0);
    octo_assert(computer->processes == NULL);
    computer->halted = true;
    computer->boots++;
    boot_id_draw(computer);
    computer->cpu_ns = 0;
    memset(computer->traffic, 0, sizeof computer->traffic);
    computer->next_id = FIRST_ID;
}

void linux_reseed(struct linux_model *model)
{
    static const uint32_t preemptions[] = {2000, 20000, 20000, 100000},
                          splits[] = {0, 0, 20000, 200000};
    const struct octo_world *const world = model->world;

    model->seed =
        octo_mix(world->options.seed) ^ (world->plan != NULL ? world->plan->schedule_seed : 0);
    const uint64_t style = model_draw(model->computers[1], DRAW_STYLE, 0, 0);
    model->preemption_ppm = preemptions[style % 4];
    model->split_ppm = splits[style / 4 % 4];
    preemptions_style(model, style / 16);
}

void linux_preempt_none(struct linux_model *model)
{
    model->preempts_first_ppm = 0;
}

uint64_t linux_stops(const struct linux_model *model, uint32_t computer)
{
    uint64_t stops = 0;

    for (const struct process *process = model->computers[computer]->processes; process != NULL;
         process = process->next) {
        for (const struct thread *thread = process->threads; thread != NULL; thread = thread->next)
            stops += thread->steps;
    }
    return stops;
}

struct linux_model *linux_create(struct octo_world *world, const struct linux_settings *settings)
{
    struct linux_model *const model = calloc(1, sizeof *model);

    if (model == NULL)
        return NULL;
    model->world = world;
    model->settings = *settings;
    model->tracer = tracer_create(settings->hashes_memory);
    bool made = model->tracer != NULL;
    for (uint32_t number = 1; made && number <= LINUX_ACTION + settings->actions; number++)
        made = (number > world->options.node_count && number <= LINUX_CLIENT) ||
               (number > LINUX_CLIENT + settings->clients && number <= LINUX_ACTION) ||
               computer_add(model, number);
    if (!made || !root_create(model)) {
        linux_destroy(model);
        return NULL;
    }
    linux_reseed(model);
    if (connections_create(model))
        return model;
    linux_destroy(model);
    return NULL;
}

void linux_destroy(struct linux_model *model)
{
    burst_end(model);
    if (model->tracer != NULL)
        tracer_destroy(model->tracer);
    for (const struct inode *inode = model->inodes; inode != NULL; inode = inode->next) {
        if (inode->handle != NO_HANDLE)
            storage_close(inode->handle);
    }
    blocks_free(&model->blocks);
    blocks_free(&model->freed);
    free(model);
}

void linux_item(struct linux_model *model, const struct octo_item *item)
{
    blocks_free(&model->freed);
    if (item->kind == ITEM_THREAD)
        thread_item(model, item);
    else if (item->kind == ITEM_TIMERS)
        timers_item(model->computers[item->subject]);
    else if (item->kind == ITEM_STREAM)
        timer_item(model->world, item);
    else if (item->kind == ITEM_DNS)
        dns_item(model, item);
    else
        datagram_item(model, item);
}

void linux_pause(struct linux_model *model, uint32_t computer, octo_time_ns until)
{
    octo_assert(computer > LINUX_CLIENT);
    model->computers[computer]->paused_until = until;
}

void linux_signal(struct linux_model *model, uint32_t computer, int signal)
{
    const siginfo_t info = signal_info(signal, SI_USER, 1);
    struct process *const first = model->computers[computer]->processes;

    if (first != NULL && computer_service(model->computers[computer])->container) {
        if (signal == SIGKILL) /* Process 1 ignores it only from within. */
            process_exit(first, signal, true);
        else
            signal_process(first, &info);
        return;
    }
    /* A process that ends leaves the list, and its link stays readable. */
    for (struct process *process = first; process != NULL; process = process->next)
        signal_process(process, &info);
}

/* An `owner` of 0 means all processes. */
static void processes_kill(struct computer *computer, uint32_t owner)
{
    for (struct process *process = computer->processes; process != NULL; process = process->next) {
        if (owner != 0 && process->owner != owner)
            continue;
        process->parent_death_signal = process->exit_signal = 0;
        memory_hash_add(process);
    }
    for (struct process *process = computer->processes; process != NULL; process = process->next) {
        if (owner == 0 || process->owner == owner)
            process_exit(process, SIGKILL, false);
    }
}

void linux_kill_guests(struct linux_model *model, uint32_t node, uint32_t owner)
{
    processes_kill(model->computers[node], owner);
}

void linux_kill(struct linux_model *model, uint32_t number)
{
    struct computer *const computer = model->computers[number];

    processes_kill(computer, 0);
    octo_assert(computer->processes == NULL);
    octo_assert(computer->process_count == 0);
    octo_assert(computer->thread_count == 0);
    octo_assert(computer->queued_signals == 0);
}

bool linux_runs(const struct linux_model *model, uint32_t computer)
{
    return model->computers[computer]->processes != NULL;
}

void linux_wipe(struct linux_model *model, uint32_t computer)
{
    root_mount(model->computers[computer]);
    segments_drop(model->computers[computer]);
    if (model->settings.keeps_output)
        model->computers[computer]->mounts[MOUNT_OUTPUT]->size = 0;
    model->computers[computer]->spared = true;
}

const char *linux_name(const struct linux_model *model, uint32_t computer)
{
    return model->computers[computer]->name;
}

uint64_t linux_cpu_ns(const struct linux_model *model, uint32_t computer)
{
    return model->computers[computer]->cpu_ns;
}
