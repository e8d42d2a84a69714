/* The vDSO that replaces the kernel's: a shared object of one page, whose functions read the
 * computer's struct shared_clock. */
#include "sim/programs/tracer/state.h"

#include <elf.h>
#include <string.h>

/* `now` returns the monotonic time. The two masks are the IDs of all clocks that need no system
 * call, and of the wall clocks among them. */
/* clang-format off */
static const char code[] =
    /* now: */
    "\x49\xb8\x00\x10\x00\xf8\xff\x7f\x00\x00"  /*  0: movabs $0x7ffff8001000,%r8 */
    "\x49\xff\x48\x10"                          /*  a: decq 0x10(%r8) */
    "\x79\x07"                                  /*  e: jns 17 */
    "\xb8\x18\x00\x00\x00"                      /* 10: mov $0x18,%eax */
    "\x0f\x05"                                  /* 15: syscall */
    "\x49\x83\x00\x14"                          /* 17: addq $0x14,(%r8) */
    "\x49\xff\x48\x18"                          /* 1b: decq 0x18(%r8) */
    "\x75\x0f"                                  /* 1f: jne 30 */
    "\x49\xc7\x40\x18\x07\x00\x00\x00"          /* 21: movq $0x7,0x18(%r8) */
    "\x49\x81\x00\xd0\x07\x00\x00"              /* 29: addq $0x7d0,(%r8) */
    "\x49\x8b\x00"                              /* 30: mov (%r8),%rax */
    "\x31\xd2"                                  /* 33: xor %edx,%edx */
    "\xc3"                                      /* 35: ret */
    /* clock_gettime: */
    "\x83\xff\x0b"                              /* 36: cmp $0xb,%edi */
    "\x77\x2f"                                  /* 39: ja 6a */
    "\xb8\xf3\x0b\x00\x00"                      /* 3b: mov $0xbf3,%eax */
    "\x0f\xa3\xf8"                              /* 40: bt %edi,%eax */
    "\x73\x25"                                  /* 43: jae 6a */
    "\xe8\xb6\xff\xff\xff"                      /* 45: call 0 */
    "\xb9\x21\x09\x00\x00"                      /* 4a: mov $0x921,%ecx */
    "\x0f\xa3\xf9"                              /* 4f: bt %edi,%ecx */
    "\x73\x04"                                  /* 52: jae 58 */
    "\x49\x03\x40\x08"                          /* 54: add 0x8(%r8),%rax */
    "\xb9\x00\xca\x9a\x3b"                      /* 58: mov $0x3b9aca00,%ecx */
    "\x48\xf7\xf1"                              /* 5d: div %rcx */
    "\x48\x89\x06"                              /* 60: mov %rax,(%rsi) */
    "\x48\x89\x56\x08"                          /* 63: mov %rdx,0x8(%rsi) */
    "\x31\xc0"                                  /* 67: xor %eax,%eax */
    "\xc3"                                      /* 69: ret */
    /* slow: */
    "\xb8\xe4\x00\x00\x00"                      /* 6a: mov $0xe4,%eax */
    "\x0f\x05"                                  /* 6f: syscall */
    "\xc3"                                      /* 71: ret */
    /* gettimeofday: */
    "\xe8\x89\xff\xff\xff"                      /* 72: call 0 */
    "\x49\x03\x40\x08"                          /* 77: add 0x8(%r8),%rax */
    "\xb9\xe8\x03\x00\x00"                      /* 7b: mov $0x3e8,%ecx */
    "\x48\xf7\xf1"                              /* 80: div %rcx */
    "\x31\xd2"                                  /* 83: xor %edx,%edx */
    "\xb9\x40\x42\x0f\x00"                      /* 85: mov $0xf4240,%ecx */
    "\x48\xf7\xf1"                              /* 8a: div %rcx */
    "\x48\x85\xff"                              /* 8d: test %rdi,%rdi */
    "\x74\x07"                                  /* 90: je 99 */
    "\x48\x89\x07"                              /* 92: mov %rax,(%rdi) */
    "\x48\x89\x57\x08"                          /* 95: mov %rdx,0x8(%rdi) */
    "\x31\xc0"                                  /* 99: xor %eax,%eax */
    "\x48\x85\xf6"                              /* 9b: test %rsi,%rsi */
    "\x74\x03"                                  /* 9e: je a3 */
    "\x48\x89\x06"                              /* a0: mov %rax,(%rsi) */
    "\xc3"                                      /* a3: ret */
    /* time: */
    "\xe8\x57\xff\xff\xff"                      /* a4: call 0 */
    "\x49\x03\x40\x08"                          /* a9: add 0x8(%r8),%rax */
    "\xb9\x00\xca\x9a\x3b"                      /* ad: mov $0x3b9aca00,%ecx */
    "\x48\xf7\xf1"                              /* b2: div %rcx */
    "\x48\x85\xff"                              /* b5: test %rdi,%rdi */
    "\x74\x03"                                  /* b8: je bd */
    "\x48\x89\x07"                              /* ba: mov %rax,(%rdi) */
    "\xc3"                                      /* bd: ret */
    /* native: */
    "\x0f\x05"                                  /* be: syscall */
    "\x49\x94"                                  /* c0: xchg %rax,%r12 */
    "\x89\xdf"                                  /* c2: mov %ebx,%edi */
    "\x89\xee"                                  /* c4: mov %ebp,%esi */
    "\x0f\x05"                                  /* c6: syscall */
    "\x0f\x0b"                                  /* c8: ud2 */
    /* getcpu: */
    "\x31\xc0"                                  /* ca: xor %eax,%eax */
    "\x48\x85\xff"                              /* cc: test %rdi,%rdi */
    "\x74\x02"                                  /* cf: je d3 */
    "\x89\x07"                                  /* d1: mov %eax,(%rdi) */
    "\x48\x85\xf6"                              /* d3: test %rsi,%rsi */
    "\x74\x02"                                  /* d6: je da */
    "\x89\x06"                                  /* d8: mov %eax,(%rsi) */
    "\xc3"                                      /* da: ret */
    ;
/* clang-format on */

enum {
    AT_CLOCK_GETTIME = 0x36,
    AT_CALL = 0x6f,
    AT_GETTIMEOFDAY = 0x72,
    AT_TIME = 0xa4,
    AT_NATIVE = 0xbe,
    AT_GETCPU = 0xca
};
static_assert(AREA_ADDRESS + AREA_CLOCK == 0x7ffff8001000 && TRACER_READING_NS == 0x14 &&
                  offsetof(struct shared_clock, wall_offset_ns) == 8 &&
                  offsetof(struct shared_clock, budget) == 16 &&
                  offsetof(struct shared_clock, until_slow) == 0x18 && TRACER_SLOW_PERIOD == 0x7 &&
                  TRACER_SLOW_NS == 0x7d0,
              "the code has these numbers");

#define VERSION      "LINUX_2.6"
#define VERSION_HASH 0x3ae75f6u
#define SYMBOLS      5u /* The first is the null symbol. */
static const char strings[] =
    "\0__vdso_clock_gettime\0__vdso_gettimeofday\0__vdso_time\0__vdso_getcpu\0"
    "linux-vdso.so.1\0" VERSION;

struct image {
    Elf64_Ehdr header;
    Elf64_Phdr segments[2];
    Elf64_Dyn dynamic[10];
    Elf64_Sym symbols[SYMBOLS];
    uint32_t hash[3 + SYMBOLS]; /* the counts, one bucket, and its chain */
    struct version {
        Elf64_Verdef definition;
        Elf64_Verdaux name;
    } versions[2]; /* of the object, and of its symbols */
    Elf64_Versym symbol_versions[SYMBOLS];
    char strings[sizeof strings];
    char code[sizeof code];
};

uint64_t vdso_native(void)
{
    return AREA_ADDRESS + offsetof(struct image, code) + AT_NATIVE;
}

void vdso_native_restore(uint8_t *page)
{
    uint8_t *const native = page + offsetof(struct image, code) + AT_NATIVE;

    if (memcmp(native, code + AT_NATIVE, AT_GETCPU - AT_NATIVE) != 0) /* Stores to code are slow. */
        memcpy(native, code + AT_NATIVE, AT_GETCPU - AT_NATIVE);
}

uint64_t vdso_call(void)
{
    return AREA_ADDRESS + offsetof(struct image, code) + AT_CALL;
}

void vdso_write(uint8_t *page)
{
    static const uint32_t entries[SYMBOLS] = {0, AT_CLOCK_GETTIME, AT_GETTIMEOFDAY, AT_TIME,
                                              AT_GETCPU};
    struct image *const image = (struct image *)(void *)page;
    const uint64_t dynamic = offsetof(struct image, dynamic);
    uint32_t name = 1;

    image->header = (Elf64_Ehdr){
        .e_ident = {ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64, ELFDATA2LSB, EV_CURRENT},
        .e_type = ET_DYN,
        .e_machine = EM_X86_64,
        .e_version = EV_CURRENT,
        .e_phoff = offsetof(struct image, segments),
        .e_ehsize = sizeof(Elf64_Ehdr),
        .e_phentsize = sizeof(Elf64_Phdr),
        .e_phnum = 2};
    image->segments[0] =
        (Elf64_Phdr){PT_LOAD, PF_R | PF_X, 0, 0, 0, sizeof *image, sizeof *image, PAGE_BYTES};
    image->segments[1] = (Elf64_Phdr){
        PT_DYNAMIC, PF_R, dynamic, dynamic, dynamic, sizeof image->dynamic, sizeof image->dynamic,
        8};
    image->hash[0] = 1;
    image->hash[1] = SYMBOLS;
    image->hash[2] = SYMBOLS - 1;
    for (uint32_t i = 1; i < SYMBOLS; i++) {
        image->symbols[i] = (Elf64_Sym){.st_name = name,
                                        .st_info = ELF64_ST_INFO(STB_GLOBAL, STT_FUNC),
                                        .st_shndx = 1,
                                        .st_value = offsetof(struct image, code) + entries[i]};
        image->hash[3 + i] = i - 1;
        image->symbol_versions[i] = 2;
        name += (uint32_t)strlen(strings + name) + 1;
    }
    image->dynamic[0] = (Elf64_Dyn){DT_HASH, {offsetof(struct image, hash)}};
    image->dynamic[1] = (Elf64_Dyn){DT_SYMTAB, {offsetof(struct image, symbols)}};
    image->dynamic[2] = (Elf64_Dyn){DT_SYMENT, {sizeof(Elf64_Sym)}};
    image->dynamic[3] = (Elf64_Dyn){DT_STRTAB, {offsetof(struct image, strings)}};
    image->dynamic[4] = (Elf64_Dyn){DT_STRSZ, {sizeof strings}};
    image->dynamic[5] = (Elf64_Dyn){DT_SONAME, {name}};
    image->dynamic[6] = (Elf64_Dyn){DT_VERDEF, {offsetof(struct image, versions)}};
    image->dynamic[7] = (Elf64_Dyn){DT_VERDEFNUM, {2}};
    image->dynamic[8] = (Elf64_Dyn){DT_VERSYM, {offsetof(struct image, symbol_versions)}};
    image->versions[0] = (struct version){
        {VER_DEF_CURRENT, VER_FLG_BASE, 1, 1, 0, sizeof(Elf64_Verdef), sizeof(struct version)},
        {name, 0}};
    image->versions[1] =
        (struct version){{VER_DEF_CURRENT, 0, 2, 1, VERSION_HASH, sizeof(Elf64_Verdef), 0},
                         {sizeof strings - sizeof VERSION, 0}};
    memcpy(image->strings, strings, sizeof strings);
    memcpy(image->code, code, sizeof code);
}
