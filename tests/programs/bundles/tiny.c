/* The only program in the kept bundles. It has no C library, and stands in for /bin/sh: its command
 * is the last word. It uses no feature of the processor that a host could lack. With -DLOADER it is
 * the ELF interpreter of another copy. */
#include <elf.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#define PORT 7000

static long call6(long number, long a, long b, long c, long d, long e, long f)
{
    register long r10 __asm__("r10") = d, r8 __asm__("r8") = e, r9 __asm__("r9") = f;

    __asm__ volatile("syscall"
                     : "+a"(number)
                     : "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9)
                     : "rcx", "r11", "memory");
    return number;
}
#define CALL(name, a, b, c) call6(SYS_##name, (long)(a), (long)(b), (long)(c), 0, 0, 0)

static void print(const char *text)
{
    long size = 0;

    while (text[size] != '\0')
        size++;
    CALL(write, 1, text, size);
}

#ifdef LOADER

__attribute__((used)) static long load(long *stack)
{
    long *at = stack + stack[0] + 2;

    while (*at++ != 0) {
    }
    while (at[0] != AT_ENTRY)
        at += 2;
    print("the interpreter runs\n");
    return at[1];
}
__asm__(".globl _start\n_start: mov %rsp, %rdi\ncall load\njmp *%rax");

#else

static void number_print(const char *before, unsigned long number)
{
    char text[24], *at = text + sizeof text - 2;

    at[0] = '\n';
    at[1] = '\0';
    do
        *--at = (char)('0' + number % 10);
    while ((number /= 10) != 0);
    print(before);
    print(at);
}

static void nap(long milliseconds)
{
    CALL(nanosleep, &((struct timespec){0, milliseconds * 1000000}), 0, 0);
}

/* The directory is never synced, so a power loss can undo what has been promised. */
static int save(void)
{
    const long file = CALL(open, "new", O_WRONLY | O_CREAT, 0600);

    CALL(write, file, "value", 5);
    CALL(fsync, file, 0, 0);
    CALL(rename, "new", "data", 0);
    print("saved\n");
    nap(900);
    return 0;
}

static int verify(void)
{
    char byte;

    if (CALL(read, CALL(open, "/octo/output", O_RDONLY, 0), &byte, 1) != 1 ||
        CALL(open, "data", O_RDONLY, 0) >= 0)
        return 0;
    print("the saved value is lost\n");
    return 1;
}

/* Each node has a register of its own, in memory. A request is a value to write, or 0. */
static int serve(void)
{
    const struct sockaddr_in address = {AF_INET, __builtin_bswap16(PORT), {0}, {0}};
    const long listener = CALL(socket, AF_INET, SOCK_STREAM, 0);

    call6(SYS_setsockopt, listener, SOL_SOCKET, SO_REUSEADDR, (long)&(int){1}, sizeof(int), 0);
    CALL(bind, listener, &address, sizeof address);
    CALL(listen, listener, 8, 0);
    for (char value = 0, request = 0;;) {
        const long peer = CALL(accept, listener, 0, 0);
        if (CALL(read, peer, &request, 1) == 1 && request != 0)
            value = request;
        call6(SYS_sendto, peer, (long)&value, 1, MSG_NOSIGNAL, 0, 0);
        CALL(close, peer, 0, 0);
    }
}

static int ask(char request)
{
    const struct sockaddr_in address = {
        AF_INET, __builtin_bswap16(PORT), {__builtin_bswap32(0x0a000001)}, {0}};
    const long peer = CALL(socket, AF_INET, SOCK_STREAM, 0);
    const int answered = CALL(connect, peer, &address, sizeof address) == 0 &&
                         call6(SYS_sendto, peer, (long)&request, 1, MSG_NOSIGNAL, 0, 0) == 1 &&
                         CALL(read, peer, &request, 1) == 1;

    CALL(close, peer, 0, 0);
    return answered ? request : -1;
}

static int client(void)
{
    print("0 :invoke :write 7\n");
    while (ask(7) < 0)
        nap(50);
    print("0 :ok :write 7\n");
    for (;; nap(200)) {
        print("0 :invoke :read nil\n");
        const int value = ask(0);
        print(value < 0    ? "0 :fail :read nil\n"
              : value == 0 ? "0 :ok :read nil\n"
                           : "0 :ok :read 7\n");
    }
}

/* This asks every kind of question that a bundle answers. */
static int look(char **environment)
{
    char bytes[512];
    struct stat status;
    unsigned leaf = 0, vendor[3];

    number_print("listed ",
                 CALL(getdents64, CALL(open, "/usr/bin", O_RDONLY, 0), bytes, sizeof bytes));
    number_print("missing ", -CALL(stat, "/usr/lib/missing", &status, 0));
    number_print("link ", CALL(readlink, "/bin", bytes, sizeof bytes));
    const long file = CALL(open, "/octo/files/note", O_RDONLY, 0);
    print((const char *)call6(SYS_mmap, 0, 4096, PROT_READ, MAP_SHARED, file, 0));
    if (CALL(stat, "/bin/script", &status, 0) != 0)
        return 1;
    __asm__("cpuid" : "+a"(leaf), "=b"(vendor[0]), "=c"(vendor[1]), "=d"(vendor[2]));
    number_print("vendor ", vendor[0]);
    number_print("stack ", (unsigned long)bytes);
    return (int)CALL(execve, "/bin/script", ((const char *[]){"script", 0}), environment);
}

__attribute__((used)) static void begin(long *stack)
{
    char **const words = (char **)stack + 1;
    const char *command = words[stack[0] - 1];
    int status = 0;

    for (const char *at = command; *at != '\0'; at++)
        command = *at == ' ' ? at + 1 : command;
    if (stack[0] != 3) {
        number_print("the script runs at ", (unsigned long)begin);
        number_print("heap ", CALL(brk, 0, 0, 0));
    } else if (command[0] == 's') {
        status = command[1] == 'a' ? save() : serve();
    } else {
        status = command[0] == 'v' ? verify() : command[0] == 'c' ? client() : look(words + 4);
    }
    CALL(exit_group, status, 0, 0);
}
__asm__(".globl _start\n_start: mov %rsp, %rdi\ncall begin");

#endif
