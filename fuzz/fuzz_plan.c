/* A plan: any bytes are refused with a reason, or give a plan that survives being written and read
 * again, and whose run breaks no assertion of the simulator. After a first line "programs", they
 * are the rest of a plan of programs, which does not run. After "known", they are a file of --known
 * beside such a plan. */
#define _POSIX_C_SOURCE 200809L /* fmemopen */

#include "oracle/verdict/verdict.h"
#include "fuzz/replay.h"
#include "sim/run/known/known.h"
#include "sim/sim.h"

#include <stdlib.h>
#include <unistd.h>

#define RUN_EVENTS     3000u
#define RUN_OPERATIONS 200u
#define RUN_BYTES      (512u << 20) /* of address space */

#define PROGRAMS "programs\n"
#define KNOWN    "known\n"
#define HEAD                                                                                 \
    "octo-plan 2\nscenario no/file\n| name: x\n| summary: y\n| host: programs\n| programs: " \
    "{node: n, check: c}\nexpect crash: #\n"

static bool plan_read(const void *bytes, size_t size, struct octo_plan *plan)
{
    char error[OCTO_PLAN_ERROR_BYTES] = "";
    FILE *const in = fmemopen((void *)(uintptr_t)bytes, size, "r");

    octo_assert(in != NULL);
    const bool read = octo_plan_read(plan, in, error);
    octo_assert(read == (error[0] == '\0'));
    (void)fclose(in);
    return read;
}

static char *plan_text(const struct octo_plan *plan)
{
    char *text = NULL;
    size_t size = 0;
    FILE *const out = open_memstream(&text, &size);

    octo_assert(out != NULL);
    const bool wrote = octo_plan_write(plan, out, "fuzz");
    octo_assert(fclose(out) == 0 && wrote);
    return text;
}

static uint64_t run_hash(const struct octo_plan *plan)
{
    static void *block;
    struct octo_sim_result result;

    if (block == NULL)
        block = aligned_alloc(4096, RUN_BYTES);
    octo_assert(block != NULL);
    struct octo_world *const world =
        octo_world_create_planned(block, RUN_BYTES, plan, &octo_machine_kv);
    octo_assert(world != NULL);
    octo_world_run(world, RUN_EVENTS);
    octo_world_result(world, &result);
    octo_assert(result.verdict.property != OCTO_PROPERTY_ASSERT);
    octo_assert(!verdict_is_internal_error(&result.verdict));
    return result.hash;
}

static void plan_check(const struct octo_plan *plan)
{
    char error[OCTO_PLAN_ERROR_BYTES];
    struct octo_plan again;
    char *const text = plan_text(plan);
    const bool read = plan_read(text, strlen(text), &again);

    octo_assert(read);
    char *const second = plan_text(&again);
    octo_assert(strcmp(text, second) == 0);
    if (plan->scenario[0] == '\0' && octo_plan_fits(plan, &octo_machine_kv, error) &&
        plan->options.operations <= RUN_OPERATIONS && plan->options.tuning.set == 0)
        octo_assert(run_hash(plan) == run_hash(&again));
    octo_plan_free(&again);
    free(second);
    free(text);
}

static bool names_scenario(const uint8_t *bytes, size_t size)
{
    for (size_t i = 0; i + 8 <= size; i++) {
        if (memcmp(bytes + i, "scenario", 8) == 0)
            return true;
    }
    return false;
}

static const char *unsupported(void)
{
    return NULL;
}

static bool digest(const struct programs *programs, const char *path, uint64_t *out)
{
    (void)programs;
    *out = strlen(path);
    return true;
}

/* Each directory has the same two names, and a path exists if its length is even. */
static uint64_t fact_digest(const struct input_fact *fact)
{
    if (fact->listing != NULL)
        *fact->listing = (struct input_listing){strdup("/a/b c/"), NULL};
    return strlen(fact->key) % 2 == 0;
}

static uint64_t processor(void)
{
    return 1;
}

static void programs_check(const uint8_t *data, size_t size)
{
    char *const text = malloc(sizeof HEAD + size);
    char words[AVOIDANCE_TEXT_BYTES];
    struct avoidance rule;
    struct octo_plan plan;

    octo_assert(text != NULL);
    memcpy(text, HEAD, sizeof HEAD);
    memcpy(text + strlen(HEAD), data, size);
    if (plan_read(text, strlen(HEAD) + size, &plan) && programs_of(&plan.options) != NULL) {
        plan_check(&plan);
        if (avoidance_derive(&plan, &rule) == NULL)
            octo_assert(strstr(avoidance_text(&rule, words), "no ") != NULL);
    }
    scenario_table_cut(0);
    octo_plan_free(&plan);
    free(text);
}

static void file_put(const char *path, const void *bytes, size_t size)
{
    FILE *const file = fopen(path, "w");

    octo_assert(file != NULL);
    const bool wrote = fwrite(bytes, 1, size, file) == size;
    octo_assert(fclose(file) == 0 && wrote);
}

static void known_check(const uint8_t *data, size_t size)
{
    static const char text[] = HEAD "pause by=n1 time=1s for=1s\n";
    static const uint64_t faults[OCTO_FAULT_COUNT] = {[OCTO_FAULT_PAUSE] = 1};
    static struct sim_known known;
    const struct sim_known_run run = {"x", faults};
    char folder[] = "/tmp/octo-fuzz-XXXXXX", path[64], plan[64], error[SIM_KNOWN_ERROR_BYTES] = "";
    const bool made = mkdtemp(folder) != NULL;

    octo_assert(made);
    (void)snprintf(path, sizeof path, "%s/known", folder);
    (void)snprintf(plan, sizeof plan, "%s/a", folder);
    file_put(path, data, size);
    file_put(plan, text, strlen(text));
    const bool read = sim_known_read(&known, path, error);
    octo_assert(read == (error[0] == '\0'));
    octo_assert(!read || sim_known_lists(&known, "crash: #", &run) ==
                             sim_known_use(&known, "crash: #", &run));
    (void)unlink(path);
    (void)unlink(plan);
    (void)rmdir(folder);
}

static bool begins(const uint8_t *data, size_t size, const char *line)
{
    return size >= strlen(line) && memcmp(data, line, strlen(line)) == 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct programs_support support = {.unsupported = unsupported,
                                                    .digest = digest,
                                                    .fact_digest = fact_digest,
                                                    .processor = processor};
    struct octo_plan plan;

    programs_support_use(&support);
    if (begins(data, size, KNOWN) && memchr(data, '/', size) == NULL)
        known_check(data, size);
    else if (begins(data, size, PROGRAMS) && !names_scenario(data, size))
        programs_check(data + strlen(PROGRAMS), size - strlen(PROGRAMS));
    programs_support_use(NULL);
    if (size == 0 || names_scenario(data, size)) /* that would open the file that it names */
        return 0;
    if (plan_read(data, size, &plan) && plan.scenario[0] == '\0')
        plan_check(&plan);
    octo_plan_free(&plan);
    return 0;
}

void fuzz_seeds(const char *directory)
{
    SEED_TEXT(directory, "faults",
              "octo-plan 2\nnodes 5\nfaults all\n"
              "crash by=n1 time=250ms fault=kill down=20ms again=1ms leader=n1\n"
              "crash by=n2 time=0.3s fault=power-loss down=1.5ms majority=yes\n"
              "partition time=310ms fault=partition-flapping cut=n1+n2/n3,clients>n4 for=60ms\n"
              "pause by=n3 time=320000us for=5ms\n"
              "damage by=n4 time=330ms fault=disk-slow for=1s\n"
              "damage by=n4 time=340ms fault=disk-rot file=main.1 sector=1 how=flip seed=7f\n"
              "damage by=n5 time=340ms fault=disk-unreadable file=vote sector=0\n"
              "damage by=n5 time=350ms fault=disk-wipe down=10ms\n"
              "damage by=n1 to=n2 time=360ms fault=disk-swap down=1ms other-down=2ms\n"
              "crash time=370ms none\nop time=240ms command=\"set a b\"\n");
    SEED_TEXT(directory, "operations",
              "octo-plan 2\nnodes 1\nop command=\"set k \\x01\\\"#\" result=01 # a comment\n"
              "op by=c7 time=201ms read=yes command=\"get k\"\nop by=c1 bytes=\"\" repeat=3\n"
              "op command=\"multi incr n ; redis ''\" bytes=00ff\nop what=redis bits=12\n"
              "op command=\"redis mset a 1 b 2 ; dbsize\"\nop command=\"cas k '' x\"\n");
    SEED_TEXT(directory, "values",
              "octo-plan 2\nseed 5\nnodes 3\nops 4\nquiet-ns 900000000\nstage-ns 400000000\n"
              "room sessions=5 size=4000 for=600ms\nchunk size=512\nsmall-log sectors=4\n"
              "turn delay=10us\nlull operations=1\njitter by=n1 life=1 seed=9\n"
              "stage fault=node-mute operations=2 outside=n1 nodes=n1 seed=3\n"
              "clock by=n1 life=1 what=2 drift-ppm=-5\nclock by=n1 life=1 what=3 of=1 step=-1ms\n"
              "crash by=n2 what=format after=1ms down=1ms\n"
              "disk by=n1 op=sync life=1 what=disk-latency file=vote takes=1ms stall=3ms\n"
              "disk by=n2 life=1 what=disk-crash-sector file=vote how=torn size=16\n"
              "crash-at-io by=n3 life=1 what=write file=vote how=after down=2ms\n"
              "client-target by=c0 session=1 sequence=1 try=1 node=n2\n"
              "client-command by=c0 session=1 sequence=1 command=\"append a b\"\n");
    SEED_TEXT(directory, "waits",
              PROGRAMS
              "start faulty\nwait time=1s leader=n1 trigger=\"when the cluster serves\"\n"
              "wait by=n2 time=2s from=1.5s trigger=\"5ms after any node prints 'a #'\"\n"
              "wait time=2s trigger=\"before n2 renames *.snap for the 2nd time\"\n"
              "crash by=n2 time=2s fault=kill down=1s\n"
              "preemption what=function how=stall delay=1ms steps=0 in=\"f\" caller=\"g\"\n");
    SEED_TEXT(
        directory, "losses",
        PROGRAMS
        "crash by=n1 time=1s fault=power-loss loses=\"torn:2f *.log, any a/*\"\n"
        "crash-at-io by=n1 life=2 what=write path=log.01 nth=1 how=after down=1s\n"
        "file-kept by=n1 life=2 what=others\nfile-lost by=n1 life=2 what=open path=a nth=1\n");
    SEED_TEXT(directory, "overlaps",
              PROGRAMS "rate 1/2 plan=1\nwindow 5ms after n1 prints 'a #'\n"
                       "loses rename a#, write *\n"
                       "partition time=1s cut=n1/n2 for=2s\naction time=2s name=\"compact\"\n");
    SEED_TEXT(directory, "host-files",
              PROGRAMS
              "host-files .=l12ab34 a%20b=c0123abcd4567 .=a89abcdef d=s0123abcd0000 /e f/\n");
    SEED_TEXT(directory, "short-host-files",
              PROGRAMS "host-files .=x00c812ab34cd a.b.c=c0123abcd4567 d%25%=s0123abcd /e/\n");
    SEED_TEXT(directory, "headers-last",
              PROGRAMS "message-lost by=c0 to=n1 from=1s\npreemption by=c199 life=1 thread=1\n"
                       "file-fault by=n1 what=partial-sync path=log seed=1 from=1s\n"
                       "# What happens:\n\nclients 2\ninput 0123456789abcdef /a\n");
    SEED_TEXT(directory, "known",
              KNOWN "# a comment\ncrash: *; faults kill, crash-*\navoid a\n"
                    "avoid\ta ; scenario x, y*; faults pause\n");
    SEED_TEXT(directory, "format-1",
              "octo-plan 1\nnodes 3\nops 2\nbase calm\nquiet-ns 640000000\nexpect lock: # is\n"
              "crash window=1 fault=kill bits=0\npause window=2 none\n"
              "message-lost by=n1 to=n2 life=1 what=append-request+copy term=1 index=2\n");
}
