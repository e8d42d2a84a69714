/* This finds where a function keeps its return address, from the call frame information of an ELF
 * file (DWARF 4, section 6.4; the Linux Standard Base for .eh_frame). It follows only rsp and rbp,
 * which is enough for compiled code. */
#include "sim/elf/file.h"

#define REGISTER_RBP    6u
#define REGISTER_RSP    7u
#define REGISTER_RETURN 16u
#define USUAL_HEADER    0x3b031b01u /* version 1, and a sorted table of 32-bit distances */
#define STATES_MAX      8u

/* Beyond its end, a reader gives zeros. */
struct reader {
    const uint8_t *bytes;
    uint64_t at, end;
};

static uint64_t fixed(struct reader *reader, uint32_t bytes)
{
    uint64_t value = 0;

    if (reader->at < reader->end && bytes <= reader->end - reader->at)
        memcpy(&value, reader->bytes + reader->at, bytes);
    reader->at += bytes;
    return value;
}

static uint64_t distance(struct reader *reader)
{
    return (uint64_t)(int64_t)(int32_t)fixed(reader, 4);
}

/* A negative number is returned modulo 2^64. */
static uint64_t leb128(struct reader *reader, bool is_signed)
{
    uint64_t value = 0, byte = 0x80;
    uint32_t shift = 0;

    for (; (byte & 0x80) != 0 && shift < 63; shift += 7) {
        byte = fixed(reader, 1);
        value |= (byte & 0x7f) << shift;
    }
    return is_signed && (byte & 0x40) != 0 ? value | UINT64_MAX << shift : value;
}

static void block_skip(struct reader *reader)
{
    const uint32_t size = (uint32_t)leb128(reader, false);

    reader->at += size;
}

/* Returns a reader of the record at an offset, after its length. */
static struct reader record_at(struct reader file, uint64_t offset)
{
    file.at = offset;
    const uint64_t length = fixed(&file, 4);
    if (file.at < file.end && length < file.end - file.at)
        file.end = file.at + length;
    return file;
}

/* ---- The instructions ------------------------------------------------------------------------ */

struct machine {
    struct frame_rule rule, saved[STATES_MAX];
    uint32_t depth;
    uint64_t data_factor;
    uint64_t place, wanted; /* from the start of the function */
};

static void saved_at(struct machine *machine, struct reader *reader, uint64_t number,
                     bool is_signed)
{
    const uint64_t offset = leb128(reader, is_signed) * machine->data_factor;

    if (number == REGISTER_RBP)
        machine->rule.rbp_offset = offset;
}

static bool base_set(struct machine *machine, uint64_t number)
{
    machine->rule.from_rbp = number == REGISTER_RBP;
    return number == REGISTER_RBP || number == REGISTER_RSP;
}

/* False: the rule needs more than this file knows. */
static bool instruction_run(struct machine *machine, struct reader *reader, uint64_t code)
{
    switch (code) {
    case 0x00: /* nop */
        return true;
    case 0x02: /* advance_loc1, 2 and 4 */
    case 0x03:
    case 0x04:
        machine->place += fixed(reader, 1u << (code - 2));
        return true;
    case 0x05: /* offset_extended, and its signed form */
    case 0x11:
        saved_at(machine, reader, leb128(reader, false), code == 0x11);
        return true;
    case 0x07: /* undefined */
        machine->rule.is_last |= leb128(reader, false) == REGISTER_RETURN;
        return true;
    case 0x0a: /* remember_state */
        machine->saved[machine->depth++ % STATES_MAX] = machine->rule;
        return true;
    case 0x0b: /* restore_state */
        machine->rule = machine->saved[--machine->depth % STATES_MAX];
        return true;
    case 0x0c: /* def_cfa */
        return base_set(machine, leb128(reader, false)) && instruction_run(machine, reader, 0x0e);
    case 0x0d: /* def_cfa_register */
        return base_set(machine, leb128(reader, false));
    case 0x0e: /* def_cfa_offset */
        machine->rule.offset = leb128(reader, false);
        return true;
    case 0x2e: /* GNU_args_size */
        (void)leb128(reader, false);
        return true;
    default:
        return false;
    }
}

static bool instructions_run(struct machine *machine, struct reader *reader)
{
    while (reader->at < reader->end && machine->place <= machine->wanted) {
        const uint64_t code = fixed(reader, 1), operand = code & 0x3f;
        if (code >> 6 == 1) /* advance_loc */
            machine->place += operand;
        else if (code >> 6 == 2) /* offset */
            saved_at(machine, reader, operand, false);
        else if (code >> 6 == 3 && operand == REGISTER_RBP) /* restore */
            machine->rule.rbp_offset = 0;
        else if (code >> 6 == 0 && !instruction_run(machine, reader, code))
            return false;
    }
    return true;
}

static bool description_run(struct reader file, uint64_t at, uint64_t wanted,
                            struct frame_rule *rule)
{
    struct reader own = record_at(file, at);
    struct reader common = record_at(file, at + 4 - fixed(&own, 4));
    struct machine machine = {.wanted = wanted};

    common.at += 5; /* its ID and version */
    if (fixed(&common, 1) != 'z')
        return false;
    while (fixed(&common, 1) != 0) {
    }
    const uint64_t code_factor = leb128(&common, false);
    machine.data_factor = leb128(&common, true);
    (void)leb128(&common, false); /* the register of the return address */
    block_skip(&common);
    own.at += 4; /* the start of the function */
    const uint64_t size = fixed(&own, 4);
    block_skip(&own);
    const bool known = code_factor == 1 && wanted < size && instructions_run(&machine, &common) &&
                       instructions_run(&machine, &own);
    *rule = machine.rule;
    return known;
}

/* ---- The table ------------------------------------------------------------------------------- */

/* Finds the header of the table, and the address of an offset of the file. */
static bool segments_read(struct reader file, uint64_t offset, Elf64_Phdr *table, uint64_t *address)
{
    struct elf elf = {.bytes = file.bytes, .size = file.end};

    if (!elf_open(&elf))
        return false;
    for (uint32_t i = 0; i < elf.header.e_phnum; i++) {
        const Elf64_Phdr segment = elf_segment_at(&elf, i);
        if (segment.p_type == PT_GNU_EH_FRAME)
            *table = segment;
        else if (segment.p_type == PT_LOAD && offset - segment.p_offset < segment.p_filesz)
            *address = segment.p_vaddr + (offset - segment.p_offset);
    }
    return table->p_type == PT_GNU_EH_FRAME;
}

bool elf_frame_rule_find(const uint8_t *bytes, size_t size, size_t offset, struct frame_rule *rule)
{
    struct reader file = {bytes, 0, size};
    Elf64_Phdr table = {.p_type = PT_NULL};
    uint64_t address = 0, low = 0;

    if (!segments_read(file, offset, &table, &address))
        return false;
    file.at = table.p_offset;
    if (fixed(&file, 4) != USUAL_HEADER)
        return false;
    file.at += 4;
    const uint64_t count = fixed(&file, 4), entries = file.at;
    for (uint64_t high = count; high - low > 1;) {
        const uint64_t middle = (low + high) / 2;
        file.at = entries + 8 * middle;
        *(table.p_vaddr + distance(&file) <= address ? &low : &high) = middle;
    }
    file.at = entries + 8 * low;
    const uint64_t start = table.p_vaddr + distance(&file);
    const uint64_t description = table.p_offset + distance(&file);
    return count > 0 && description_run(file, description, address - start, rule);
}
