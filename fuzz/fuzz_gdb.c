/* Bytes from gdb: as a stream of packets, as their fields, and as the code of a condition. Whatever
 * is written as a packet is read back whole. */
#include "fuzz/replay.h"
#include "sim/programs/gdb/packets.h"

#include <stdio.h>
#include <stdlib.h>

static struct packet_reader reader;
static struct packet written;

static bool memory_read(uint64_t address, void *bytes, size_t size)
{
    memset(bytes, (uint8_t)address, size);
    return address % 3 != 0;
}

static const struct condition_subject subject = {{1, UINT64_MAX, 1ull << 63}, memory_read};

static void fields_read(const char *bytes, size_t size)
{
    char *const text = strndup(bytes, size); /* so that a read beyond its end is seen */
    uint64_t numbers[3];
    int thread;

    octo_assert(text != NULL);
    (void)conditions_may_hold(text, &subject);
    for (const char *at = text; *at != '\0'; at += *at != '\0') {
        octo_assert(!field_thread(&at, &thread) || thread >= 0);
        (void)field_word(&at, ",");
        (void)field_numbers(&at, numbers, 3);
        (void)field_bytes(&at, numbers, sizeof numbers);
    }
    free(text);
}

static void round_trip(const uint8_t *bytes, size_t size)
{
    char end[4];

    written.size = 0;
    packet_add_binary(&written, bytes, size);
    (void)snprintf(end, sizeof end, "#%02x", packet_sum(&written));
    reader.state = READS_GAP;
    enum packet_progress progress = packet_take(&reader, '$');
    for (size_t i = 0; i < written.size + 3; i++) {
        octo_assert(progress == PACKET_INCOMPLETE);
        progress =
            packet_take(&reader, *(i < written.size ? written.text + i : end + (i - written.size)));
    }
    octo_assert(progress == PACKET_WHOLE && reader.packet.size == written.size);
    octo_assert(memcmp(reader.packet.text, written.text, written.size) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    reader.state = READS_GAP;
    for (size_t i = 0; i < size; i++) {
        if (packet_take(&reader, (char)data[i]) != PACKET_INCOMPLETE)
            fields_read(reader.packet.text, reader.packet.size);
    }
    round_trip(data, size);
    written.size = 0;
    packet_add(&written, ";X%zx,", size);
    packet_add_hex(&written, data, size);
    (void)conditions_may_hold(written.text, &subject);
    return 0;
}

void fuzz_seeds(const char *directory)
{
    SEED_TEXT(directory, "packets", "+$g#67\3$p64.-1,401000,8,0#00");
    SEED_TEXT(directory, "conditions", "$;X3,220027X8,2600011916202227#00");
    SEED_TEXT(directory, "code", "\x26\0\2\x26\0\1\x05\x28\x20\0\0\x27");
}
