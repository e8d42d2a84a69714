/* gdb reads programs, libraries and debug information as the process sees them, so they may come
 * from a root, an image, a bundle or the node's own disk. */
#include "sim/base/child.h"
#include "sim/programs/gdb/state.h"
#include "sim/programs/tracer/storage.h"

#include <endian.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

/* The protocol has its own numbers. */
#define NO_SUCH_FILE   "F-1,2"
#define BAD_DESCRIPTOR "F-1,9"
#define TOO_MANY_FILES "F-1,18"
#define READ_ONLY      "F-1,1e"

/* Each runner opens a file again when gdb first uses it there. */
static struct {
    uint64_t opening;
    int handle;
} opened[FILES_MAX];

/* A look-up changes the model, so a fork makes it. */
static int path_open(const char *path)
{
    const struct linux_thread thread = travel_thread(0);
    int ends[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return -1;
    const pid_t child = sim_child_fork();
    if (child == 0)
        _exit(!descriptor_send(ends[1], linux_thread_open(&thread, path)));
    (void)close(ends[1]);
    const int handle = descriptor_receive(ends[0], 0);
    (void)close(ends[0]);
    if (child > 0)
        (void)sim_child_wait(child);
    return handle;
}

static int handle_of(uint64_t slot)
{
    if (slot >= FILES_MAX || gdb->files[slot].opening == 0)
        return -1;
    if (opened[slot].opening != gdb->files[slot].opening) {
        if (opened[slot].opening != 0 && opened[slot].handle >= 0)
            (void)close(opened[slot].handle);
        opened[slot].opening = gdb->files[slot].opening;
        opened[slot].handle = path_open(gdb->files[slot].path);
    }
    return opened[slot].handle;
}

static void open_answer(const char *text, struct packet *reply)
{
    uint32_t slot = 0;

    while (slot < FILES_MAX && gdb->files[slot].opening != 0)
        slot++;
    if (slot == FILES_MAX) {
        packet_add(reply, TOO_MANY_FILES);
        return;
    }
    struct remote_file *const file = &gdb->files[slot];
    file->path[field_bytes(&text, file->path, sizeof file->path - 1)] = '\0';
    if (!field_word(&text, ",0,")) {
        packet_add(reply, READ_ONLY);
        return;
    }
    file->opening = ++gdb->openings;
    if (handle_of(slot) >= 0) {
        packet_add(reply, "F%x", slot);
    } else {
        file->opening = 0;
        packet_add(reply, NO_SUCH_FILE);
    }
}

static void data_add(struct packet *reply, const void *bytes, int64_t size)
{
    if (size < 0) {
        packet_add(reply, BAD_DESCRIPTOR);
        return;
    }
    packet_add(reply, "F%zx;", (size_t)size);
    packet_add_binary(reply, bytes, (size_t)size);
}

static void status_answer(int handle, struct packet *reply)
{
    enum { MODE = 2, SIZE_HIGH = 7, SIZE_LOW, WORDS = 16 };
    struct storage_facts facts = {.size = 0};
    const bool known = storage_examine_open(handle, &facts) == 0;
    const uint32_t status[WORDS] = {[MODE] = htobe32(S_IFREG | 0555),
                                    [SIZE_HIGH] = htobe32((uint32_t)(facts.size >> 32)),
                                    [SIZE_LOW] = htobe32((uint32_t)facts.size)};

    data_add(reply, status, known ? (int64_t)sizeof status : -1);
}

void file_answer(const char *text, struct packet *reply)
{
    static uint8_t bytes[PACKET_DATA_BYTES];
    enum { SLOT, SIZE, OFFSET, FIELDS };
    uint64_t fields[FIELDS];

    if (field_word(&text, "open:")) {
        open_answer(text, reply);
    } else if (field_word(&text, "pread:") && field_numbers(&text, fields, FIELDS)) {
        data_add(reply, bytes,
                 storage_read(handle_of(fields[SLOT]), fields[OFFSET], bytes,
                              octo_min_u64(fields[SIZE], sizeof bytes)));
    } else if (field_word(&text, "fstat:") && field_numbers(&text, fields, 1)) {
        status_answer(handle_of(fields[SLOT]), reply);
    } else if (field_word(&text, "close:") && field_numbers(&text, fields, 1) &&
               fields[SLOT] < FILES_MAX) {
        gdb->files[fields[SLOT]].opening = 0;
        packet_add(reply, "F0");
    }
}
