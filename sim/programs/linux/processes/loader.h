/* The model loads ELF programs itself. So their interpreter comes from the tree that programs see,
 * and no address depends on the host's kernel. Private to sim/programs/linux/. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_LOADER_H
#define OCTO_SIM_PROGRAMS_LINUX_LOADER_H

#include "sim/elf/elf.h"
#include "sim/programs/linux/files/files.h"

struct elf_file {
    struct inode *inode; /* It is open. NULL: there is no such file. */
    Elf64_Ehdr header;
    Elf64_Phdr *segments;
};

struct executable {
    struct elf_file program, interpreter;
};

/* executable_open opens a file that a thread may execute, which may be NULL. It returns 0, a
 * negative errno or CALL_SETTLED, and so does executable_read. That takes over such a file, and
 * makes the checks after which execve can no longer fail. executable_close follows in any case. */
int64_t executable_open(struct thread *thread, struct inode *inode);
int64_t executable_read(struct thread *thread, struct inode *inode, struct executable *executable);
void executable_close(struct linux_model *model, struct executable *executable);

/* executable_load follows space_begin, and sets the thread to the first instruction. It returns
 * false if the segments cannot be mapped. `path` is what execve was given. */
bool executable_load(struct thread *thread, const struct executable *executable, const char *path);

#endif
