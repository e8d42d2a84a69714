#include "sim/elf/elf.h"
#include "sim/base/texts.h"
#include "sim/programs/coverage/modules.h"

#include <fnmatch.h>

#define GO_RUNTIME "runtime/proc.go"

static const char utilities[] =
    " awk basename bash busybox cat chmod chown cp cut dash date dd dirname env expr find gawk "
    "getent"
    " gosu grep head hostname id ln ls mawk mkdir mktemp mv readlink rm sed seq sh sleep sort stat"
    " sync tail tee timeout touch tr uname wc xargs ";

static const char system_libraries[] =
    " ld libacl libasan libattr libc libc++ libc++abi libdl libgcc_s liblsan libm libpthread"
    " libresolv librt libselinux libstdc++ libtinfo libtsan libubsan libutil ";

static const char go_packages[] =
    " archive bufio bytes cmp compress container context crypto database debug embed encoding"
    " errors expvar flag fmt go hash html image index internal io iter log maps math mime net os"
    " path plugin reflect regexp runtime simd slices sort strconv strings sync syscall testing text"
    " time unicode unique uuid vendor weak ";

/* These are of C++ and Rust, with the crates that print Rust's backtraces. */
static const char namespaces[] =
    " std core alloc __gnu_cxx __rustc addr2line adler2 gimli miniz_oxide rustc_demangle ";

/* The crates that Rust's standard library uses are in /rust/deps or, as in Rust 1.100, here. */
static const char rust_crates[] =
    "/cargo/registry/+([0-9a-f])/@(addr2line|adler2|cfg-if|getopts|gimli|hashbrown|libc|memchr|"
    "miniz_oxide|object|rustc-demangle)-[0-9]*";

/* Says whether a list has the start of a text, up to one of the characters of `ends`. */
static bool is_listed(const char *list, const char *text, const char *ends)
{
    const size_t size = strcspn(text, ends);
    char word[32];

    if (size + 3 > sizeof word)
        return false;
    (void)snprintf(word, sizeof word, " %.*s ", (int)size, text);
    return strstr(list, word) != NULL;
}

static bool matches(const char *pattern, const char *text)
{
    return fnmatch(pattern, text, FNM_EXTMATCH) == 0;
}

const char *scope_interpreter(const char *path)
{
    if (matches("*/python*([0-9.])", path) || matches("*/libpython[0-9]*", path))
        return "Python is not covered";
    if (matches("*/libjvm.so", path))
        return "Java is not covered";
    /* V8 also copies its own code. */
    if (matches("/usr*/bin/node", path) || matches("*/libnode.so*", path))
        return "JavaScript is not covered";
    return NULL;
}

bool scope_has_module(const char *path)
{
    const char *const name = last_name(path);

    if (matches("?(/usr)/bin/*", path) && is_listed(utilities, name, ""))
        return false;
    if (strstr(name, ".so") != NULL && is_listed(system_libraries, name, ".-"))
        return false;
    return !matches("*/@(lib-dynload|jvm|openjdk*)/*", path) && strcmp(name, "java") != 0;
}

bool scope_has_source(const char *path, const char *go_runtime)
{
    if (begins_with(path, "/usr/include/") || begins_with(path, "/usr/lib/gcc/") ||
        begins_with(path, "/rustc/") || begins_with(path, "/rust/deps/") ||
        matches(rust_crates, path) || strstr(path, "/rustlib/src/") != NULL ||
        strchr(path, '<') != NULL || strstr(path, "_cgo_") != NULL)
        return false;
    if (go_runtime == NULL || strlen(go_runtime) < strlen(GO_RUNTIME))
        return true;
    const size_t root = strlen(go_runtime) - strlen(GO_RUNTIME); /* 0 with -trimpath */
    return strncmp(path, go_runtime, root) != 0 || !is_listed(go_packages, path + root, "/");
}

/* Unwinders read the code of __restore_rt, and V8 copies its builtins. */
bool scope_has_symbol(const char *symbol, bool has_source)
{
    char name[32];

    if (strstr(symbol, ".cold") != NULL && matches("+([!./]).?(*.)cold*([.0-9])", symbol))
        return false;
    if (is_listed(" _start __restore_rt ", symbol, "") || begins_with(symbol, "Builtins_") ||
        begins_with(symbol, "go:"))
        return false;
    if (has_source)
        return true;
    elf_symbol_readable(symbol, name, sizeof name);
    return strchr(name, ':') == NULL || !is_listed(namespaces, name + (name[0] == '<'), ":");
}
