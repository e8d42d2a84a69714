#include "sim/foreign/imports.h"

#include <dlfcn.h>
#include <link.h>
#include <pthread.h>
#include <stdint.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>

struct table {
    const struct import *imports;
    size_t count;
};

struct object {
    const struct dl_phdr_info *info;
    const Elf64_Sym *symbols;
    const char *names;
};

static_assert(sizeof(void *) == 8, "only 64-bit relocations are read");

/* A program with a fixed address stands in for each imported function whose address it takes. That
 * stub jumps through the table that is about to be rewritten, so it cannot be the original. */
static void *definition_of(const char *name)
{
    void *const found = dlsym(RTLD_DEFAULT, name);
    const Elf64_Sym *symbol = nullptr;
    Dl_info info;

    if (found != nullptr && dladdr1(found, &info, (void **)&symbol, RTLD_DL_SYMENT) != 0 &&
        symbol != nullptr && symbol->st_shndx == SHN_UNDEF)
        return dlsym(RTLD_NEXT, name);
    return found;
}

bool imports_reach(const char *name)
{
    const void *const definition = definition_of(name);
    Dl_info definer, program;

    return definition != nullptr && dladdr(definition, &definer) != 0 &&
           dladdr((void *)getauxval(AT_PHDR), &program) != 0 &&
           definer.dli_fbase != program.dli_fbase;
}

/* ---- One object ------------------------------------------------------------------------------ */

static const Elf64_Phdr *segment_find(const struct dl_phdr_info *info, Elf64_Word type,
                                      uintptr_t address)
{
    for (size_t i = 0; i < info->dlpi_phnum; i++) {
        const Elf64_Phdr *const segment = &info->dlpi_phdr[i];
        if (segment->p_type == type &&
            address - info->dlpi_addr - segment->p_vaddr < segment->p_memsz)
            return segment;
    }
    return nullptr;
}

/* Returns an entry of the dynamic section, or 0. */
static uintptr_t dynamic_value(const struct dl_phdr_info *info, Elf64_Sxword tag)
{
    for (size_t i = 0; i < info->dlpi_phnum; i++) {
        if (info->dlpi_phdr[i].p_type != PT_DYNAMIC)
            continue;
        const Elf64_Dyn *entry = (const void *)(info->dlpi_addr + info->dlpi_phdr[i].p_vaddr);
        for (; entry->d_tag != DT_NULL; entry++) {
            if (entry->d_tag == tag)
                return entry->d_un.d_val;
        }
    }
    return 0;
}

/* The loader has relocated these entries only if the section is writable. */
static const void *dynamic_address(const struct dl_phdr_info *info, Elf64_Sxword tag)
{
    const uintptr_t value = dynamic_value(info, tag);

    return (const void *)(value < info->dlpi_addr ? value + info->dlpi_addr : value);
}

/* The loader has made RELRO read-only, except for a last page that it shares with other data. */
static bool slot_write(const struct dl_phdr_info *info, uintptr_t slot, void (*function)(void))
{
    const Elf64_Phdr *const relro = segment_find(info, PT_GNU_RELRO, slot);
    const size_t size = getauxval(AT_PAGESZ);
    const uintptr_t page = slot - slot % size;
    const bool locked =
        relro != nullptr && page + size <= info->dlpi_addr + relro->p_vaddr + relro->p_memsz;

    if (locked && mprotect((void *)page, size, PROT_READ | PROT_WRITE) != 0)
        return false;
    __atomic_store_n((void (**)(void))slot, function, __ATOMIC_RELEASE);
    return !locked || mprotect((void *)page, size, PROT_READ) == 0;
}

/* A slot of the PLT may not be bound yet. Any other may be a variable, which the program may have
 * changed, so it is rewritten only while it has the original. */
static bool relocation_redirect(const struct object *object, const Elf64_Rela *relocation,
                                bool of_plt, const struct table *table)
{
    const char *const name =
        object->names + object->symbols[ELF64_R_SYM(relocation->r_info)].st_name;
    const uintptr_t slot = object->info->dlpi_addr + relocation->r_offset;

    for (size_t i = 0; i < table->count; i++) {
        const struct import *const import = &table->imports[i];
        if (name[0] != import->name[0] || strcmp(name, import->name) != 0)
            continue;
        const Elf64_Phdr *const segment = segment_find(object->info, PT_LOAD, slot);
        void *original;
        memcpy(&original, import->original, sizeof original);
        if (original == nullptr || segment == nullptr || (segment->p_flags & PF_W) == 0 ||
            slot % sizeof original != 0 || (!of_plt && *(void **)slot != original))
            return true;
        return slot_write(object->info, slot, import->replacement);
    }
    return true;
}

static int object_redirect(struct dl_phdr_info *info, size_t, void *table)
{
    const struct object object = {info, dynamic_address(info, DT_SYMTAB),
                                  dynamic_address(info, DT_STRTAB)};
    const Elf64_Rela *const data = dynamic_address(info, DT_RELA);
    const Elf64_Rela *const plt = dynamic_address(info, DT_JMPREL);
    const size_t data_count = dynamic_value(info, DT_RELASZ) / sizeof *data;
    const size_t plt_count = dynamic_value(info, DT_PLTRELSZ) / sizeof *plt;
    bool done = true;

    /* The first DT_RELACOUNT relocations have no symbol. */
    for (size_t i = dynamic_value(info, DT_RELACOUNT); done && i < data_count; i++)
        done = relocation_redirect(&object, &data[i], false, table);
    for (size_t i = 0; done && i < plt_count; i++)
        done = relocation_redirect(&object, &plt[i], true, table);
    return !done;
}

/* ---- All objects ----------------------------------------------------------------------------- */

static int loads_count(struct dl_phdr_info *info, size_t, void *loads)
{
    *(uint64_t *)loads = info->dlpi_adds;
    return 1;
}

static void originals_find(const struct table *table)
{
    for (size_t i = 0; i < table->count; i++) {
        void *original;
        memcpy(&original, table->imports[i].original, sizeof original);
        if (original != nullptr)
            continue;
        original = definition_of(table->imports[i].name);
        memcpy(table->imports[i].original, &original, sizeof original);
    }
}

bool imports_redirect(const struct import *imports, size_t count)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static uint64_t redirected; /* So many objects had been loaded at the last success. */
    struct table table = {imports, count};
    uint64_t loads = 0;

    (void)pthread_mutex_lock(&lock);
    (void)dl_iterate_phdr(loads_count, &loads);
    if (loads != redirected) {
        originals_find(&table);
        if (dl_iterate_phdr(object_redirect, &table) == 0)
            redirected = loads;
    }
    const bool done = loads == redirected;
    (void)pthread_mutex_unlock(&lock);
    return done;
}
