/* What the subjects share. Each defines `enum version`, and is built with -DVERSION=NAME. */
#ifndef OCTO_BENCH_WRONG_FIXES_COMMON_H
#define OCTO_BENCH_WRONG_FIXES_COMMON_H

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#ifndef VERSION
#define VERSION BUGGY
#endif

/* require prints `failure` and exits with status 1, unless `condition` holds. */
void require(bool condition, const char *failure);
int64_t now_ms(void);
void sleep_ms(int64_t duration_ms);

/* promise tells Octo that everything up to `number` is durable. */
void promise(int number);
/* last_promise returns the highest promise on standard input, or 0. */
int last_promise(void);
/* sync_directory syncs the working directory, and returns whether that succeeded. */
bool sync_directory(void);
/* write_number creates or truncates a file and writes `number`. The caller closes the result. */
int write_number(const char *path, int number);
/* read_number returns the number in a file, 0 if there is no file, or -1 if it is incomplete. */
int read_number(const char *path);
/* check_state fails unless the file "state" holds at least the last promise. It returns 0. */
int check_state(void);

#define MAX_ITEMS 256

enum type { ADD, READ, COPY, INVALIDATE };

/* One UDP datagram. A reply is the request, with the results filled in. */
struct message {
    uint64_t id; /* random; a retry has the same one */
    enum type type;
    int value;
    int count;
    int items[MAX_ITEMS];
};

/* push appends an item, and returns its index. It exits if the message is full. */
int push(struct message *list, int item);
/* call sends a request up to `attempts` times, and replaces it with the reply, if one comes. */
bool call(const char *host, struct message *message, int attempts, int timeout_ms);
/* notify sends a request once, and does not wait for a reply. */
void notify(const char *host, struct message *message);
/* serve handles one request at a time, and replies if `handle` returns true. */
[[noreturn]] void serve(bool (*handle)(struct message *));
/* is_primary returns whether this is the node n1. */
bool is_primary(void);
/* run_client performs the workloads `set` and `log`. It sends writes to n1, and reads to `reader`,
 * or to the operation's node if that is NULL. It returns 0 at the end of its input. */
int run_client(const char *reader, int attempts);

#endif
