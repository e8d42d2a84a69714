/* The reader of 64-bit ELF files: their segments, functions, names and call frames. It makes no
 * system call, and accepts any bytes. Private to sim/. */
#ifndef OCTO_SIM_ELF_ELF_H
#define OCTO_SIM_ELF_ELF_H

#include "sim/base/arrays.h"

#include <elf.h>

/* ---- file.c ---- */

/* elf_program_table returns the size in bytes of the program headers, which begin at e_phoff. It
 * returns 0 if Linux on x86-64 would not execute a file with this header. */
size_t elf_program_table(const Elf64_Ehdr *header);
/* elf_loaded_bytes returns where the last segment ends in the file, or 0 if it is no ELF file. */
size_t elf_loaded_bytes(const uint8_t *file, size_t size);

/* ---- functions.c ---- */

#define NAME_BYTES_MAX 4096u

/* This is a range of offsets that lies in the file. */
struct code_function {
    size_t from, to;
    const char *name;   /* in the file, and terminated there; NULL: it has none */
    const char *source; /* likewise; only elf_go_sources gives this and the line */
    uint32_t line;
};
typedef void range_visitor(void *context, const struct code_function *range);

/* elf_code visits the executable sections or, if the file has no sections, segments. It returns
 * false if the file is not an ELF file for x86-64. */
bool elf_code(const uint8_t *file, size_t size, range_visitor *visit, void *context);
/* elf_functions visits the functions that the unwind table, the symbols or Go's table name. It may
 * visit one twice. */
void elf_functions(const uint8_t *file, size_t size, range_visitor *visit, void *context);
/* elf_go_sources visits those of Go's table, which even a stripped program has. */
void elf_go_sources(const uint8_t *file, size_t size, range_visitor *visit, void *context);
/* elf_symbol_at finds the first symbol of a function that contains an address, as the file was
 * linked, and gives the offset of that address. It works for any processor. False: there is none.
 */
bool elf_symbol_at(const uint8_t *file, size_t size, uint64_t address,
                   struct code_function *function, size_t *offset);
/* elf_export_find gives the distance in memory from the start of the file to a function or variable
 * that it exports. False: it has none of that name. */
bool elf_export_find(const uint8_t *file, size_t size, const char *name, uint64_t *distance);

/* ---- symbols.c ---- */

struct functions {
    struct code_function *items; /* They are sorted, and do not overlap. The caller frees them. */
    size_t count;
};

struct functions elf_functions_list(const uint8_t *file, size_t size);

struct symbol {
    size_t from, to, name; /* offsets in the file */
};

struct symbols {
    struct symbol *items; /* The caller frees them. */
    size_t count;
};

struct symbols elf_symbols_list(const uint8_t *file, size_t size);
/* elf_symbols_at returns the part of a list that names an offset: one symbol, or none. */
struct symbols elf_symbols_at(const struct symbols *symbols, size_t offset);
/* elf_symbol_readable demangles a symbol of C++ or Rust, and copies any other. */
void elf_symbol_readable(const char *symbol, char *name, size_t capacity);
/* elf_function_name writes the readable name of the function that has an offset. False: it has
 * none. */
bool elf_function_name(const uint8_t *file, const struct symbols *symbols, size_t offset,
                       char *name, size_t capacity);

/* ---- unwind.c ---- */

/* The top of a frame is just above its return address. Offsets may be negative, modulo 2^64. */
struct frame_rule {
    bool from_rbp; /* The top is `offset` above rbp, or else above rsp. */
    uint64_t offset;
    uint64_t rbp_offset; /* of the caller's rbp, from the top; 0: it is still in the register */
    bool is_last;
};

/* elf_frame_rule_find returns false if the file has no rule that it understands for this offset. */
bool elf_frame_rule_find(const uint8_t *bytes, size_t size, size_t offset, struct frame_rule *rule);

#endif
