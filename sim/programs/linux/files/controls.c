/* fcntl and ioctl. What Linux could do to a file and the model cannot is refused by its name. */
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/processes/launch.h"

#include <asm/termbits.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <linux/fsmap.h>
#include <linux/nsfs.h>
#include <linux/random.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>

#define STATUS_FLAGS   (O_APPEND | O_NONBLOCK | O_DIRECT | O_NOATIME) /* F_SETFL changes these. */
#define WRITE_HINT_MAX 5u

/* The second byte of a request says which kind of file it is for. */
#define FOR_TERMINALS     'T'
#define FOR_SOCKETS       0x89
#define FOR_BLOCK_DEVICES 0x12

/* clang-format off */
static const struct named_number commands[] = {
    NAMED(F_SETLEASE), NAMED(F_GETLEASE), NAMED(F_NOTIFY), NAMED(F_ADD_SEALS), NAMED(F_GET_SEALS),
    NAMED(F_GET_RW_HINT), NAMED(F_GET_FILE_RW_HINT), NAMED(F_SET_FILE_RW_HINT),
    {17, "F_GETOWNER_UIDS"}, {1027, "F_DUPFD_QUERY"}, {1028, "F_CREATED_QUERY"}, {0, NULL}};

static const struct named_number requests[] = {
    /* files */
    NAMED(FICLONE), NAMED(FICLONERANGE), NAMED(FIDEDUPERANGE), NAMED(FIBMAP), NAMED(FIFREEZE),
    NAMED(FITHAW), NAMED(FITRIM), NAMED(FIOQSIZE), NAMED(FS_IOC_FIEMAP), NAMED(FS_IOC_GETFLAGS),
    NAMED(FS_IOC_SETFLAGS), NAMED(FS_IOC_GETVERSION), NAMED(FS_IOC_SETVERSION),
    NAMED(FS_IOC_FSGETXATTR), NAMED(FS_IOC_FSSETXATTR), NAMED(FS_IOC_GETFSLABEL),
    NAMED(FS_IOC_SETFSLABEL), NAMED(RNDGETENTCNT), NAMED(RNDADDTOENTCNT), NAMED(RNDADDENTROPY),
    NAMED(RNDZAPENTCNT), NAMED(RNDCLEARPOOL), NAMED(RNDRESEEDCRNG), NAMED(RNDGETPOOL),
    NAMED(FS_IOC_GETFSMAP), NAMED(NS_GET_USERNS), NAMED(NS_GET_PARENT), NAMED(NS_GET_NSTYPE),
    NAMED(NS_GET_OWNER_UID),
    /* terminals */
    NAMED(TCGETA), NAMED(TCSETA), NAMED(TCSETAW), NAMED(TCSETAF),
    NAMED(TCXONC), NAMED(TCSBRKP), NAMED(TIOCEXCL), NAMED(TIOCNXCL),
    NAMED(TIOCGEXCL), NAMED(TIOCSCTTY), NAMED(TIOCNOTTY), NAMED(TIOCGPGRP), NAMED(TIOCSPGRP),
    NAMED(TIOCGSID), NAMED(TIOCOUTQ), NAMED(TIOCSTI), NAMED(TIOCSWINSZ), NAMED(TIOCMGET),
    NAMED(TIOCMBIS), NAMED(TIOCMBIC), NAMED(TIOCMSET), NAMED(TIOCGSOFTCAR), NAMED(TIOCSSOFTCAR),
    NAMED(TIOCLINUX), NAMED(TIOCCONS), NAMED(TIOCPKT), NAMED(TIOCGPKT), NAMED(TIOCSETD),
    NAMED(TIOCGETD), NAMED(TIOCSBRK), NAMED(TIOCCBRK), NAMED(TIOCGPTN), NAMED(TIOCSPTLCK),
    NAMED(TIOCGPTLCK), NAMED(TIOCGPTPEER), NAMED(TIOCGDEV), NAMED(TIOCVHANGUP),
    NAMED(TIOCGLCKTRMIOS), NAMED(TIOCSLCKTRMIOS),
    NAMED(TIOCGICOUNT), NAMED(TIOCMIWAIT), NAMED(TIOCGSERIAL), NAMED(TIOCSSERIAL),
    NAMED(TIOCSERCONFIG), NAMED(TIOCSERGETLSR), NAMED(TIOCSIG),
    /* sockets and interfaces */
    {SIOCGSTAMP_OLD, "SIOCGSTAMP"}, {SIOCGSTAMPNS_OLD, "SIOCGSTAMPNS"}, NAMED(SIOCGIFPFLAGS),
    NAMED(SIOCGIFCOUNT), NAMED(SIOCGIFSLAVE), NAMED(SIOCGIFENCAP), NAMED(SIOCGIFMEM),
    NAMED(SIOCGIFBR), NAMED(SIOCGIFVLAN), NAMED(SIOCGARP), NAMED(SIOCGRARP), NAMED(SIOCRTMSG),
    NAMED(SIOCETHTOOL), NAMED(SIOCGMIIPHY), NAMED(SIOCGMIIREG), NAMED(SIOCGHWTSTAMP),
    NAMED(SIOCBONDINFOQUERY), NAMED(SIOCBONDSLAVEINFOQUERY), NAMED(SIOCDEVPRIVATE),
    NAMED(SIOCPROTOPRIVATE), NAMED(SIOCWANDEV), {0x8b01, "SIOCGIWNAME"}, {0, NULL}};

/* These change the network, for which the user has no privilege. */
static const struct named_number privileged_requests[] = {
    NAMED(SIOCADDRT), NAMED(SIOCDELRT), NAMED(SIOCSIFNAME), NAMED(SIOCSIFFLAGS), NAMED(SIOCSIFADDR),
    NAMED(SIOCDIFADDR), NAMED(SIOCSIFDSTADDR), NAMED(SIOCSIFBRDADDR), NAMED(SIOCSIFNETMASK),
    NAMED(SIOCSIFMETRIC), NAMED(SIOCSIFMTU), NAMED(SIOCSIFHWADDR), NAMED(SIOCSIFHWBROADCAST),
    NAMED(SIOCADDMULTI), NAMED(SIOCDELMULTI), NAMED(SIOCSIFPFLAGS), NAMED(SIOCSIFTXQLEN),
    NAMED(SIOCSIFMAP), NAMED(SIOCSIFSLAVE), NAMED(SIOCSIFLINK), NAMED(SIOCSIFENCAP),
    NAMED(SIOCSIFMEM), NAMED(SIOCSIFBR), NAMED(SIOCSIFVLAN), NAMED(SIOCSMIIREG), NAMED(SIOCGSKNS),
    NAMED(SIOCDARP), NAMED(SIOCSARP), NAMED(SIOCDRARP), NAMED(SIOCSRARP), NAMED(SIOCSHWTSTAMP),
    NAMED(SIOCBRADDBR), NAMED(SIOCBRDELBR), NAMED(SIOCBRADDIF), NAMED(SIOCBRDELIF),
    NAMED(SIOCBONDENSLAVE), NAMED(SIOCBONDRELEASE), NAMED(SIOCBONDSETHWADDR),
    NAMED(SIOCBONDCHANGEACTIVE), {0, NULL}};
/* clang-format on */

static int64_t int_write(const struct thread *thread, guest_ptr address, uint64_t value)
{
    return guest_write(thread, address, &(int){(int)octo_min_u64(value, INT32_MAX)}, sizeof(int));
}

/* ---- Signals about readiness ----------------------------------------------------------------- */

/* Only a file that can be waited for sends them. */
static void async_set(struct file *file, int descriptor, bool on)
{
    file->flags &= ~O_ASYNC;
    if (!on || file->kind->ready == NULL)
        return;
    file->flags |= O_ASYNC;
    file->async.descriptor = descriptor;
}

static int64_t owner_set(struct thread *thread, struct file *file, struct f_owner_ex owner)
{
    bool found = owner.pid == 0 || thread_find(thread->computer, owner.pid) != NULL;

    if (owner.type != F_OWNER_TID && owner.type != F_OWNER_PID && owner.type != F_OWNER_PGRP)
        return -EINVAL;
    for (const struct process *process = thread->computer->processes; process != NULL;
         process = process->next)
        found |= process->id == owner.pid || process->group == owner.pid;
    if (!found)
        return -ESRCH;
    file->async.owner = owner;
    return 0;
}

/* A negative ID is that of a process group. */
static int64_t owner_set_by_id(struct thread *thread, struct file *file, int id)
{
    if (id == INT32_MIN)
        return -EINVAL;
    return owner_set(thread, file,
                     id < 0 ? (struct f_owner_ex){F_OWNER_PGRP, -id}
                            : (struct f_owner_ex){F_OWNER_PID, id});
}

static int owner_id(const struct file *file)
{
    return file->async.owner.type == F_OWNER_PGRP ? -file->async.owner.pid : file->async.owner.pid;
}

/* ---- fcntl ----------------------------------------------------------------------------------- */

/* A hint about the life of data changes nothing on a disk without streams. */
static int64_t hint_check(const struct thread *thread, guest_ptr address)
{
    uint64_t hint;

    if (guest_read(thread, address, &hint, sizeof hint) != 0)
        return -EFAULT;
    return hint <= WRITE_HINT_MAX ? 0 : -EINVAL;
}

static int64_t file_command(struct thread *thread, struct file *file, int command,
                            uint64_t argument)
{
    struct f_owner_ex owner;

    switch (command) {
    case F_GETLK:
    case F_SETLK:
    case F_SETLKW:
    case F_OFD_GETLK:
    case F_OFD_SETLK:
    case F_OFD_SETLKW:
        return locks_control(thread, file, command, argument);
    case F_GETPIPE_SZ:
        return pipe_capacity(file);
    case F_SETPIPE_SZ:
        return pipe_resize(file, (uint32_t)argument);
    case F_GETOWN:
        return owner_id(file);
    case F_SETOWN:
        return owner_set_by_id(thread, file, (int)argument);
    case F_GETOWN_EX:
        return guest_write(thread, argument, &file->async.owner, sizeof owner);
    case F_SETOWN_EX:
        if (guest_read(thread, argument, &owner, sizeof owner) != 0)
            return -EFAULT;
        return owner_set(thread, file, owner);
    case F_GETSIG:
        return file->async.signal;
    case F_SETSIG:
        if ((uint32_t)argument > SIGNALS)
            return -EINVAL;
        file->async.signal = (int)argument;
        return 0;
    case F_SET_RW_HINT:
        return hint_check(thread, argument);
    default:
        return model_refuse_number(thread, EINVAL, commands, "fcntl command", (uint32_t)command);
    }
}

int64_t call_fcntl(struct thread *thread, int descriptor, int command, uint64_t argument)
{
    struct process *const process = thread->process;
    struct file *const file = call_file(thread, (uint32_t)descriptor);

    if (file == NULL)
        return -EBADF;
    switch (command) {
    case F_DUPFD:
    case F_DUPFD_CLOEXEC:
        if ((uint32_t)argument >= process->limits[RLIMIT_NOFILE].rlim_cur)
            return -EINVAL;
        return descriptor_add_from(process, (uint32_t)argument, file, command == F_DUPFD_CLOEXEC);
    case F_GETFD:
        return process->descriptors[descriptor].closes_on_exec;
    case F_SETFD:
        process->descriptors[descriptor].closes_on_exec = (argument & FD_CLOEXEC) != 0;
        return 0;
    case F_GETFL:
        return file->flags;
    default:
        break;
    }
    if (file->kind == &path_kind)
        return -EBADF;
    if (command != F_SETFL)
        return file_command(thread, file, command, argument);
    if ((argument & O_DIRECT) != 0 && file->kind->type == S_IFIFO)
        return model_refuse(thread, EINVAL, "O_DIRECT for a pipe");
    if ((argument & O_DIRECT) != 0 && file->kind != &regular_kind)
        return -EINVAL;
    file->flags = (file->flags & ~STATUS_FLAGS) | ((int)argument & STATUS_FLAGS);
    async_set(file, descriptor, (argument & O_ASYNC) != 0);
    return 0;
}

/* ---- ioctl ----------------------------------------------------------------------------------- */

int64_t ioctl_refuse(const struct thread *thread, int error, uint32_t request)
{
    if (number_name(privileged_requests, request) != NULL)
        return model_refuse(thread, EPERM, number_name(privileged_requests, request));
    return model_refuse_number(thread, error, requests, "ioctl request", request);
}

static int64_t socket_request(struct thread *thread, struct file *file, uint32_t request,
                              guest_ptr argument)
{
    int id = owner_id(file);

    if (request == FIOGETOWN || request == SIOCGPGRP)
        return guest_write(thread, argument, &id, sizeof id);
    if (request != FIOSETOWN && request != SIOCSPGRP)
        return socket_control(thread, file, request, argument);
    if (guest_read(thread, argument, &id, sizeof id) != 0)
        return -EFAULT;
    return owner_set_by_id(thread, file, id);
}

/* These fail on any terminal that does not control the process, and shells try them. */
static bool is_job_control(uint32_t request)
{
    return request == TIOCGPGRP || request == TIOCSPGRP || request == TIOCGSID ||
           request == TIOCNOTTY;
}

/* A request for another kind of file fails on any Linux, so it is no refusal. */
static int64_t kind_request(struct thread *thread, struct file *file, uint32_t request,
                            guest_ptr argument)
{
    const uint32_t meant = _IOC_TYPE(request);

    if (file->kind->type == S_IFSOCK && (meant != FOR_TERMINALS || request == SIOCOUTQ))
        return socket_request(thread, file, request, argument);
    if (file_is_pty(file) && meant == FOR_TERMINALS)
        return pty_control(thread, file, request, argument);
    const struct service *const service = computer_service(thread->computer);
    if (file->kind == &terminal_kind && (!service->container || service->tty) &&
        meant == FOR_TERMINALS) {
        const int64_t result = terminal_control(thread, request, argument);
        return result == -ENOTTY && !is_job_control(request) ? ioctl_refuse(thread, ENOTTY, request)
                                                             : result;
    }
    if (meant == FOR_TERMINALS || meant == FOR_SOCKETS || meant == FOR_BLOCK_DEVICES)
        return -ENOTTY;
    return ioctl_refuse(thread, ENOTTY, request);
}

int64_t call_ioctl(struct thread *thread, int descriptor, uint32_t request, guest_ptr argument)
{
    struct file *const file = descriptor_file(thread->process, (uint32_t)descriptor);
    int on;

    if (file == NULL || file->kind == &path_kind)
        return -EBADF;
    switch (request) {
    case FIOCLEX:
    case FIONCLEX:
        thread->process->descriptors[descriptor].closes_on_exec = request == FIOCLEX;
        return 0;
    case FIONBIO:
    case FIOASYNC:
        if (guest_read(thread, argument, &on, sizeof on) != 0)
            return -EFAULT;
        if (request == FIONBIO)
            file->flags = on != 0 ? file->flags | O_NONBLOCK : file->flags & ~O_NONBLOCK;
        else if (on != 0 && file->kind->ready == NULL)
            return -ENOTTY;
        else
            async_set(file, descriptor, on != 0);
        return 0;
    case FIONREAD:
        return file->kind->unread != NULL ? int_write(thread, argument, file->kind->unread(file))
                                          : -ENOTTY;
    case FIGETBSZ:
        return int_write(thread, argument, PAGE_BYTES);
    case FICLONE:
    case FICLONERANGE:
    case FIDEDUPERANGE:
    case FS_IOC_FIEMAP:
        return ioctl_refuse(thread, EOPNOTSUPP, request);
    default:
        return kind_request(thread, file, request, argument);
    }
}
