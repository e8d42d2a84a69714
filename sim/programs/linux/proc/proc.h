/* /proc and /sys. Private to sim/programs/linux/.
 *
 * All computers share the inodes. A file has no contents of its own: they are written from the
 * state of the reader's computer whenever it is read from its start. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_PROC_H
#define OCTO_SIM_PROGRAMS_LINUX_PROC_H

#include "sim/programs/linux/files/files.h"

#include <inttypes.h>

/* This is what one file describes, and its text. */
struct proc_view {
    const struct proc_entry *entry;
    struct computer *computer;
    struct process *process; /* NULL outside of /proc/PID */
    struct thread *thread;   /* that of /proc/PID/task/TID, or the first; NULL for a zombie */
    bool of_thread;          /* The path names the thread. */
    int descriptor;          /* in fd and fdinfo */
    struct byte_string text;
};

#define PRINT(view, ...) string_add((view)->computer->model, &(view)->text, __VA_ARGS__)

enum proc_kind {
    PROC_FILE = 0,
    PROC_LINK, /* to `text` */
    PROC_DIRECTORY,
    /* These directories also have a name for each ID or number. */
    PROC_PROCESSES,
    PROC_THREADS,
    PROC_DESCRIPTORS,
    /* These links depend on who looks. */
    PROC_SELF,
    PROC_THREAD_SELF,
    PROC_PROGRAM,
    PROC_WORKING_DIRECTORY,
    PROC_DESCRIPTOR,
};

/* A table of these ends with a name that is NULL. A file has `text` or `describe`, or else shows
 * `number` on a line. */
struct proc_entry {
    const char *name; /* a path from the root, or a name in /proc/PID */
    const char *text;
    void (*describe)(struct proc_view *view);
    uint64_t number;
    struct {
        int domain, type;
    } sockets; /* that a file of /proc/net lists */
    /* It takes what is written, and returns 0 or a negative errno. NULL: the file is read-only. */
    int (*store)(const struct proc_view *view, const char *text);
    enum proc_kind kind;
    bool private;                      /* Only the owner of the process may read it. */
    const struct proc_entry *numbered; /* what each number in the directory is */
    const struct proc_entry *entries;  /* the other names in a directory of a process */
};

extern const struct proc_entry proc_process_entry, proc_system_entries[], proc_net_entries[];

/* ---- proc.c ---- */

/* proc_fixed_add adds a file with a constant text, which it copies. The path is from the root. */
void proc_fixed_add(struct linux_model *model, const char *path, const char *text);
/* proc_path_print adds the path of an inode, and says if the file has been removed. */
void proc_path_print(struct proc_view *view, const struct inode *inode);

/* ---- proc_memory.c ---- */

/* These are in bytes. `resident` is the sum of the three that follow it. */
struct memory_use {
    uint64_t total, data, stack, locked;
    uint64_t program, libraries, code_start; /* their code, and the address of the former */
    uint64_t resident, anonymous, of_files, shared;
};

/* A zombie uses no memory. */
struct memory_use memory_use_of(const struct process *process);

void maps_describe(struct proc_view *view);
void smaps_describe(struct proc_view *view);
void smaps_rollup_describe(struct proc_view *view);
void statm_describe(struct proc_view *view);
void meminfo_describe(struct proc_view *view);
void vmstat_describe(struct proc_view *view);

/* ---- mounts.c, processor.c ---- */

void mounts_describe(struct proc_view *view);
void mountinfo_describe(struct proc_view *view);
/* processor_files_add adds the files that describe the processor. */
void processor_files_add(struct linux_model *model);

#endif
