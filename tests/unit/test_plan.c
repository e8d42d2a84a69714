/* Plans: text, lines, and replays that repeat a run exactly. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "sim/plan.h"
#include "sim/plan/preemptions.h"

static void *block_take(const struct octo_sim_options *options)
{
    const size_t bytes = octo_world_bytes(options);
    void *block = aligned_alloc(4096, bytes);
    cr_assert(block != NULL);
    return block;
}

static uint64_t run_hash(const struct octo_plan *plan, struct octo_plan *recording, void *block)
{
    octo_plan_record(recording);
    struct octo_world *world =
        octo_world_create_planned(block, octo_world_bytes(&plan->options), plan, &octo_machine_kv);
    cr_assert(world != NULL);
    octo_world_run(world, UINT64_MAX);
    octo_plan_record(NULL);
    if (recording != NULL)
        octo_plan_record_end(recording, world);
    return octo_world_hash(world);
}

/* A plan written and read again. */
static void plan_reread(const struct octo_plan *plan, struct octo_plan *copy)
{
    char error[OCTO_PLAN_ERROR_BYTES] = "";
    FILE *file = tmpfile();
    cr_assert(file != NULL);
    cr_assert(octo_plan_write(plan, file, "the test"));
    rewind(file);
    cr_assert(octo_plan_read(copy, file, error), "%s", error);
    (void)fclose(file);
}

Test(plan, recording_repeats_the_run_on_the_calm_base)
{
    static const enum octo_sim_faults mixes[] = {OCTO_SIM_FAULTS_ALL, OCTO_SIM_FAULTS_SWARM,
                                                 OCTO_SIM_FAULTS_DISK};
    for (uint64_t seed = 1; seed <= 6; seed++) {
        struct octo_plan seeded = {.options = octo_sim_options_default()};
        struct octo_plan recorded = {0};
        struct octo_plan reread = {0};
        struct octo_plan again = {0};
        seeded.options.seed = seed;
        seeded.options.node_count = 3;
        seeded.options.operations = 60;
        seeded.options.faults = mixes[seed % 3];
        void *block = block_take(&seeded.options);
        const uint64_t hash = run_hash(&seeded, &recorded, block);
        cr_assert(recorded.count > 100, "seed %d", (int)seed);
        plan_reread(&recorded, &reread);
        cr_assert_eq(reread.count, recorded.count);
        cr_assert(run_hash(&reread, &again, block) == hash, "seed %d", (int)seed);
        cr_assert_eq(again.count, recorded.count, "a replay records the same lines");
        free(block);
        octo_plan_free(&recorded);
        octo_plan_free(&reread);
        octo_plan_free(&again);
    }
}

Test(plan, calm_base_without_lines_has_no_faults)
{
    struct octo_plan plan = {
        .options = octo_sim_options_default(), .base = OCTO_BASE_CALM, .quiet_ns = OCTO_SECOND};
    struct octo_sim_result result;
    plan.options.operations = 40;
    plan.options.faults = OCTO_SIM_FAULTS_ALL;
    void *block = block_take(&plan.options);
    struct octo_world *world =
        octo_world_create_planned(block, octo_world_bytes(&plan.options), &plan, &octo_machine_kv);
    octo_world_run(world, UINT64_MAX);
    octo_world_result(world, &result);
    cr_assert_eq(result.verdict.property, OCTO_PROPERTY_NONE, "%s", result.verdict.why);
    cr_assert_eq(result.acked, 40);
    for (uint32_t fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (fault != OCTO_FAULT_CLOCK_OFFSET && fault != OCTO_FAULT_CLOCK_DRIFT)
            cr_assert(result.faults[fault] == 0, "%s", octo_fault_text((enum octo_fault)fault));
    }
    free(block);
}

Test(plan, schedule_seed_draws_decisions_anew_under_the_same_swarm)
{
    struct octo_plan plan = {.options = octo_sim_options_default(), .base = OCTO_BASE_STEADY};
    struct octo_plan recorded = {0};
    struct octo_plan copy = {0};
    plan.options.operations = 60;
    plan.options.faults = OCTO_SIM_FAULTS_ALL;
    void *block = block_take(&plan.options);
    const uint64_t usual = run_hash(&plan, NULL, block);
    plan.luck = 7;
    plan_reread(&plan, &copy);
    cr_assert_eq(copy.luck, 7);
    const uint64_t lucky = run_hash(&copy, &recorded, block);
    cr_assert(lucky != usual);
    cr_assert_eq(recorded.luck, 0, "its lines say all");
    cr_assert(run_hash(&recorded, NULL, block) == lucky);
    free(block);
    octo_plan_free(&copy);
    octo_plan_free(&recorded);
}

/* As a storm of messages records it, whose replay once found no room. */
Test(plan, a_plan_of_a_million_lines_has_space)
{
    struct octo_plan plan = {
        .options = octo_sim_options_default(), .base = OCTO_BASE_CALM, .quiet_ns = OCTO_SECOND};
    struct octo_plan_line line = {.key = {.purpose = OCTO_DECIDE_MESSAGE_LATENCY, .actor = 1}};
    uint32_t first;
    plan.options.operations = 10;
    void *small = block_take(&plan.options);
    const uint64_t hash = run_hash(&plan, NULL, small);
    free(small);
    for (line.key.identity[0] = 1; line.key.identity[0] <= 1u << 20; line.key.identity[0]++)
        cr_assert(octo_plan_add(&plan, &line));
    cr_assert(octo_plan_add(&plan, &line));
    const size_t bytes = octo_world_bytes(&plan.options) + octo_plan_room(plan.count);
    void *block = aligned_alloc(4096, bytes);
    cr_assert(block != NULL);
    struct octo_world *world = octo_world_create_planned(block, bytes, &plan, &octo_machine_kv);
    cr_assert(world != NULL);
    octo_world_run(world, UINT64_MAX);
    cr_assert(octo_world_hash(world) == hash, "lines that nobody asks for change nothing");
    cr_assert_eq(octo_world_unmatched(world, &first), plan.count);
    free(block);
    octo_plan_free(&plan);
}

Test(plan, one_line_is_one_fault_and_others_are_reported)
{
    char error[OCTO_PLAN_ERROR_BYTES];
    struct octo_plan plan = {
        .options = octo_sim_options_default(), .base = OCTO_BASE_CALM, .quiet_ns = 3 * OCTO_SECOND};
    struct octo_plan_line line;
    struct octo_sim_result result;
    uint32_t first;
    plan.options.operations = 10;
    plan.options.faults = OCTO_SIM_FAULTS_ALL;
    cr_assert(octo_plan_line_parse("crash of=2 fault=kill bits=0", &line, error), "%s", error);
    cr_assert(octo_plan_add(&plan, &line));
    cr_assert(octo_plan_line_parse("crash of=4000 fault=kill bits=0", &line, error), "%s", error);
    cr_assert(octo_plan_add(&plan, &line));
    void *block = block_take(&plan.options);
    struct octo_world *world =
        octo_world_create_planned(block, octo_world_bytes(&plan.options), &plan, &octo_machine_kv);
    octo_world_run(world, UINT64_MAX);
    octo_world_result(world, &result);
    cr_assert_eq(result.verdict.property, OCTO_PROPERTY_NONE, "%s", result.verdict.why);
    cr_assert_eq(result.faults[OCTO_FAULT_KILL], 1);
    cr_assert_eq(result.crashes, 1);
    cr_assert_eq(octo_world_unmatched(world, &first), 1);
    cr_assert_eq(first, 1);
    free(block);
    octo_plan_free(&plan);
}

Test(plan, line_that_says_none_removes_a_fault_from_a_seeded_run)
{
    char error[OCTO_PLAN_ERROR_BYTES];
    struct octo_plan plan = {.options = octo_sim_options_default()};
    struct octo_plan_line line;
    plan.options.node_count = 3;
    plan.options.operations = 40;
    plan.options.faults = OCTO_SIM_FAULTS_ALL;
    void *block = block_take(&plan.options);
    const uint64_t hash = run_hash(&plan, NULL, block);
    cr_assert(octo_plan_line_parse("crash of=1 none", &line, error), "%s", error);
    cr_assert(octo_plan_add(&plan, &line));
    cr_assert(run_hash(&plan, NULL, block) != hash);
    free(block);
    octo_plan_free(&plan);
}

Test(plan, lines_survive_text)
{
    for (uint32_t i = 0; i < 2000; i++) {
        const uint64_t bits = octo_mix(i);
        struct octo_plan_line line = {
            .key = {.purpose = (uint8_t)(1 + i % (OCTO_DECIDE_WAIT - 1)),
                    .detail = (uint8_t)(i & 8 ? bits >> 56 : 1 + (bits >> 56) % 12),
                    .actor = (uint8_t)(1 + bits % 9 + (i & 16 ? OCTO_ACTOR_CLIENT : 0)),
                    .target = (uint8_t)((bits >> 8) % 15 % 9),
                    .incarnation = (uint32_t)(bits >> 32) * (i & 1),
                    .identity = {i & 64 ? (bits % 12) << 32 | (bits >> 60) : bits * (i & 2),
                                 octo_mix(bits) * (i & 4)},
                    .attempt = (uint32_t)(bits >> 40)},
            .bits = octo_mix(bits + 1),
        };
        struct octo_plan_line copy;
        char text[OCTO_PLAN_LINE_BYTES];
        char error[OCTO_PLAN_ERROR_BYTES];
        if (line.key.purpose == OCTO_DECIDE_PARTITION)
            line.fault = OCTO_FAULT_PARTITION_BRIDGE;
        if (line.key.purpose == OCTO_DECIDE_PAUSE)
            line.fault = OCTO_FAULT_PAUSE;
        if (line.key.purpose == OCTO_DECIDE_STAGE)
            line.fault = OCTO_FAULT_DISK_HUNG;
        octo_plan_line_text(&line, text);
        if (plan_key_names_function(&line.key)) { /* Bits cannot stand for its name and delay. */
            cr_assert_not(octo_plan_line_parse(text, &copy, error), "%s", text);
            continue;
        }
        cr_assert(octo_plan_line_parse(text, &copy, error), "%s: %s", text, error);
        cr_assert(octo_key_hash(1, &copy.key) == octo_key_hash(1, &line.key), "%s", text);
        cr_assert(copy.bits == line.bits && copy.fault == line.fault && copy.none == line.none);
    }
}

Test(plan, lines_about_named_files_survive_text)
{
    static const char *const texts[] = {
        "crash-at-io by=n1 life=1 what=dirsync path=. nth=2 how=before down=1ms",
        "crash-at-io by=n1 life=1 what=truncate path=db-wal nth=1 how=after down=1ms",
        "file-kept by=n1 life=2 what=write path=data/a_1.? nth=3 how=zeros",
        "disk by=n2 op=sync life=1 what=disk-sync-error path=CURRENT nth=4 how=pages-dropped",
    };

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct octo_plan_line line;
        char text[OCTO_PLAN_LINE_BYTES], error[OCTO_PLAN_ERROR_BYTES];
        cr_assert(octo_plan_line_parse(texts[i], &line, error), "%s: %s", texts[i], error);
        octo_plan_line_text(&line, text);
        cr_assert_str_eq(text, texts[i]);
    }
}

Test(plan, subtypes_are_written_as_names_and_read_as_numbers_too)
{
    static const char *const texts[][2] = {
        {"damage what=1 of=1 seed=8", "damage what=fault-budget of=1 seed=8"},
        {"operator by=n3 life=1 what=4 seed=8", "operator by=n3 life=1 what=init seed=8"},
        {"operator by=n3 life=1 what=5 seed=8", "operator by=n3 life=1 what=backup seed=8"},
        {"clock by=n1 life=1 what=1 offset=1ms", "clock by=n1 life=1 what=offset offset=1ms"},
        {"client-think by=c1 what=3 delay=1ms", "client-think by=c1 what=back-off delay=1ms"},
        {"members what=2 of=12 seed=8", "members what=change of=12 seed=8"},
    };

    for (size_t i = 0; i < 2 * (sizeof texts / sizeof texts[0]); i++) {
        struct octo_plan_line line;
        char text[OCTO_PLAN_LINE_BYTES], error[OCTO_PLAN_ERROR_BYTES];
        cr_assert(octo_plan_line_parse(texts[i / 2][i % 2], &line, error), "%s", error);
        octo_plan_line_text(&line, text);
        cr_assert_str_eq(text, texts[i / 2][1]);
    }
}

Test(plan, bad_text_is_refused_with_its_line)
{
    static const struct {
        const char *text, *wants;
    } bad[] = {
        {"", "1: is empty"},
        {"octo-plan 3\n", "1: expected 'octo-plan 1' or 'octo-plan 2'"},
        {"octo-plan 1\nnodes 16\n", "2: nodes needs a whole number from 1 to 15"},
        {"octo-plan 1\nseed x\n", "2: seed needs"},
        {"octo-plan 1\nseed 18446744073709551616\n", "2: seed needs"},
        {"octo-plan 1\nbase wild\n", "2: base needs seeded, calm or steady"},
        {"octo-plan 1\nfaults few\n", "2: faults needs"},
        {"octo-plan 1\n\n# hm\nfrobnicate of=1\n", "4: expected a header's name or a decision"},
        {"octo-plan 1\ncrash of\n", "2: expected name=value"},
        {"octo-plan 1\ncrash of=1 fault=rust\n", "2: fault= needs a fault kind"},
        {"octo-plan 1\ncrash of=1 fault=pause\n", "2: fault= needs a kind that goes"},
        {"octo-plan 1\nstage fault=pause\n", "2: a stage needs fault="},
        {"octo-plan 1\ncrash of=1 fault=kill bits=xyz\n", "2: bits= needs"},
        {"octo-plan 1\nmessage-lost by=x1\n", "2: by= needs"},
        {"octo-plan 1\nmarks nothing-rare\n", "2: marks needs names of coverage probes"},
        {"octo-plan 1\nbug a-name-that-is-longer-than-any-bug-in-the-tree-has-or-ever-would-have\n",
         "2: bug needs"},
        {"octo-plan 1\ndisk op=paint\n", "2: op= needs a disk operation"},
        {"octo-plan 1\ndisk file=poem.1\n", "2: expected a number in range"},
        {"octo-plan 1\nmessage-lost what=256\n", "2: what= needs a word"},
        {"octo-plan 2\npause by=n5 time=1s for=1s\nnodes 3\n", "2: expected only nodes"},
        {"octo-plan 1\nunbounded 2\n", "2: unbounded needs 1"},
        {"octo-plan 1\nexpect\n", "2: expect needs a text"},
        {"octo-plan 1\ncrash window=1\n", "2: a fault in a window needs fault="},
        {"octo-plan 1\nmessage-latency by=n1 none\n", "2: this decision is always made"},
        {"octo-plan 1\nexpect \033[2J\n", "2: has a byte that is not text (0x1b)"},
        {"\xff\xfeo", "1: cannot be read: it is damaged UTF-16"},
        {"\xef\xbb\xbf"
         "octo-plan 1\nnodes 99\n",
         "2: "}, /* the first line is good */
    };
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct octo_plan plan;
        char error[OCTO_PLAN_ERROR_BYTES] = "";
        FILE *file = tmpfile();
        cr_assert(file != NULL);
        fputs(bad[i].text, file);
        rewind(file);
        cr_assert(!octo_plan_read(&plan, file, error), "%s", bad[i].text);
        cr_assert(strncmp(error, bad[i].wants, strlen(bad[i].wants)) == 0, "%s: %s", bad[i].text,
                  error);
        (void)fclose(file);
        octo_plan_free(&plan);
    }
}

/* Reads a plan of format 2 for three nodes. */
static bool lines_read(const char *lines, struct octo_plan *plan, char error[OCTO_PLAN_ERROR_BYTES])
{
    FILE *file = tmpfile();
    cr_assert(file != NULL);
    fprintf(file, "octo-plan 2\nnodes 3\nfaults all\n%s\n", lines);
    rewind(file);
    const bool read =
        octo_plan_read(plan, file, error) && octo_plan_fits(plan, &octo_machine_kv, error);
    (void)fclose(file);
    return read;
}

Test(plan, bad_values_are_refused)
{
    static const struct {
        const char *line, *wants;
    } bad[] = {
        {"crash by=n1 time=1s fault=kill", "4: this line needs down="},
        {"crash time=1s fault=kill down=1s", "4: a timed line needs by="},
        {"crash by=n1 time=1s down=1s", "4: a timed crash needs fault=kill"},
        {"crash by=n1 time=1s fault=majority-crash down=1s", "4: a timed crash needs fault=kill"},
        {"crash by=n4 time=1s fault=kill down=1s", "4: expected only nodes of the cluster"},
        {"crash by=n1 time=1 fault=kill down=1s", "4: time= needs a virtual time"},
        {"crash by=n1 time=1s fault=kill down=0ms", "4: down= needs a duration"},
        {"crash by=n1 time=1s fault=kill down=1.5ns", "4: down= needs a duration"},
        {"crash by=n1 time=1s fault=kill down=1..5ms", "4: down= needs a duration"},
        {"crash by=n1 time=1s fault=kill down=-1ms", "4: down= needs a duration"},
        {"crash by=n1 time=1s fault=kill down=18446744073709551617s", "4: down= needs a duration"},
        {"crash by=n1 time=1s window=2 fault=kill down=1s",
         "4: a timed line does not accept window="},
        {"pause by=n1 time=1s for=1s down=1s", "4: this line does not accept down="},
        {"partition time=1s cut=n1/n1+n2 for=1s", "4: cut= needs links"},
        {"partition time=1s cut=n1 for=1s", "4: cut= needs links"},
        {"partition time=1s cut=n1>n5 for=1s", "4: expected only nodes of the cluster"},
        {"damage by=n1 time=1s fault=disk-rot how=flip", "4: this fault needs file="},
        {"damage by=n1 time=1s fault=disk-swap down=1s other-down=1s", "4: a disk swap"},
        {"disk by=n1 what=disk-crash-entry how=torn", "4: how= needs one of: lost kept"},
        {"message-lost by=n1 time=1s", "4: time= goes only with"},
        {"op by=c0", "4: op needs command= or bytes="},
        {"op by=n1 bytes=00", "4: op needs by= with a client"},
        {"op by=c200 bytes=00", "4: op needs by= with a client"},
        {"op bytes=00 repeat=100000\nop bytes=01", "5: a plan has at most 100000 operations"},
        {"op bytes=012", "4: bytes= needs pairs"},
        {"op command=get", "4: command= needs a string in double quotes"},
        {"op command=\"get k", "4: command= needs a string in double quotes"},
        {"op command=\"get \\q\"", "4: command= needs a string in double quotes"},
        {"op command=\"get\"", "\"get\" is not a command of 'kv'"},
        {"op command=\"redis frobnicate\"", "\"redis frobnicate\" is not a command of 'kv'"},
        {"quiet-ns 0\nop time=601s bytes=00", "5: has an operation more than 600 s after"},
    };
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct octo_plan plan;
        char error[OCTO_PLAN_ERROR_BYTES] = "";
        cr_assert(!lines_read(bad[i].line, &plan, error), "%s", bad[i].line);
        cr_assert(strncmp(error, bad[i].wants, strlen(bad[i].wants)) == 0, "%s: %s", bad[i].line,
                  error);
        octo_plan_free(&plan);
    }
}

/* Any set of links and any duration is written in a form that reads back to the same. */
Test(plan, partitions_survive_text)
{
    for (uint64_t i = 0; i < 3000; i++) {
        static const char *const ends[] = {"clients", "n1", "n2", "n3", "n4"};
        char given[512], text[OCTO_PLAN_LINE_BYTES];
        char error[OCTO_PLAN_ERROR_BYTES] = "";
        struct octo_plan_line line, copy;
        const uint64_t bits = octo_mix(i + 1);
        int used = sprintf(given, "partition time=%lluns for=%lluns cut=n1>n2",
                           (unsigned long long)(bits >> (10 + i % 54)),
                           1ull + (octo_mix(bits) >> (23 + i % 41)));
        for (uint32_t link = 0; link < 25; link++) {
            if (link / 5 != link % 5 && (bits >> 2 * link & 3) == 0)
                used += sprintf(given + used, ",%s%c%s", ends[link / 5], i % 2 ? '/' : '>',
                                ends[link % 5]);
        }
        cr_assert(octo_plan_line_parse(given, &line, error), "%s: %s", given, error);
        octo_plan_line_text(&line, text);
        cr_assert(octo_plan_line_parse(text, &copy, error), "%s: %s", text, error);
        cr_assert(copy.at_ns == line.at_ns, "%s", text);
        cr_assert(memcmp(copy.values, line.values, sizeof line.values) == 0, "%s: %s", given, text);
    }
}

/* With bits, and with named values, a recording repeats the run and is not stale. */
Test(plan, every_form_repeats_the_run)
{
    for (uint64_t seed = 1; seed <= 40; seed++) {
        struct octo_plan plan = {.options = octo_sim_options_default()};
        struct octo_plan recorded = {.form = seed % 4 == 0 ? OCTO_PLAN_BITS : OCTO_PLAN_READABLE};
        struct octo_plan reread;
        char why[OCTO_PLAN_ERROR_BYTES];
        uint32_t line;
        plan.options.seed = seed;
        plan.options.node_count = seed % 3 == 0 ? 5 : 3;
        plan.options.operations = 30;
        void *block = block_take(&plan.options);
        const uint64_t hash = run_hash(&plan, &recorded, block);
        plan_reread(&recorded, &reread);
        for (uint32_t i = 0; i < recorded.count && recorded.form == OCTO_PLAN_READABLE; i++)
            cr_assert(recorded.lines[i].readable, "seed %d, line %u", (int)seed, i);
        cr_assert(run_hash(&reread, NULL, block) == hash, "seed %d", (int)seed);
        cr_assert(!octo_world_stale(block, &line, why), "seed %d: %s", (int)seed, why);
        free(block);
        octo_plan_free(&recorded);
        octo_plan_free(&reread);
    }
}

/* What a run must show, and the bug that it is about, survive text; a mark that is missed is said.
 */
Test(plan, probes_are_judged)
{
    struct octo_plan plan = {
        .options = octo_sim_options_default(), .base = OCTO_BASE_CALM, .quiet_ns = OCTO_SECOND};
    struct octo_plan reread;
    struct octo_sim_result result;
    char error[OCTO_PLAN_ERROR_BYTES];
    plan.options.operations = 10;
    memset(plan.marks, true, sizeof plan.marks);
    (void)snprintf(plan.bug, sizeof plan.bug, "vote-erased");
    FILE *file = tmpfile();
    cr_assert(file != NULL && octo_plan_write(&plan, file, "test"));
    rewind(file);
    cr_assert(octo_plan_read(&reread, file, error), "%s", error);
    (void)fclose(file);
    cr_assert_str_eq(reread.bug, "vote-erased");
    cr_assert(memcmp(reread.marks, plan.marks, sizeof plan.marks) == 0);
    void *block = block_take(&plan.options);
    struct octo_world *world = octo_world_create_planned(block, octo_world_bytes(&plan.options),
                                                         &reread, &octo_machine_kv);
    octo_world_run(world, UINT64_MAX);
    octo_world_result(world, &result);
    cr_assert_eq(result.verdict.property, OCTO_PROPERTY_NON_VACUOUS);
    cr_assert(strstr(result.verdict.why, "the plan is stale") != NULL, "%s", result.verdict.why);
    uint32_t missed = 0;
    while (missed < OCTO_MARK_COUNT && result.marks[missed] != 0)
        missed++;
    cr_assert(missed < OCTO_MARK_COUNT);
    cr_assert(strstr(result.verdict.why, octo_mark_text((enum octo_mark)missed)) != NULL, "%s",
              result.verdict.why);
    free(block);
    octo_plan_free(&reread);
}
