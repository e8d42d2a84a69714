/* Devices. Standard output and standard error are a terminal, because runtimes flush a terminal
 * after each line: the observer has to see a line when the program prints it. */
#include "sim/programs/linux/files/files.h"

#include <asm/ioctls.h>
#include <asm/termbits.h>
#include <stdio.h>

static int64_t nothing_read(struct file *file, struct transfer *transfer)
{
    (void)file;
    (void)transfer;
    return 0;
}

static int64_t discard(struct file *file, struct transfer *transfer)
{
    (void)file;
    return (int64_t)transfer->size;
}

static int64_t zeros_read(struct file *file, struct transfer *transfer)
{
    memset(transfer->bytes, 0, transfer->size);
    return discard(file, transfer);
}

static int64_t full_write(struct file *file, struct transfer *transfer)
{
    (void)file;
    (void)transfer;
    return -ENOSPC;
}

static int64_t random_read(struct file *file, struct transfer *transfer)
{
    model_random(file->computer, transfer->bytes, transfer->size);
    return discard(file, transfer);
}

const struct file_kind null_kind = {
    .name = "null", .type = S_IFCHR, .read = nothing_read, .write = discard};
const struct file_kind zero_kind = {
    .name = "zero", .type = S_IFCHR, .read = zeros_read, .write = discard};
const struct file_kind full_kind = {
    .name = "full", .type = S_IFCHR, .read = zeros_read, .write = full_write};
const struct file_kind random_kind = {
    .name = "random", .type = S_IFCHR, .read = random_read, .write = discard};

/* ---- The terminal ---------------------------------------------------------------------------- */

static void line_end(struct process *process, bool errors)
{
    struct linux_model *const model = process->computer->model;
    struct byte_string *const line = &process->lines[errors];
    const size_t size = line->size;

    line->size = 0;
    line->bytes[size] = '\0';
    if (!model->world->over)
        model->settings.observer->line(model->world, process->owner, line->bytes, size, errors);
}

void terminal_flush(struct process *process)
{
    struct linux_model *const model = process->computer->model;

    for (int errors = 0; errors < 2; errors++) {
        if (process->lines[errors].size == 0)
            continue;
        model->settings.observer->unfinished(model->world, process->owner);
        line_end(process, errors);
    }
}

void linux_unfinished_lines(const struct linux_model *model, uint32_t computer,
                            void (*take)(void *context, char *text), void *context)
{
    char text[PAGE_BYTES];

    for (const struct process *process = model->computers[computer]->processes; process != NULL;
         process = process->next) {
        for (const struct byte_string *line = process->lines; line < process->lines + 2; line++) {
            if (line->size == 0)
                continue;
            (void)snprintf(text, sizeof text, "%.*s", (int)line->size, line->bytes);
            take(context, text);
        }
    }
}

static void line_grow(struct linux_model *model, struct byte_string *line)
{
    line->capacity = line->capacity == 0 ? PAGE_BYTES : 4 * line->capacity;
    char *const bytes = model_alloc(model, line->capacity + 1);
    if (line->size > 0)
        memcpy(bytes, line->bytes, line->size);
    model_free(model, line->bytes);
    line->bytes = bytes;
}

bool line_append(struct thread *thread, struct byte_string *line, char byte)
{
    if (line->size == (size_t)LINUX_LINE_MIB << 20) {
        (void)model_undecided(thread, "exceeds the limit of %u MiB in a line", LINUX_LINE_MIB);
        return false;
    }
    if (line->size == line->capacity)
        line_grow(model_of(thread), line);
    line->bytes[line->size++] = byte;
    return true;
}

/* Each process has its own unfinished line, so the lines of two processes do not mix. */
static int64_t terminal_write(struct file *file, struct transfer *transfer)
{
    struct process *const process = transfer->thread->process;
    struct byte_string *const line = &process->lines[file->errors];

    transfer->thread->logged = true;
    if (line->bytes == NULL)
        line_grow(file->computer->model, line);
    for (size_t i = 0; i < transfer->size; i++) {
        if (transfer->bytes[i] == '\n')
            line_end(process, file->errors);
        else if (!line_append(transfer->thread, line, (char)transfer->bytes[i]))
            break;
    }
    return (int64_t)transfer->size;
}

static uint32_t terminal_ready(struct file *file, const struct thread *thread)
{
    (void)file;
    (void)thread;
    return POLLOUT;
}

const struct file_kind terminal_kind = {.name = "terminal",
                                        .type = S_IFCHR,
                                        .read = nothing_read,
                                        .write = terminal_write,
                                        .ready = terminal_ready};

int64_t terminal_control(struct thread *thread, uint32_t request, uint64_t address)
{
    static const struct termios2 settings = {
        .c_cflag = B38400 | CS8 | CREAD, .c_lflag = ICANON, .c_ispeed = 38400, .c_ospeed = 38400};
    static const uint16_t window[4] = {50, 200}; /* rows and columns */

    switch (request) {
    case TCGETS:
        return guest_write(thread, address, &settings, sizeof(struct termios));
    case TCGETS2:
        return guest_write(thread, address, &settings, sizeof settings);
    case TIOCGWINSZ:
        return guest_write(thread, address, window, sizeof window);
    case TCSETS:
    case TCSETSW:
    case TCSETSF:
    case TCSETS2:
    case TCSETSW2:
    case TCSETSF2:
    case TCSBRK:
    case TCFLSH:
        return 0;
    default:
        return -ENOTTY;
    }
}
