/* A copy of the simulator shares the files in memory with its checkpoint, until it changes them.
 * Private to sim/programs/tracer/. */
#ifndef OCTO_SIM_PROGRAMS_TRACER_BORROWED_H
#define OCTO_SIM_PROGRAMS_TRACER_BORROWED_H

#include "sim/programs/tracer/tracer.h"

#include <sys/types.h>

/* After borrowed_begin, all files that exist are borrowed. An error is at first kept for
 * borrowed_watch to return, and later goes to `give_up`, as in tracer_adopt. */
void borrowed_begin(struct tracer *tracer);
const char *borrowed_watch(void (*give_up)(const char *why));

/* These do nothing outside of a copy. borrowed_created follows the creation of a file.
 * borrowed_change precedes each change or shared map of one, and gives its handle a copy of the
 * contents. borrowed_give_up reports that the copy would differ from a run from the start. */
void borrowed_created(int handle);
void borrowed_change(int handle);
void borrowed_give_up(const char *why);

/* borrowed_find returns the handle of the file in memory with this inode number, or -1. */
int borrowed_find(uint64_t inode);
/* file_duplicate lets a descriptor refer to a new file in memory with the same contents. */
bool file_duplicate(int descriptor, const char *name);

/* This is a memory map as the real kernel has it. */
struct host_map {
    uint64_t from, to, offset, inode;
    uint32_t protection; /* PROT_ bits */
    bool shared;
    bool changes; /* Its file is one of storage_create, or it is shared and has none. */
    /* Only with `details`: */
    bool skips_fork, wiped_by_fork;
    uint64_t anonymous_bytes;
};

/* host_maps returns false if the host does not show the maps of the process. */
bool host_maps(pid_t pid, bool details, void (*visit)(void *context, const struct host_map *map),
               void *context);

#endif
