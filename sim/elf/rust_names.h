/* Demangles Rust symbols, in both mangling schemes. Private to sim/. */
#ifndef OCTO_SIM_ELF_RUST_NAMES_H
#define OCTO_SIM_ELF_RUST_NAMES_H

#include <stddef.h>

/* sim_rust_name writes the path of a function, such as "store::Log::append", without hashes and
 * generic arguments. It returns false if the symbol is not a Rust symbol. */
bool sim_rust_name(const char *symbol, char *name, size_t capacity);

/* sim_rust_name_covers says whether a plan's name of a function stands for `name`. It may leave out
 * the type of a method, as in "store::append". */
bool sim_rust_name_covers(const char *given, const char *name);

#endif
