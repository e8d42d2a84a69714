/* Small programs that print what system calls do. test_calls.py runs each natively and simulated,
 * and compares the output. So nothing printed may depend on timing, addresses, IDs or the user. */
#ifndef OCTO_TESTS_PROGRAMS_CALLS_H
#define OCTO_TESTS_PROGRAMS_CALLS_H

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

long show(const char *text, long result);
/* SHOW prints an expression and its value, or the error if that is -1. */
#define SHOW(expression)       show(#expression, (long)(expression))
/* READ prints what one read of at most `size` bytes gives. */
#define READ(descriptor, size) read_show(#descriptor, (descriptor), (size))
void read_show(const char *text, int descriptor, size_t size);

/* events returns what poll reports within `milliseconds`. */
int events(int descriptor, int wanted, int milliseconds);
/* ended waits for a child, and returns its status. */
int ended(pid_t child);
void nap(long milliseconds);

void test_processes(void);
void test_signals(void);
void test_frames(void);
void test_resources(void);
void test_proc(void);
void test_time(void);
void test_copies(void);
void test_xattrs(void);
void test_pidfds(void);
void test_semaphores(void);
void test_quotas(void);
void test_ptys(void);
void terminal_speeds(int terminal); /* a part of that */
void test_threads(void);
void test_pipes(void);
void test_polling(void);
void test_files(void);
void test_names(void);
void test_paths(void);
void test_permissions(void);
void test_aio(void);
void test_inotify(void);
void test_memory(void);
void test_maps(void);
void test_futexes(void);
void test_tcp(void);
void test_unix(void);
void test_udp(void);
void test_tcp_limits(void);
void test_options(void);
void test_datagrams(void);
void test_unix_names(void);

#endif
