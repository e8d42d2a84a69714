/* Open files, descriptors and the tree of names. Private to sim/programs/linux/. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_FILES_H
#define OCTO_SIM_PROGRAMS_LINUX_FILES_H

#include "sim/programs/linux/model.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/inotify.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#define POSITION_CURRENT UINT64_MAX
#define STORED_BYTES_MAX (4ull << 30) /* in all files of a run */
#define LINKS_MAX        40u          /* symbolic ones, in one path */
#define TRANSFER_MAX     0x7ffff000u  /* bytes in one call */

union socket_address {
    sa_family_t family;
    struct sockaddr_un local;
    uint8_t bytes[sizeof(struct sockaddr_un) + 2]; /* A path is always terminated. */
};

struct address {
    union socket_address as;
    uint32_t size; /* 0: there is none */
};

#define RIGHTS_MAX 253u

/* These open files are passed over a Unix socket. It holds a reference to each. */
struct rights {
    uint32_t count;
    struct file *files[RIGHTS_MAX];
};

/* This travels with the bytes of a socket. A send has in it what its control messages give. */
struct envelope {
    uint64_t host;       /* of the destination; for a send, the source that it asks for, or 0 */
    uint64_t wall_ns;    /* of the arrival, or 0 */
    struct ucred sender; /* that has written to a Unix socket; zeros for the kernel */
    uint16_t port;
    uint8_t interface, ttl, tos;
    bool has_ttl, has_tos;
};

static inline struct ucred thread_identity(const struct thread *thread)
{
    return (struct ucred){thread->process->id, thread->user.uid.effective,
                          thread->user.gid.effective};
}

/* One read or write. */
struct transfer {
    struct thread *thread;
    uint8_t *bytes;
    size_t size;
    uint64_t position;      /* in a regular file */
    int flags;              /* MSG_ */
    int open_flags;         /* O_APPEND, O_DSYNC or O_SYNC, for this write alone */
    struct address address; /* of the other side of a datagram */
    struct envelope envelope;
    size_t whole; /* A read sets the size of a message here, which may be cut off. */
    struct rights
        *rights; /* A write that passes them sets this to NULL. The caller frees what is left. */
    bool takes_rights; /* A read returns those that it meets, instead of closing them. */
};

/* Every member but the name is optional. */
struct file_kind {
    const char *name;
    uint32_t type; /* S_IF */
    /* These return a count or a negative errno, and -EAGAIN where they would wait. */
    int64_t (*read)(struct file *file, struct transfer *transfer);
    int64_t (*write)(struct file *file, struct transfer *transfer);
    /* ready returns POLL bits. A kind without it is always ready, and epoll refuses it. */
    uint32_t (*ready)(struct file *file, const struct thread *thread);
    size_t (*unread)(const struct file *file);
    void (*release)(struct file *file);
};

/* This is an open file description. A kind with more state has it as its first member. */
struct file {
    const struct file_kind *kind;
    struct computer *computer;
    uint32_t references;
    int flags;       /* O_ */
    uint64_t number; /* It shows this inode number if it has no inode. */
    struct {
        struct f_owner_ex owner; /* With O_ASYNC, it gets `signal`, or SIGIO if that is 0. */
        int signal, descriptor;
    } async;
    struct watch *watches;        /* items of epoll */
    uint64_t edges_in, edges_out; /* These count the events for edge-triggered watchers. */
    uint64_t receive_timeout_ns, send_timeout_ns; /* 0: none */
    struct inode *inode;                          /* NULL: it has no name */
    uint64_t position;
    uint64_t errors_seen;        /* failed syncs of its file */
    uint64_t disk_errors_seen;   /* and of its whole disk */
    struct lock *locks;          /* if it has no inode */
    struct listing *listing;     /* of a directory that is being read */
    struct byte_string contents; /* of a file of /proc or /sys that is being read */
    bool errors;                 /* This terminal is a standard error of its own. */
    bool reports;                /* It is LINUX_SDK_FILE, */
    struct byte_string line;     /* and this line has been begun. */
};

/* ---- descriptors.c ---- */

/* file_create returns a file of `size` bytes without references. */
void *file_create(struct computer *computer, const struct file_kind *kind, size_t size, int flags);
void file_release(struct file *file);
/* file_changed reports that a file may have become ready for these POLL bits. */
void file_changed(struct file *file, uint32_t events);
uint32_t file_ready(struct file *file, const struct thread *thread);

/* descriptor_file returns NULL for a descriptor that is not open. call_file also holds the file
 * until the present call ends, so that another thread may close the descriptor meanwhile. */
struct file *descriptor_file(const struct process *process, uint64_t descriptor);
struct file *call_file(struct thread *thread, uint64_t descriptor);
/* descriptor_add returns the lowest free descriptor, or -EMFILE. It heeds O_CLOEXEC. */
int descriptor_add(struct process *process, struct file *file, int flags);
int descriptor_add_from(struct process *process, uint32_t lowest, struct file *file,
                        bool closes_on_exec);
bool descriptors_exhausted(const struct process *process);
/* descriptors_pair adds two files and writes their descriptors to the program. */
int descriptors_pair(struct thread *thread, struct file *const files[2], int flags,
                     uint64_t address);
void descriptors_copy(struct process *to, const struct process *from);
void descriptors_close(struct process *process, bool exec);

/* ---- transfers.c ---- */

/* file_allows says whether a file was opened for writing, or else for reading. */
bool file_allows(const struct file *file, bool writes);
/* descriptor_usable is descriptor_file, but returns NULL for a descriptor of O_PATH too. */
struct file *descriptor_usable(const struct process *process, int descriptor);

/* These read or write a buffer of the program, or the `count` struct iovec at `vector`. They wait
 * as the file and the flags say. */
int64_t transfer_buffer(struct file *file, struct transfer *transfer, bool writes, uint64_t address,
                        uint64_t size);
int64_t transfer_vector(struct file *file, struct transfer *transfer, bool writes, uint64_t vector,
                        uint64_t count);
/* transfer_wrote must follow each write of a kind, with its result. transfer_result returns that of
 * a call which has moved thread->progress bytes, and whose last step has given `last`. */
void transfer_wrote(const struct file *file, const struct transfer *transfer, int64_t result);
int64_t transfer_result(const struct thread *thread, int64_t last);

/* transfer_flags_set gives a transfer RWF_ flags. It returns 0 or -EOPNOTSUPP. */
int transfer_flags_set(const struct file *file, struct transfer *transfer, bool writes,
                       uint32_t flags);

/* ---- queue.c: the bytes in a pipe or a socket, as they were written ---- */

struct chunk {
    struct chunk *next;
    size_t size, taken;
    struct envelope envelope;
    struct address *from;  /* of a datagram; the chunk owns it */
    struct rights *rights; /* or NULL; the chunk owns them */
    uint8_t bytes[];
};

struct byte_queue {
    struct chunk *first, *last;
    size_t size, count; /* of bytes, and of chunks */
};

struct chunk *chunk_create(struct linux_model *model, const uint8_t *bytes, size_t size);
void rights_free(struct linux_model *model, struct rights *rights);
void chunk_free(struct linux_model *model, struct chunk *chunk);
void byte_queue_add(struct byte_queue *queue, struct chunk *chunk);
struct chunk *byte_queue_pop(struct byte_queue *queue);
void byte_queue_clear(struct linux_model *model, struct byte_queue *queue);
/* byte_queue_read reads from a queue that is not empty: one message, or as much as there is. */
int64_t byte_queue_read(struct byte_queue *queue, struct transfer *transfer, bool messages);

/* ---- pipes.c, interfaces.c, polling.c, devices.c, locks.c ---- */

/* pipe_input makes computer->input, and returns the other end. */
struct file *pipe_input(struct computer *computer);
/* pipe_open is open for a named pipe. The inode is NULL if the call has waited. */
int64_t pipe_open(struct thread *thread, struct inode *inode, int flags);
/* pipe_reopen is open for a pipe without a name, as through /dev/fd. It never waits. */
int pipe_reopen(struct thread *thread, const struct file *file, int flags);
extern const struct file_kind counter_kind; /* eventfd */
/* These return the capacity of a pipe, or a negative errno. */
int64_t pipe_capacity(const struct file *file);
int64_t pipe_resize(struct file *file, uint32_t wanted);
/* ioctl_refuse is model_refuse with the name of a request. */
int64_t ioctl_refuse(const struct thread *thread, int error, uint32_t request);
/* socket_lingers says whether closing a file has to wait because of SO_LINGER. socket_linger is
 * that wait, for thread->file, and returns 0 or CALL_WAITS. */
bool socket_lingers(const struct file *file);
int64_t socket_linger(struct thread *thread);
/* socket_before_close is connection_call for the call close, with a file of any kind. */
void socket_before_close(struct file *file);
/* socket_control is ioctl for a socket. */
int64_t socket_control(struct thread *thread, struct file *file, uint32_t request,
                       uint64_t address);

/* epoll_forget removes a file that is being released from the sets that watch it. */
void epoll_forget(struct file *file);
/* epoll_is_ready says whether `file` is an epoll set that has events. */
bool epoll_is_ready(struct file *file, const struct thread *thread);

extern const struct file_kind null_kind, zero_kind, full_kind, random_kind, terminal_kind,
    signal_kind;
/* line_append adds a byte to a line, and keeps space for a NUL. False: it has ended the run. */
bool line_append(struct thread *thread, struct byte_string *line, char byte);
/* These follow what happens to any file that has an inode (sdk_file.c). */
void sdk_file_open(struct file *file);
void sdk_file_write(struct file *file, const struct transfer *transfer);
void sdk_file_close(struct file *file);
/* terminal_flush prints the line that a process has begun. terminal_control is ioctl. */
void terminal_flush(struct process *process);
int64_t terminal_control(struct thread *thread, uint32_t request, uint64_t address);

/* locks_control is fcntl for the commands of locks. locks_drop releases those of a process or of an
 * open file. */
int64_t locks_control(struct thread *thread, struct file *file, int command, guest_ptr address);
void locks_drop(struct file *file, const void *owner);

/* ---- ptys.c ---- */

extern const struct file_kind pty_master_kind;
/* pty_opens says whether an inode is a pseudo-terminal to a process, as /dev/tty may be. pty_open
 * then returns a descriptor or a negative errno. pty_control is ioctl, if file_is_pty. */
bool pty_opens(const struct process *process, const struct inode *inode);
int pty_open(struct thread *thread, struct inode *inode, int flags);
bool file_is_pty(const struct file *file);
int64_t pty_control(struct thread *thread, struct file *file, uint32_t request, uint64_t argument);
/* pty_detach follows the end of a process, which may have led a session with a terminal. */
void pty_detach(const struct process *process);

/* ---- pidfds.c ---- */

/* pidfd_add gives `holder` a descriptor of the process `id`, and returns as descriptor_add does.
 * pidfd_process returns that ID, or -EBADF for NULL and for any other file. */
int pidfd_add(struct process *holder, int id, int flags);
int pidfd_process(const struct file *file);
/* pidfds_notify follows the end of a process. */
void pidfds_notify(const struct process *process);

/* ---- tree.c ---- */

#define NO_HANDLE (-1)

/* These are the file systems, as st_dev numbers them. Pipes and sockets have the first. */
enum device {
    DEVICE_NONE = 1,
    DEVICE_ROOT,
    DEVICE_OWN, /* plus an enum mount */
    DEVICE_PROC = DEVICE_OWN + MOUNT_SHM + 1,
    DEVICE_SYS,
    DEVICE_CGROUP,
    DEVICES
};

/* This is what a name in /proc or /sys describes. */
struct proc_name {
    const struct proc_entry *entry; /* NULL: the inode is elsewhere. */
    enum device device;
    int process, thread; /* 0: none */
    int descriptor;      /* -1: none */
};

/* This is what Linux knows of a file. Its names, and on a disk its durable state, belong to `node`.
 * An inode lasts as long as the model. */
struct inode {
    struct fs_inode *node; /* NULL: it has no name, and no power loss can give it one */
    struct inode *next;    /* of all */
    uint32_t mode, owner, group;
    uint64_t number, size;
    struct timespec accessed, modified, changed;
    bool writable;    /* It belongs to a computer's own directories. */
    bool linkable;    /* O_TMPFILE has made it, and it may get its first name. */
    bool mount_point; /* It stands for a mount of the computer that looks. */
    uint8_t mount; /* An enum mount: what a mount point stands for, or where a writable inode is. */
    struct proc_name proc;
    struct inode *top;      /* the root of the mount of a writable inode */
    struct disk *disk;      /* of that mount, or NULL */
    struct inode *covers;   /* The root of a mount, or a stand-in, takes the name of this. */
    struct inode *stand_in; /* See stand_ins.h. */
    struct inode *above;    /* This is ".." for the root, and for a directory that was removed. */
    uint64_t additions;     /* A directory has got this many names. */
    char *target;           /* of a symbolic link */

    char *input; /* its key in inputs/inputs.h, or NULL */
    bool listed; /* All of its inputs have been looked up. */
    bool users;  /* It is in a folder of the user's, not of the system. */
    bool hidden; /* Listings leave it out: the inputs do not list it, or it is a number in /proc. */
    bool reported; /* to the observer */
    bool is_cache; /* It is a top for the byte code of Python, and no fault or event concerns it. */
    bool padded;   /* This stand-in is larger than its contents, so its maps count for nothing. */

    /* These are for containers; see container.h. */
    bool uncopied;             /* It is writable, but its contents are still those of the input. */
    bool read_only;            /* It is mounted so on the computer that runs. */
    bool inner;                /* That computer mounts it, although it lies within a top. */
    bool nested;               /* It has been such a mount, or is the top of one. */
    uint32_t mounts;           /* So many are on it. */
    uint32_t ungrafted_links;  /* The inputs have so many more names for it. */
    struct inode *next_linked; /* The list of such files begins at their top. */

    int handle; /* of its contents */
    /* It takes at most so many bytes of the host's memory. The root of a mount has the sum. */
    uint64_t stored;
    uint32_t opened, storing_maps;
    uint32_t writers;          /* open files that may write it */
    struct byte_string xattrs; /* See xattrs.c. */
    bool mapped; /* It may hold stores through a shared map that its disk has not seen. */
    const struct file_kind *device;
    dev_t device_number;
    struct pipe *pipe; /* of a named pipe that is open */
    struct lock *locks;
};

static inline struct inode *inode_of(const struct fs_inode *node)
{
    static_assert(offsetof(struct inode, node) == 0, "the holder is the inode");
    return (struct inode *)node->holder;
}

static inline uint32_t inode_links(const struct inode *inode)
{
    return inode->node != NULL ? inode->node->links[FS_CACHED] + inode->ungrafted_links : 0;
}

/* This changes when a file is copied up. */
static inline uint64_t contents_identity(const struct inode *inode)
{
    return inode->number | (uint64_t)inode->uncopied << 62;
}

static inline bool directory_is_removed(const struct inode *directory)
{
    return directory->writable && directory != directory->top && inode_links(directory) == 0;
}

static inline bool inode_is_in_cache(const struct inode *inode)
{
    return inode->top != NULL && inode->top->is_cache;
}

static inline bool name_is_dots(const char *name)
{
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
}

static inline struct timespec timespec_of(uint64_t ns)
{
    return (struct timespec){(time_t)(ns / OCTO_SECOND), (long)(ns % OCTO_SECOND)};
}

/* A write or a change of the owner takes away the privileges of a program. */
static inline uint32_t mode_unprivileged(uint32_t mode)
{
    return mode & ~(uint32_t)((mode & S_IXGRP) != 0 ? S_ISUID | S_ISGID : S_ISUID);
}

/* A path that has been resolved. */
struct place {
    struct inode *directory, *inode; /* The inode is NULL if the last name does not exist. */
    struct file *file;               /* The path names a descriptor, which may have no inode. */
    char name[256];
    bool slash; /* follows the last name */
};

struct inode *inode_create(struct linux_model *model, uint32_t mode);
/* inode_own makes an inode of a computer, for the writable directory `beside`. That of inode_new
 * belongs to the user of a thread. That of inode_beside is root's, and lacks a number. */
struct inode *inode_own(struct computer *computer, const struct inode *beside, uint32_t mode);
struct inode *inode_new(const struct thread *thread, const struct inode *beside, uint32_t mode);
struct inode *inode_beside(struct linux_model *model, const struct inode *beside, uint32_t mode);
/* inode_fs returns the file system of an inode's names. One in memory has space for one more. */
struct fs *inode_fs(struct linux_model *model, const struct inode *inode);
/* inode_attach gives an inode its node, which it loses again unless it gets a name or is opened. It
 * returns 0, or a negative errno if the run is undecided. */
int inode_attach(struct linux_model *model, struct inode *inode);
/* These note a change of the contents, and a read as the mount option relatime does. */
void inode_touch(struct computer *computer, struct inode *inode);
void inode_accessed(struct computer *computer, struct inode *inode);
/* inode_permits says whether the mode allows all of R_OK, W_OK and X_OK that are wanted. */
bool inode_permits(const struct credentials *user, const struct inode *inode, uint32_t wanted);
void inode_stored_set(struct linux_model *model, struct inode *inode, uint64_t bytes);
/* inodes_release frees the contents of all files that are neither open nor have a name. */
void inodes_release(struct linux_model *model);
/* inode_parent returns the directory of an inode's latest name. */
struct inode *inode_parent(const struct inode *inode);
/* inode_open gives a regular file its handle. It returns 0, a negative errno or CALL_SETTLED. */
int64_t inode_open(const struct thread *thread, struct inode *inode);
void inode_close(struct linux_model *model, struct inode *inode);
/* inode_map takes a reference to an open inode for one memory map, and inode_unmap gives it back.
 * `stores` says that the program may change the file through the map. */
void inode_map(struct inode *inode, bool stores);
void inode_unmap(struct computer *computer, struct inode *inode, bool stores);
/* inode_report tells the observer that the run depends on a file, if it is an input. */
void inode_report(struct linux_model *model, struct inode *inode);
/* inode_report_own does so only for a file or folder of the user's. */
void inode_report_own(struct linux_model *model, struct inode *inode);
/* inode_path writes an absolute path. False: it has none, or that is too long. */
bool inode_path(const struct inode *inode, char path[PATH_BYTES]);

/* name_change takes the name `from` from an inode, gives it the name `to`, or does both. The other
 * place is NULL. name_create gives a new inode its first name. The caller has checked that Linux
 * allows it. They return 0, or the negative errno of a disk. */
int name_change(struct linux_model *model, enum octo_fs_op op, struct inode *inode,
                const struct place *from, const struct place *to);
int name_create(struct linux_model *model, struct inode *inode, const struct place *place);

struct inode *directory_find(struct linux_model *model, struct inode *directory, const char *name);
/* directory_complete looks up all inputs in a directory, and returns 0 or a negative errno. */
int directory_complete(struct linux_model *model, struct inode *directory);
/* directory_keep makes a directory a root, which needs no name. */
void directory_keep(struct linux_model *model, struct inode *directory);
/* These are for directories that are on no disk, and cannot fail. */
void directory_add(struct linux_model *model, struct inode *directory, const char *name,
                   struct inode *inode);
void directory_remove(struct linux_model *model, struct inode *directory, const char *name);
void directory_empty(struct linux_model *model, struct inode *directory);

/* ---- container.c, overlay.c ---- */

/* container_create makes a computer one. container_home returns the home of its user. */
void container_create(struct computer *computer);
const char *container_home(const struct computer *computer);

/* The following take any computer. container_start precedes its command, and returns false if the
 * run is undecided. container_admit gives a first process its user and its directory.
 * container_enter precedes each run of a thread: shared volumes then have this computer's paths. */
bool container_start(struct computer *computer);
void container_admit(struct process *process);
void container_enter(struct computer *computer);
/* mount_cross returns what a computer has mounted on an inode, or else that, which may be NULL. */
struct inode *mount_cross(const struct computer *computer, struct inode *inode);
bool computer_mounts(const struct computer *computer, const struct inode *top);
/* inode_mount returns the root of a writable inode's mount. Both are for the computer that runs. */
const struct inode *inode_mount(const struct inode *inode);
bool inode_is_read_only(const struct inode *inode);
/* inode_copy_up precedes any change of an open file's contents. It returns 0 or CALL_SETTLED. */
int64_t inode_copy_up(const struct thread *thread, struct inode *inode);

/* ---- paths.c ---- */

enum {
    RESOLVE_FOLLOW = 1, /* A link at the end is followed, as it also is before a slash. */
    RESOLVE_EMPTY = 2,  /* An empty path names the descriptor. */
    RESOLVE_CREATE = 4, /* A slash at the end gives EISDIR. */
    RESOLVE_NAME = 8,   /* The last name itself is wanted, and the caller judges a slash. */
};

#define HERE ((uint64_t)AT_FDCWD)

/* resolve_how converts the AT_ flags of a call. */
static inline int resolve_how(uint64_t flags)
{
    return ((flags & AT_SYMLINK_NOFOLLOW) != 0 ? 0 : RESOLVE_FOLLOW) |
           ((flags & AT_EMPTY_PATH) != 0 ? RESOLVE_EMPTY : 0);
}

/* These return 0 or a negative errno. path_read takes the path from the program's memory, and
 * path_existing also fails if the file does not exist. `base` is a descriptor or AT_FDCWD. */
int path_resolve(const struct thread *thread, uint64_t base, const char *path, int how,
                 struct place *place);
int path_read(const struct thread *thread, int base, guest_ptr address, int how,
              struct place *place);
int path_existing(const struct thread *thread, int base, guest_ptr address, int how,
                  struct place *place);

/* ---- names.c, open.c ---- */

/* directory_changeable returns 0, or the negative errno of an attempt to add or remove a name.
 * open_check does so for one to open a file that exists. */
int directory_changeable(const struct thread *thread, const struct inode *directory);
int open_check(const struct thread *thread, const struct inode *inode, int flags);
/* place_create gives a new inode the name of a place. `target` is NULL but for a symbolic link. It
 * returns 0 or a negative errno. */
int place_create(struct thread *thread, struct place *place, uint32_t mode, const char *target);

/* ---- inotify.c ---- */

/* notify_use reports an IN_ event to the watchers of an inode and of its directory. notify_names
 * follows name_change, with the same places. notify_release follows the end of any use of an inode,
 * which is deleted if it has no name either. */
void notify_use(struct computer *computer, const struct inode *inode, uint32_t event);
void notify_names(struct computer *computer, const struct inode *inode, const struct place *from,
                  const struct place *to);
void notify_release(struct computer *computer, const struct inode *inode);

/* ---- root.c ---- */

/* root_create makes the trees that the computers share, or returns false if the host lacks
 * resources. root_mount gives one computer empty directories. */
bool root_create(struct linux_model *model);
void root_mount(struct computer *computer);

/* ---- proc.c, mounts.c ---- */

extern const struct file_kind proc_kind;
/* proc_create adds /proc and /sys to the root. */
void proc_create(struct linux_model *model);
/* proc_look looks up the name of a place in one of their directories. With `follow`, the links of a
 * process lead straight to their files. */
void proc_look(const struct thread *thread, struct place *place, bool follow);
/* proc_link_read is readlink for those links. It returns the size, or a negative errno. */
int proc_link_read(const struct thread *thread, const struct inode *link, char text[PATH_BYTES]);
/* proc_list gives a directory all names that are no numbers, and returns the count of those that
 * are. The caller frees *numbers. proc_numbered_mode returns the mode that they have. */
uint32_t proc_list(struct computer *computer, struct inode *directory, int **numbers);
uint32_t proc_numbered_mode(const struct inode *directory);
/* proc_number returns the number that a name is, or -1. */
int proc_number(const char *name);

/* inode_device returns an enum device, also for NULL. device_type returns the f_type of statfs for
 * any device but DEVICE_NONE. */
uint32_t inode_device(const struct inode *inode);
long device_type(const struct computer *computer, uint32_t device);

/* ---- regular.c ---- */

extern const struct file_kind regular_kind, path_kind;
/* These return 0, a negative errno or CALL_SETTLED. inode_punch makes a hole in an open file. */
int64_t inode_resize(struct thread *thread, struct inode *inode, uint64_t size);
int inode_punch(struct thread *thread, struct inode *inode, uint64_t offset, uint64_t size);

/* regular_is_aligned says whether O_DIRECT allows a transfer. `bits` are those that are set in any
 * of its addresses and sizes. */
#define DIRECT_ALIGNMENT 512u
bool regular_is_aligned(const struct file *file, const struct transfer *transfer, bool writes,
                        uint64_t bits);

/* ---- listings.c ---- */

extern const struct file_kind directory_kind;

/* ---- file_events.c --------------------------------------------------------------------------- */

/* An operation concerns an inode, or else one or two names. */
struct file_event {
    enum event_kind kind;
    const struct inode *inode;
    const struct place *place, *target;
};

/* file_event_begin tells the observer of an operation that has passed its checks. If it returns
 * false, the call has to return an error at once, and is made again. file_event_end follows an
 * operation that has succeeded. */
bool file_event_begin(struct thread *thread, const struct file_event *event);
void file_event_end(const struct thread *thread, const struct file_event *event);

/* file_use_note follows a look at, a transfer with or a lock of an inode, which may be NULL.
 * file_use_is_shared says whether the thread's latest call was one, where another process works
 * too. It says so once. */
void file_use_note(const struct thread *thread, const struct inode *inode);
bool file_use_is_shared(const struct thread *thread);

#endif
