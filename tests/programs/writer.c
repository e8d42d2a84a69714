/* usage: writer errors | aio-early | aio-waits | aio-overlaps | aio-refills |
 *               aio-sync-early | aio-sync-waits
 *
 * `errors` appends to a file with each call that can, and prints what each has returned and what
 * the file has gained. The others promise blocks that they write with io_submit. */
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define RECORD_BYTES 20480u
#define ROUNDS       12u

static _Alignas(4096) char record[RECORD_BYTES];

static long append(const char *call, int file, int source, off_t end)
{
    const struct iovec parts[] = {{record, 100}, {record + 100, RECORD_BYTES - 100}};
    off_t from = 0;
    int ends[2];

    if (strcmp(call, "pwrite") == 0)
        return pwrite(file, record, RECORD_BYTES, end);
    if (strcmp(call, "writev") == 0)
        return writev(file, parts, 2);
    if (strcmp(call, "sendfile") == 0)
        return sendfile(file, source, &from, RECORD_BYTES);
    if (strcmp(call, "copy_file_range") == 0)
        return copy_file_range(source, &from, file, NULL, RECORD_BYTES, 0);
    if (strcmp(call, "splice") != 0)
        return write(file, record, RECORD_BYTES);
    if (pipe(ends) != 0 || write(ends[1], record, RECORD_BYTES) != RECORD_BYTES)
        exit(2);
    const long moved = splice(ends[0], NULL, file, NULL, RECORD_BYTES, 0);
    (void)close(ends[0]);
    (void)close(ends[1]);
    return moved;
}

static void errors(void)
{
    static const char *const calls[] = {"write",  "pwrite",          "writev", "sendfile",
                                        "splice", "copy_file_range", "direct"};
    const int source = open("source", O_RDONLY);
    struct stat status;

    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        const int file = open("log", O_WRONLY | (strcmp(calls[i], "direct") == 0 ? O_DIRECT : 0));
        for (unsigned round = 0; round < ROUNDS; round++) {
            const off_t end = lseek(file, 0, SEEK_END);
            const long result = append(calls[i], file, source, end);
            if (fstat(file, &status) != 0)
                exit(2);
            printf("%s %ld %ld\n", calls[i], result, (long)(status.st_size - end));
        }
    }
}

static void submit(aio_context_t context, int file, unsigned block)
{
    struct iocb request = {.aio_lio_opcode = IOCB_CMD_PWRITE,
                           .aio_fildes = (unsigned)file,
                           .aio_buf = (unsigned long)record,
                           .aio_nbytes = 4096,
                           .aio_offset = 4096L * block};

    if (syscall(SYS_io_submit, context, 1L, (struct iocb *[]){&request}) != 1)
        exit(2);
}

static void reap(aio_context_t context, long result)
{
    struct io_event event;

    if (syscall(SYS_io_getevents, context, 1L, 1L, &event, NULL) != 1 || event.res != result)
        exit(2);
}

static aio_context_t context_create(void)
{
    aio_context_t context = 0;

    if (syscall(SYS_io_setup, 4, &context) != 0)
        exit(2);
    return context;
}

static void promise(unsigned block)
{
    printf("saved %u\n", block);
    (void)fflush(stdout);
}

static void blocks(const char *order)
{
    const int file = open("log", O_WRONLY | O_DIRECT | O_DSYNC);
    const unsigned ahead = strcmp(order, "aio-overlaps") == 0;
    const int early = strcmp(order, "aio-early") == 0;
    const aio_context_t context = context_create();

    if (ahead)
        submit(context, file, 0);
    for (unsigned block = 0; block < 2; block++) {
        submit(context, file, block + ahead);
        if (!early)
            reap(context, 4096);
        promise(block);
        if (early)
            reap(context, 4096);
    }
}

/* It keeps two requests in flight, takes both events, and then replaces each request. */
static void refills(void)
{
    const int file = open("log", O_WRONLY | O_DIRECT | O_DSYNC);
    const aio_context_t context = context_create();

    for (unsigned block = 0; block < 2; block++)
        submit(context, file, block);
    for (unsigned block = 0; block < 2; block++)
        reap(context, 4096);
    for (unsigned block = 0; block < 2; block++) {
        promise(block);
        submit(context, file, block + 2);
    }
}

/* It waits for its write, but perhaps not for the sync of that. */
static void syncs(int early)
{
    const int file = open("log", O_WRONLY | O_DIRECT);
    const aio_context_t context = context_create();
    struct iocb request = {.aio_lio_opcode = IOCB_CMD_FDSYNC, .aio_fildes = (unsigned)file};

    submit(context, file, 0);
    reap(context, 4096);
    if (syscall(SYS_io_submit, context, 1L, (struct iocb *[]){&request}) != 1)
        exit(2);
    if (!early)
        reap(context, 0);
    promise(0);
}

int main(int count, char **words)
{
    if (count != 2)
        return 2;
    if (strcmp(words[1], "errors") == 0)
        errors();
    else if (strcmp(words[1], "aio-refills") == 0)
        refills();
    else if (strncmp(words[1], "aio-sync-", 9) == 0)
        syncs(strcmp(words[1], "aio-sync-early") == 0);
    else
        blocks(words[1]);
    return 0;
}
