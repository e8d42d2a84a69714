/* gdb compiles the condition of a breakpoint for a stack machine. If gdb had to evaluate it, each
 * hit on the way back would cost several repetitions from a checkpoint. */
#include "sim/programs/gdb/packets.h"

#define CODE_BYTES 512u
#define DEPTH_MAX  64u
#define STEPS_MAX  1024u

/* clang-format off */
enum operation {
    OP_ADD = 0x02, OP_SUB, OP_MUL, OP_DIV_SIGNED, OP_DIV, OP_REM_SIGNED, OP_REM, OP_LSH,
    OP_RSH_SIGNED, OP_RSH,
    OP_LOG_NOT = 0x0e, OP_AND, OP_OR, OP_XOR, OP_NOT, OP_EQUAL, OP_LESS_SIGNED, OP_LESS, OP_EXT,
    OP_REF8, OP_REF16, OP_REF32, OP_REF64,
    OP_IF_GOTO = 0x20, OP_GOTO, OP_CONST8, OP_CONST16, OP_CONST32, OP_CONST64, OP_REG, OP_END,
    OP_DUP, OP_POP, OP_ZERO_EXT, OP_SWAP,
};
/* clang-format on */

struct machine {
    const struct condition_subject *subject;
    uint8_t code[CODE_BYTES];
    size_t size, at, depth;
    uint64_t stack[DEPTH_MAX];
    bool failed;
};

static uint64_t fail(struct machine *machine)
{
    machine->failed = true;
    return 0;
}

static uint64_t fetch(struct machine *machine, size_t size)
{
    uint64_t value = 0;

    for (size_t i = 0; i < size; i++)
        value =
            machine->at < machine->size ? value << 8 | machine->code[machine->at++] : fail(machine);
    return value;
}

static uint64_t pop(struct machine *machine)
{
    return machine->depth > 0 ? machine->stack[--machine->depth] : fail(machine);
}

static void push(struct machine *machine, uint64_t value)
{
    if (machine->depth < DEPTH_MAX)
        machine->stack[machine->depth++] = value;
    else
        (void)fail(machine);
}

static uint64_t binary(struct machine *machine, uint8_t operation, uint64_t a, uint64_t b)
{
    if ((operation >= OP_DIV_SIGNED && operation <= OP_REM && (b == 0 || b == UINT64_MAX)) ||
        (operation >= OP_LSH && operation <= OP_RSH && b >= 64))
        return fail(machine);
    switch (operation) {
    case OP_ADD:
        return a + b;
    case OP_SUB:
        return a - b;
    case OP_MUL:
        return a * b;
    case OP_DIV_SIGNED:
        return (uint64_t)((int64_t)a / (int64_t)b);
    case OP_DIV:
        return a / b;
    case OP_REM_SIGNED:
        return (uint64_t)((int64_t)a % (int64_t)b);
    case OP_REM:
        return a % b;
    case OP_LSH:
        return a << b;
    case OP_RSH_SIGNED:
        return (uint64_t)((int64_t)a >> b);
    case OP_RSH:
        return a >> b;
    case OP_AND:
        return a & b;
    case OP_OR:
        return a | b;
    case OP_XOR:
        return a ^ b;
    case OP_EQUAL:
        return a == b;
    case OP_LESS_SIGNED:
        return (int64_t)a < (int64_t)b;
    case OP_LESS:
        return a < b;
    case OP_SWAP:
        push(machine, b);
        return a;
    case OP_POP:
        return a;
    default:
        return fail(machine);
    }
}

static uint64_t extend(struct machine *machine, uint64_t value, bool is_signed)
{
    const uint64_t bits = fetch(machine, 1);

    if (bits == 0 || bits > 64)
        return fail(machine);
    value <<= 64 - bits;
    return is_signed ? (uint64_t)((int64_t)value >> (64 - bits)) : value >> (64 - bits);
}

/* Returns what replaces the top of the stack. */
static uint64_t apply(struct machine *machine, uint8_t operation, uint64_t top)
{
    uint64_t value = 0;

    switch (operation) {
    case OP_LOG_NOT:
        return top == 0;
    case OP_NOT:
        return ~top;
    case OP_EXT:
    case OP_ZERO_EXT:
        return extend(machine, top, operation == OP_EXT);
    case OP_REF8:
    case OP_REF16:
    case OP_REF32:
    case OP_REF64:
        return machine->subject->read(top, &value, 1u << (operation - OP_REF8)) ? value
                                                                                : fail(machine);
    case OP_DUP:
        push(machine, top);
        return top;
    default:
        return binary(machine, operation, pop(machine), top);
    }
}

static bool may_hold(struct machine *machine)
{
    for (uint32_t step = 0; step < STEPS_MAX && !machine->failed; step++) {
        const uint8_t operation = (uint8_t)fetch(machine, 1);
        if (operation == OP_END)
            return pop(machine) != 0 || machine->failed;
        if (operation == OP_GOTO || operation == OP_IF_GOTO) {
            const size_t target = fetch(machine, 2);
            if (operation == OP_GOTO || pop(machine) != 0)
                machine->at = target;
        } else if (operation >= OP_CONST8 && operation <= OP_CONST64) {
            push(machine, fetch(machine, 1u << (operation - OP_CONST8)));
        } else if (operation == OP_REG) {
            const uint64_t number = fetch(machine, 2);
            push(machine,
                 number < GENERAL_REGISTERS ? machine->subject->registers[number] : fail(machine));
        } else {
            push(machine, apply(machine, operation, pop(machine)));
        }
    }
    return true;
}

bool conditions_may_hold(const char *text, const struct condition_subject *subject)
{
    do {
        struct machine machine = {.subject = subject};
        uint64_t size;
        (void)field_word(&text, ";");
        if (!field_word(&text, "X") || !field_numbers(&text, &size, 1) || !field_word(&text, ","))
            return true;
        machine.size = field_bytes(&text, machine.code, sizeof machine.code);
        if (machine.size != size || may_hold(&machine))
            return true;
    } while (*text != '\0');
    return false;
}
