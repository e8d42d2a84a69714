#include "sim/main/run/own_process.h"

#include <malloc.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define LINE_BYTES 16384u
#define WORDS_MAX  256u

__attribute__((weak)) size_t __sanitizer_get_current_allocated_bytes(void);

size_t sim_heap_used(void)
{
    if (__sanitizer_get_current_allocated_bytes != NULL)
        return __sanitizer_get_current_allocated_bytes();
#if __GLIBC_PREREQ(2, 33)
    const struct mallinfo2 info = mallinfo2();
    return info.uordblks + info.hblkhd;
#else
    return 0;
#endif
}

/* Returns the number of words with which the process was started, or 0 if they are not known. */
static size_t words_read(char line[LINE_BYTES], char *words[WORDS_MAX + 1])
{
    FILE *const file = fopen("/proc/self/cmdline", "r");
    size_t count = 0, at = 0;

    if (file == NULL)
        return 0;
    const size_t size = fread(line, 1, LINE_BYTES - 1, file);
    (void)fclose(file);
    line[size] = '\0';
    for (; at < size && count < WORDS_MAX; at += strlen(line + at) + 1)
        words[count++] = line + at;
    words[count] = NULL;
    return at == size && size < LINE_BYTES - 1 ? count : 0;
}

/* If the command line ends with the simulator's arguments, the words before them are needed too:
 * they are an interpreter's script, or a subcommand. */
void sim_exec_again(char **argv)
{
    static char line[LINE_BYTES];
    char *words[WORDS_MAX + 1];
    const size_t count = words_read(line, words);
    size_t given = 0;

    while (argv[given] != NULL)
        given++;
    bool ends_alike = given <= count;
    for (size_t i = 1; i < given && ends_alike; i++)
        ends_alike = strcmp(argv[i], words[count - given + i]) == 0;
    (void)execv("/proc/self/exe", ends_alike ? words : argv);
}
