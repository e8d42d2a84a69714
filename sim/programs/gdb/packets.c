#include "sim/programs/gdb/packets.h"
#include "common/text/text.h"
#include "sim/base/texts.h"

#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define ESCAPE      '}'
#define ESCAPE_BITS 0x20

uint8_t packet_sum(const struct packet *packet)
{
    unsigned sum = 0;

    for (size_t i = 0; i < packet->size; i++)
        sum += (uint8_t)packet->text[i];
    return (uint8_t)sum;
}

static bool byte_add(struct packet *packet, char byte)
{
    if (packet->size == PACKET_BYTES)
        return false;
    packet->text[packet->size++] = byte;
    packet->text[packet->size] = '\0';
    return true;
}

enum packet_progress packet_take(struct packet_reader *reader, char byte)
{
    const char *digits = reader->sum;
    uint8_t sum;

    switch (reader->state) {
    case READS_GAP:
        reader->state = byte == '$' ? READS_TEXT : READS_GAP;
        reader->too_long = false;
        reader->packet.size = 0;
        reader->packet.text[0] = '\0';
        break;
    case READS_TEXT:
        if (byte == '#')
            reader->state = READS_SUM;
        else
            reader->too_long = !byte_add(&reader->packet, byte);
        break;
    case READS_SUM:
        reader->sum[0] = byte;
        reader->state = READS_SUM_END;
        break;
    case READS_SUM_END:
        reader->sum[1] = byte;
        reader->state = READS_GAP;
        return !reader->too_long && field_bytes(&digits, &sum, 1) == 1 &&
                       sum == packet_sum(&reader->packet)
                   ? PACKET_WHOLE
                   : PACKET_DAMAGED;
    }
    return PACKET_INCOMPLETE;
}

/* ---- Writing --------------------------------------------------------------------------------- */

void packet_add(struct packet *packet, const char *format, ...)
{
    struct octo_text text = {packet->text, sizeof packet->text, packet->size};
    va_list list;

    va_start(list, format);
    (void)octo_text_add_list(&text, format, list);
    va_end(list);
    packet->size = text.used;
}

void packet_add_hex(struct packet *packet, const void *bytes, size_t size)
{
    static const char digits[] = "0123456789abcdef";

    for (size_t i = 0; i < size; i++) {
        (void)byte_add(packet, digits[((const uint8_t *)bytes)[i] >> 4]);
        (void)byte_add(packet, digits[((const uint8_t *)bytes)[i] & 15]);
    }
}

void packet_add_binary(struct packet *packet, const void *bytes, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        char byte = ((const char *)bytes)[i];
        if (byte == '$' || byte == '#' || byte == '*' || byte == ESCAPE) {
            (void)byte_add(packet, ESCAPE);
            byte ^= ESCAPE_BITS;
        }
        (void)byte_add(packet, byte);
    }
}

/* ---- Fields ---------------------------------------------------------------------------------- */

bool field_word(const char **text, const char *word)
{
    if (strncmp(*text, word, strlen(word)) != 0)
        return false;
    *text += strlen(word);
    return true;
}

bool field_numbers(const char **text, uint64_t *numbers, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if ((i > 0 && !field_word(text, ",")) || hex_digit(**text) < 0)
            return false;
        for (numbers[i] = 0; hex_digit(**text) >= 0; ++*text) {
            if (numbers[i] >> 60 != 0)
                return false;
            numbers[i] = numbers[i] << 4 | (uint64_t)hex_digit(**text);
        }
    }
    return true;
}

static bool id_read(const char **text, int *id)
{
    uint64_t number = 0;

    if (!field_word(text, "-1") && !(field_numbers(text, &number, 1) && number <= INT_MAX))
        return false;
    *id = (int)number;
    return true;
}

bool field_thread(const char **text, int *thread)
{
    int process;

    *thread = 0;
    if (!field_word(text, "p"))
        return id_read(text, thread);
    return id_read(text, &process) && (!field_word(text, ".") || id_read(text, thread));
}

size_t field_bytes(const char **text, void *bytes, size_t most)
{
    size_t count = 0;

    for (; count < most && hex_digit((*text)[0]) >= 0 && hex_digit((*text)[1]) >= 0; *text += 2)
        ((uint8_t *)bytes)[count++] = (uint8_t)(16 * hex_digit((*text)[0]) + hex_digit((*text)[1]));
    return count;
}
