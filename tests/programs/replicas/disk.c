/* The file has two slots that are written in turn, so a torn write leaves the other one. */
#include "tests/programs/replicas/replicas.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define SLOT_BYTES 16384
static_assert(sizeof(struct durable) <= SLOT_BYTES, "a slot holds the state");

static int file = -1;

static void require(bool holds)
{
    if (holds)
        return;
    perror("the disk has failed");
    exit(1);
}

static size_t size_of(const struct durable *state)
{
    return offsetof(struct durable, replica) + (size_t)replica_bytes(&state->replica);
}

static uint32_t checksum_of(const struct durable *state)
{
    uint32_t sum = 2166136261u;

    for (size_t i = sizeof state->checksum; i < size_of(state); i++)
        sum = (sum ^ ((const uint8_t *)state)[i]) * 16777619u;
    return sum;
}

bool disk_load(struct durable *state)
{
    static struct durable slot;
    const int fd = open("state", O_RDONLY);
    bool found = false;

    if (fd < 0 && errno == ENOENT)
        return false;
    for (off_t at = 0; at <= SLOT_BYTES; at += SLOT_BYTES) {
        slot.replica.count = -1;
        require(pread(fd, &slot, sizeof slot, at) >= 0);
        if (slot.replica.count < 0 || slot.replica.count > ELEMENTS_MAX ||
            slot.checksum != checksum_of(&slot) || (found && slot.serial < state->serial))
            continue;
        *state = slot;
        found = true;
    }
    require(found && close(fd) == 0);
    return true;
}

void disk_save(struct durable *state)
{
    state->serial++;
    state->checksum = checksum_of(state);
    require(pwrite(file, state, size_of(state), (off_t)(state->serial % 2) * SLOT_BYTES) ==
                (ssize_t)size_of(state) &&
            fdatasync(file) == 0);
}

void disk_rewrite(struct durable *state)
{
    static int folder = -1;

    if (folder < 0)
        folder = open(".", O_RDONLY);
    else
        (void)close(file);
    file = open("state.new", O_WRONLY | O_CREAT | O_TRUNC, 0600);
    disk_save(state);
    require(rename("state.new", "state") == 0 && fsync(folder) == 0);
}
