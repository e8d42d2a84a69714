/* A decoder of the length and the control flow of x86-64 instructions. Private to
 * sim/programs/tracer/. */
#ifndef OCTO_SIM_PROGRAMS_TRACER_DECODE_H
#define OCTO_SIM_PROGRAMS_TRACER_DECODE_H

#include <stddef.h>
#include <stdint.h>

#define INSTRUCTION_BYTES_MAX 15u
#define OPCODE_ESCAPE         0x0fu /* the first byte of an opcode of two or three bytes */
#define OPCODE_HALT           0xf4u
#define OPCODE_BREAKPOINT     0xccu
#define PAUSE_FIRST           0xf3u /* the two bytes of `pause` */
#define PAUSE_PATCH           0x6eu /* replaces the first. It is `outsb`, which faults as `hlt` does. */
#define PAUSE_SECOND          0x90u

enum flow {
    FLOW_NEXT = 0,
    FLOW_BRANCH,   /* to `distance`, or to the next instruction */
    FLOW_CALL,     /* of `distance` */
    FLOW_JUMP,     /* to `distance` */
    FLOW_INDIRECT, /* a jump to a computed address */
    FLOW_KERNEL,   /* a system call or a breakpoint */
    FLOW_END,      /* a return, or an instruction that always faults */
};

/* These instructions tell a program something about the host. Each begins with OPCODE_ESCAPE. */
enum query {
    QUERY_NONE = 0,
    QUERY_CPUID,
    QUERY_XGETBV,
    QUERY_RANDOM, /* rdrand and rdseed */
    QUERY_RDPID,
    QUERY_RDTSC,
    QUERY_RDTSCP,
    QUERY_XSAVE,
};

#define NO_REGISTER 16u

/* Its address is base + (index << shift) + offset, with the values of those registers. */
struct memory_operand {
    uint8_t base, index, shift;
    int32_t offset;
};

struct instruction {
    uint8_t length;
    uint8_t prefixes; /* the bytes before its opcode */
    uint8_t operand;  /* the number of the register that QUERY_RANDOM or QUERY_RDPID sets */
    uint8_t operand_bytes;
    enum flow flow;
    enum query query;
    bool stores;      /* It is a common one that writes to memory, and not by way of rsp or rbp. */
    bool refers;      /* It has an operand in memory at `distance`. */
    int32_t distance; /* from the next instruction */
    bool is_atomic, compares;     /* It locks `memory`, and not in a segment; it is `cmpxchg`. */
    uint8_t source;               /* the register that an exchange stores, or NO_REGISTER */
    struct memory_operand memory; /* If it `refers`, the base is the next instruction. */
};

/* instruction_decode reads at most `size` bytes. It returns false if they do not begin with a whole
 * instruction that it knows; it lacks XOP and APX. */
bool instruction_decode(const uint8_t *code, size_t size, struct instruction *instruction);

#endif
