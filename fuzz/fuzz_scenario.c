/* A scenario, also one of programs with roles and actions: any bytes give one line that says what
 * is wrong, or a scenario whose text, as a plan holds it, reads as the same. */
#include "fuzz/replay.h"
#include "fuzz/scenarios.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    scenario_check((const char *)data, size, NULL);
    return 0;
}

void fuzz_seeds(const char *directory)
{
#define HEAD "name: x\nsummary: y\nhost: programs\n"
    SEED_TEXT(directory, "roles",
              HEAD "programs:\n  workload: set\n  invoke: i\n  leader: l\n  survives: upgrade\n"
                   "roles:\n  etcd: {count: 1, node: e, faults: off}\n"
                   "  db:\n    count: 4\n    spares: 1\n    erase-budget: 2\n    serves: on\n"
                   "    setup-once: s\n    node: |\n      a\n      b\n"
                   "schedule:\n  crash-target: db1, n3 c1\n  fault-target: db\n"
                   "steps:\n  - at 1s upgrade db, pause c1 for 2s, cut c2 from etcd until 5s\n"
                   "  - at 2s erase log of db2, roll back leader, terminate n2, start db4\n");
    SEED_TEXT(directory, "actions",
              HEAD "programs:\n  node: n\n  client: c\n  spares: 1\n  settle: 2s\n"
                   "actions:\n  compact: c\n  add: {run: a, after: start, timeout: 5s}\n"
                   "  there:\n    on: n1 n2\n    run: t\n"
                   "faults:\n  add: 10%\n  client-pause: on\n  disk-wipe: off\n"
                   "steps:\n  - at 1s run compact on n2, run add\nvary:\n  TTL: [8, 30]\n");
    SEED_TEXT(directory, "services",
              HEAD "programs:\n  check: c\n  setup-cluster: s\nroles:\n"
                   "  db: {command: [a, ''], environment: {A: b, C: }, health: h, aliases: [x]}\n"
                   "  web:\n    command: a 'b c'\n    depends-on: {db: healthy}\n    job: on\n"
                   "    volumes: [/a, 'v:/b:ro', './c:/d']\n    stop-signal: INT\n");
    SEED_TEXT(directory, "tabs", HEAD "roles:\n\tdb:\n\t\tcount: 1\n\t\tnode: >\n\t\t\tx\n");
}
