#include "sim/programs/tracer/decode.h"

#include <string.h>

/* A table has a letter for what follows each opcode:
 *
 *     .  nothing            b  8 bits          B  ModRM and 8 bits
 *     m  ModRM              z  16 or 32 bits   Z  ModRM and 16 or 32 bits
 *     w  16 bits            v  up to 64 bits   o  an address
 *     j  a distance of 8    J  and of 32 bits  e  24 bits
 *     g  as B for `test`, and otherwise as m   G  the same with Z
 *     p  it is a prefix     r  it is REX       s  it selects another table      x  it is invalid
 */
/* clang-format off */
static const char one_byte[] =
    "mmmmbzxxmmmmbzxs" "mmmmbzxxmmmmbzxx" "mmmmbzpxmmmmbzpx" "mmmmbzpxmmmmbzpx"
    "rrrrrrrrrrrrrrrr" "................" "xxsmppppzZbB...." "jjjjjjjjjjjjjjjj"
    "BZxBmmmmmmmmmmmm" "..........x....." "oooo....bz......" "bbbbbbbbvvvvvvvv"
    "BBw.ssBZe.w..bx." "mmmmxxx.mmmmmmmm" "jjjjbbbbJJxj...." "p.pp..gG......mm";
static const char two_bytes[] =
    "mmmmx.....x.xm.B" "mmmmmmmmmmmmmmmm" "xxxxxxxxmmmmmmmm" "......x.sxsxxxxx"
    "mmmmmmmmmmmmmmmm" "mmmmmmmmmmmmmmmm" "mmmmmmmmmmmmmmmm" "BBBBmmm.xxxxmmmm"
    "JJJJJJJJJJJJJJJJ" "mmmmmmmmmmmmmmmm" "...mBmmm...mBmmm" "mmmmmmmmmmBmmmmm"
    "mmBmBBBm........" "mmmmmmmmmmmmmmmm" "mmmmmmmmmmmmmmmm" "mmmmmmmmmmmmmmmm";
/* clang-format on */
static_assert(sizeof one_byte == 257 && sizeof two_bytes == 257, "each opcode has a letter");

#define REX_W 8u
#define REX_R 4u
#define REX_X 2u
#define REX_B 1u

enum table { TABLE_ONE_BYTE, TABLE_TWO_BYTES, TABLE_OTHER };

struct decoder {
    uint8_t bytes[2 * INSTRUCTION_BYTES_MAX + 2]; /* with zeros after the code */
    uint8_t at;
    uint8_t rex, opcode, modrm;
    enum table table;
    bool short_operand, short_address, repeats, locks, in_segment;
    bool in_memory; /* It has an operand there. */
    bool off_stack; /* Its operand is in memory, and does not depend on rsp or rbp. */
};

static void prefixes_read(struct decoder *decoder)
{
    for (; one_byte[decoder->bytes[decoder->at]] == 'p' ||
           one_byte[decoder->bytes[decoder->at]] == 'r';
         decoder->at++) {
        const uint8_t byte = decoder->bytes[decoder->at];
        decoder->rex = one_byte[byte] == 'r' ? byte : 0;
        decoder->short_operand |= byte == 0x66;
        decoder->short_address |= byte == 0x67;
        decoder->repeats |= byte == 0xf3;
        decoder->locks |= byte == 0xf0;
        decoder->in_segment |= byte == 0x64 || byte == 0x65;
    }
}

/* Reads the rest of a VEX or EVEX prefix, and the opcode. */
static char vector_opcode_read(struct decoder *decoder, uint8_t first)
{
    const unsigned map =
        first == 0xc5 ? 1 : decoder->bytes[decoder->at] & (first == 0xc4 ? 31u : 7u);

    decoder->at = (uint8_t)(decoder->at + (first == 0xc5 ? 1 : first == 0xc4 ? 2 : 3));
    decoder->opcode = decoder->bytes[decoder->at++];
    decoder->table = TABLE_OTHER;
    if (map == 1 && decoder->opcode == 0x77)
        return '.';
    if (map == 3 || (map == 1 && two_bytes[decoder->opcode] == 'B'))
        return 'B';
    return map == 1 || map == 2 || (first == 0x62 && (map == 5 || map == 6)) ? 'm' : 'x';
}

/* Returns the opcode's letter. */
static char opcode_read(struct decoder *decoder)
{
    decoder->opcode = decoder->bytes[decoder->at++];
    if (one_byte[decoder->opcode] != 's')
        return one_byte[decoder->opcode];
    if (decoder->opcode != OPCODE_ESCAPE)
        return vector_opcode_read(decoder, decoder->opcode);
    decoder->opcode = decoder->bytes[decoder->at++];
    decoder->table = TABLE_TWO_BYTES;
    if (two_bytes[decoder->opcode] != 's')
        return two_bytes[decoder->opcode];
    decoder->at++;
    decoder->table = TABLE_OTHER;
    return decoder->opcode == 0x3a ? 'B' : 'm';
}

static void modrm_read(struct decoder *decoder, struct instruction *instruction)
{
    decoder->modrm = decoder->bytes[decoder->at++];
    const unsigned mode = decoder->modrm >> 6;
    unsigned base = decoder->modrm & 7u;

    if (mode == 3)
        return;
    instruction->refers = mode == 0 && base == 5;
    if (instruction->refers)
        memcpy(&instruction->distance, decoder->bytes + decoder->at, 4);
    struct memory_operand *const memory = &instruction->memory;
    decoder->in_memory = true;
    memory->index = NO_REGISTER;
    if (base == 4) {
        const uint8_t sib = decoder->bytes[decoder->at++];
        const uint8_t index = (uint8_t)((sib >> 3 & 7u) | (decoder->rex & REX_X) << 2);
        base = sib & 7u;
        memory->index = index != 4 ? index : NO_REGISTER;
        memory->shift = sib >> 6;
    }
    memory->base =
        mode == 0 && base == 5 ? NO_REGISTER : (uint8_t)(base | (decoder->rex & REX_B) << 3);
    decoder->off_stack = (decoder->rex & REX_B) != 0 || (base != 4 && (base != 5 || mode == 0));
    if (mode == 1) {
        memory->offset = (decoder->bytes[decoder->at++] ^ 0x80) - 0x80;
    } else if (mode == 2 || base == 5) {
        memcpy(&memory->offset, decoder->bytes + decoder->at, 4);
        decoder->at += 4;
    }
}

static unsigned extension(const struct decoder *decoder)
{
    return decoder->modrm >> 3 & 7u;
}

static uint8_t immediate_bytes(const struct decoder *decoder, char letter, uint8_t operand_bytes)
{
    if ((letter == 'g' || letter == 'G') && extension(decoder) > 1)
        return 0;
    switch (letter) {
    case 'b':
    case 'B':
    case 'g':
    case 'j':
        return 1;
    case 'w':
        return 2;
    case 'e':
        return 3;
    case 'J':
        return 4;
    case 'z':
    case 'Z':
    case 'G':
        return operand_bytes == 2 ? 2 : 4;
    case 'v':
        return operand_bytes;
    case 'o':
        return decoder->short_address ? 4 : 8;
    default:
        return 0;
    }
}

static enum flow flow_of(const struct decoder *decoder, char letter)
{
    static const uint8_t ends[] = {0xc2, 0xc3, 0xca, 0xcb, 0xcf, OPCODE_HALT};
    const uint8_t opcode = decoder->opcode;

    if (decoder->table == TABLE_ONE_BYTE) {
        if (opcode == 0xe8)
            return FLOW_CALL;
        if (opcode == 0xe9 || opcode == 0xeb)
            return FLOW_JUMP;
        if (opcode == 0xff && (extension(decoder) == 4 || extension(decoder) == 5))
            return FLOW_INDIRECT;
        if (opcode == 0xcc || opcode == 0xcd || opcode == 0xf1)
            return FLOW_KERNEL;
        if (memchr(ends, opcode, sizeof ends) != NULL)
            return FLOW_END;
    }
    if (decoder->table == TABLE_TWO_BYTES && (opcode == 0x05 || opcode == 0x34))
        return FLOW_KERNEL;
    if (decoder->table == TABLE_TWO_BYTES && (opcode == 0x0b || opcode == 0xb9 || opcode == 0xff))
        return FLOW_END; /* ud2, ud1, ud0 */
    return letter == 'j' || letter == 'J' ? FLOW_BRANCH : FLOW_NEXT;
}

static bool is_store(const struct decoder *decoder)
{
    static const uint8_t moves[] = {0x88, 0x89, 0xc6, 0xc7},
                         vector_moves[] = {0x11, 0x29, 0x7f, 0xd6};
    const uint8_t opcode = decoder->opcode;

    if (decoder->table != TABLE_ONE_BYTE)
        return memchr(vector_moves, opcode, sizeof vector_moves) != NULL;
    if (opcode >= 0x80 && opcode <= 0x83)
        return extension(decoder) != 7; /* cmp */
    if (opcode >= 0xfe)
        return extension(decoder) <= 1; /* inc and dec */
    return (opcode < 0x38 && (opcode & 6) == 0) || memchr(moves, opcode, sizeof moves) != NULL;
}

static enum query query_of(const struct decoder *decoder)
{
    if (decoder->table != TABLE_TWO_BYTES)
        return QUERY_NONE;
    if (decoder->opcode == 0xa2)
        return QUERY_CPUID;
    if (decoder->opcode == 0x31)
        return QUERY_RDTSC;
    if (decoder->opcode == 0x01 && (decoder->modrm == 0xd0 || decoder->modrm == 0xf9))
        return decoder->modrm == 0xd0 ? QUERY_XGETBV : QUERY_RDTSCP;
    if (decoder->opcode == 0xc7 && decoder->modrm >= 0xf0 && !decoder->repeats)
        return QUERY_RANDOM;
    if (decoder->opcode == 0xc7 && decoder->modrm >= 0xf8)
        return QUERY_RDPID;
    if (decoder->opcode == 0xae && decoder->modrm < 0xc0 && extension(decoder) == 4 &&
        !decoder->repeats)
        return QUERY_XSAVE;
    return QUERY_NONE;
}

bool instruction_decode(const uint8_t *code, size_t size, struct instruction *instruction)
{
    struct decoder decoder = {.table = TABLE_ONE_BYTE};

    size = size < INSTRUCTION_BYTES_MAX ? size : INSTRUCTION_BYTES_MAX;
    memcpy(decoder.bytes, code, size);
    prefixes_read(&decoder);
    *instruction = (struct instruction){.prefixes = decoder.at, .operand_bytes = 4};
    if ((decoder.rex & REX_W) != 0)
        instruction->operand_bytes = 8;
    else if (decoder.short_operand)
        instruction->operand_bytes = 2;
    const char letter = opcode_read(&decoder);
    if (strchr("mBZgG", letter) != NULL)
        modrm_read(&decoder, instruction);
    if (letter == 'j')
        instruction->distance = (decoder.bytes[decoder.at] ^ 0x80) - 0x80;
    else if (letter == 'J')
        memcpy(&instruction->distance, decoder.bytes + decoder.at, 4);
    instruction->length =
        (uint8_t)(decoder.at + immediate_bytes(&decoder, letter, instruction->operand_bytes));
    instruction->operand = (uint8_t)((decoder.modrm & 7u) | (decoder.rex & REX_B) << 3);
    instruction->flow = flow_of(&decoder, letter);
    instruction->query = query_of(&decoder);
    instruction->stores = decoder.off_stack && is_store(&decoder);
    const bool exchanges = decoder.table == TABLE_ONE_BYTE && (decoder.opcode & ~1u) == 0x86;
    instruction->is_atomic =
        decoder.in_memory && !decoder.in_segment && (decoder.locks || exchanges);
    instruction->compares = decoder.table == TABLE_TWO_BYTES && (decoder.opcode & ~1u) == 0xb0;
    instruction->source = exchanges || instruction->compares
                              ? (uint8_t)(extension(&decoder) | (decoder.rex & REX_R) << 1)
                              : NO_REGISTER;
    const bool xop =
        decoder.table == TABLE_ONE_BYTE && decoder.opcode == 0x8f && extension(&decoder) != 0;
    /* Intel and AMD disagree on the length of a jump with 16 bits. */
    const bool disputed = letter == 'J' && instruction->operand_bytes == 2;
    return letter != 'x' && !xop && !disputed && instruction->length <= size;
}
