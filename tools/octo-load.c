/* octo-load: drives a cluster, and reports its throughput and latency. */
#include "common/output/output.h"
#include "tools/load/clients.h"
#include "tools/load/report.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define MS_NS      UINT64_C(1000000)
#define SECOND_NS  (1000 * MS_NS)
#define TICK_MS    20u
#define FILES_MORE 64u /* besides the clients' connections */

enum { EXIT_DONE = 0, EXIT_USAGE = 2, EXIT_NOTHING = 3 };

enum phase {
    PHASE_NODES = 0,   /* finding the reachable nodes */
    PHASE_CLIENTS = 1, /* connecting the clients */
    PHASE_WORK = 2,
    PHASE_REST = 3, /* waiting for the last answers */
};

void octo_assert_failed(const char *expression, const char *file, int line)
{
    fprintf(stderr, "octo-load: internal error at %s:%d: %s\n", file, line, expression);
    exit(EXIT_NOTHING);
}

struct load {
    struct load_options options;
    uv_loop_t loop;
    uv_timer_t ticker;
    uv_signal_t signals[2];
    struct nodes nodes;
    struct workload workload;
    struct tally tally;
    struct record record;
    struct clients clients;
    enum phase phase;
    uint64_t since;     /* when the phase began, or last made progress */
    uint32_t connected; /* clients connected at that time */
    bool good;          /* a report was produced */

    bool shows_progress;
    uint64_t shown, shown_ok; /* time and operation count of the last progress line */
};

/* ---- Phases ---------------------------------------------------------------------------------- */

static void phase_next(struct load *load, uint64_t now)
{
    load->phase++;
    load->since = now;
}

/* Reports why the run cannot start. */
static void give_up(struct load *load)
{
    for (uint32_t i = 0; i < load->nodes.count; i++) {
        const struct node *node = &load->nodes.items[i];
        if (node->state != NODE_UP)
            command_complain(&load_command, "%s: %s", node->address->name,
                             node->state == NODE_DOWN ? node->why : "no answer");
    }
    if (load->phase == PHASE_CLIENTS)
        command_complain(&load_command, "no client could connect: %s", load->clients.why);
    uv_stop(&load->loop);
}

static void on_nodes(struct load *load, uint64_t now)
{
    const struct nodes *nodes = &load->nodes;
    const bool led = load->options.place != LOAD_AT_LEADER || nodes->leader != NULL;
    const bool late = now - load->since >= load->options.timeout_ns;

    if (nodes_count(nodes, NODE_DOWN) == nodes->count || (late && nodes_count(nodes, NODE_UP) == 0))
        give_up(load);
    else if (late || (led && nodes_count(nodes, NODE_UNTRIED) == 0))
        phase_next(load, now);
}

static void on_clients(struct load *load, uint64_t now)
{
    struct clients *clients = &load->clients;

    clients_tick(clients, now);
    if (clients->ready > load->connected) {
        load->connected = clients->ready;
        load->since = now;
    }
    const bool late = now - load->since >= load->options.timeout_ns;
    if (clients->ready == clients->count || (late && clients->ready > 0)) {
        if (clients->ready < clients->count)
            command_complain(&load_command, "only %u of %u clients are connected: %s",
                             clients->ready, clients->count, clients->why);
        load->tally.begin = load->tally.gap.last = load->tally.gap.began = now;
        load->tally.end = now + load->options.time_ns;
        for (uint32_t i = 0; i < load->nodes.count; i++)
            load->nodes.items[i].gap = load->tally.gap;
        load->shown = now;
        phase_next(load, now);
        clients_begin(clients, now);
    } else if (late) {
        give_up(load);
    }
}

/* Shows a progress line on a terminal, once a second. */
static void progress(struct load *load, uint64_t now)
{
    uint64_t ok = 0;

    for (uint32_t i = 0; i < LOAD_KIND_COUNT; i++)
        ok += load->tally.kinds[i].ok;
    if (!load->shows_progress || now < load->shown + SECOND_NS)
        return;
    fprintf(stderr, "\r\033[K%llu s of %llu s: %llu operations per second",
            (unsigned long long)((now - load->tally.begin) / SECOND_NS),
            (unsigned long long)(load->options.time_ns / SECOND_NS),
            (unsigned long long)((ok - load->shown_ok) * 1000 / ((now - load->shown) / MS_NS)));
    load->shown = now;
    load->shown_ok = ok;
}

static void on_work(struct load *load, uint64_t now)
{
    struct tally *tally = &load->tally;

    clients_tick(&load->clients, now);
    progress(load, now);
    if (now < tally->end)
        return;
    tally->unsent = pace_left(&load->clients.pace, tally->end);
    gap_end(&tally->gap, tally->end);
    for (uint32_t i = 0; i < load->nodes.count; i++)
        gap_end(&load->nodes.items[i].gap, now);
    phase_next(load, now);
}

static void on_tick(uv_timer_t *ticker)
{
    struct load *load = ticker->data;
    const uint64_t now = uv_hrtime();

    nodes_tick(&load->nodes, now);
    switch (load->phase) {
    case PHASE_NODES:
        on_nodes(load, now);
        break;
    case PHASE_CLIENTS:
        on_clients(load, now);
        break;
    case PHASE_WORK:
        on_work(load, now);
        break;
    case PHASE_REST:
        clients_tick(&load->clients, now);
        if (load->clients.flying == 0) {
            load->good = true;
            uv_stop(&load->loop);
        }
        break;
    }
}

/* The first signal ends the run early. The second one also skips the wait for the last answers. */
static void on_signal(uv_signal_t *signal, int number)
{
    struct load *load = signal->data;
    const uint64_t now = uv_hrtime();

    (void)number;
    if (load->phase == PHASE_WORK) {
        load->tally.end = now;
        return;
    }
    load->good = load->phase == PHASE_REST;
    uv_stop(&load->loop);
}

/* ---- Its beginning and its end --------------------------------------------------------------- */

static bool files_allow(uint64_t wanted)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= wanted)
        return true;
    if (limit.rlim_max < wanted) {
        command_complain(
            &load_command,
            "%llu connections need more open files than the %llu that are allowed (ulimit -n)",
            (unsigned long long)wanted, (unsigned long long)limit.rlim_max);
        return false;
    }
    limit.rlim_cur = wanted;
    return setrlimit(RLIMIT_NOFILE, &limit) == 0;
}

static bool begin(struct load *load, int argc, char **argv)
{
    const int numbers[] = {SIGINT, SIGTERM};

    (void)signal(SIGPIPE, SIG_IGN);
    if (uv_loop_init(&load->loop) != 0 || !workload_init(&load->workload, &load->options)) {
        command_complain(&load_command, "no memory");
        return false;
    }
    nodes_init(&load->nodes, &load->loop, &load->options);
    load->clients = (struct clients){.options = &load->options,
                                     .nodes = &load->nodes,
                                     .workload = &load->workload,
                                     .tally = &load->tally};
    if (load->options.history != NULL) {
        if (!record_open(&load->record, &load->workload, argc, argv))
            return false;
        load->clients.record = &load->record;
    }
    if (!clients_init(&load->clients)) {
        command_complain(&load_command, "no memory for so many clients");
        return false;
    }
    for (size_t i = 0; i < 2; i++) {
        load->signals[i].data = load;
        if (uv_signal_init(&load->loop, &load->signals[i]) != 0 ||
            uv_signal_start(&load->signals[i], on_signal, numbers[i]) != 0)
            return false;
    }
    load->ticker.data = load;
    load->since = uv_hrtime();
    return uv_timer_init(&load->loop, &load->ticker) == 0 &&
           uv_timer_start(&load->ticker, on_tick, 0, TICK_MS) == 0;
}

static void end(struct load *load)
{
    clients_give_up(&load->clients, uv_hrtime());
    clients_close(&load->clients);
    nodes_close(&load->nodes);
    uv_close((uv_handle_t *)&load->ticker, NULL);
    for (size_t i = 0; i < 2; i++)
        uv_close((uv_handle_t *)&load->signals[i], NULL);
    (void)uv_run(&load->loop, UV_RUN_DEFAULT);
    (void)uv_loop_close(&load->loop);
    workload_free(&load->workload);
}

int main(int argc, char **argv)
{
    static struct load load;

    const enum command_verdict verdict = load_options_read(argc, argv, &load.options);
    if (verdict != COMMAND_RUN)
        return verdict == COMMAND_SHOWN ? EXIT_DONE : EXIT_USAGE;
    if (!files_allow(load.options.clients + FILES_MORE))
        return EXIT_USAGE;
    if (!begin(&load, argc, argv))
        return EXIT_NOTHING;
    load.shows_progress = isatty(STDERR_FILENO) == 1;
    (void)uv_run(&load.loop, UV_RUN_DEFAULT);
    if (load.shows_progress)
        fputs("\r\033[K", stderr);
    end(&load);
    const struct report report = {&load.options, &load.tally, &load.nodes};
    const bool taken =
        load.options.history != NULL && command_output_is_standard(load.options.history);
    if (load.good)
        (load.options.json ? report_json : report_table)(&report, taken ? stderr : stdout);
    if (fflush(stdout) != 0 || ferror(stdout) != 0) {
        command_complain(&load_command, "cannot write to standard output");
        load.good = false;
    }
    const bool recorded = load.clients.record == NULL || record_close(&load.record);
    return load.good && recorded ? EXIT_DONE : EXIT_NOTHING;
}
