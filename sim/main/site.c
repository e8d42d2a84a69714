#include "sim/main/site.h"

#include <fcntl.h>
#include <inttypes.h>
#include <link.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define NAME_BYTES   256u
#define SHOWN_BYTES  32 /* of a name */
#define ANONYMOUS    "(anonymous namespace)::"
#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_:"
#define COUNT(array) (sizeof(array) / sizeof(array)[0])

/* NULL unless the C++ runtime is linked. NOLINTNEXTLINE(bugprone-reserved-identifier) */
__attribute__((weak)) char *__cxa_demangle(const char *name, char *out, size_t *size, int *status);

struct location {
    uintptr_t address; /* in the process; after the search, in the file */
    const char *path;  /* NULL: no file is loaded there */
    char function[NAME_BYTES];
    uintptr_t offset; /* from the start of the function, or of the file */
    bool last;        /* it is the last byte of the function: a call that does not return */
};

static bool starts_with_any(const char *text, const char *const *prefixes, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (strncmp(text, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    }
    return false;
}

static bool is_runtime_file(const char *path)
{
    static const char *const prefixes[] = {
        "libc.",   "libc-",   "libm.",    "libm-",      "libpthread", "libstdc++",
        "libc++",  "libgcc",  "ld-",      "linux-vdso", "libasan",    "libubsan",
        "libtsan", "liblsan", "libclang", "vgpreload_",
    };
    const char *const slash = strrchr(path, '/');

    return starts_with_any(slash != NULL ? slash + 1 : path, prefixes, COUNT(prefixes));
}

/* Runtimes may also be linked into the program. */
static bool is_runtime_function(const char *name)
{
    static const char *const prefixes[] = {"__", "_ZN6__asan", "_ZN7__ubsan", "_ZN11__sanitizer",
                                           "_ZN10__cxxabi"};

    return starts_with_any(name, prefixes, COUNT(prefixes));
}

static int file_find(struct dl_phdr_info *info, size_t size, void *context)
{
    struct location *const location = context;
    const uintptr_t address = location->address - info->dlpi_addr;

    (void)size;
    for (size_t i = 0; i < info->dlpi_phnum; i++) {
        const ElfW(Phdr) *const segment = &info->dlpi_phdr[i];
        if (segment->p_type != PT_LOAD || address - segment->p_vaddr >= segment->p_memsz)
            continue;
        location->address = location->offset = address;
        location->path = info->dlpi_name[0] != '\0' ? info->dlpi_name : "/proc/self/exe";
        return 1;
    }
    return 0;
}

static bool within(size_t size, uint64_t offset, uint64_t bytes)
{
    return offset <= size && bytes <= size - offset;
}

/* Searches one symbol table. */
static bool table_search(const char *file, size_t size, const ElfW(Shdr) * table,
                         const ElfW(Shdr) * names, struct location *location)
{
    if (!within(size, table->sh_offset, table->sh_size) ||
        !within(size, names->sh_offset, names->sh_size))
        return false;
    for (size_t i = 0; i < table->sh_size / sizeof(ElfW(Sym)); i++) {
        ElfW(Sym) symbol;
        memcpy(&symbol, file + table->sh_offset + i * sizeof symbol, sizeof symbol);
        if (ELF64_ST_TYPE(symbol.st_info) != STT_FUNC || symbol.st_name >= names->sh_size ||
            location->address - symbol.st_value >= symbol.st_size)
            continue;
        const size_t most = names->sh_size - symbol.st_name;
        const char *const name = file + names->sh_offset + symbol.st_name;
        memcpy(location->function, name, strnlen(name, most < NAME_BYTES ? most : NAME_BYTES - 1));
        location->offset = location->address - symbol.st_value;
        location->last = location->offset + 1 == symbol.st_size;
        return true;
    }
    return false;
}

static void symbols_search(const char *file, size_t size, struct location *location)
{
    ElfW(Ehdr) header;
    ElfW(Shdr) table, names;

    if (size < sizeof header)
        return;
    memcpy(&header, file, sizeof header);
    if (!within(size, header.e_shoff, header.e_shnum * sizeof table))
        return;
    for (size_t i = 0; i < header.e_shnum; i++) {
        memcpy(&table, file + header.e_shoff + i * sizeof table, sizeof table);
        if ((table.sh_type != SHT_SYMTAB && table.sh_type != SHT_DYNSYM) ||
            table.sh_link >= header.e_shnum)
            continue;
        memcpy(&names, file + header.e_shoff + table.sh_link * sizeof names, sizeof names);
        if (table_search(file, size, &table, &names, location))
            return;
    }
}

/* dladdr would know exported functions only, and callbacks are usually static. */
static void function_find(struct location *location)
{
    const int descriptor = open(location->path, O_RDONLY | O_CLOEXEC);
    struct stat status;

    if (descriptor < 0)
        return;
    const size_t size = fstat(descriptor, &status) == 0 ? (size_t)status.st_size : 0;
    void *const file = mmap(NULL, size, PROT_READ, MAP_PRIVATE, descriptor, 0);
    (void)close(descriptor);
    if (file == MAP_FAILED)
        return;
    symbols_search(file, size, location);
    (void)munmap(file, size);
}

char *sim_demangled(const char *name)
{
    int status;

    return __cxa_demangle != NULL ? __cxa_demangle(name, NULL, NULL, &status) : NULL;
}

/* Appends the function, without a C++ parameter list, and the offset. The suffix of a part that the
 * compiler has split off, such as ".cold", stays. */
static void location_add(const struct location *location, char site[SIM_SITE_BYTES])
{
    const char *const suffix = location->function + strcspn(location->function, ".");
    char *const plain = location->function[0] == '_' ? sim_demangled(location->function) : NULL;
    const char *name = plain != NULL ? plain : location->function;
    const size_t used = strlen(site);

    if (strncmp(name, ANONYMOUS, strlen(ANONYMOUS)) == 0)
        name += strlen(ANONYMOUS);
    const size_t size = strspn(name, NAME_LETTERS);
    (void)snprintf(site + used, SIM_SITE_BYTES - used, "%s%.*s%.*s+0x%" PRIxPTR,
                   used > 0 ? " from " : "", size < SHOWN_BYTES ? (int)size : SHOWN_BYTES, name,
                   (int)strspn(suffix, NAME_LETTERS "."), suffix, location->offset);
    free(plain);
}

/* A function that ends with a call that does not return may be a helper for many different errors,
 * so its caller is named too, unless that is the guard (sim/machine/guard.c). */
bool sim_site(void *const *frames, size_t count, char site[SIM_SITE_BYTES])
{
    site[0] = '\0';
    for (size_t i = 0; i < count; i++) {
        struct location location = {.address = (uintptr_t)frames[i]};
        (void)dl_iterate_phdr(file_find, &location);
        if (location.path == NULL || is_runtime_file(location.path))
            continue;
        function_find(&location);
        if (is_runtime_function(location.function))
            continue;
        const bool first = site[0] == '\0';
        if (first || strncmp(location.function, "guarded_", strlen("guarded_")) != 0)
            location_add(&location, site);
        if (!first || !location.last)
            break;
    }
    return site[0] != '\0';
}
