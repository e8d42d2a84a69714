#include "sim/base/crash_site.h"

#include "sim/base/texts.h"
#include "sim/elf/elf.h"
#include "sim/elf/rust_names.h"

#include <fcntl.h>
#include <inttypes.h>
#include <link.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define NAME_BYTES   512u
#define SHOWN_BYTES  56u /* of a name */
#define NAMED_MAX    3u  /* functions in one site */
#define ANONYMOUS    "(anonymous namespace)::"
#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_:"
#define COUNT(array) (sizeof(array) / sizeof(array)[0])

/* NULL unless the C++ runtime is linked. */
__attribute__((weak)) char *__cxa_demangle(const char *name, char *out, size_t *size, int *status);

struct location {
    uintptr_t address; /* in the process; after the search, in the file */
    const char *path;  /* NULL: no file is loaded there */
    char function[NAME_BYTES];
    uintptr_t offset; /* from the start of the function, or of the file */
    bool last;        /* it is the last byte of the function: a call that does not return */
};

static bool is_runtime_file(const char *path)
{
    static const char *const prefixes[] = {
        "libc.",   "libc-",   "libm.",   "libm-",      "libpthread", "libstdc++",
        "libc++",  "libgcc",  "ld-",     "linux-vdso", "libasan",    "libubsan",
        "libtsan", "liblsan", "libstd-", "libclang",   "vgpreload_",
    };

    return begins_with_any(last_name(path), prefixes, COUNT(prefixes));
}

/* Runtimes may also be linked into the program. */
static bool is_runtime_function(const char *name)
{
    static const char *const prefixes[] = {"__", "_ZN6__asan", "_ZN7__ubsan", "_ZN11__sanitizer",
                                           "_ZN10__cxxabi"};

    return begins_with_any(name, prefixes, COUNT(prefixes));
}

/* A panic or an exception passes through the standard library, parts of which are compiled into the
 * program. The simulator's own functions lie between a wrapper of free and the heap. */
static bool is_library_name(const char *name)
{
    static const char *const prefixes[] = {
        "std::",          "core::",    "alloc::",    "panic_abort::",
        "panic_unwind::", "__rustc::", "rust_panic", "rust_begin_unwind",
        "rust_oom",       "_Unwind_",  "octo_heap_", "__gnu_cxx::",
    };

    return begins_with_any(name, prefixes, COUNT(prefixes));
}

static bool is_heap_wrapper(const char *name)
{
    static const char *const words[] = {"free", "realloc", "dealloc", "operator"};

    for (size_t i = 0; i < COUNT(words); i++) {
        if (strcasestr(name, words[i]) != NULL)
            return true;
    }
    return false;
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

/* dladdr would know exported functions only, and callbacks are usually static. */
static void function_find(struct location *location)
{
    const int descriptor = open(location->path, O_RDONLY | O_CLOEXEC);
    struct stat status;
    struct code_function function;
    size_t offset;

    if (descriptor < 0)
        return;
    const size_t size = fstat(descriptor, &status) == 0 ? (size_t)status.st_size : 0;
    void *const file = mmap(NULL, size, PROT_READ, MAP_PRIVATE, descriptor, 0);
    (void)close(descriptor);
    if (file == MAP_FAILED)
        return;
    if (elf_symbol_at(file, size, location->address, &function, &offset)) {
        (void)snprintf(location->function, sizeof location->function, "%s", function.name);
        location->offset = offset - function.from;
        location->last = offset + 1 == function.to;
    }
    (void)munmap(file, size);
}

char *sim_demangled(const char *name)
{
    int status;

    return __cxa_demangle != NULL ? __cxa_demangle(name, NULL, NULL, &status) : NULL;
}

/* Writes the name of a function, without C++ parameters. The name of a template begins with its
 * return type. */
static void name_write(const char *symbol, char name[NAME_BYTES])
{
    if (sim_rust_name(symbol, name, NAME_BYTES))
        return;
    char *const plain = symbol[0] == '_' ? sim_demangled(symbol) : NULL;
    const char *from = plain != NULL ? plain : symbol;
    if (strncmp(from, "void ", strlen("void ")) == 0)
        from += strlen("void ");
    if (strncmp(from, ANONYMOUS, strlen(ANONYMOUS)) == 0)
        from += strlen(ANONYMOUS);
    (void)snprintf(name, NAME_BYTES, "%.*s", (int)strspn(from, NAME_LETTERS), from);
    free(plain);
}

/* Appends the function and the offset. A long path is shortened to its end, which is the most
 * informative part. The suffix of a part that the compiler has split off, such as ".cold", is
 * kept. */
static void location_add(const struct location *location, const char *name,
                         char site[SIM_SITE_BYTES])
{
    const char *suffix = location->function + strcspn(location->function, ".");
    const size_t used = strlen(site), size = strlen(name);

    if (strncmp(suffix, "..", 2) == 0 || strncmp(suffix, ".llvm.", 6) == 0)
        suffix = ""; /* These belong to Rust's mangling. */
    if (size > SHOWN_BYTES)
        name += size - SHOWN_BYTES;
    (void)snprintf(site + used, SIM_SITE_BYTES - 1 - used, "%s%.*s%.*s+0x%" PRIxPTR,
                   used > 0 ? " from " : " at <", (int)SHOWN_BYTES, name,
                   (int)strspn(suffix, NAME_LETTERS "."), suffix, location->offset);
}

/* A function that ends with a call that does not return may be a helper for many different errors,
 * so its caller is named too, unless that is the guard (sim/machine/guard.c). A compiler moves
 * every panic to the end of its function, so a panic does not indicate such a helper. */
void sim_site(void *const *frames, size_t count, enum sim_site_kind kind, char site[SIM_SITE_BYTES])
{
    char name[NAME_BYTES];
    unsigned named = 0;
    bool panics = false;

    site[0] = '\0';
    for (size_t i = 0; i < count && named < NAMED_MAX; i++) {
        struct location location = {.address = (uintptr_t)frames[i]};
        (void)dl_iterate_phdr(file_find, &location);
        if (location.path == NULL || is_runtime_file(location.path))
            continue;
        function_find(&location);
        name_write(location.function, name);
        const bool library = is_library_name(name);
        panics |= library;
        if (library || is_runtime_function(location.function))
            continue;
        if (named++ == 0 || strncmp(location.function, "guarded_", strlen("guarded_")) != 0)
            location_add(&location, name, site);
        if (kind == SIM_SITE_HEAP ? !is_heap_wrapper(name) : named > 1 || !location.last || panics)
            break;
    }
    if (named > 0)
        memcpy(site + strlen(site), ">", sizeof ">");
}
