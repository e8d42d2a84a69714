#include "sim/results/patience.h"

#include "kernel/kernel.h"
#include "sim/base/variables.h"

#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define VARIABLE    "OCTO_PATIENCE_FD" /* This descriptor has a copy of the records. */
#define PLACES_KEPT 32u
/* These divide a full limit. */
#define SHORT_PART  32u
#define TOLD_PART   64u
#define URGENT_PART 8u

/* Several processes use this at once, and any may be killed meanwhile, so there is no lock. */
static struct board {
    void (*show)(void *context, const char *text, bool urgent);
    void *context;
    atomic_bool urged;
    struct record {
        _Atomic uint64_t longest, count;
        _Atomic uint64_t places[PLACES_KEPT]; /* a ring; each has its lowest bit set */
    } records[PATIENCE_LIMITS];
} * board;

void patience_begin(void (*show)(void *context, const char *text, bool urgent), void *context)
{
    void *const memory =
        mmap(NULL, sizeof *board, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    patience_end();
    if (memory == MAP_FAILED)
        return;
    board = memory;
    board->show = show;
    board->context = context;
}

void patience_end(void)
{
    if (board != NULL)
        (void)munmap(board, sizeof *board);
    board = NULL;
}

bool patience_is_on(void)
{
    return board != NULL;
}

void patience_bequeath(void)
{
    const int file = board != NULL ? memfd_create("patience", 0) : -1;
    char number[16];

    if (file < 0 || write(file, board->records, sizeof board->records) < 0)
        return;
    (void)snprintf(number, sizeof number, "%d", file);
    (void)setenv(VARIABLE, number, 1);
}

void patience_inherit(void)
{
    const char *const number = getenv(VARIABLE);

    if (number == NULL)
        return;
    const int file = (int)strtol(number, NULL, 10);
    (void)unsetenv(VARIABLE);
    patience_begin(NULL, NULL);
    if (board != NULL &&
        pread(file, board->records, sizeof board->records, 0) == (ssize_t)sizeof board->records)
        (void)close(file);
    else
        patience_end();
}

uint64_t patience_scale(enum patience_limit limit, uint64_t full)
{
    static uint64_t percents[PATIENCE_LIMITS];

    octo_assert(limit != PATIENCE_LOOP);
    if (percents[limit] == 0)
        percents[limit] = variable_limit(limit == PATIENCE_CALLS ? VARIABLE_CALLS_PERCENT
                                                                 : VARIABLE_SECOND_PERCENT);
    return full / 100 * percents[limit];
}

void patience_reached(enum patience_limit limit, uint64_t place)
{
    if (board == NULL || patience_knows(limit, place))
        return;
    struct record *const record = &board->records[limit];
    record->places[record->count++ % PLACES_KEPT] = place | 1;
}

void patience_sufficed(enum patience_limit limit, uint64_t used)
{
    if (board == NULL)
        return;
    _Atomic uint64_t *const longest = &board->records[limit].longest;
    for (uint64_t seen = *longest;
         seen < used && !atomic_compare_exchange_weak(longest, &seen, used);) {
    }
}

uint64_t patience_short(enum patience_limit limit, uint64_t full)
{
    if (board == NULL || board->records[limit].count == 0)
        return full;
    return octo_min_u64(full, octo_max_u64(full / SHORT_PART, 2 * board->records[limit].longest));
}

bool patience_knows(enum patience_limit limit, uint64_t place)
{
    for (uint32_t i = 0; board != NULL && i < PLACES_KEPT; i++) {
        if (board->records[limit].places[i] == (place | 1))
            return true;
    }
    return false;
}

void patience_tell(uint64_t used, uint64_t full, const char *format, ...)
{
    char text[96];
    va_list list;

    if (board == NULL || board->show == NULL || used < full / TOLD_PART)
        return;
    va_start(list, format);
    (void)vsnprintf(text, sizeof text, format, list);
    va_end(list);
    board->show(board->context, text,
                used >= full / URGENT_PART && !atomic_exchange(&board->urged, true));
}
