#include "sim/programs/logs/uncaught.h"
#include "sim/programs/logs/wrappers.h"

#include <criterion/criterion.h>
#include <stdlib.h>

/* A line "+N" of the output lets N ms pass. The name is "" if no line explains the exit. */
struct row {
    const char *output, *name;
};

static void rows_check(const struct row *row)
{
    for (; row->output != NULL; row++) {
        struct fatal_line fatal = {.at = 0};
        struct wrappers wrappers = {};
        char *const output = strdup(row->output), *rest = output, name[FATAL_NAME_BYTES] = "";
        octo_time_ns now = OCTO_SECOND;
        for (const char *line; (line = strsep(&rest, "\n")) != NULL;) {
            if (line[0] == '+')
                now += strtoull(line, NULL, 10) * OCTO_MS;
            else
                fatal_line_follow(&fatal, wrappers_remove(&wrappers, line), now);
        }
        if (fatal_line_explains(&fatal, now))
            fatal_line_name(&fatal, name);
        cr_expect_str_eq(name, row->name, "'%s', from: %s", name, row->output);
        free(output);
    }
}

/* Here `name` is the description. */
static void descriptions_check(const struct row *row)
{
    for (; row->output != NULL; row++) {
        struct fatal_line fatal = {.at = 0};
        char *const output = strdup(row->output), *rest = output, text[FATAL_DESCRIPTION_BYTES];
        for (const char *line; (line = strsep(&rest, "\n")) != NULL;)
            fatal_line_follow(&fatal, line, OCTO_SECOND);
        fatal_line_describe(&fatal, text);
        cr_expect_str_eq(text, row->name, "'%s', from: %s", text, row->output);
        free(output);
    }
}

/* Time passes between lines, unless the second begins with '&'. Lines with '!' are events. */
static void uncaught_check(const struct row *row)
{
    for (; row->output != NULL; row++) {
        struct uncaught uncaught = {.line_at = 0};
        struct wrappers wrappers = {};
        struct fatal_line fatal = {.at = 0};
        char *const output = strdup(row->output), *rest = output;
        octo_time_ns now = OCTO_SECOND;
        for (const char *line; (line = strsep(&rest, "\n")) != NULL;) {
            now += *line == '&' ? 0 : OCTO_MS;
            line += *line == '&';
            if (strcmp(line, "!serves") == 0 || strcmp(line, "!serves healed") == 0) {
                uncaught_served(&uncaught, now, strchr(line, ' ') != NULL);
            } else if (strcmp(line, "!exits") == 0) {
                uncaught_exited(&uncaught, &fatal, now);
            } else if (strcmp(line, "!starts") == 0) {
                uncaught_restart(&uncaught);
            } else {
                line = wrappers_remove(&wrappers, line);
                fatal_line_follow(&fatal, line, now);
                uncaught_follow(&uncaught, line, now);
            }
        }
        const struct uncaught_exception *const best = uncaught_best(&uncaught);
        const char *const name = best != NULL ? best->name : "";
        cr_expect_str_eq(name, row->name, "'%s', from: %s", name, row->output);
        free(output);
    }
}

/* This would be the name if the level of the line before it were missed. */
#define THEN "\nclosing the files"

/* clang-format off */
Test(fatal_line, the_usual_formats_give_their_level_and_message)
{
    rows_check((const struct row[]){
        {"{\"level\":\"fatal\",\"ts\":1.5,\"msg\":\"cannot start\",\"error\":\"wal: crc mismatch\"}" THEN,
         "cannot start: wal: crc mismatch"},
        {"{\"t\":{\"$date\":\"2024\"},\"s\":\"F\",  \"c\":\"REPL\",\"msg\":\"No oplog\"}" THEN, "No oplog"},
        {"{\"level\": 60, \"msg\": \"no log\"}" THEN, "no log"},
        {"{\"message\":\"no log\",\"severity\":\"CRITICAL\"}" THEN, "no log"},
        {"time=2024-01-02 level=ERROR msg=\"no log\" node=apple" THEN, "no log"},
        {"E0102 15:04:05.000001    7 log.go:12] no log" THEN, "no log"},
        {"F0102 15:04:05.000001    7 log.cc:12] Check failed: a < b (1 vs. 2)" THEN, "Check failed: a < b"},
        {"7:M 02 Jan 2024 15:04:05.001 # Bad file format\n7:M 02 Jan 2024 15:04:05.001 * Saved", "Bad file format"},
        {"2024-01-02 15:04:05,001 [main thread] FATAL a.Log - no log" THEN, "FATAL: a.Log - no log"},
        {"2024-01-02 15:04:05,001 [myid:1] - ERROR [main:Peer@7] - no log" THEN, "ERROR: no log"},
        {"2024-01-02 15:04:05.001 UTC [7] FATAL:  no log" THEN, "FATAL: no log"},
        {"2024-01-02T15:04:05Z fatal log.go:7 no log {\"node\": \"a\"}" THEN, "fatal: no log"},
        {"[2024-01-02T15:04:05Z ERROR store] no log" THEN, "[ERROR] no log"},
        {"2024/01/02 15:04:05 [emerg] 7#7: no log" THEN, "[emerg] no log"},
        {"[7] 2024/01/02 15:04:05.000001 [FTL] no log" THEN, "[FTL] no log"},
        {"{\"@t\":\"2024\",\"@l\":\"Fatal\",\"@m\":\"no log\"}" THEN, "no log"},
        {"{\"LogLevel\":\"Critical\",\"Message\":\"no log\"}" THEN, "no log"},
        {"level=error ts=1 err=\"no log\"" THEN, "no log"},
        {"F0102 15:04:05.000001 7 log.go:12] \"no log\" node=\"a\"" THEN, "no log"},
        {"Error: \"no log\"" THEN, "Error: no log"},
        {"Error: no start\nCaused by:\n    0: no store\n    1: no log" THEN, "Error: no start: no store: no log"},
        {"crit: Store.Log[0]\n      no log\n         at A.B()" THEN, "crit: Store.Log: no log"},
        {"fail: Store.Log[0]\n      no log" THEN, "fail: Store.Log: no log"},
        {"Fatal error. No log. Run a repair", "Fatal error: No log"},
        {"FATA[0001] no log" THEN, "FATA: no log"},
        {"CRITICAL:root:no log" THEN, "CRITICAL: root:no log"},
        {"store: fatal: no log" THEN, "fatal: no log"},
        {"store: a.c:3: put: Assertion `used < size' failed." THEN, "assertion failed: used < size"},
        {"7:M 02 Jan 2024 15:04:05.001 # ==> a.c:3 'n != NULL' is not true" THEN, "assertion failed: n != NULL"},
        {"terminate called after throwing\n  what():  no log" THEN, "uncaught exception: no log"},
        {"Jan  2 15:04:05 n1 store[7]: no log", "no log"},
        {"INFO retrying after ERROR" THEN, "closing the files"},
        {NULL, NULL}});
}

#define GROUP                                                                                     \
    "  + Exception Group Traceback (most recent call last):\n  |   File \"a.py\", line 9, in main\n" \
    "  | ExceptionGroup: unhandled errors in a TaskGroup (2 sub-exceptions)\n"                    \
    "  +-+---------------- 1 ----------------\n"                                                  \
    "    | Exception Group Traceback (most recent call last):\n"                                  \
    "    | ExceptionGroup: unhandled errors in a TaskGroup (1 sub-exception)\n"                   \
    "    +-+---------------- 1 ----------------\n"                                                \
    "      | Traceback (most recent call last):\n      | KeyError: 'k'\n      |\n"                \
    "      | The above exception was the direct cause of the following exception:\n      |\n"     \
    "      | Traceback (most recent call last):\n      |   File \"a.py\", line 4, in deep\n"      \
    "      | ValueError: the log has a gap\n      +------------------------------------\n"        \
    "    +---------------- 2 ----------------\n    | OSError: a later one\n"                      \
    "    +------------------------------------"
#define FUTURE   "java.util.concurrent.CompletionException: "
#define NODE_END "\n}\nNode.js v26.15.1"

Test(fatal_line, a_wrapper_of_a_runtime_is_not_the_name)
{
    rows_check((const struct row[]){
        {"panic: runtime error: index out of range [3] with length 0 [recovered, repanicked]\n"
         "goroutine 7 [running]:\nsync.(*WaitGroup).Go.func1.1()\n /go/src/sync/waitgroup.go:251 +0x45\n"
         "panic({0x4a1, 0xc00})\n /go/src/runtime/panic.go:859 +0x125\nmain.(*Log).at(...)\n /a.go:5\n"
         "main.main.func1()\ncreated by sync.(*WaitGroup).Go in goroutine 1\n"
         "goroutine 8 [runnable]:\npanic({0x4a1, 0xc00})\nmain.other()",
         "panic: runtime error: index out of range with length # in main.(*Log).at"},
        {GROUP, "ValueError: the log has a gap"},
        {"error: no log\n  |\n  | OSError: only quoted", "error: no log"},
        {"Exception in thread \"main\" " FUTURE "W$CorruptLog: a gap\n at a.B\nCaused by: W$CorruptLog: a gap\n ... 5 more",
         "W$CorruptLog: a gap"},
        {"ERROR cannot start: " FUTURE "java.io.IOException: a gap", "java.io.IOException: a gap"},
        {"java.util.concurrent.TimeoutException: no answer", "java.util.concurrent.TimeoutException: no answer"},
        {"java.lang.NoClassDefFoundError: Could not initialize class I\nCaused by: java.lang.ExceptionInInitializerError: "
         "Exception java.io.IOError: a gap [in thread \"main\"]", "java.io.IOError: a gap"},
        {"[AggregateError: All promises were rejected] {\n  [errors]: [\n    RangeError: a gap\n        at a.js:1:29,\n"
         "    TypeError: a later one\n  ]" NODE_END, "RangeError: a gap"},
        {"[AggregateError: All promises were rejected] { [errors]: [ 'a gap', 'a later one' ] }\nNode.js v26.15.1",
         "Error: a gap"},
        {"SuppressedError: An error was suppressed during disposal\n    at a.js:1:69 {\n  [error]: TypeError: cannot close\n"
         "  [suppressed]: RangeError: a gap\n      at a.js:1:75" NODE_END, "RangeError: a gap"},
        {"[TypeError: fetch failed] {\n  [cause]: AggregateError [ECONNREFUSED]:\n      at a (node:net:1493:18) {\n"
         "    [errors]: [\n      Error: connect ECONNREFUSED 10.0.0.1:1\n    ]\n  }" NODE_END, "Error: connect ECONNREFUSED #.#.#.#:#"},
        {"UnhandledPromiseRejection: This error originated either by throwing. The promise rejected with the reason "
         "\"a gap\".\n    at a (node:internal:106:37) {\n  code: 'ERR_UNHANDLED_REJECTION'" NODE_END, "Error: a gap"},
        {"Error [ERR_UNHANDLED_ERROR]: Unhandled error. ('a gap')\n    at a.js:1:27 {" NODE_END, "Error: a gap"},
        {"Error: cannot start\n    at a.js:1:7 {\n  [cause]: RangeError: a gap" NODE_END, "Error: cannot start"},
        {"AbortError: only logged\n+5000\nError: cannot start\n    at a.js:1:7 {\n  [cause]: RangeError: a gap" NODE_END,
         "Error: cannot start"},
        {"thread 'worker' panicked at src/log.rs:1:5:\na gap\nthread 'main' panicked at src/main.rs:2:4:\n"
         "no log: JoinError::Panic(Id(9), \"a gap\", ...)", "panicked at src/main.rs:#:#: no log: a gap"},
        {"Error: JoinError::Panic(Id(9), \"a gap\", ...)", "Error: a gap"},
        {NULL, NULL}});
    uncaught_check((const struct row[]){
        {"Exception in thread Thread-1 (serve):\n" GROUP, "ValueError: the log has a gap"},
        {GROUP, "ValueError: the log has a gap"},
        {NULL, NULL}});
}

Test(fatal_line, a_name_has_the_cause_without_the_details)
{
    rows_check((const struct row[]){
        {"the file /data/a is missing", "the file is missing"},
        {"key 'an apple' of \"a tree\" (ripe) isn't there; index 7", "key of isn't there"},
        {"entry 12 has term=abc and sum 0x1f. Run a repair", "entry # has and sum #"},
        {"Error: cannot start: open /a/b: permission denied", "Error: cannot start: open: permission denied"},
        {"cannot start: bad header", "cannot start: bad header"},
        {"unknown key: apple", "unknown key"},
        {"java.io.IOException: The epoch, f is old", "java.io.IOException: The epoch"},
        {"thread 'main' panicked at src/log.rs:2:5:\ntorn entry", "panicked at src/log.rs:#:#: torn entry"},
        {"thread 'main' (102) panicked at /home/ada/.cargo/registry/src/index-1f/store-4.1.0/src/log.rs:2:5:\ntorn entry",
         "panicked at store-#.#.#/src/log.rs:#:#: torn entry"},
        {"thread 'main' panicked at /a.rs:2:5:\ncannot read /registry/src/a/b", "panicked at /a.rs:#:#: cannot read"},
        {"panic: runtime error: index out of range [3]\ngoroutine 1 [running]:\npanic({0x1})\n /go/panic.go:1\n"
         "a.org/store/log.(*Log).at(0x1, 0x2)\n /a.go:1\nmain.main()",
         "panic: runtime error: index out of range in log.(*Log).at"},
        {NULL, NULL}});
}

Test(fatal_line, what_a_program_has_survived_is_not_blamed)
{
    rows_check((const struct row[]){
        {"a.RetryException: refused\n[FATAL] no log", "[FATAL] no log"},
        {"a.RetryException: refused\n[INFO] connected\n[ERROR] no log", "[ERROR] no log"},
        {"a.RetryException: refused\n+200\nno log", "no log"},
        {"[WARN] a.RetryException: refused\nno log", "no log"},
        {"[ERROR] peer 1 is down\n+50\n[ERROR] peer 2 is down\n+50\n[ERROR] no log", "[ERROR] no log"},
        {"FATAL:  the database system is starting up\nFATAL:  no log", "FATAL: no log"},
        {"[ERROR] no io_uring, falling back to epoll\nno log", "no log"},
        {"[INFO] connected\n+200", ""},
        {"a.RetryException: refused\n+6000", ""},
        {NULL, NULL}});
}

Test(fatal_line, what_follows_from_the_cause_is_not_blamed)
{
    rows_check((const struct row[]){
        {"[ERROR] no log\n+50\n[ERROR] no engine\n+2000\n[Note] closing\n[ERROR] Aborting", "[ERROR] no log"},
        {"[FATAL] no log\n+500\n[ERROR] a peer has left", "[FATAL] no log"},
        {"[FATAL] cannot start\na.LogException: a gap\n at a.B\n+300\nFATAL a.Main - Exiting", "a.LogException: a gap"},
        {"[FATAL] no log\n[INFO] stopping\njava.lang.InterruptedException", "[FATAL] no log"},
        {"[ERROR] no log\n[ERROR] Aborting\n+6000\n1 threads did not exit", "[ERROR] no log"},
        {"no log\nexit status 1", "no log"},
        {"starting\n[FATAL] aborting: no log", "[FATAL] aborting: no log"},
        {"starting\n[FATAL] aborting the replay of the log", "[FATAL] aborting the replay of the log"},
        {NULL, NULL}});
}

#define PANIC  "thread 'main' panicked at src/a.rs:2:5:\n"
#define UNWRAP PANIC "called `Result::unwrap()` on an `Err` value: "

Test(fatal_line, a_description_has_the_error_without_its_data)
{
    descriptions_check((const struct row[]){
        {PANIC "cannot open: Failure { key: \"an apple\", description: \"page 7 of /a/b is torn\", cause: None }",
         "page # of is torn"},
        {UNWRAP "Os { code: 2, kind: NotFound, message: \"No such file\" }", "NotFound: No such file"},
        {UNWRAP "Io(Custom { kind: UnexpectedEof, error: \"short read\", path: \"a b\" })",
         "Io: Custom: UnexpectedEof: short read"},
        {UNWRAP "Corrupted(\"bad checksum\")", "Corrupted: bad checksum"},
        {UNWRAP "Missing(\"apple\")", "Missing"},
        {UNWRAP "Locked", "Locked"},
        {PANIC "cannot open: BadMagic", "BadMagic"},
        {PANIC "cannot open: Failure {\n    offset: 7,\n    reason: \"torn page\",\n}", "torn page"},
        {"thread 'main' panicked at 'no start: Io { msg: \"torn page\" }', src/a.rs:2:5", "torn page"},
        {"Error: Failure { message: \"no key \\\"an apple\\\" in the tree; 7 left\" }", "no key in the tree"},
        {"a.StatusException: Status{code=INTERNAL, description=the log is closed, cause=null}",
         "INTERNAL: the log is closed"},
        {"RuntimeError: {'node': 'apple', 'message': 'not the leader'}", "not the leader"},
        {"panic: &wal.Error{Op:\"apple\", Reason:\"torn page\"}", "torn page"},
        {"2024-01-02T15:04:05Z fatal log.go:7 no log {\"node\": \"a\", \"reason\": \"wal: crc mismatch\"}",
         "wal: crc mismatch"},
        {"F0102 15:04:05.000001 7 log.go:12] \"no log\" reason=\"torn page\" node=\"a\"", "torn page"},
        {"{\"level\":\"fatal\",\"msg\":\"cannot start\",\"error\":\"wal: crc mismatch\"}", ""},
        {"{\"level\":\"fatal\",\"msg\":\"no log: Io{reason: \\\"torn page\\\"}\"}", "Io: torn page"},
        {"FATAL [Worker(ReadPool)] key 'an apple' (not ripe) of \"a tree\" is bad: Apple", ""},
        {"FATAL no log; Failure { message: \"torn page\" }", ""},
        {"FATAL no log: Failure { message: \"a line that is cut", ""},
        {NULL, NULL}});
}

#define TRACEBACK "Traceback (most recent call last):\n  File \"a.py\", line 1\n"
#define THROWS    "Exception in thread \"worker-7\" "
#define RESET     THROWS "java.net.SocketException: Connection reset\n at a.B\n"

Test(fatal_line, uncaught_exceptions_are_told_from_handled_ones)
{
    uncaught_check((const struct row[]){
        {THROWS "a.LogException: entry 7 is missing\n at a.B\nINFO serving", "a.LogException: entry # is missing"},
        {THROWS "a.Wrapper: failed\n at a.B\nCaused by: a.LogError: a gap\n ... 3 more", "a.LogError: a gap"},
        {"ERROR Uncaught exception in thread 'io':\nINFO tick\na.LogException: a gap", "a.LogException: a gap"},
        {"Exception in thread Thread-1 (run):\n" TRACEBACK "KeyError: 'apple'", "KeyError"},
        {"Process Worker-2:\n" TRACEBACK "queue.Empty", "queue.Empty"},
        {TRACEBACK "OSError: no file\nDuring handling of the above exception, another exception occurred:\n"
         TRACEBACK "store.Corrupt: no log", "store.Corrupt: no log"},
        {"thread 'io' panicked at src/a.rs:2:5:\nno log: Failure { message: \"torn page\" }",
         "panicked at src/a.rs:#:#: no log: Failure: torn page"},
        {"ERROR retrying\n&Traceback (most recent call last):\n&  File\n&OSError: no file", ""},
        {"Warning: unhandled option apple\nInfo: compacting pear", ""},
        {"WARN retrying\na.RetryException: refused\n at a.B", ""},
        {"INFO installed the uncaught exception handler\na\nb\nc\nd\na.RetryException: refused", ""},
        {NULL, NULL}});
}

Test(fatal_line, incidental_exceptions_give_way)
{
    uncaught_check((const struct row[]){
        {THROWS "a.AError\n" THROWS "a.BError", "a.AError"},
        {THROWS "a.AError\n!serves\n" THROWS "a.BError", "a.BError"},
        {THROWS "a.AError\n!serves\n" RESET "INFO", "a.AError"},
        {THROWS "a.AError\n!serves healed", ""},
        {RESET THROWS "a.BError", "a.BError"},
        {RESET "INFO", "java.net.SocketException: Connection reset"},
        {RESET "!serves", ""},
        {THROWS "a.AError\n!starts", ""},
        {"TypeError: no log\n!exits\n!starts", "TypeError: no log"},
        {"TypeError: no log\n!exits\n!starts\n!serves healed\n" THROWS "a.AError\nINFO\n!starts", ""},
        {NULL, NULL}});
}
/* clang-format on */
