/* When a Redis client's connection is closed or has to wait, and how connections share the loop. */
#include "resp_rig.h"
#include "server/clients/share.h"

#define ROWS(rows) (sizeof(rows) / sizeof *(rows))

static void fail_next(struct rig *rig, const char *sent)
{
    struct octo_resp_request request;

    rig_feed(rig, sent, strlen(sent));
    cr_assert(octo_resp_take(rig->client, &request));
    octo_resp_answer(rig->client, OCTO_RESP_BUSY, NULL, 0);
}

Test(resp_failover, a_failed_watch_ends_its_transaction_or_its_connection)
{
    static const struct {
        const char *sent, *later, *heard;
        enum octo_resp_closing closing;
    } rows[] = {
        {"watch a\r\n", "", "-TRYAGAIN", OCTO_RESP_CLOSING_WATCH},
        {"watch a\r\nmulti\r\nset a 1\r\nexec\r\n", "", "-EXECABORT", OCTO_RESP_OPEN},
        {"watch a\r\nmul", "ti\r\nset a 1\r\nexec\r\n", "-EXECABORT", OCTO_RESP_OPEN},
        {"watch a\r\nping\r\n", "multi\r\nset a 1\r\nexec\r\n", "-EXECABORT", OCTO_RESP_OPEN},
        {"client reply skip\r\nwatch a\r\n", "multi\r\nset a 1\r\nexec\r\n", "-EXECABORT",
         OCTO_RESP_OPEN},
    };

    for (size_t i = 0; i < ROWS(rows); i++) {
        struct rig *rig = rig_new();
        rig_open(rig);
        fail_next(rig, rows[i].sent);
        rig_say(rig, rows[i].later);
        cr_assert_not_null(strstr(rig_heard(rig), rows[i].heard), "row %zu", i);
        cr_assert_eq(octo_resp_closing(rig->client), rows[i].closing, "row %zu", i);
        cr_assert_str_eq(rig->requests, "", "row %zu", i);
        rig_free(rig);
    }
    struct rig *rig = rig_new();
    rig_open(rig);
    fail_next(rig, "client setinfo lib-name jedis\r\nwatch a\r\n");
    cr_assert_str_eq(rig_heard(rig), "+OK\r\n");
    cr_assert_eq(octo_resp_closing(rig->client), OCTO_RESP_CLOSING_WATCH);
    rig_free(rig);
}

Test(resp_failover, which_connections_are_dismissed)
{
    static const struct {
        const char *sent;
        bool when_idle, after_failure;
    } rows[] = {
        {"get a\r\n", true, true},
        {"subscribe +switch-master\r\n", true, true},
        {"info server\r\n", false, true},
        {"get a\r\nmulti\r\n", false, true},
        {"readonly\r\nget a\r\n", false, false},
    };

    for (size_t i = 0; i < 2 * ROWS(rows); i++) {
        struct rig *rig = rig_new();
        rig_open(rig);
        rig_say(rig, rows[i / 2].sent);
        octo_resp_dismiss(rig->client, i % 2);
        cr_assert_eq(octo_resp_closing(rig->client) == OCTO_RESP_CLOSING_LEADERLESS,
                     i % 2 ? rows[i / 2].after_failure : rows[i / 2].when_idle, "case %zu", i);
        rig_free(rig);
    }
}

Test(resp_failover, a_switch_reaches_channels_and_patterns)
{
    struct rig *rig = rig_new();

    rig_open(rig);
    rig_say(rig, "subscribe +sdown failover-end\r\npsubscribe *\r\n");
    (void)rig_heard(rig);
    octo_resp_announce(rig->client, &(struct octo_resp_node){.host = "n2", .port = 7002});
    cr_assert_str_eq(rig_heard(rig), "*4\r\n$8\r\npmessage\r\n$1\r\n*\r\n$14\r\n+switch-master\r\n"
                                     "$31\r\nmymaster n2 7002 127.0.0.1 7001\r\n");
    rig_free(rig);
}

Test(resp_failover, a_switch_names_the_service_that_was_last_asked_for)
{
    struct rig *rig = rig_new();

    rig_open(rig);
    rig_say(rig, "sentinel get-master-addr-by-name longer\r\n"
                 "sentinel get-master-addr-by-name db\r\nsubscribe +switch-master\r\n");
    (void)rig_heard(rig);
    octo_resp_announce(rig->client, &(struct octo_resp_node){.host = "n2", .port = 7002});
    cr_assert_not_null(strstr(rig_heard(rig), "\r\ndb n2 7002 "));
    rig_free(rig);
}

Test(resp_failover, client_reply_does_not_mute_a_switch)
{
    struct rig *rig = rig_new();

    rig_open(rig);
    rig_say(rig, "psubscribe *\r\nclient reply off\r\n");
    (void)rig_heard(rig);
    octo_resp_announce(rig->client, &(struct octo_resp_node){.host = "n2", .port = 7002});
    cr_assert_str_eq(rig_heard(rig), "*4\r\n$8\r\npmessage\r\n$1\r\n*\r\n$14\r\n+switch-master\r\n"
                                     "$31\r\nmymaster n2 7002 127.0.0.1 7001\r\n");
    rig_free(rig);
}

Test(resp_failover, deferred_commands_keep_their_order)
{
    struct rig *rig = rig_new();
    uint32_t turns = 0;

    rig->server.limits.work_max = 1;
    rig_open(rig);
    rig_say(rig, "readonly\r\nget a\r\nping\r\n");
    rig_say(rig, "set b 1\r\necho c\r\n");
    for (; octo_resp_deferred(rig->client); turns++) {
        rig->server.work = 0;
        octo_resp_resume(rig->client);
        rig_say(rig, "");
    }
    cr_assert_eq(turns, 3);
    cr_assert_str_eq(rig_heard(rig), "+OK\r\n$5\r\nget a\r\n+PONG\r\n$7\r\nset b 1\r\n$1\r\nc\r\n");
    rig_free(rig);
}

static void repeat(struct rig *rig, const char *first, const char *text, uint32_t count,
                   const char *last)
{
    rig_say(rig, first);
    for (uint32_t i = 0; i < count; i++)
        rig_feed(rig, text, strlen(text));
    (void)rig_heard(rig);
    rig_say(rig, last);
}

Test(resp_failover, one_command_has_bounded_work)
{
    struct rig *rig = rig_new();

    rig_open(rig);
    repeat(rig, "command docs", " set", 2000, "\r\n");
    cr_assert_not_null(strstr(rig_heard(rig), "-TOOLARGE"));
    repeat(rig, "multi\r\n", "scan 0\r\n", 65, "exec\r\n");
    cr_assert_not_null(strstr(rig_heard(rig), "-EXECABORT"));
    repeat(rig, "client reply off\r\nmulti\r\n", "command docs\r\n", 5000, "exec\r\n");
    cr_assert_lt(rig->server.work, 8u << 20);
    rig_free(rig);
}

/* The host reports the connections in the same order each time, and each read takes a third of the
 * share. */
Test(resp_failover, busy_connections_take_turns)
{
    struct client_share share;
    uint64_t rounds[10] = {0};
    uint32_t reads[10] = {0};
    octo_time_ns now = 0;

    client_share_init(&share, 30);
    for (uint32_t iteration = 0; iteration < 40; iteration++) {
        const octo_time_ns began = now;
        for (size_t i = 0; i < ROWS(reads); i++) {
            while (client_share_admits(&share, &rounds[i], now)) {
                now += 10;
                reads[i]++;
            }
        }
        cr_assert_leq(now - began, 30);
        client_share_iteration(&share);
        client_share_iteration(&share);
    }
    for (size_t i = 0; i < ROWS(reads); i++)
        cr_assert_geq(reads[i], 10, "connection %zu", i);
}
