/* Pseudo-terminals, with the common part of the line discipline and of job control. A terminal
 * controls the processes whose session it names. All computers see the same names in /dev/pts, but
 * each has its own terminals behind them. */
#include "sim/programs/linux/files/files.h"

#include <asm/ioctls.h>
#include <asm/termbits.h>
#include <sys/sysmacros.h>

#define PTYS_MAX    4096u /* kernel.pty.max */
#define SLAVE_MAJOR 136u
#define QUEUE_BYTES 65536u
#define LINE_BYTES  4096u /* with its end */

struct pty {
    struct pty *next; /* of its computer, by number */
    struct inode *name;
    struct pty_file *files;
    bool has_master, locked, had_slave;
    uint32_t slaves;
    int session, foreground;  /* 0: it controls no session */
    struct termios2 settings; /* It begins with a struct termios. */
    uint16_t window[4];
    struct byte_queue input, output; /* With ICANON, each chunk of input is a line. */
    uint8_t line[LINE_BYTES];        /* that is being typed */
    size_t typed;
};

struct pty_file {
    struct file file;
    struct pty *pty;
    struct pty_file *next;
};

static struct pty *pty_of(const struct file *file)
{
    return ((const struct pty_file *)file)->pty;
}

static bool has_mode(const struct pty *pty, tcflag_t flag)
{
    return (pty->settings.c_lflag & flag) != 0;
}

/* An end of the input takes space too, although it has no bytes. */
static bool is_full(const struct byte_queue *queue)
{
    return octo_max_u64(queue->size, queue->count) >= QUEUE_BYTES;
}

static void pty_changed(const struct pty *pty)
{
    for (struct pty_file *end = pty->files; end != NULL; end = end->next)
        file_changed(&end->file, POLLIN | POLLOUT);
}

/* ---- Job control ----------------------------------------------------------------------------- */

/* A job in the background is stopped with `signal`, and makes its call again when it continues.
 * This returns 0 if the call may go on, and otherwise its result. */
static int64_t background_stop(struct thread *thread, const struct pty *pty, int signal)
{
    const struct process *const process = thread->process;
    const struct signal_action action = process->actions[signal];

    if (process->session != pty->session || process->group == pty->foreground)
        return 0;
    if (action.handler == (uintptr_t)SIG_IGN || (thread->mask >> (signal - 1) & 1) != 0)
        return signal == SIGTTIN ? -EIO : 0;
    if (group_is_orphaned(thread->computer, process->group))
        return -EIO;
    group_signal(thread->computer, process->group, signal);
    return action.handler == (uintptr_t)SIG_DFL || (action.flags & SA_RESTART) != 0 ? CALL_RESTARTS
                                                                                    : -EINTR;
}

static struct pty *controlling(const struct process *process)
{
    struct pty *pty = process->computer->ptys;

    while (pty != NULL && pty->session != process->session)
        pty = pty->next;
    return pty;
}

static bool session_attach(struct pty *pty, const struct process *process)
{
    if (!process->leads_session || pty->session != 0 || controlling(process) != NULL)
        return process->leads_session && pty->session == process->session;
    pty->session = process->session;
    pty->foreground = process->group;
    return true;
}

void pty_detach(const struct process *process)
{
    struct pty *const pty = process->leads_session ? controlling(process) : NULL;

    if (pty == NULL)
        return;
    const int group = pty->foreground;
    pty->session = pty->foreground = 0;
    group_signal(process->computer, group, SIGHUP);
}

/* The leader must not end at once, because it may be the one that closes the master. */
static void hang_up(struct computer *computer, struct pty *pty)
{
    const siginfo_t hangup = signal_info(SIGHUP, SI_KERNEL, 0);
    const siginfo_t resume = signal_info(SIGCONT, SI_KERNEL, 0);

    pty->has_master = false;
    for (struct process *leader = computer->processes; leader != NULL; leader = leader->next) {
        if (leader->id != pty->session)
            continue;
        signal_post(leader, NULL, &hangup);
        signal_process(leader, &resume);
    }
}

/* ---- The line discipline --------------------------------------------------------------------- */

static void output_add(struct linux_model *model, struct pty *pty, const uint8_t *bytes,
                       size_t size)
{
    const bool adds_returns = (~pty->settings.c_oflag & (OPOST | ONLCR)) == 0;
    struct byte_string text = {0};

    for (size_t i = 0; i < size; i++) {
        if (bytes[i] == '\n' && adds_returns)
            string_append(model, &text, "\r", 1);
        string_append(model, &text, bytes + i, 1);
    }
    if (size > 0)
        byte_queue_add(&pty->output, chunk_create(model, (uint8_t *)text.bytes, text.size));
    model_free(model, text.bytes);
}

static void echo(struct linux_model *model, struct pty *pty, uint8_t byte)
{
    const bool control = (byte < ' ' || byte == 0x7f) && byte != '\t' && byte != '\n';

    if (!has_mode(pty, ECHO) || is_full(&pty->output))
        return;
    if (control && has_mode(pty, ECHOCTL))
        output_add(model, pty, (const uint8_t[]){'^', byte ^ 0x40}, 2);
    else
        output_add(model, pty, &byte, 1);
}

/* An empty line is the end of the input. */
static void line_end(struct linux_model *model, struct pty *pty)
{
    byte_queue_add(&pty->input, chunk_create(model, pty->line, pty->typed));
    pty->typed = 0;
}

static bool is_key(const struct pty *pty, uint8_t byte, tcflag_t mode, int key)
{
    return has_mode(pty, mode) && byte != 0 && byte == pty->settings.c_cc[key];
}

/* Takes a byte from the master, and returns the signal that it stands for, or 0. */
static int byte_type(struct linux_model *model, struct pty *pty, uint8_t byte)
{
    static const int keys[][2] = {{VINTR, SIGINT}, {VQUIT, SIGQUIT}, {VSUSP, SIGTSTP}};

    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        if (!is_key(pty, byte, ISIG, keys[i][0]))
            continue;
        pty->typed = 0;
        byte_queue_clear(model, &pty->input);
        echo(model, pty, byte);
        return keys[i][1];
    }
    byte = byte == '\r' && (pty->settings.c_iflag & ICRNL) != 0 ? '\n' : byte;
    if (is_key(pty, byte, ICANON, VEOF)) {
        line_end(model, pty);
    } else if (is_key(pty, byte, ICANON, VERASE) || is_key(pty, byte, ICANON, VKILL)) {
        for (size_t left = is_key(pty, byte, ICANON, VKILL) ? LINE_BYTES : 1;
             left > 0 && pty->typed > 0; left--, pty->typed--)
            output_add(model, pty, (const uint8_t *)"\b \b",
                       has_mode(pty, ECHO) && !is_full(&pty->output) ? 3 : 0);
    } else {
        const bool ends = byte == '\n' || !has_mode(pty, ICANON);
        if (ends || pty->typed < LINE_BYTES - 1)
            pty->line[pty->typed++] = byte;
        echo(model, pty, byte);
        if (ends)
            line_end(model, pty);
    }
    return 0;
}

/* ---- The two ends ---------------------------------------------------------------------------- */

static int64_t master_read(struct file *file, struct transfer *transfer)
{
    struct pty *const pty = pty_of(file);

    if (pty->output.size == 0)
        return pty->had_slave && pty->slaves == 0 ? -EIO : -EAGAIN;
    const bool full = is_full(&pty->output);
    const int64_t size = byte_queue_read(&pty->output, transfer, false);
    if (full)
        pty_changed(pty);
    return size;
}

/* It stops after a byte that sends a signal, which may end the writer. */
static int64_t master_write(struct file *file, struct transfer *transfer)
{
    struct pty *const pty = pty_of(file);
    size_t size = 0;
    int signal = 0;

    while (size < transfer->size && !is_full(&pty->input) && signal == 0)
        signal = byte_type(file->computer->model, pty, transfer->bytes[size++]);
    if (size == 0)
        return transfer->size == 0 ? 0 : -EAGAIN;
    pty_changed(pty);
    if (signal != 0)
        group_signal(file->computer, pty->foreground, signal);
    return (int64_t)size;
}

static int64_t slave_read(struct file *file, struct transfer *transfer)
{
    struct pty *const pty = pty_of(file);
    const struct chunk *const first = pty->input.first;

    if (!pty->has_master || transfer->size == 0)
        return 0;
    const int64_t error = background_stop(transfer->thread, pty, SIGTTIN);
    if (error != 0)
        return error;
    if (first == NULL)
        return !has_mode(pty, ICANON) && pty->settings.c_cc[VMIN] == 0 ? 0 : -EAGAIN;
    if (has_mode(pty, ICANON))
        transfer->size = octo_min_u64(transfer->size, first->size - first->taken);
    const bool full = is_full(&pty->input);
    const int64_t size = byte_queue_read(&pty->input, transfer, false);
    if (full)
        pty_changed(pty);
    return size;
}

static int64_t slave_write(struct file *file, struct transfer *transfer)
{
    struct pty *const pty = pty_of(file);

    if (!pty->has_master)
        return -EIO;
    if (is_full(&pty->output))
        return -EAGAIN;
    const size_t size = octo_min_u64(transfer->size, QUEUE_BYTES - pty->output.size);
    output_add(file->computer->model, pty, transfer->bytes, size);
    pty_changed(pty);
    return (int64_t)size;
}

static uint32_t end_ready(struct file *file, const struct thread *thread)
{
    const struct pty *const pty = pty_of(file);
    const bool master = file->kind == &pty_master_kind;

    (void)thread;
    if (!pty->has_master)
        return POLLIN | POLLOUT | POLLERR | POLLHUP;
    return ((master ? pty->output : pty->input).first != NULL ? POLLIN : 0u) |
           (is_full(master ? &pty->input : &pty->output) ? 0u : POLLOUT) |
           (master && pty->had_slave && pty->slaves == 0 ? POLLHUP : 0u);
}

static size_t end_unread(const struct file *file)
{
    return (file->kind == &pty_master_kind ? pty_of(file)->output : pty_of(file)->input).size;
}

static void end_release(struct file *file)
{
    struct pty *const pty = pty_of(file);
    struct pty_file **link = &pty->files;
    struct pty **place = &file->computer->ptys;

    while (&(*link)->file != file)
        link = &(*link)->next;
    *link = (*link)->next;
    if (file->kind == &pty_master_kind)
        hang_up(file->computer, pty);
    else
        pty->slaves--;
    pty_changed(pty);
    if (pty->files != NULL)
        return;
    while (*place != pty)
        place = &(*place)->next;
    *place = pty->next;
    byte_queue_clear(file->computer->model, &pty->input);
    byte_queue_clear(file->computer->model, &pty->output);
    model_free(file->computer->model, pty);
}

const struct file_kind pty_master_kind = {"ptmx",    S_IFCHR,    master_read, master_write,
                                          end_ready, end_unread, end_release};
static const struct file_kind slave_kind = {"pts",     S_IFCHR,    slave_read, slave_write,
                                            end_ready, end_unread, end_release};

/* ---- Opening --------------------------------------------------------------------------------- */

static int end_open(struct thread *thread, struct pty *pty, struct inode *inode, int flags)
{
    struct pty_file *const end = file_create(thread->computer, inode->device, sizeof *end, flags);

    end->file.inode = inode;
    end->pty = pty;
    end->next = pty->files;
    pty->files = end;
    return descriptor_add(thread->process, &end->file, flags);
}

static int slave_open(struct thread *thread, struct pty *pty, int flags)
{
    if (pty->locked || !pty->has_master)
        return -EIO;
    pty->slaves++;
    pty->had_slave = true;
    if ((flags & O_NOCTTY) == 0 && (flags & O_ACCMODE) != O_WRONLY)
        (void)session_attach(pty, thread->process);
    return end_open(thread, pty, pty->name, flags);
}

static struct inode *name_make(struct linux_model *model, struct inode *folder, uint32_t number)
{
    char text[16];

    (void)snprintf(text, sizeof text, "%u", number);
    struct inode *name = directory_find(model, folder, text);
    if (name != NULL)
        return name;
    name = inode_create(model, S_IFCHR | 0620);
    name->device = &slave_kind;
    name->device_number = makedev(SLAVE_MAJOR, number);
    directory_add(model, folder, text, name);
    return name;
}

/* The number 0 is that of the terminal for output. */
static int master_open(struct thread *thread, struct inode *inode, int flags)
{
    struct linux_model *const model = model_of(thread);
    struct pty **link = &thread->computer->ptys;
    uint32_t number = 1;

    for (; *link != NULL && minor((*link)->name->device_number) == number; number++)
        link = &(*link)->next;
    if (number == PTYS_MAX)
        return -ENOSPC;
    struct pty *const pty = model_alloc(model, sizeof *pty);
    pty->name = name_make(model, directory_find(model, inode_parent(inode), "pts"), number);
    pty->name->owner = thread->user.uid.files;
    pty->name->group = thread->user.gid.files;
    pty->has_master = pty->locked = true;
    pty->settings = (struct termios2){.c_ispeed = 38400,
                                      .c_ospeed = 38400,
                                      .c_iflag = ICRNL | IXON,
                                      .c_oflag = OPOST | ONLCR,
                                      .c_cflag = B38400 | CS8 | CREAD,
                                      .c_lflag = ISIG | ICANON | ECHO | ECHOE | ECHOK | ECHOCTL |
                                                 ECHOKE | IEXTEN,
                                      .c_cc = {[VINTR] = 3,
                                               [VQUIT] = 28,
                                               [VERASE] = 127,
                                               [VKILL] = 21,
                                               [VEOF] = 4,
                                               [VMIN] = 1,
                                               [VSUSP] = 26}};
    pty->next = *link;
    *link = pty;
    return end_open(thread, pty, inode, flags);
}

bool pty_opens(const struct process *process, const struct inode *inode)
{
    return inode->device == &pty_master_kind || inode->device == &slave_kind ||
           (inode->device == &terminal_kind && controlling(process) != NULL);
}

int pty_open(struct thread *thread, struct inode *inode, int flags)
{
    struct pty *pty = thread->computer->ptys;

    if (inode->device == &pty_master_kind)
        return master_open(thread, inode, flags);
    if (inode->device == &terminal_kind)
        return slave_open(thread, controlling(thread->process), flags);
    while (pty != NULL && pty->name != inode)
        pty = pty->next;
    return pty != NULL ? slave_open(thread, pty, flags) : -ENOENT;
}

/* ---- ioctl ----------------------------------------------------------------------------------- */

/* Returns the bits per second for a code of c_cflag. */
static speed_t speed_of(tcflag_t code, speed_t other)
{
    static const speed_t low[] = {0,   50,   75,   110,  134,  150,  200,   300,
                                  600, 1200, 1800, 2400, 4800, 9600, 19200, 38400};
    static const speed_t high[] = {57600,   115200,  230400,  460800,  500000,
                                   576000,  921600,  1000000, 1152000, 1500000,
                                   2000000, 2500000, 3000000, 3500000, 4000000};

    if (code == BOTHER)
        return other;
    return code < BOTHER ? low[code] : high[code - B57600];
}

/* Returns the size of the settings that a request sets, or 0. */
static size_t settings_size(uint32_t request)
{
    if (request == TCSETS2 || request == TCSETSW2 || request == TCSETSF2)
        return sizeof(struct termios2);
    return request == TCSETS || request == TCSETSW || request == TCSETSF ? sizeof(struct termios)
                                                                         : 0;
}

static int64_t settings_set(struct thread *thread, struct pty *pty, guest_ptr address,
                            uint32_t request)
{
    struct termios2 wanted = pty->settings;

    if (guest_read(thread, address, &wanted, settings_size(request)) != 0)
        return -EFAULT;
    if ((wanted.c_lflag & ICANON) == 0 &&
        (wanted.c_cc[VMIN] > 1 || (wanted.c_cc[VMIN] == 0 && wanted.c_cc[VTIME] != 0)))
        return model_refuse(thread, EINVAL, "VTIME, or VMIN above 1");
    const tcflag_t input = wanted.c_cflag >> IBSHIFT & CBAUD;
    wanted.c_ospeed = speed_of(wanted.c_cflag & CBAUD, wanted.c_ospeed);
    wanted.c_ispeed = input == B0 ? wanted.c_ospeed : speed_of(input, wanted.c_ispeed);
    pty->settings = wanted;
    if (request == TCSETSF || request == TCSETSF2) {
        pty->typed = 0;
        byte_queue_clear(model_of(thread), &pty->input);
    }
    if (pty->typed > 0 && !has_mode(pty, ICANON))
        line_end(model_of(thread), pty);
    pty_changed(pty);
    return 0;
}

static int64_t window_set(struct thread *thread, struct pty *pty, guest_ptr address)
{
    uint16_t window[4];

    if (guest_read(thread, address, window, sizeof window) != 0)
        return -EFAULT;
    if (memcmp(window, pty->window, sizeof window) != 0)
        group_signal(thread->computer, pty->foreground, SIGWINCH);
    memcpy(pty->window, window, sizeof window);
    return 0;
}

static int64_t foreground_set(struct thread *thread, struct pty *pty, guest_ptr address)
{
    int group;

    if (guest_read(thread, address, &group, sizeof group) != 0)
        return -EFAULT;
    if (pty->session != thread->process->session)
        return -ENOTTY;
    const struct process *const member = process_of_group(thread->computer, group);
    if (member == NULL)
        return group < 0 ? -EINVAL : -ESRCH;
    if (member->session != pty->session)
        return -EPERM;
    pty->foreground = group;
    return 0;
}

static int64_t master_control(struct thread *thread, struct pty *pty, uint32_t request,
                              uint64_t argument)
{
    uint32_t value = minor(pty->name->device_number);

    if (request == TIOCGPTN)
        return guest_write(thread, argument, &value, sizeof value);
    if (request == TIOCGPTPEER)
        return slave_open(thread, pty,
                          (int)argument & (O_ACCMODE | O_NOCTTY | O_CLOEXEC | O_NONBLOCK));
    if (guest_read(thread, argument, &value, sizeof value) != 0)
        return -EFAULT;
    pty->locked = value != 0;
    return 0;
}

bool file_is_pty(const struct file *file)
{
    return file->kind == &pty_master_kind || file->kind == &slave_kind;
}

int64_t pty_control(struct thread *thread, struct file *file, uint32_t request, uint64_t argument)
{
    struct pty *const pty = pty_of(file);
    const bool master = file->kind == &pty_master_kind;
    const bool sets = settings_size(request) != 0;
    const int64_t error = sets || request == TIOCSPGRP ? background_stop(thread, pty, SIGTTOU) : 0;

    if (error != 0 || !pty->has_master)
        return error != 0 ? error : -EIO;
    if (sets)
        return settings_set(thread, pty, argument, request);
    switch (request) {
    case TCGETS:
        return guest_write(thread, argument, &pty->settings, sizeof(struct termios));
    case TCGETS2:
        return guest_write(thread, argument, &pty->settings, sizeof pty->settings);
    case TIOCGWINSZ:
        return guest_write(thread, argument, pty->window, sizeof pty->window);
    case TIOCSWINSZ:
        return window_set(thread, pty, argument);
    case TIOCSCTTY:
        return session_attach(pty, thread->process) ? 0 : -EPERM;
    case TIOCGPGRP:
        if (!master && pty->session != thread->process->session)
            return -ENOTTY;
        return guest_write(thread, argument, &pty->foreground, sizeof pty->foreground);
    case TIOCSPGRP:
        return foreground_set(thread, pty, argument);
    case TIOCGPTN:
    case TIOCGPTPEER:
    case TIOCSPTLCK:
        return master ? master_control(thread, pty, request, argument) : -ENOTTY;
    case TCSBRK: /* tcdrain */
        return 0;
    default:
        return ioctl_refuse(thread, ENOTTY, request);
    }
}
