/* The requests with struct termios2, which glibc uses since 2.42. Their header excludes glibc's. */
#include "tests/programs/calls/calls.h"

#include <asm/termbits.h>

void terminal_speeds(int terminal)
{
    static const unsigned long requests[] = {TCSETS2, TCSETSW2, TCSETSF2, TCSETS};
    static const tcflag_t codes[] = {B9600, BOTHER, B4000000 | BOTHER << IBSHIFT,
                                     B57600 | B50 << IBSHIFT};
    struct termios2 usual = {0};

    SHOW(ioctl(terminal, TCGETS2, &usual) + (long)usual.c_ispeed + usual.c_ospeed);
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        struct termios2 settings = usual;
        settings.c_cflag = (usual.c_cflag & ~CBAUD) | codes[i];
        settings.c_lflag ^= ECHO;
        settings.c_ispeed = 111;
        settings.c_ospeed = 222;
        SHOW(ioctl(terminal, requests[i], &settings));
        settings = usual;
        SHOW(ioctl(terminal, TCGETS2, &settings));
        printf("%x %x %u %u\n", settings.c_cflag, settings.c_lflag, settings.c_ispeed,
               settings.c_ospeed);
    }
    SHOW(ioctl(terminal, TCSETS2, NULL));
    SHOW(ioctl(terminal, TCSETS2, &usual));
}
