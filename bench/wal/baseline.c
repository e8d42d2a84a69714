/* The baseline: what the disk takes for the same bytes with nothing around them.
 *
 * A round is a write and an fdatasync, to one file or to two in parallel: a log of two topics
 * cannot acknowledge a batch with less. The files have their space before, as segments do, and are
 * begun again when they are full. */
#include "bench/wal/wal.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

struct baseline {
    int files[2];
    uint32_t file_bytes;
    uint8_t *bytes; /* file_bytes of them */
    pthread_t helper;
    bool has_helper;
    pthread_barrier_t barrier;
    /* Of the present round; the helper reads them between two barriers. */
    bool over;
    uint32_t length;
    uint32_t offset;
    bool good[2];
};

static bool write_sync(const struct baseline *baseline, uint32_t file)
{
    uint32_t done = 0;

    while (done < baseline->length) {
        const ssize_t written =
            pwrite(baseline->files[file], baseline->bytes + baseline->offset + done,
                   baseline->length - done, (off_t)baseline->offset + (off_t)done);
        if (written > 0)
            done += (uint32_t)written;
        else if (written == 0 || errno != EINTR)
            return false;
    }
    return fdatasync(baseline->files[file]) == 0;
}

static void *helper_main(void *context)
{
    struct baseline *baseline = context;

    for (;;) {
        (void)pthread_barrier_wait(&baseline->barrier);
        if (baseline->over)
            return NULL;
        baseline->good[1] = write_sync(baseline, 1);
        (void)pthread_barrier_wait(&baseline->barrier);
    }
}

static bool file_make(struct baseline *baseline, const char *directory, uint32_t number)
{
    char path[4200];

    snprintf(path, sizeof path, "%s/floor-%u", directory, number);
    baseline->files[number] = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    baseline->offset = 0;
    baseline->length = baseline->file_bytes;
    if (baseline->files[number] < 0 || !write_sync(baseline, number))
        return bench_wal_fail("%s: cannot be written", path);
    return true;
}

struct baseline *baseline_open(const char *directory, uint32_t file_bytes)
{
    struct baseline *baseline = calloc(1, sizeof *baseline);

    if (baseline == NULL) {
        (void)bench_wal_fail("no memory for the floor");
        return NULL;
    }
    *baseline = (struct baseline){.files = {-1, -1}, .file_bytes = file_bytes};
    baseline->bytes = malloc(file_bytes);
    bool good = baseline->bytes != NULL || bench_wal_fail("no memory for the floor");
    if (good) {
        bench_wal_noise(baseline->bytes, file_bytes);
        good = file_make(baseline, directory, 0) && file_make(baseline, directory, 1);
    }
    if (good) {
        good = pthread_barrier_init(&baseline->barrier, NULL, 2) == 0;
        baseline->has_helper =
            good && pthread_create(&baseline->helper, NULL, helper_main, baseline) == 0;
        good = baseline->has_helper || bench_wal_fail("no thread for the floor");
    }
    if (good)
        return baseline;
    baseline_close(baseline);
    return NULL;
}

void baseline_close(struct baseline *baseline)
{
    if (baseline == NULL)
        return;
    if (baseline->has_helper) {
        baseline->over = true;
        (void)pthread_barrier_wait(&baseline->barrier);
        (void)pthread_join(baseline->helper, NULL);
        (void)pthread_barrier_destroy(&baseline->barrier);
    }
    for (uint32_t i = 0; i < 2; i++) {
        if (baseline->files[i] >= 0)
            close(baseline->files[i]);
    }
    free(baseline->bytes);
    free(baseline);
}

bool baseline_run(struct baseline *baseline, uint32_t files, uint32_t bytes, uint64_t for_ns,
                  uint64_t *samples, uint32_t space, uint64_t *rounds, uint64_t *spent_ns)
{
    const uint64_t begin = bench_wal_now();
    uint64_t last = begin;

    octo_assert(bytes <= baseline->file_bytes);
    baseline->length = bytes;
    baseline->offset = 0;
    baseline->good[1] = true;
    *rounds = 0;
    do {
        if (bench_wal_stopped)
            return bench_wal_fail("interrupted");
        if (files == 2)
            (void)pthread_barrier_wait(&baseline->barrier);
        baseline->good[0] = write_sync(baseline, 0);
        if (files == 2)
            (void)pthread_barrier_wait(&baseline->barrier);
        if (!baseline->good[0] || !baseline->good[1])
            return bench_wal_fail("the floor's files cannot be written");
        const uint64_t now = bench_wal_now();
        if (*rounds < space)
            samples[*rounds] = now - last;
        last = now;
        (*rounds)++;
        baseline->offset += bytes;
        if (baseline->offset > baseline->file_bytes - bytes)
            baseline->offset = 0;
    } while (last - begin < for_ns);
    *spent_ns = last - begin;
    return true;
}
