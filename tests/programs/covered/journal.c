/* A node for test_coverage.py, which reads the comments at the ends of lines. It is also C++. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int library_used(int number);

__attribute__((noinline)) static void journal_append(void)
{
    puts("append"); /* reached */
}

__attribute__((noinline)) static void journal_rotate(void)
{
    puts("rotate");
}

__attribute__((noinline)) static void repair_all(int count)
{
    for (int i = 0; i < count; i++)                             /* missed */
        printf("%d %d %d\n", i, count / (i + 1), getpid() % 7); /* missed */
}

/* The child is killed between two lines. */
__attribute__((noinline)) static void journal_abandon(void)
{
    kill(getpid(), SIGKILL); /* reached */
    puts("alive");           /* missed */
}

int main(int argc, char **argv)
{
    const char *const way = getenv("WAY");

    (void)argv;
    if (fork() == 0)
        journal_abandon();
    if (way != NULL && strcmp(way, "illegal") == 0)
        __builtin_trap();
    if (library_used(argc) > 100)
        repair_all(argc); /* missed */
    if (way != NULL && strcmp(way, "rotate") == 0)
        journal_rotate();
    for (;;) {
        journal_append(); /* reached */
        usleep(50000);
    }
}
