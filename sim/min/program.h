/* The parts of the program around the search: arguments.c, main.c, phases.c, progress.c, repeat.c
 * and report.c. */
#ifndef OCTO_SIM_MIN_PROGRAM_H
#define OCTO_SIM_MIN_PROGRAM_H

#include "common/text/text.h"
#include "sim/main/test_command.h"
#include "sim/min/follow.h"

enum { EXIT_OK = 0, EXIT_HELD = 1, EXIT_USAGE = 2, EXIT_HARNESS = 3 };

struct arguments {
    struct octo_sim_options options;
    const char *plan;     /* the plan to start from; NULL: use the options' seed */
    const char *scenario; /* NULL: none */
    const char *known;    /* NULL: none */
    const char *output;   /* NULL: standard output */
    const char *pack;     /* a bundle of the shortest plan; NULL: none */
    const char *html;     /* a diagram of the shortest plan; NULL: none */
    uint32_t jobs;        /* 0: not given */
    uint64_t for_ns;      /* 0: no limit; OCTO_NEVER: not given */
    bool no_checkpoints, same_seed, quiet, json, pack_secrets;
    struct test_command test;              /* Its scenario is then `scenario`. */
    const struct sim_known *known_entries; /* of `known`, or NULL */
    const struct min_job *job;             /* NULL: they come from a command line */
    bool users; /* The program has a user's code, and is its own simulator. */
};

/* min_arguments_parse exits after bad usage, --help and --version. */
void min_arguments_parse(struct arguments *arguments, int argc, char **argv,
                         const struct octo_machine *machine);

extern const char *min_called; /* how the program was started: "octo-min", or "PROGRAM min" */
#define min_complain(...) octo_complain_as(min_called, __VA_ARGS__)

struct program {
    const struct arguments *arguments;
    uint64_t began_ns, began_cpu_ns;
    uint64_t limit_ms, limit_events; /* for the search; 0: none */
    uint64_t turn_ms,
        turn_began_ms;    /* likewise for shrinking alone, which leaves time for a rate */
    uint64_t work_before; /* That of earlier phases does not count. */
    struct min_pool *pool;
    struct min_milestones milestones;
    struct min_times times; /* of the best plan's run, for the point of no return */
    struct cause examined;  /* of a job's plan, before it is shrunk */
    bool is_rated;          /* The best plan has got its rate. */
    uint64_t clients;       /* of the given run of programs */
    bool terminal;          /* Standard error is a terminal. */
    uint64_t shown_ms;      /* The last line of progress was written then. */
    /* Unless this is NULL, it is closed, and gets each better plan. `saved` identifies the last. */
    struct save *output;
    uint64_t saved;
};

/* min_progress_report is `progress` of a search whose context is a struct program. */
void min_progress_report(void *context, const struct min_search *search, const char *phase);
void min_best_save(struct program *program, const struct min_search *search); /* to `output` */
void min_progress_clear(const struct program *program);
uint64_t min_elapsed_ms(const struct program *program);
uint64_t min_cpu_ns(void);

static inline bool min_is_of_programs(const struct octo_plan *plan)
{
    return plan->options.host == OCTO_SIM_HOST_PROGRAMS;
}

/* Figures about the given run, and results of the search other than the plan. */
struct summary {
    struct min_replay replay;
    uint64_t seed;
    uint32_t lines, operations;
    double seconds;
    struct min_no_return no_return;
    enum { SEARCH_FINISHED, SEARCH_TIMED_OUT, SEARCH_EXHAUSTED, SEARCH_INTERRUPTED } ending;
    bool retreated;    /* A smaller plan had lost its rate. */
    bool is_cut_short; /* by the time, or by a signal */
    bool is_listed;    /* as in struct min_outcome */
    struct view *view; /* of the best plan, or NULL */
};

/* min_phases_run takes the recording in search->best as far as search->depth says, and returns an
 * exit status. It takes signals. */
int min_phases_run(struct program *program, struct min_search *search, struct summary *summary);

/* min_repeats warns unless the best plan has its failure in a fresh process of a user's program. It
 * returns false if that process passed, or failed in another way. */
bool min_repeats(const struct min_search *search);

/* min_tells_story says whether any output has the story. */
bool min_tells_story(const struct arguments *arguments);

/* min_result_write writes the report, the plan and its story, and closes `output`.
 * min_cannot_write reports errno for a file. Both return an exit status. */
int min_result_write(const struct arguments *arguments, struct save *output,
                     const struct min_search *search, const struct summary *summary);
int min_cannot_write(const struct save *output);

#endif
