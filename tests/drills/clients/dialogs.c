/* What docs/kernel/commands.md and server/resp/resp.h promise at the edges that clients of a
 * cluster do not reach, and in reports whose facts the model of a connection cannot know.
 *
 * An input is what the client sends, or one of these actions of the host:
 *
 *     @N flags   a new server and connection: with passwords, at Sentinel's port, unready, leading,
 *                without an address, with an own machine, with queries, with a limit on work, with
 *                version 1 in force, or in RESP2
 *     @C         a second connection       @T n   n seconds pass    @W     a new iteration
 *     @D, @D f   dismiss, after a failure  @A n   a peer is lost    @U     send, and do not read
 *     @n, @R     n replies, or a raw result       @F n   an outcome        @S     a new session
 *
 * An output is a pattern (octo_reply_matches) for the replies, the next request, and the state of
 * the connection. A request shows its calls, and whether it is a transaction, reads, frees, is
 * stale or opens a session. In both columns, {n text} is n times the text, and {} the session's ID.
 */
#include "tests/drills/clients/clients.h"

const struct octo_resp_limits DIALOG_LIMITS = {.command_bytes_max = 6000,
                                               .calls_max = 4,
                                               .arguments_max = 12,
                                               .argument_bytes_max = 20000,
                                               .waiting_bytes = 100,
                                               .output_bytes_max = 20000};

const struct octo_resp_facts DIALOG_FACTS = {
    .now = 200007 * OCTO_SECOND,
    .started = 7 * OCTO_SECOND,
    .process_id = 41,
    .port = 6001,
    .node = 2,
    .term = 42,
    .committed = 44,
    .applied = 43,
    .nodes = {{4, "", 0, true, 30}, {1, "h1", 7001, true, 31}, {3, "h3", 7003, false, 32}},
    .node_count = 3,
    .keys = 45,
    .memory_bytes = 1024,
    .memory_bytes_max = 3u << 29,
    .clients_max = 46,
    .connections_total = 47,
    .connections_refused = 48,
    .keys_expiring = 9,
    .self = {2, "h2", 7002, false, 0},
    .sentinel_port = 26379,
};

#define BROKEN(why)   "-ERR Protocol error: " why " +it does not speak*"
#define SENSELESS     "-ERR the state machine's result is invalid +the state machine's*"
#define SENT_AWAY     "+the node has no leader"
#define NODE(name, n) "%(name " name " ip h" #n " port 700" #n " runid {39 0}" #n " flags "
#define QUORUM        " num-slaves 2 num-other-sentinels 3 quorum 3)"
#define DOWN          ",s_down,disconnected"
#define SWITCH        "+switch-master"
#define LOCATE        "SENTINEL GET-MASTER-ADDR-BY-NAME "
#define FOLLOWER      "^*role:slave*"
#define GET                     \
    {"@N ", ""},                \
    {                           \
        "GET a\n", "+ask=get/r" \
    }
#define WATCHING                               \
    {"@N ", ""}, {"WATCH a\n", "+ask=watch/"}, \
    {                                          \
        "@1 :5\r\n", "+OK"                     \
    }

const struct dialog_line DIALOGS[] = {
    /* The parser and its limits */
    {"@N ", ""},
    {"\r\n*0\r\n*-1\r\n \t\v\n*2\n$4\nECHO\r\n$0\r\n\r\nPING\r\n", " +PONG"},
    {"ECHO \"\\x39\\x0a\\xaF\\xg0\\x0G\\x:0\\x/0\\x`0\\q\"\n", "9\n\xafxg0x0Gx:0x/0x`0q"},
    {"ECHO \"\\x4\"\nECHO 'a\\'\\n\"'\t\nECHO a\"b c\"\nECHO ''\nECHO\ra\n",
     "x4 a'\\\\n\" ab c  a"},
    {"SELECT -1\nSELECT 9223372036854775807\nSELECT -9223372036854775808\n",
     "{2 -ERR DB*}-ERR DB index is out of range"},
    {"SELECT 9223372036854775808\nSELECT -9223372036854775809\nSELECT 18446744073709551616\n"
     "SELECT -\nSELECT 00\nSELECT -0\nSELECT :\nSELECT /\nSELECT ''\n",
     "{8 -ERR value is not an integer or out of range }-ERR value is not an integer or out of "
     "range"},
    {"*12\r\n$4\r\nPING\r\n{11 $1\r\na\r\n}", "-ERR wrong number*"},
    {"*2\r\n$4\r\nECHO\r\n$20000\r\n{2000 aaaaaaaaaa}\r\n", "-TOOLARGE *"},
    {"{128 z} b\n", "-ERR unknown command '{128 z}', with args beginning with: 'b' "},
    {"{129 z}\n", "-ERR unknown command '{128 z}', with args beginning with: "},
    {"Z \"a\\r\\nb\\x00c\" {200 d} e\n",
     "-ERR unknown command 'Z', with args beginning with: 'a  b' '{121 d}' "},
    {"SCRIPT a\n", "-ERR unknown command 'SCRIPT': Octo runs no scripts*"},
    {"*13\r\n", BROKEN("invalid multibulk length")},
    {"@N ", ""},
    {"*{63 1}", ""},
    {"1", BROKEN("invalid multibulk length")},
    {"@N ", ""},
    {"*1\r\n$20001\r\n", BROKEN("invalid bulk length")},
    {"@N ", ""},
    {"*1\r\n$-1\r\n", BROKEN("invalid bulk length")},
    {"@N ", ""},
    {"*1\r\n~", BROKEN("expected '$', got '\\~'")},
    {"@N ", ""},
    {"*1\r\n\x7f", BROKEN("expected '$', got ' '")},
    {"@N ", ""},
    {"*1\r\n\x1f", BROKEN("expected '$', got ' '")},
    {"@N ", ""},
    {"*1\r\n$1\r\na\rb", BROKEN("an argument is longer than its length")},
    {"@N ", ""},
    {"ECHO \"a\\\n", BROKEN("unbalanced quotes in request")},
    {"@N ", ""},
    {"{4096 aaaaaaaaaaaaaaaa}", ""},
    {"a", BROKEN("too big inline request")},
    {"@N ", ""},
    {"POST / HTTP/1.1\r\nPING\r\n", "+it does not speak*"},
    {"@N ", ""},
    {"Host: a\r\nPING\r\n", "+it does not speak*"},
    {"@N ", ""},
    {"QUIT\nPING\n", "+OK +the client quit"},
    {"@D f", "+the client quit"},

    /* Passwords */
    {"@N p", ""},
    {"*10\r\n{10 $4\r\nPING\r\n}", "-NOAUTH *"},
    {"*11\r\n", BROKEN("unauthenticated multibulk length")},
    {"@N p", ""},
    {"*1\r\n$16384\r\n", ""},
    {"@N p", ""},
    {"*1\r\n$16385\r\n", BROKEN("unauthenticated bulk length")},
    {"@N p", ""},
    {"AUTH secon\nGET a\nAUTH second\n*11\r\n{11 $4\r\nECHO\r\n}",
     "-WRONGPASS * -NOAUTH * +OK -ERR wrong number*"},
    {"RESET\nPING\nAUTH first\n*1\r\n$16385\r\n", "+RESET -NOAUTH * +OK"},

    /* Reports */
    {"@N 2", ""},
    {"PING\nCONFIG RESETSTAT\nPING\nINFO everything\n",
     "+PONG +OK +PONG ^\\# "
     "Server\r\nredis_version:#.#.#\r\nredis_mode:standalone\r\narch_bits:#\r\n"
     "process_id:41\r\ntcp_port:6001\r\nuptime_in_seconds:200000\r\nuptime_in_days:2\r\n\r\n"
     "\\# Clients\r\nconnected_clients:1\r\nmaxclients:46\r\n*used_memory:1024\r\n"
     "used_memory_human:1.0K\r\nmaxmemory:1610612736\r\nmaxmemory_human:1.5G\r\n*"
     "received:47\r\ntotal_commands_processed:2\r\nrejected_connections:48\r\n*"
     "role:slave\r\nmaster_host:h1\r\nmaster_port:7001\r\nmaster_link_status:up\r\n"
     "master_sync_in_progress:0\r\nslave_repl_offset:43\r\nslave_priority:100\r\n"
     "slave_read_only:0\r\nconnected_slaves:0\r\nmaster_repl_offset:44\r\n*"
     "octo_node:2\r\nocto_nodes:4\r\nocto_leader:1\r\nocto_term:42\r\nocto_committed:44\r\n"
     "octo_applied:43\r\n\r\n\\# Keyspace\r\ndb0:keys=45,expires=9,avg_ttl=0\r\n"},
    {"HELLO\nROLE\n", "%(*proto :2 id :1 mode standalone role replica modules ()) (master :43 ())"},
    {"CONFIG GET port maxc* maxmemory proto* client-o* PORT\n",
     "%(client-output-buffer-limit normal 20000 0 0 maxclients 46 maxmemory 1610612736 port 6001 "
     "proto-max-bulk-len 20000)"},
    {"CONFIG GET {4092 a}\nCONFIG GET {4093 a}\nCOMMAND INFO {4093 a}\nCOMMAND DOCS {4093 a}\n"
     "COMMAND LIST {4093 a}\nCLIENT LIST ID {4093 1}\n",
     "%(){5  -TOOLARGE the arguments are longer than 4096 bytes}"},
    {"@N l", ""},
    {"INFO replication\nCOMMAND COUNT\n",
     "^\\# "
     "Replication\r\nrole:master\r\nconnected_slaves:2\r\nslave0:ip=,port=0,state=online,offset=30,"
     "lag=0\r\nslave1:ip=h1,port=7001,state=online,offset=31,lag=0\r\nmaster_repl_offset:44\r\n "
     ":64"},
    {"COMMAND GETKEYS DEL a b\nCOMMAND GETKEYS SET a b c\nCOMMAND DOCS mset quit\n",
     "(a b) (a) %(mset %(summary * since 1.0.1 group string arguments (%(name data type block "
     "flags "
     "~(+multiple) arguments (%(name key type key) %(name value type string))))) quit %(summary "
     "Close the connection since 1.0.0 group connection))"},
    {"COMMAND DOCS\n", "%(get %(* unwatch %(*"},
    {"COMMAND LIST FILTERBY PATTERN Z*\nCOMMAND LIST a PATTERN *\nCOMMAND LIST FILTERBY a\n",
     "() -ERR syntax error -ERR syntax error"},
    {"@N o", ""},
    {"COMMAND COUNT\nMULTI\nGET a\n",
     ":24 -ERR unknown command 'MULTI'* -ERR unknown command 'GET'*"},
    {"@N 2", ""},
    {"CLIENT SETNAME {256 a}\nCLIENT SETNAME {255 a}\nCLIENT GETNAME\nCLIENT SETNAME b\n",
     "-ERR * longer than 255 bytes. +OK {255 a} +OK"},
    {"@T 3", ""},
    {"MULTI\nGET a\nPING\n", "+OK +QUEUED +QUEUED"},
    {"@T 4", ""},
    {"@C ", ""},
    {"CLIENT ID\nCLIENT LIST ID 1 3\nCLIENT LIST ID\nCLIENT LIST TYPE\n",
     ":2 ^id=1 addr=c:9 laddr=10.0.0.9:6000 name=b age=7 idle=4 flags=x db=0 sub=0 psub=0 ssub=0 "
     "multi=2 "
     "qbuf=# omem=0 events=r cmd=get user=default redir=-1 resp=2 lib-name= lib-ver=\n -ERR syntax "
     "error -ERR syntax error"},
    {"CLIENT LIST\nCLIENT LIST TYPE pubsub\nCLIENT LIST TYPE master\nCLIENT LIST TYPE "
     "slave\nCLIENT a\n",
     "^id=2 * age=0 idle=0 *\nid=1 *\n ^ ^ ^ -ERR unknown subcommand 'a'. Try CLIENT HELP."},

    /* Sentinel */
    {"@N ", ""},
    {"SENTINEL MASTER m\nSENTINEL SENTINELS m\n",
     NODE("m", 2) "master" QUORUM
                  " (" NODE("h1:7001", 1) "sentinel) " NODE("h3:7003", 3) "sentinel" DOWN "))"},
    {"SENTINEL REPLICAS m\n", "(" NODE("h1:7001", 1) "slave) *"},
    {"@N ", ""},
    {"INFO\n" LOCATE "m\n" LOCATE "m\nINFO replication\n",
     FOLLOWER " (h2 7002) (h2 7002) " FOLLOWER},
    {"@T 4", ""},
    {"@C ", ""},
    {"INFO\n", "^*role:master*"},
    {"INFO\n", "^*role:master*"},
    {"INFO\n", FOLLOWER},
    {LOCATE "m\n", "(h2 7002)"},
    {"@T 5", ""},
    {"INFO\n", FOLLOWER},
    {LOCATE "m\nINFO\n", "* ^*role:master*"},
    {"INFO\n", FOLLOWER},
    {LOCATE "m\nINFO\n", "(h2 7002) " FOLLOWER},
    {"@N a", ""},
    {LOCATE "m\n", "(10.0.0.9 6000)"},
    {"@N as", ""},
    {LOCATE "m\nROLE\n", "(10.0.0.9 6001) (sentinel (mymaster))"},
    {"@D ", SENT_AWAY},
    {"@N u", ""},
    {LOCATE "m\nROLE\nSENTINEL MASTERS\nINFO replication\n",
     "_ (slave  :0 connect :-1) (" NODE(
         "mymaster", 2) "master" DOWN QUORUM
                        ") ^*host:\r\nmaster_port:0\r\nmaster_link_status:down*"},
    {"CLIENT SETINFO LIB-NAME Lettuce\n{32 " LOCATE "m\n}", "+OK (h? 700?)*"},
    {"{40 " LOCATE "m\n}", "*h1 7001*"},
    {"CLIENT SETINFO LIB-NAME node-redis\n{40 " LOCATE "m\n}", "*h3 7003*"},
    {"@N ", ""},
    {"CLIENT SETINFO LIB-NAME Lettuce\n" LOCATE "m\n", "+OK (h2 7002)"},
    {"@A 1", ""},
    {"SUBSCRIBE * +sdown fix-slave-config\n", "*:3)"},
    {"@A 1", ""},
    {"SUBSCRIBE " SWITCH "\nPSUBSCRIBE * +sdown\nCLIENT REPLY OFF\n" LOCATE "{64 a}\n", "*:6)"},
    {"@A 1",
     ">(message " SWITCH " m h1 7001 h2 7002) >(pmessage \\* " SWITCH " m h1 7001 h2 7002)"},
    {"PING\nPUNSUBSCRIBE\n", ">(punsubscribe +sdown :5) >(punsubscribe \\* :4)"},
    {"@A 0", ">(message " SWITCH " m 0.0.0.0 0 h2 7002)"},
    {"@D ", SENT_AWAY},
    {"@A 1", SENT_AWAY},

    /* A node without a leader */
    {"@N ", ""},
    {"PING\n", "+PONG"},
    {"@D ", ""},
    {"READONLY\n", "+OK"},
    {"@D f", ""},
    {"READWRITE\n", "+OK"},
    {"@D f", SENT_AWAY},
    GET,
    {"@D ", ""},
    {"@1 _\r\n", "_"},
    {"MULTI\n", "+OK"},
    {"@D ", ""},
    {"DISCARD\n", "+OK"},
    {"@D ", SENT_AWAY},
    WATCHING,
    {"@D ", ""},
    GET,
    {"@D f", SENT_AWAY},
    {"@1 _\r\n", SENT_AWAY},

    /* Results */
    {"@N 2", ""},
    {"GET a\n", "+ask=get/r"},
    {"@1 %2\r\n#t\r\n#f\r\n~2\r\n,1.5\r\n(12\r\n>3\r\n=5\r\ntxt:a\r\n!2\r\nE1\r\n$0\r\n\r\n",
     "(:1 :0 (1.5 12) (a -E1 ))"},
    GET,
    {"@R ", SENSELESS},
    GET,
    {"@0 _\r\n", SENSELESS},
    GET,
    {"@2 _\r\n_\r\n", SENSELESS},
    GET,
    {"@1 :1\r\n:2\r\n", ":1 " SENSELESS},
    GET,
    {"@1 :1\n", SENSELESS},
    GET,
    {"@1 \r\n", SENSELESS},
    GET,
    {"@1 :1", SENSELESS},
    GET,
    {"@1 a\r\n", SENSELESS},
    GET,
    {"@1 $-1\r\n", SENSELESS},
    GET,
    {"@1 $\r\n", SENSELESS},
    GET,
    {"@1 $2\r\na\r\n", SENSELESS},
    GET,
    {"@1 $0\r\n", SENSELESS},
    GET,
    {"@1 *2\r\n:1\r\n", SENSELESS},
    GET,
    {"@R \5", "-ERR the cluster does not execute this command"},
    {"@N 1", ""},
    {"GET a\nTYPE a\nGET a\n", "+ask=get/r"},
    {"@1 _\r\n", "_ +ask=type/f"},
    {"@R \5", "-ERR not executed: * +ask=get/r"},

    /* Pipelines */
    {"@N ", ""},
    {"{5 GET a\n}PING\n", "+ask=get,get,get,get/r"},
    {"@3 _\r\n_\r\n_\r\n", "_ _ _ +ask=get/r"},
    {"@F 8", "-TRYAGAIN * +ask=get/r"},
    {"@F 4", "-SESSIONGONE * +PONG"},
    {"INCR a\nINCR a\nDEL a\nINCR a\n", "+ask=incr,incr,del,incr/"},
    {"@F 7", "-DISKFULL * -DISKFULL * +ask=del/f"},
    {"@F 7", "-DISKFULL * +ask=incr/"},
    {"@F 7", "-DISKFULL *"},
    {"DEL a\nGET a\nINCR a\n", "+ask=del,get,incr/"},
    {"@F 7", "+ask=del,get/f"},
    {"@F 10", "-FORGOTTEN * -UNKNOWN * +ask=incr/"},
    {"@F 5", "-SESSIONSFULL *"},
    {"{4 INCR a\n}", "+ask=incr,incr,incr,incr/"},
    {"@F 6", "+ask=incr,incr/"},
    {"@F 6", "+ask=incr/"},
    {"@F 6", "-TOOLARGE * +ask=incr/"},
    {"@N ", ""},
    {"GET a\nSET a {5982 b}\nSET a {5983 b}\n", "+ask=get/r +paused"},
    {"@1 _\r\n", "_ +ask=set/"},
    {"@1 +OK\r\n", "+OK -TOOLARGE the command *"},
    GET,
    {"{99 \n}", ""},
    {"\n", "+paused"},
    {"@1 _\r\n", "_"},
    {"@N ", ""},
    {"MULTI\n{64 SCAN 0\n}SCAN 0\nEXEC\n", "+OK {64 +QUEUED }-TOOLARGE too many * -EXECABORT *"},
    {"MULTI\nECHO {3000 a}\nECHO {3000 a}\nEXEC\n",
     "+OK +QUEUED -TOOLARGE the transaction * -EXECABORT *"},
    {"MULTI\nDEL a\nDEL a\nEXEC\n", "+OK +QUEUED +QUEUED +ask=del,del/tf"},
    {"@F 10", "-FORGOTTEN the command was executed, but its reply is no longer known"},
    {"MULTI\nDEL a\nDEL a\nEXEC\n", "* +ask=del,del/tf"},
    {"@F 6", "-TOOLARGE *"},
    {"MULTI\nDEL a\nDEL a\nEXEC\n", "* +ask=del,del/tf"},
    {"@F 7", "-DISKFULL *"},
    {"MULTI\nDEL a\nDEL a\nEXEC\n", "* +ask=del,del/tf"},
    {"@1 :1\r\n", SENSELESS},

    /* Unread replies, and the limit on work */
    {"@N ", ""},
    {"@U ECHO {4991 a}\nGET a\n", "+ask=get/r"},
    {"@1 _\r\n", "* _"},
    {"@U ECHO {4992 a}\nGET a\n", ""},
    {"@U {4999 \n}", ""},
    {"@U \n", "+ask=get/r +paused"},
    {"@N ", ""},
    {"@U ECHO {4991 a}\nECHO {4991 a}\nECHO {4991 a}\nECHO {4991 a}\n", ""},
    {"@U PING\n", "+it does not read its replies*"},
    {"@N w", ""},
    {"PING\nREADONLY\nGET a\n", "+PONG +deferred"},
    {"@W ", "+OK +deferred"},
    {"@W ", "+ask=get/rs"},
    {"@1 _\r\n", "_"},
    {"READWRITE\nPING\n", "+deferred"},
    {"@W ", "+OK +deferred"},
    {"@D ", "+deferred"},
    {"@D f", SENT_AWAY},

    /* WATCH */
    {"@N ", ""},
    {"WATCH a\n", "+ask=watch/"},
    {"@F 8", "-TRYAGAIN * +its WATCH has failed"},
    {"@N ", ""},
    {"WATCH {6000 a}\n", "-TOOLARGE * +its WATCH has failed"},
    {"@N ", ""},
    {"CLIENT SETINFO LIB-NAME jedis\nPING\nWATCH a\n", "+OK +PONG +ask=watch/"},
    {"@F 8", "+its WATCH has failed"},
    {"@N ", ""},
    {"WATCH a\nPING\n", "+ask=watch/"},
    {"@1 -OOM\r\n", "-OOM +PONG"},
    {"@D ", ""},
    {"MULTI\nEXEC\n", "+OK -EXECABORT * WATCH failed."},
    WATCHING,
    {"WATCH {5959 a}\n", "+ask=watch/"},
    {"@1 :6\r\n", "-TOOLARGE the watched keys*"},
    {"MULTI\nEXEC\nMULTI\nEXEC\n", "+OK _ +OK ()"},
    WATCHING,
    {"WATCH {5958 a}\n", "+ask=watch/"},
    {"@1 :6\r\n", "+OK"},
    {"MULTI\nEXEC\n", "+OK +ask=watch/t"},
    {"@1 +NO\r\n", SENSELESS},

    /* Request IDs, AWAIT, and a user's state machine */
    {"@N ", ""},
    {"SESSION\n", "+ask/o"},
    {"@S ", "7-{16 ?}"},
    {"ONCE 1{} 1 GET a\nSESSION CLOSE 0\nSESSION a {}\n",
     "-SESSIONGONE * -SESSIONGONE * -ERR syntax*"},
    {"READONLY\nONCE {} 3 GET a\n", "+OK +ask=get/7.3"},
    {"@2 _\r\n_\r\n", "-ERR this sequence number was used*"},
    {"ONCE {} 3 GET a\n", "+ask=get/7.3"},
    {"@0 _\r\n", "-ERR this sequence number was used*"},
    {"ONCE {} 3 GET a\n", "+ask=get/7.3"},
    {"@F 10", "-FORGOTTEN the command*"},
    {"ONCE {} 2 GET a\n", "+ask=get/7.2"},
    {"@F 11", "-SUPERSEDED a higher sequence number*"},
    {"ONCE {} 4 GET\nONCE {} 4 EXEC\nGET a\n",
     "-ERR wrong number* -ERR EXEC without MULTI +ask=get/rs"},
    {"@1 _\r\n", "_"},
    {"MULTI\nSET a {5982 b}\nONCE {} 5 EXEC\n", "+OK +QUEUED +ask=set/t7.5"},
    {"@0 -EXECABORT\r\n", "-EXECABORT"},
    {"SESSION CLOSE {}\n", "+ask/7.0"},
    {"@F 10", "-FORGOTTEN the command*"},
    {"AWAIT 0123456789abcdef 3600000 GET a\n", "+ask=get/r123456789abcdef.3600000"},
    {"@1 :1\r\n", "({16 ?} :1)"},
    {"AWAIT {17 1} 0 GET a\nAWAIT '' 0 GET a\nAWAIT 0 3600001 GET a\nAWAIT 0 0 a\n",
     "-ERR the tag* -ERR the tag* -ERR the timeout* -ERR AWAIT takes*"},
    {"@N q", ""},
    {"PROPOSE {11 a}\nPROPOSE a FREES a\nAWAIT 0 0 PROPOSE a\nONCE {} 1 QUERY a\nONCE {} 1 "
     "EXEC\nPROPOSE {10 a} FREES\n",
     "-TOOLARGE * 10 bytes -ERR syntax* -ERR AWAIT takes QUERY -ERR ONCE takes PROPOSE -ERR ONCE "
     "takes PROPOSE +ask=10/f"},
    {"@R abc", "abc"},
    {"READONLY\nQUERY ab\n", "+OK +ask=3/rs"},
    {"@R ", ""},
    {"AWAIT 1 2 QUERY a\n", "+ask=2/r1.2"},
    {"@R b", "(& b)"},
    {"@N o", ""},
    {"AWAIT 0 0 QUERY a\nQUERY a\n", "-ERR AWAIT needs* +ask=1/"},
    {"@F 10", "-FORGOTTEN the command*"},
    {NULL, NULL},
};
