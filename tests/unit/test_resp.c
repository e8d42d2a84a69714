/* A Redis client's connection: what goes in, what comes out. */
#include "resp_rig.h"

#define ROWS(rows) (sizeof(rows) / sizeof *(rows))

/* ---- Whole conversations --------------------------------------------------------------------- */

#define BULK(size, text) "$" size "\r\n" text "\r\n"
#define GET_A            "*2\r\n" BULK("3", "get") BULK("1", "a")
#define GET_B            "*2\r\n" BULK("3", "GeT") BULK("1", "b")
#define SET_A            "*3\r\n" BULK("3", "SET") BULK("1", "a") BULK("4", "1\r\n2")

static const struct conversation {
    const char *sent;
    const char *heard;
    enum octo_resp_closing closing;
} CONVERSATIONS[] = {
    {"", "", OCTO_RESP_OPEN},
    {"PING\r\n", "+PONG\r\n", OCTO_RESP_OPEN},
    {"ping\n", "+PONG\r\n", OCTO_RESP_OPEN},
    {"\r\n\r\n  \r\nPING hello\r\n", "$5\r\nhello\r\n", OCTO_RESP_OPEN},
    {"*1\r\n$4\r\nPING\r\n", "+PONG\r\n", OCTO_RESP_OPEN},
    {"*0\r\n*-1\r\n*1\r\n$4\r\nPING\r\n", "+PONG\r\n", OCTO_RESP_OPEN},
    {GET_A, "$5\r\nget a\r\n", OCTO_RESP_OPEN},
    {GET_A GET_B SET_A, "$5\r\nget a\r\n$5\r\nget b\r\n$10\r\nset a 1\r\n2\r\n", OCTO_RESP_OPEN},
    {GET_A "ECHO x\r\n" GET_B "foo\r\nget\r\n" SET_A,
     "$5\r\nget a\r\n$1\r\nx\r\n$5\r\nget b\r\n"
     "-ERR unknown command 'foo', with args beginning with: \r\n"
     "-ERR wrong number of arguments for 'get' command\r\n$10\r\nset a 1\r\n2\r\n",
     OCTO_RESP_OPEN},
    {"foo 'a b' c\r\n", "-ERR unknown command 'foo', with args beginning with: 'a b' 'c' \r\n",
     OCTO_RESP_OPEN},
    {"set \"a \\x41\\n\\\"\" 'it\\'s' b\"c d\"\r\n", "$19\r\nset a A\n\" it's bc d\r\n",
     OCTO_RESP_OPEN},
    {GET_A "get \"a\r\n", "$5\r\nget a\r\n-ERR Protocol error: unbalanced quotes in request\r\n",
     OCTO_RESP_CLOSING_PROTOCOL},
    {GET_A "*2147483647\r\n", "$5\r\nget a\r\n-ERR Protocol error: invalid multibulk length\r\n",
     OCTO_RESP_CLOSING_PROTOCOL},
    {"*x\r\n", "-ERR Protocol error: invalid multibulk length\r\n", OCTO_RESP_CLOSING_PROTOCOL},
    {"*99999999999999999999999999999999999999999999999999999999999999999999999",
     "-ERR Protocol error: invalid multibulk length\r\n", OCTO_RESP_CLOSING_PROTOCOL},
    {"*1\r\n$-5\r\n", "-ERR Protocol error: invalid bulk length\r\n", OCTO_RESP_CLOSING_PROTOCOL},
    {"*1\r\n$536870913\r\n", "-ERR Protocol error: invalid bulk length\r\n",
     OCTO_RESP_CLOSING_PROTOCOL},
    {"*1\r\n$+4\r\nPING\r\n", "-ERR Protocol error: invalid bulk length\r\n",
     OCTO_RESP_CLOSING_PROTOCOL},
    {"*1\r\nPING\r\n", "-ERR Protocol error: expected '$', got 'P'\r\n",
     OCTO_RESP_CLOSING_PROTOCOL},
    {"*1\r\n$4\r\nPINGPONG\r\n", "-ERR Protocol error: an argument is longer than its length\r\n",
     OCTO_RESP_CLOSING_PROTOCOL},
    {GET_A "quit\r\n" GET_A, "$5\r\nget a\r\n+OK\r\n", OCTO_RESP_CLOSING_QUIT},
    {"POST / HTTP/1.1\r\nset a b\r\n", "", OCTO_RESP_CLOSING_PROTOCOL},
    {"PUT /a HTTP/1.0\r\n\r\nset a b\r\n", "", OCTO_RESP_CLOSING_PROTOCOL},
    {"CONNECT a:1 http/2\nset a b\n", "", OCTO_RESP_CLOSING_PROTOCOL},
    {GET_A "SET /a HTTP/1.1\r\n" GET_B, "$5\r\nget a\r\n", OCTO_RESP_CLOSING_PROTOCOL},
    {"DEL http://a/ HTTP/1.1\r\n", "", OCTO_RESP_CLOSING_PROTOCOL},
    {"set a HTTP/1.1\r\n", "$14\r\nset a HTTP/1.1\r\n", OCTO_RESP_OPEN},
    {"set / \"HTTP/1.1\"\r\n", "$14\r\nset / HTTP/1.1\r\n", OCTO_RESP_OPEN},
    {"set / HTTP/x\r\n", "$12\r\nset / HTTP/x\r\n", OCTO_RESP_OPEN},
    {"multi\r\nset a 1\r\nping\r\nget a\r\necho x\r\nexec\r\nget b\r\n",
     "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n"
     "*4\r\n$7\r\nset a 1\r\n+PONG\r\n$5\r\nget a\r\n$1\r\nx\r\n$5\r\nget b\r\n",
     OCTO_RESP_OPEN},
    {"get a\r\nmulti\r\nexec\r\nmulti\r\nping\r\nexec\r\n",
     "$5\r\nget a\r\n+OK\r\n*0\r\n+OK\r\n+QUEUED\r\n*1\r\n+PONG\r\n", OCTO_RESP_OPEN},
    {"multi\r\nset a 1\r\nfoo\r\nexec\r\nget b\r\n",
     "+OK\r\n+QUEUED\r\n-ERR unknown command 'foo', with args beginning with: \r\n"
     "-EXECABORT Transaction discarded because of previous errors.\r\n$5\r\nget b\r\n",
     OCTO_RESP_OPEN},
    {"multi\r\nset a 1\r\nget\r\nexec\r\n",
     "+OK\r\n+QUEUED\r\n-ERR wrong number of arguments for 'get' command\r\n"
     "-EXECABORT Transaction discarded because of previous errors.\r\n",
     OCTO_RESP_OPEN},
    {"multi\r\nset a 1\r\ndiscard\r\nget b\r\nexec\r\ndiscard\r\n",
     "+OK\r\n+QUEUED\r\n+OK\r\n$5\r\nget b\r\n-ERR EXEC without MULTI\r\n"
     "-ERR DISCARD without MULTI\r\n",
     OCTO_RESP_OPEN},
    {"client reply skip\r\nget a\r\nget b\r\nclient reply off\r\nget a\r\nping\r\nfoo\r\n"
     "client reply on\r\nclient reply skip\r\nping\r\nping\r\n",
     "$5\r\nget b\r\n+OK\r\n+PONG\r\n", OCTO_RESP_OPEN},
    {"select 0\r\nselect 1\r\nselect x\r\n",
     "+OK\r\n-ERR DB index is out of range\r\n-ERR value is not an integer or out of range\r\n",
     OCTO_RESP_OPEN},
    {"client setname me\r\nclient getname\r\nreset\r\nclient getname\r\nclient id\r\n",
     "+OK\r\n$2\r\nme\r\n+RESET\r\n$-1\r\n:1\r\n", OCTO_RESP_OPEN},
    {"hello 3\r\nclient getname\r\nhello 4\r\nhello 2 setname x\r\nclient getname\r\n",
     "%7\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n$5\r\n7.2.4\r\n$5\r\nproto\r\n:3\r\n"
     "$2\r\nid\r\n:1\r\n$4\r\nmode\r\n$10\r\nstandalone\r\n$4\r\nrole\r\n$6\r\nmaster\r\n"
     "$7\r\nmodules\r\n*0\r\n_\r\n-NOPROTO unsupported protocol version\r\n"
     "*14\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n$5\r\n7.2.4\r\n$5\r\nproto\r\n:2\r\n"
     "$2\r\nid\r\n:1\r\n$4\r\nmode\r\n$10\r\nstandalone\r\n$4\r\nrole\r\n$6\r\nmaster\r\n"
     "$7\r\nmodules\r\n*0\r\n$1\r\nx\r\n",
     OCTO_RESP_OPEN},
    {"config get save\r\nconfig get append*\r\nconfig get nothing*\r\n",
     "*2\r\n$4\r\nsave\r\n$0\r\n\r\n*4\r\n$11\r\nappendfsync\r\n$6\r\nalways\r\n"
     "$10\r\nappendonly\r\n$3\r\nyes\r\n*0\r\n",
     OCTO_RESP_OPEN},
};

static void expect(struct rig *rig, const struct conversation *row, const char *how, size_t at)
{
    rig_drain(rig);
    cr_assert_str_eq(rig->output, row->heard, "%s at %zu: %s", how, at, row->sent);
    cr_assert_eq(octo_resp_closing(rig->client), row->closing, "%s at %zu: %s", how, at, row->sent);
}

Test(resp, conversations)
{
    for (size_t i = 0; i < ROWS(CONVERSATIONS); i++) {
        struct rig *rig = rig_new();
        rig_open(rig);
        rig_say(rig, CONVERSATIONS[i].sent);
        expect(rig, &CONVERSATIONS[i], "whole", 0);
        rig_free(rig);
    }
}

/* In two pieces, cut at every byte; the first is answered before, or only after, the second comes.
 */
Test(resp, every_split_gives_the_same)
{
    for (size_t i = 0; i < ROWS(CONVERSATIONS); i++) {
        const char *sent = CONVERSATIONS[i].sent;
        const size_t size = strlen(sent);
        for (size_t at = 0; at <= size * 2; at++) {
            struct rig *rig = rig_new();
            rig_open(rig);
            rig_feed(rig, sent, at / 2);
            while (at % 2 == 0 && rig_answer(rig))
                continue;
            rig_feed(rig, sent + at / 2, size - at / 2);
            rig_say(rig, "");
            expect(rig, &CONVERSATIONS[i], at % 2 == 0 ? "answered" : "meanwhile", at / 2);
            rig_free(rig);
        }
    }
}

Test(resp, byte_by_byte_gives_the_same)
{
    for (size_t i = 0; i < ROWS(CONVERSATIONS); i++) {
        for (size_t every = 1; every <= 64; every *= 4) {
            struct rig *rig = rig_new();
            rig_open(rig);
            for (size_t at = 0; CONVERSATIONS[i].sent[at] != 0; at++) {
                rig_feed(rig, CONVERSATIONS[i].sent + at, 1);
                if (at % every == 0)
                    rig_answer(rig);
            }
            rig_say(rig, "");
            expect(rig, &CONVERSATIONS[i], "bytes", every);
            rig_free(rig);
        }
    }
}

/* ---- What goes to the cluster ---------------------------------------------------------------- */

Test(resp, requests)
{
    static const struct {
        const char *sent;
        uint32_t done_max;
        uint32_t calls_max;
        const char *requests;
    } rows[] = {
        {"get a\r\nget b\r\n", 0, 0, "read get a, get b;"},
        {"get a\r\nset b c\r\n", 0, 0, "write get a, set b c;"},
        {"readonly\r\nget a\r\nset b c\r\nreadwrite\r\nget a\r\n", 0, 0,
         "write get a, set b c;read get a;"},
        {"readonly\r\nget a\r\n", 0, 0, "stale get a;"},
        {"get a\r\nping\r\nget b\r\n", 0, 0, "read get a;read get b;"},
        {"get a\r\nget b\r\nset c d\r\nget e\r\nget f\r\n", 2, 0,
         "write get a, get b;write set c d, get e;read get f;"},
        {"get a\r\nget b\r\nget c\r\n", 0, 2, "read get a, get b;read get c;"},
        {"set a b\r\nmulti\r\nget a\r\nget b\r\nexec\r\nget c\r\n", 1, 0,
         "write set a b;all read get a, get b;read get c;"},
    };

    for (size_t i = 0; i < ROWS(rows); i++) {
        struct rig *rig = rig_new();
        rig->server.limits.calls_max = rows[i].calls_max;
        rig->done_max = rows[i].done_max;
        rig_open(rig);
        rig_say(rig, rows[i].sent);
        cr_assert_str_eq(rig->requests, rows[i].requests, "row %zu", i);
        rig_free(rig);
    }
}

/* One request is on its way at a time; what comes meanwhile follows as one. */
Test(resp, one_at_a_time)
{
    struct rig *rig = rig_new();
    struct octo_resp_request request;

    rig_open(rig);
    rig_feed(rig, "get a\r\n", 7);
    cr_assert(octo_resp_take(rig->client, &request));
    rig_feed(rig, "get b\r\nge", 9);
    rig_feed(rig, "t c\r\n", 5);
    cr_assert_not(octo_resp_take(rig->client, &request));
    octo_resp_answer(rig->client, OCTO_RESP_NO_LEADER, NULL, 0);
    cr_assert_str_eq(rig_heard(rig), "-CLUSTERDOWN no leader was found in time; the command was "
                                     "not executed\r\n");
    rig_say(rig, "");
    cr_assert_str_eq(rig->requests, "read get b, get c;");
    rig_free(rig);
}

Test(resp, fates)
{
    static const struct {
        const char *sent;
        enum octo_resp_outcome fate;
        const char *code;
        uint32_t errors;
    } rows[] = {
        {"get a\r\nget b\r\n", OCTO_RESP_UNKNOWN, "-UNKNOWN ", 2},
        {"set a b\r\n", OCTO_RESP_SESSION_GONE, "-SESSIONGONE ", 1},
        {"set a b\r\n", OCTO_RESP_SESSIONS_FULL, "-SESSIONSFULL ", 1},
        {"set a b\r\n", OCTO_RESP_TOO_LARGE, "-TOOLARGE ", 1},
        {"set a b\r\n", OCTO_RESP_BUSY, "-TRYAGAIN ", 1},
        {"set a b\r\n", OCTO_RESP_NOT_READY, "-LOADING ", 1},
        {"getset a b\r\nincr c\r\n", OCTO_RESP_FORGOTTEN,
         "-FORGOTTEN the command was executed, but its reply is no longer known\r\n-UNKNOWN ", 2},
        {"multi\r\nset a b\r\nget a\r\nexec\r\n", OCTO_RESP_FORGOTTEN,
         "+OK\r\n+QUEUED\r\n+QUEUED\r\n-FORGOTTEN ", 1},
        {"multi\r\nset a b\r\nget a\r\nexec\r\n", OCTO_RESP_UNKNOWN,
         "+OK\r\n+QUEUED\r\n+QUEUED\r\n-UNKNOWN ", 1},
        {"multi\r\nset a b\r\ndel a\r\nexec\r\n", OCTO_RESP_DISK_FULL,
         "+OK\r\n+QUEUED\r\n+QUEUED\r\n-DISKFULL ", 1},
    };

    for (size_t i = 0; i < ROWS(rows); i++) {
        struct rig *rig = rig_new();
        struct octo_resp_request request;
        uint32_t errors = 0;
        rig_open(rig);
        rig_feed(rig, rows[i].sent, strlen(rows[i].sent));
        cr_assert(octo_resp_take(rig->client, &request));
        octo_resp_answer(rig->client, rows[i].fate, NULL, 0);
        const char *heard = rig_heard(rig);
        cr_assert_eq(strncmp(heard, rows[i].code, strlen(rows[i].code)), 0, "row %zu: %s", i,
                     heard);
        for (const char *at = heard; (at = strchr(at, '-')) != NULL; at++)
            errors++;
        cr_assert_eq(errors, rows[i].errors, "row %zu: %s", i, heard);
        rig_say(rig, "get x\r\n");
        cr_assert_str_eq(rig_heard(rig), "$5\r\nget x\r\n");
        rig_free(rig);
    }
}

/* A full disk refuses what takes space; what frees it is executed, whatever it was pipelined with.
 */
Test(resp, full_disk_lets_deletes_through)
{
    struct rig *rig = rig_new();
    struct octo_resp_request request;

    rig_open(rig);
    rig_feed(rig, "set a b\r\ndel a\r\nget b\r\nset c d\r\n", 32);
    cr_assert(octo_resp_take(rig->client, &request));
    octo_resp_answer(rig->client, OCTO_RESP_DISK_FULL, NULL, 0);
    cr_assert_eq(strncmp(rig_heard(rig), "-DISKFULL ", 10), 0);
    rig_answer(rig);
    cr_assert_str_eq(rig_heard(rig), "$5\r\ndel a\r\n$5\r\nget b\r\n");
    cr_assert(octo_resp_take(rig->client, &request));
    octo_resp_answer(rig->client, OCTO_RESP_DISK_FULL, NULL, 0);
    cr_assert_eq(strncmp(rig_heard(rig), "-DISKFULL ", 10), 0);
    cr_assert_str_eq(rig->requests, "write del a, get b;");
    cr_assert_not(octo_resp_take(rig->client, &request));
    rig_free(rig);
}

/* ---- Limits ---------------------------------------------------------------------------------- */

static void say_set(struct rig *rig, size_t size)
{
    char *bytes = malloc(size + 64);
    const int header = sprintf(bytes, "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$%zu\r\n", size);

    memset(bytes + header, 'x', size);
    memcpy(bytes + (size_t)header + size, "\r\n", 3);
    for (size_t at = 0; at < (size_t)header + size + 2; at += 700)
        rig_feed(rig, bytes + at, octo_min_u64(700, (size_t)header + size + 2 - at));
    free(bytes);
    rig_say(rig, "");
}

Test(resp, too_large_a_command_is_refused_and_the_next_is_not)
{
    struct rig *rig = rig_new();

    /* Header 4, call 5, two sizes of 4, the key: 18 bytes around the value. */
    rig->server.limits.command_bytes_max = 4096;
    rig_open(rig);
    say_set(rig, 4096 - 18);
    cr_assert_eq(strncmp(rig_heard(rig), "$4084\r\nset a xx", 15), 0);
    say_set(rig, 4096 - 17);
    cr_assert_str_eq(
        rig_heard(rig),
        "-TOOLARGE the command is longer than the cluster takes: at most 4096 bytes\r\n");
    say_set(rig, 900000);
    cr_assert_lt(rig->memory, 16384);
    rig_heard(rig);
    /* Each fits, both do not: two requests. */
    rig->requests[0] = 0;
    rig_feed(rig, "get a\r\n", 7);
    say_set(rig, 4096 - 18);
    cr_assert_eq(strncmp(rig_heard(rig), "$5\r\nget a\r\n$4084\r\nset a xx", 26), 0);
    cr_assert_eq(strncmp(rig->requests, "read get a;write set a xx", 25), 0);
    rig_free(rig);
}

Test(resp, transaction_that_grows_too_large)
{
    struct rig *rig = rig_new();

    rig->server.limits.command_bytes_max = 4096;
    rig_open(rig);
    rig_say(rig, "multi\r\n");
    say_set(rig, 2500);
    rig_heard(rig);
    say_set(rig, 2500);
    cr_assert_eq(strncmp(rig_heard(rig), "-TOOLARGE the transaction", 25), 0);
    rig_say(rig, "exec\r\nget a\r\n");
    cr_assert_str_eq(rig_heard(rig), "-EXECABORT Transaction discarded because of previous "
                                     "errors.\r\n$5\r\nget a\r\n");
    rig_free(rig);
}

/* The buffer of so long a transaction is released at its end. */
Test(resp, a_command_can_follow_a_long_transaction_that_has_filled_the_request)
{
    for (uint32_t size = 20000 - 24; size <= 20000 - 18; size++) {
        struct rig *rig = rig_new();
        rig->server.limits.command_bytes_max = 20000;
        rig_open(rig);
        rig_say(rig, "multi\r\n");
        say_set(rig, size);
        cr_assert_str_eq(rig_heard(rig), "+OK\r\n+QUEUED\r\n");
        rig_say(rig, "discard\r\nget a\r\n");
        cr_assert_str_eq(rig_heard(rig), "+OK\r\n$5\r\nget a\r\n");
        rig_free(rig);
    }
}

Test(resp, transaction_that_fills_the_request_can_be_ended)
{
    for (uint32_t size = 4060; size < 4080; size++) {
        struct rig *rig = rig_new();
        rig->server.limits.command_bytes_max = 4096;
        rig_open(rig);
        rig_say(rig, "multi\r\n");
        say_set(rig, size);
        rig_heard(rig);
        rig_say(rig, "discard\r\nget a\r\n");
        cr_assert_str_eq(rig_heard(rig), "+OK\r\n$5\r\nget a\r\n", "a value of %u bytes", size);
        rig_free(rig);
    }
}

Test(resp, watched_keys_may_fill_the_request)
{
    static const uint8_t revision[] = {OCTO_KV_OK, 1, 0, ':', '7', '\r', '\n'};
    /* The request and its call have headers, and each key has two lengths and a revision. */
    const int space = 4096 - OCTO_KV_CALLS_HEADER_BYTES - 5 - 2 * (8 + OCTO_KV_REVISION_BYTES);
    struct octo_resp_request request;
    char line[4096];

    for (int over = 0; over <= 1; over++) {
        struct rig *rig = rig_new();
        rig->server.limits.command_bytes_max = 4096;
        rig_open(rig);
        for (int key = 0; key < 2; key++) {
            const int size = key == 0 ? 2000 : space - 2000 + over;
            rig_feed(rig, line, snprintf(line, sizeof line, "watch %0*d\r\n", size, key));
            cr_assert(octo_resp_take(rig->client, &request));
            octo_resp_answer(rig->client, OCTO_RESP_DONE, revision, sizeof revision);
        }
        cr_assert_not_null(strstr(rig_heard(rig), over ? "+OK\r\n-TOOLARGE" : "+OK\r\n+OK\r\n"));
        rig_free(rig);
    }
}

Test(resp, a_header_allocates_nothing)
{
    struct rig *rig = rig_new();

    rig_open(rig);
    rig_say(rig, "*1048576\r\n$536870912\r\n");
    cr_assert_lt(rig->memory, 16384);
    cr_assert_eq(octo_resp_closing(rig->client), OCTO_RESP_OPEN);
    rig_free(rig);
}

Test(resp, endless_line)
{
    struct rig *rig = rig_new();

    rig_open(rig);
    for (int i = 0; i < 65537; i++)
        rig_feed(rig, "x", 1);
    cr_assert_str_eq(rig_heard(rig), "-ERR Protocol error: too big inline request\r\n");
    rig_free(rig);
}

Test(resp, who_does_not_read_is_closed_by_name)
{
    struct rig *rig = rig_new();
    const uint8_t *bytes;

    rig->server.limits.output_bytes_max = 10000;
    rig_open(rig);
    for (int i = 0; i < 2000 && octo_resp_closing(rig->client) == OCTO_RESP_OPEN; i++) {
        rig_feed(rig, "ping\r\n", 6);
        octo_resp_output(rig->client, &bytes);
    }
    cr_assert_eq(octo_resp_closing(rig->client), OCTO_RESP_CLOSING_SLOW);
    cr_assert_leq(octo_resp_output(rig->client, &bytes), 10000);
    rig_free(rig);
}

/* Who reads is never disconnected, however much he asks for at once; not even if he sends all of it
 * first, as pipelines do. */
Test(resp, who_reads_in_the_end_gets_it_all)
{
    struct rig *rig = rig_new();
    const uint32_t total = 3000;
    const uint8_t *bytes;
    size_t heard = 0;
    uint32_t sent = 0;

    rig->server.limits.output_bytes_max = 100000; /* of 3 million that come */
    rig->server.limits.waiting_bytes = 1000;
    rig->done_max = 10;
    rig->padding = 1000;
    rig_open(rig);
    while (heard < total * strlen("$1005\r\nget a\r\n") + total * 1000) {
        while (rig_answer(rig))
            continue;
        cr_assert_eq(octo_resp_closing(rig->client), OCTO_RESP_OPEN);
        if (sent < total) {
            cr_assert(octo_resp_reading(rig->client), "%u were sent", sent);
            rig_feed(rig, "get a\r\n", 7);
            sent++;
            continue;
        }
        size_t size = octo_resp_output(rig->client, &bytes);
        cr_assert_gt(size, 0);
        size = size > 1000 ? 1000 : size;
        octo_resp_written(rig->client, size);
        heard += size;
    }
    rig_free(rig);
}

Test(resp, no_memory_closes_by_name)
{
    for (uint64_t capacity = 0; capacity < 20000; capacity += 500) {
        struct rig *rig = rig_new();
        rig_open(rig);
        rig->memory_max = rig->memory + capacity;
        rig_say(rig, "get a\r\nmulti\r\nping\r\nset a b\r\nexec\r\nclient list\r\ninfo\r\n");
        if (capacity < 500)
            cr_assert_eq(octo_resp_closing(rig->client), OCTO_RESP_CLOSING_MEMORY);
        rig_free(rig);
    }
}

Test(resp, reading_pauses_while_much_waits)
{
    struct rig *rig = rig_new();

    rig->server.limits.waiting_bytes = 100;
    rig_open(rig);
    rig_feed(rig, "get a\r\n", 7);
    for (int i = 0; i < 20; i++) {
        cr_assert_eq(octo_resp_reading(rig->client), i * 7 < 100);
        rig_feed(rig, "get b\r\n", 7);
    }
    rig_say(rig, "");
    cr_assert(octo_resp_reading(rig->client));
    rig_free(rig);
}

/* What the host was given stays where it is while more is written. */
Test(resp, output_stays_until_it_is_written)
{
    struct rig *rig = rig_new();
    const uint8_t *bytes;
    const uint8_t *again;

    rig_open(rig);
    rig_feed(rig, "echo one\r\n", 10);
    cr_assert_eq(octo_resp_output(rig->client, &bytes), 9);
    for (int i = 0; i < 1000; i++)
        rig_feed(rig, "echo two\r\n", 10);
    cr_assert_eq(memcmp(bytes, "$3\r\none\r\n", 9), 0);
    octo_resp_written(rig->client, 4);
    cr_assert_eq(octo_resp_output(rig->client, &again), 5);
    cr_assert_eq(again, bytes + 4);
    octo_resp_written(rig->client, 5);
    cr_assert_eq(octo_resp_output(rig->client, &again), 9000);
    rig_free(rig);
}

/* ---- Passwords ------------------------------------------------------------------------------- */

Test(resp, password)
{
    static const uint8_t salt[OCTO_RESP_SALT_BYTES] = {1, 2, 3};
    static const struct {
        const char *sent;
        const char *heard;
    } rows[] = {
        {"ping\r\nget a\r\nget\r\nfoo\r\nmulti\r\n",
         "-NOAUTH Authentication required.\r\n-NOAUTH Authentication required.\r\n"
         "-ERR wrong number of arguments for 'get' command\r\n"
         "-ERR unknown command 'foo', with args beginning with: \r\n"
         "-NOAUTH Authentication required.\r\n"},
        {"auth wrong\r\nauth default secre\r\nauth other secret\r\nget a\r\n",
         "-WRONGPASS invalid username-password pair or user is disabled.\r\n"
         "-WRONGPASS invalid username-password pair or user is disabled.\r\n"
         "-WRONGPASS invalid username-password pair or user is disabled.\r\n"
         "-NOAUTH Authentication required.\r\n"},
        {"auth secret\r\nget a\r\nauth wrong\r\nget a\r\nreset\r\nget a\r\n",
         "+OK\r\n$5\r\nget a\r\n-WRONGPASS invalid username-password pair or user is disabled.\r\n"
         "$5\r\nget a\r\n+RESET\r\n-NOAUTH Authentication required.\r\n"},
        {"auth default secret\r\nget a\r\n", "+OK\r\n$5\r\nget a\r\n"},
        {"*11\r\n", "-ERR Protocol error: unauthenticated multibulk length\r\n"},
        {"*2\r\n$4\r\nauth\r\n$16385\r\n", "-ERR Protocol error: unauthenticated bulk length\r\n"},
    };

    for (size_t i = 0; i < ROWS(rows); i++) {
        struct rig *rig = rig_new();
        octo_resp_server_password(&rig->server, salt, "secret", 6);
        rig_open(rig);
        rig_say(rig, rows[i].sent);
        cr_assert_str_eq(rig_heard(rig), rows[i].heard, "row %zu", i);
        rig_free(rig);
    }
}

static void passwords_set(struct rig *rig, const char *passwords)
{
    static const uint8_t salt[OCTO_RESP_SALT_BYTES] = {1, 2, 3};

    rig->server.password = false;
    if (passwords[0] != '\0')
        octo_resp_server_password(&rig->server, salt, passwords, 1);
    if (strlen(passwords) == 2)
        octo_resp_server_second_password(&rig->server, passwords + 1, 1);
}

Test(resp, a_connection_ends_with_the_terms_that_admitted_it)
{
    static const struct {
        const char *before, *sent, *after; /* Each letter is a password. */
        bool anonymous, closes;
    } rows[] = {
        {"", "ping\r\n", "", false, false},
        {"", "auth default a\r\n", "a", false, true},
        {"a", "ping\r\n", "b", true, false},
        {"a", "auth b\r\n", "", true, true},
        {"a", "auth a\r\n", "ba", false, false},
        {"a", "auth a\r\n", "b", false, true},
        {"a", "auth a\r\n", "", false, true},
        {"a", "auth a\r\nreset\r\n", "a", false, false},
        {"ab", "hello 3 auth default b\r\n", "a", false, true},
        {"ab", "auth a\r\nauth b\r\n", "b", false, false},
        {"a", "auth a\r\nauth b\r\n", "b", false, true},
    };

    for (size_t i = 0; i < ROWS(rows); i++) {
        struct rig *rig = rig_new();
        passwords_set(rig, rows[i].before);
        rig_open(rig);
        rig_say(rig, rows[i].sent);
        cr_assert_eq(octo_resp_anonymous(rig->client), rows[i].anonymous, "row %zu", i);
        passwords_set(rig, rows[i].after);
        cr_assert_eq(octo_resp_revoke(rig->client), rows[i].closes, "row %zu", i);
        cr_assert_eq(octo_resp_closing(rig->client),
                     rows[i].closes ? OCTO_RESP_CLOSING_REVOKED : OCTO_RESP_OPEN);
        rig_free(rig);
    }
}

/* ---- RESP3 to RESP2 -------------------------------------------------------------------------- */

Test(resp, replies_in_both_protocols)
{
    static const struct {
        const char *reply;
        const char *old; /* NULL: the same */
    } rows[] = {
        {"+OK\r\n", NULL},
        {"-ERR no\r\n", NULL},
        {":-5\r\n", NULL},
        {"$0\r\n\r\n", NULL},
        {"_\r\n", "$-1\r\n"},
        {"#t\r\n", ":1\r\n"},
        {"#f\r\n", ":0\r\n"},
        {",1.5\r\n", "$3\r\n1.5\r\n"},
        {"(123\r\n", "$3\r\n123\r\n"},
        {"=7\r\ntxt:abc\r\n", "$3\r\nabc\r\n"},
        {"!5\r\nERR x\r\n", "-ERR x\r\n"},
        {"*2\r\n$1\r\na\r\n_\r\n", "*2\r\n$1\r\na\r\n$-1\r\n"},
        {"%2\r\n+a\r\n:1\r\n+b\r\n*1\r\n#t\r\n", "*4\r\n+a\r\n:1\r\n+b\r\n*1\r\n:1\r\n"},
        {"~2\r\n+a\r\n+b\r\n", "*2\r\n+a\r\n+b\r\n"},
    };

    for (size_t i = 0; i < ROWS(rows); i++) {
        for (int protocol = 2; protocol <= 3; protocol++) {
            struct rig *rig = rig_new();
            struct octo_resp_request request;
            uint8_t result[64] = {OCTO_KV_OK, 1, 0};
            rig_open(rig);
            rig_say(rig, protocol == 3 ? "hello 3\r\n" : "");
            rig_heard(rig);
            rig_feed(rig, "get a\r\n", 7);
            cr_assert(octo_resp_take(rig->client, &request));
            memcpy(result + OCTO_KV_REPLIES_AT, rows[i].reply, strlen(rows[i].reply));
            octo_resp_answer(rig->client, OCTO_RESP_DONE, result,
                             OCTO_KV_REPLIES_AT + (uint32_t)strlen(rows[i].reply));
            cr_assert_str_eq(rig_heard(rig),
                             protocol == 2 && rows[i].old != NULL ? rows[i].old : rows[i].reply);
            rig_free(rig);
        }
    }
}

Test(resp, results_that_make_no_sense)
{
    static const char *const rows[] = {
        "",         "\1",           "\1\1",          "\1\2\0+a\r\n",       "\1\1\0+a\r\n+b\r\n",
        "\1\1\0+a", "\1\0\0+a\r\n", "\1\1\0$5\r\na", "\1\1\0*2\r\n+a\r\n", "\1\1\0?\r\n",
    };
    static const uint32_t sizes[] = {0, 1, 2, 7, 11, 5, 7, 8, 11, 6};

    for (size_t i = 0; i < ROWS(rows); i++) {
        struct rig *rig = rig_new();
        struct octo_resp_request request;
        rig_open(rig);
        rig_feed(rig, "get a\r\n", 7);
        cr_assert(octo_resp_take(rig->client, &request));
        octo_resp_answer(rig->client, OCTO_RESP_DONE, (const uint8_t *)rows[i], sizes[i]);
        cr_assert_eq(octo_resp_closing(rig->client), OCTO_RESP_CLOSING_MACHINE, "row %zu", i);
        rig_free(rig);
    }
}

/* ---- What tools ask -------------------------------------------------------------------------- */

Test(resp, info_of_leader_and_follower)
{
    struct rig *rig = rig_new();
    struct octo_resp_facts *facts = &rig->server.facts;

    *facts = (struct octo_resp_facts){
        .node = 1, .leader = 1, .term = 5, .committed = 100, .applied = 90, .node_count = 2};
    facts->nodes[0] = (struct octo_resp_node){
        .id = 2, .host = "10.0.0.2", .port = 7002, .connected = true, .match = 95};
    facts->nodes[1] = (struct octo_resp_node){.id = 3, .host = "10.0.0.3", .port = 7003};
    rig_open(rig);
    rig_say(rig, "info REPLICATION\r\n");
    const char *heard = rig_heard(rig);
    cr_assert_not_null(strstr(heard, "\r\nrole:master\r\nconnected_slaves:1\r\n"
                                     "slave0:ip=10.0.0.2,port=7002,state=online,offset=95,lag=0"));
    cr_assert_null(strstr(heard, "# Server"));
    facts->leader = 2;
    rig_say(rig, "info replication server\r\n");
    heard = rig_heard(rig);
    cr_assert_not_null(strstr(heard,
                              "\r\nrole:slave\r\nmaster_host:10.0.0.2\r\nmaster_port:7002\r\n"
                              "master_link_status:up\r\nmaster_sync_in_progress:0\r\n"
                              "slave_repl_offset:90\r\nslave_priority:100\r\n"
                              "slave_read_only:0\r\nconnected_slaves:0\r\n"));
    cr_assert_not_null(strstr(heard, "# Server\r\nredis_version:"));
    facts->leader = 0;
    rig_say(rig, "info\r\n");
    cr_assert_not_null(strstr(rig_heard(rig), "role:slave\r\nmaster_host:\r\nmaster_port:0\r\n"
                                              "master_link_status:down\r\n"));
    rig_free(rig);
}

/* Each node with the longest name there can be: INFO still fits. */
Test(resp, info_of_the_largest_cluster)
{
    struct rig *rig = rig_new();
    struct octo_resp_facts *facts = &rig->server.facts;

    *facts = (struct octo_resp_facts){.node = 15, .leader = 15, .node_count = 14};
    for (uint32_t i = 0; i < 14; i++) {
        facts->nodes[i] = (struct octo_resp_node){
            .id = i + 1, .port = UINT16_MAX, .connected = true, .match = UINT64_MAX};
        memset(facts->nodes[i].host, 'h', OCTO_RESP_HOST_BYTES - 1);
    }
    rig_open(rig);
    rig_say(rig, "info\r\n");
    cr_assert_not_null(strstr(rig_heard(rig), "slave13:ip="));
    rig_free(rig);
}

Test(resp, every_command_has_help)
{
    struct rig *rig = rig_new();
    uint32_t commands = 0;

    rig_open(rig);
    rig_say(rig, "hello 3\r\n");
    rig_heard(rig);
    rig_say(rig, "command docs\r\n");
    const char *heard = rig_heard(rig);
    cr_assert_null(strstr(heard, "$0\r\n"));
    for (const char *at = heard; (at = strstr(at, "$7\r\nsummary\r\n")) != NULL; at++)
        commands++;
    rig_say(rig, "command count\r\n");
    cr_assert_eq(atol(rig_heard(rig) + 1), commands);
    rig_free(rig);
}

Test(resp, another_state_machine_lists_no_commands_about_keys)
{
    static const char *const names[] = {"get", "multi", "exec", "discard", "watch", "unwatch"};
    char line[64];

    for (size_t i = 0; i < 2 * ROWS(names); i++) {
        struct rig *rig = rig_new();
        rig->server.own.machine = i % 2;
        rig_open(rig);
        snprintf(line, sizeof line, "command info %s ping\r\n", names[i / 2]);
        rig_say(rig, line);
        const char *heard = rig_heard(rig);
        cr_assert_eq(strstr(heard, names[i / 2]) == NULL, i % 2, "%s", heard);
        cr_assert_not_null(strstr(heard, "ping"));
        rig_free(rig);
    }
}

Test(resp, client_list_tells_of_all)
{
    struct rig *rig = rig_new();

    rig_open(rig);
    struct octo_resp *other = octo_resp_open(&rig->server, "10.0.0.9:5", "10.0.0.1:7001");
    rig->server.facts.now = 3 * OCTO_SECOND;
    rig_say(rig, "client setname me\r\nclient list\r\n");
    const char *heard = rig_heard(rig);
    cr_assert_not_null(strstr(heard, "id=1 addr=127.0.0.1:1000 laddr=127.0.0.1:7001 name=me age=3 "
                                     "idle=0 "));
    cr_assert_not_null(
        strstr(heard, "id=2 addr=10.0.0.9:5 laddr=10.0.0.1:7001 name= age=3 idle=3 "));
    rig_say(rig, "client list id 2\r\n");
    heard = rig_heard(rig);
    cr_assert_not_null(strstr(heard, "id=2 addr=10.0.0.9:5 "));
    cr_assert_null(strstr(heard, "id=1"));
    rig_say(rig, "client list type normal\r\n");
    heard = rig_heard(rig);
    cr_assert(strstr(heard, "id=1 ") != NULL && strstr(heard, "id=2 ") != NULL);
    octo_resp_release(other);
    rig_say(rig, "client list id 2 1 7\r\n");
    heard = rig_heard(rig);
    cr_assert_null(strstr(heard, "id=2"));
    cr_assert_not_null(strstr(heard, "id=1"));
    rig_free(rig);
}
