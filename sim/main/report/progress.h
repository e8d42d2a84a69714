/* The progress of a long command, on standard error. A terminal has one line that is overwritten.
 * Anything else, such as the log of a CI job, gets a new line every 30 s, or as OCTO_PROGRESS says.
 * Private to sim/main/ and sim/farm/. */
#ifndef OCTO_SIM_MAIN_REPORT_PROGRESS_H
#define OCTO_SIM_MAIN_REPORT_PROGRESS_H

#include <stdint.h>

#define SIM_PROGRESS_BYTES 128u

struct sim_progress {
    int descriptor; /* standard error, or a copy of it that the caller owns */
    bool on, terminal;
    uint64_t begin_ns, every_ns, due_ns;
    char *latest; /* the latest text, which workers share; NULL without sim_progress_follow */
};

/* If standard output is `parsed`, nothing is shown in a file or pipe that also gets that. */
struct sim_progress sim_progress_begin(bool quiet, bool parsed);

/* sim_progress_show returns whether a line was due. sim_progress_clear comes before other output.
 */
__attribute__((format(printf, 2, 3))) bool sim_progress_show(struct sim_progress *progress,
                                                             const char *format, ...);
void sim_progress_clear(struct sim_progress *progress);

/* These surround a search of programs (sim/results/patience.h). Its runs then add to the latest
 * text while they are on their way to a limit, even in a silent child process. */
void sim_progress_follow(struct sim_progress *progress);
void sim_progress_unfollow(struct sim_progress *progress);

#endif
