/* A *stand-in* is what the dynamic loader gets when it opens its cache or SDK_LIBRARY. It has the
 * path of the original, which all other calls still see. Private to sim/programs/linux/. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_STAND_INS_H
#define OCTO_SIM_PROGRAMS_LINUX_STAND_INS_H

#include "sim/programs/linux/files/files.h"

/* ---- stand_ins.c ---- */

/* stand_in_find precedes the opening of a file by a path, and may replace *inode. It returns as
 * inode_open does. */
int64_t stand_in_find(struct thread *thread, const char *path, int flags, struct inode **inode);

/* ---- sdk_library.c ---- */

#define SDK_LIBRARY      "libvoidstar.so"
#define SDK_LIBRARY_CALL 0x0c70u /* the number of a system call that Linux does not have */

/* sdk_library_hook makes a copy of an open library, in which the function for assertions first
 * makes SDK_LIBRARY_CALL with its arguments. It sets *handle to a sealed file of *size bytes, or to
 * NO_HANDLE if the library has no such function. It returns 0 or CALL_SETTLED. */
int64_t sdk_library_hook(const struct thread *thread, const struct inode *inode, int *handle,
                         uint64_t *size);
/* sdk_library_call performs that call. */
int64_t sdk_library_call(const struct thread *thread, guest_ptr text, uint64_t size);

#endif
