#include "tests/programs/calls/calls.h"

#include <linux/aio_abi.h>
#include <sys/eventfd.h>
#include <sys/uio.h>

static aio_context_t context;

static long submit(struct iocb request)
{
    return syscall(SYS_io_submit, context, 1L, (struct iocb *[]){&request});
}

/* Returns the result of one request, plus 1000 times its `aio_data`. */
static long reap(void)
{
    struct io_event event;
    const long count = syscall(SYS_io_getevents, context, 1L, 1L, &event, NULL);

    return count == 1 ? (long)(1000 * event.data) + event.res : -1;
}

static void *late_sync(void *file)
{
    nap(5);
    (void)submit((struct iocb){.aio_fildes = *(uint32_t *)file, .aio_lio_opcode = IOCB_CMD_FSYNC});
    return NULL;
}

static void transfers(uint32_t file)
{
    char text[8] = {0};
    const struct iovec parts[] = {{text, 2}, {text + 2, 5}};
    const uint32_t counter = (uint32_t)eventfd(0, 0);
    struct iocb first = {.aio_data = 1,
                         .aio_lio_opcode = IOCB_CMD_PWRITE,
                         .aio_rw_flags = RWF_DSYNC,
                         .aio_fildes = file,
                         .aio_buf = (uintptr_t) "hello",
                         .aio_nbytes = 5,
                         .aio_flags = IOCB_FLAG_RESFD,
                         .aio_resfd = counter};
    struct iocb second = first, bad = {.aio_fildes = 99};
    uint64_t count;
    pthread_t other;

    second.aio_offset = 5;
    SHOW(syscall(SYS_io_submit, context, 3L, (struct iocb *[]){&first, &second, &bad}));
    SHOW(reap() + reap());
    SHOW(read((int)counter, &count, sizeof count) + (long)count);
    SHOW(submit((struct iocb){.aio_lio_opcode = IOCB_CMD_PREADV,
                              .aio_fildes = file,
                              .aio_buf = (uintptr_t)parts,
                              .aio_nbytes = 2,
                              .aio_offset = 4}));
    SHOW(reap());
    puts(text);
    SHOW(lseek((int)file, 0, SEEK_CUR));
    pthread_create(&other, NULL, late_sync, &file);
    SHOW(reap());
    pthread_join(other, NULL);
}

void test_aio(void)
{
    const uint32_t file = (uint32_t)open("f", O_RDWR | O_CREAT, 0666);
    struct io_event event;

    SHOW(syscall(SYS_io_setup, 0, &context));
    SHOW(syscall(SYS_io_setup, 4, &context));
    SHOW(syscall(SYS_io_setup, 4, &context));
    SHOW(submit((struct iocb){.aio_fildes = 99}));
    SHOW(submit((struct iocb){.aio_fildes = file, .aio_lio_opcode = 99}));
    SHOW(submit((struct iocb){.aio_fildes = file, .aio_offset = -1}));
    SHOW(
        submit((struct iocb){.aio_fildes = file, .aio_flags = IOCB_FLAG_RESFD, .aio_resfd = file}));
    SHOW(submit((struct iocb){.aio_fildes = file, .aio_lio_opcode = IOCB_CMD_FSYNC, .aio_buf = 1}));
    SHOW(syscall(SYS_io_getevents, context, 2L, 1L, &event, NULL));
    SHOW(syscall(SYS_io_getevents, context, 0L, 1L, &event, NULL));
    SHOW(syscall(SYS_io_getevents, context, 1L, 1L, &event, &(struct timespec){0, 1000000}));
    transfers(file);

    const pid_t child = fork();
    if (child == 0)
        _exit(SHOW(submit((struct iocb){.aio_fildes = file})) != -1);
    SHOW(ended(child));
    SHOW(syscall(SYS_io_destroy, context));
    SHOW(syscall(SYS_io_destroy, context));
}
