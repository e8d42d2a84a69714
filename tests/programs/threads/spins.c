/* Loops that are mistakes, and some that only look like one. The argument names the loop. */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

static volatile unsigned long turns;
static volatile sig_atomic_t alarmed;
static char byte;

/* Returns one end of a pipe whose other end is closed. */
static int lone_end(int end)
{
    int ends[2];

    if (pipe(ends) != 0)
        exit(2);
    close(ends[1 - end]);
    return ends[end];
}

static void reading(void)
{
    for (const int end = lone_end(0); read(end, &byte, 1) == 0;) {
    }
}

static void counting_reads(void)
{
    struct pollfd end = {lone_end(0), POLLIN, 0};

    while (poll(&end, 1, -1) == 1 && read(end.fd, &byte, 1) == 0)
        turns++;
}

static void giving_up(void)
{
    for (const int end = lone_end(0); turns < 100000 && read(end, &byte, 1) == 0;)
        turns++;
}

static void timing_out(void)
{
    const time_t until = time(NULL) + 3;

    for (const int end = lone_end(0); time(NULL) < until && read(end, &byte, 1) == 0;)
        turns++;
}

static void writing(void)
{
    signal(SIGPIPE, SIG_IGN);
    for (const int end = lone_end(1); write(end, &byte, 1) < 0;) {
    }
}

static void polling(void)
{
    for (struct pollfd end = {lone_end(0), POLLIN, 0}; poll(&end, 1, -1) == 1;)
        turns++;
}

static void awaiting_unlock(void)
{
    while (access("/tmp/lock", F_OK) == 0) {
    }
}

/* A computation may look at a file for each item, as localtime does. */
static void looking(void)
{
    for (struct stat status; turns < 150000 && stat("/", &status) == 0;)
        turns++;
}

/* Only shared memory shows its progress. */
static void sharing(void)
{
    volatile unsigned *const done =
        mmap(NULL, sizeof *done, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    while (done != MAP_FAILED && access("/", F_OK) == 0 && ++*done < 20000) {
    }
}

static void idling(void)
{
    while (!alarmed) {
    }
}

static void alarm_note(int signal)
{
    alarmed = signal;
}

static void awaiting_alarm(void)
{
    signal(SIGALRM, alarm_note);
    alarm(2);
    idling();
}

/* A turn has thousands of instructions. */
static void circling(void)
{
    while (!alarmed) {
        for (unsigned i = 0; i < 1000; i++)
            __asm__ volatile("" : "+r"(i));
    }
}

static __attribute__((noinline)) void computing_for(unsigned long steps)
{
    for (unsigned long i = 0; i < steps; i++)
        turns = turns * 3 + i;
}

static void computing(void)
{
    const char *const steps = getenv("STEPS");

    computing_for(steps != NULL ? strtoul(steps, NULL, 10) : ~0ul);
}

/* These two never stop moving data, so nothing shows that they spin. */
static void flooding(void)
{
    for (const int sink = open("/dev/null", O_WRONLY); write(sink, &byte, 1) == 1;) {
    }
}

static void crawling(void)
{
    for (const int sink = open("/dev/null", O_WRONLY); write(sink, &byte, 1) == 1;)
        computing_for(1000000);
}

/* The loops from here on make ROUNDS rounds, or never end without that variable. */
static int goes_on(void)
{
    const char *const rounds = getenv("ROUNDS");

    return rounds == NULL || turns++ < strtoul(rounds, NULL, 10);
}

static int opened(const char *path, int flags)
{
    const int file = open(path, flags | O_CREAT, 0600);

    if (file < 0)
        exit(2);
    return file;
}

static __attribute__((noinline)) void header_load(void)
{
    const int log = opened("log", O_RDWR);
    char header[4];

    if (read(log, header, sizeof header) == 0 && write(log, "junk", 4) != 4)
        exit(2);
    close(log);
}

static void retrying(void)
{
    for (unsigned attempt = 1; goes_on(); attempt++) {
        header_load();
        fprintf(stderr, "attempt %u: a wrong header\n", attempt);
    }
}

/* It logs to a file, and sometimes pauses as if for a garbage collector. */
static void retrying_with_pauses(void)
{
    for (const int errors = opened("errors", O_WRONLY | O_APPEND); goes_on();) {
        static unsigned attempt;
        header_load();
        dprintf(errors, "attempt %u: a wrong header\n", ++attempt);
        if (attempt % 500 == 0)
            usleep(1000);
    }
}

static void complaining(void)
{
    while (goes_on())
        fputs("not ready\n", stderr);
}

/* The others do work, although each round also reads the same header. */
static void copying(void)
{
    const int from = opened("large", O_RDWR), to = opened("/dev/null", O_WRONLY);

    if (ftruncate(from, 1 << 20) != 0)
        exit(2);
    for (char block[16]; goes_on() && read(from, block, sizeof block) > 0; header_load())
        dprintf(to, "a block\n");
}

static void storing(void)
{
    for (const int table = opened("table", O_WRONLY); goes_on(); header_load()) {
        if (write(table, &byte, 1) != 1)
            exit(2);
    }
}

static void serving(void)
{
    int ends[2];

    for (const int made = pipe(ends); made == 0 && goes_on(); header_load()) {
        if (write(ends[1], "p", 1) != 1 || read(ends[0], &byte, 1) != 1)
            exit(2);
    }
}

static void walking(void)
{
    for (char name[32]; goes_on(); header_load()) {
        snprintf(name, sizeof name, "file-%lu", turns);
        fprintf(stderr, "%s: %d\n", name, access(name, F_OK));
    }
}

static void watching(void)
{
    for (; goes_on(); header_load())
        usleep(100);
}

/* It changes nothing but the text in one file. */
static void counting(void)
{
    char text[16];

    for (const int file = opened("count", O_RDWR); goes_on(); header_load()) {
        if (pread(file, text, sizeof text, 0) < 0 || lseek(file, 0, SEEK_SET) != 0)
            exit(2);
        dprintf(file, "%8lu\n", turns);
    }
}

/* Like SQLite, it rereads the header of an open file for each query. */
static void querying(void)
{
    char header[4];

    header_load();
    for (const int log = opened("log", O_RDONLY); goes_on();) {
        for (int i = 0; i < 4; i++) {
            if (pread(log, header, sizeof header, 0) != sizeof header)
                exit(2);
        }
    }
}

/* It prints each word of three letters in four writes, as without a buffer. */
static void listing(void)
{
    for (unsigned word = 0; goes_on(); word++) {
        dprintf(STDOUT_FILENO, "%c%c%c", 'a' + word / 676 % 26, 'a' + word / 26 % 26,
                'a' + word % 26);
        dprintf(STDOUT_FILENO, ": ");
        dprintf(STDOUT_FILENO, "fine");
        dprintf(STDOUT_FILENO, "\n");
    }
}

int main(int count, char **words)
{
#define LOOP(name)  \
    {               \
#name, name \
    }
    static const struct {
        const char *name;
        void (*run)(void);
    } loops[] = {LOOP(reading),
                 LOOP(counting_reads),
                 LOOP(giving_up),
                 LOOP(timing_out),
                 LOOP(writing),
                 LOOP(polling),
                 LOOP(awaiting_unlock),
                 LOOP(looking),
                 LOOP(idling),
                 LOOP(awaiting_alarm),
                 LOOP(circling),
                 LOOP(computing),
                 LOOP(flooding),
                 LOOP(crawling),
                 LOOP(sharing),
                 LOOP(retrying),
                 LOOP(retrying_with_pauses),
                 LOOP(complaining),
                 LOOP(copying),
                 LOOP(storing),
                 LOOP(serving),
                 LOOP(walking),
                 LOOP(watching),
                 LOOP(counting),
                 LOOP(querying),
                 LOOP(listing)};

    for (size_t i = 0; count == 2 && i < sizeof loops / sizeof loops[0]; i++) {
        if (strcmp(words[1], loops[i].name) == 0) {
            loops[i].run();
            return 0;
        }
    }
    return 2;
}
