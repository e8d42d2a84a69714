/* The reports that sanitizers and Go's race detector print. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_LOGS_SANITIZERS_H
#define OCTO_SIM_PROGRAMS_LOGS_SANITIZERS_H

#define SANITIZER_WORDS_BYTES 100u
#define SANITIZER_CAUSE_BYTES (4 * SANITIZER_WORDS_BYTES)

/* This is the report that a computer is printing. A zeroed one is none. */
struct sanitizer_report {
    char tool[32];                            /* "AddressSanitizer" */
    char kind[SANITIZER_WORDS_BYTES];         /* "heap-use-after-free" */
    char functions[2][SANITIZER_WORDS_BYTES]; /* of the access, and of the other one in a race */
    char place[SANITIZER_WORDS_BYTES];        /* "store.c:12", or "" */
    bool of_go, in_second_stack;
};

/* sanitizer_follow reads a line that has no control characters. It returns true if the line ends a
 * report. It has then written `cause`, which is the same for every occurrence of one bug, and
 * `place` is valid until the next line. */
bool sanitizer_follow(struct sanitizer_report *report, const char *line,
                      char cause[SANITIZER_CAUSE_BYTES]);

#endif
