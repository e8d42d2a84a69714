/* A dialog is a few commands that a server answers by itself, with patterns for the replies. Tools
 * and client libraries send these between other commands, in any state of the node.
 *
 * A pattern is compared with a flat form of the reply, which is the same for RESP2 and RESP3. There
 * a string is its text, a null is `_`, and an aggregate is its elements in parentheses. In the
 * pattern, `*` is any text, `?` is any byte, and `#` is a number. */
#include "sim/octo/server/clients/state.h"

static const struct exchange DIALOGS[][DIALOG_EXCHANGES] = {
    {{"PING hello", "hello"}, {"PING a b", "-ERR wrong number*"}},
    {{"SELECT 1", "-ERR DB index*"}, {"SELECT one", "-ERR value is not an integer*"}},
    {{"AUTH a b c", "-ERR syntax error"}},
    {{"HELLO one", "-ERR Protocol version*"}, {"HELLO 4", "-NOPROTO*"}, {"HELLO 1", "-NOPROTO*"}},
    {{"HELLO 2 AUTH default", "-ERR Syntax error*"},
     {"HELLO 3 SETNAME", "-ERR Syntax error*"},
     {"HELLO 3 SETNAME a\tb", "-ERR Client names*"}},
    {{"HELLO", "(server redis version * proto :# id :# mode standalone role * modules ())"}},
    {{"NOSUCH a b", "-ERR unknown command 'NOSUCH', with args beginning with: 'a' 'b'*"},
     {"EVALSHA a 0", "-ERR *runs no scripts*"}},
    {{"CLIENT SETNAME !long~", "+OK"},
     {"CLIENT SETNAME a", "+OK"},
     {"CLIENT SETNAME a\nb", "-ERR Client names*"},
     {"CLIENT GETNAME", "a"}},
    {{"CLIENT SETINFO lib-name sim", "+OK"},
     {"CLIENT SETINFO LIB-VER 1", "+OK"},
     {"CLIENT INFO", "id=# addr=* age=# idle=# * multi=-1 * lib-name=sim lib-ver=1\n"}},
    {{"CLIENT SETINFO a b", "-ERR Unrecognized option 'a'"},
     {"CLIENT ID", ":#"},
     {"CLIENT ID 1", "-ERR wrong number*"},
     {"CLIENT a", "-ERR unknown subcommand 'a'. Try CLIENT HELP."}},
    {{"CLIENT LIST", "id=*cmd=client?list *"},
     {"CLIENT LIST TYPE normal", "id=*"},
     {"CLIENT LIST TYPE replica", ""}},
    {{"CLIENT LIST ID 999999999", ""},
     {"CLIENT LIST ID 0", "-ERR Invalid client ID"},
     {"CLIENT LIST ID", "-ERR syntax error"},
     {"CLIENT LIST TYPE", "-ERR syntax error"}},
    {{"CLIENT NO-EVICT on", "+OK"},
     {"CLIENT NO-TOUCH off", "+OK"},
     {"CLIENT NO-TOUCH a", "-ERR syntax error"},
     {"CLIENT REPLY a", "-ERR syntax error"}},
    {{"CLIENT HELP", "(+CLIENT *)"},
     {"CONFIG HELP", "(+CONFIG *)"},
     {"COMMAND HELP", "(+COMMAND *)"},
     {"SENTINEL HELP", "(+SENTINEL *)"}},
    {{"CONFIG GET append* *ONLY",
      "(appendfsync always appendonly yes replica-read-only no slave-read-only no)"},
     {"CONFIG GET nothing", "()"}},
    {{"CONFIG GET max[c-m][^a]?\?[nr]? [qp]o\\rt", "(maxmemory # port #)"},
     {"CONFIG GET client-*", "(client-output-buffer-limit normal # 0 0)"}},
    {{"CONFIG SET a b", "-ERR CONFIG SET is not*"}, {"CONFIG RESETSTAT", "+OK"}},
    {{"COMMAND INFO get nosuch", "((get :2 (+readonly) :1 :1 :1 (+@read) () () ()) _)"},
     {"COMMAND INFO mset", "((mset :-3 (+write +denyoom) :1 :-1 :2 (+@write) *)"}},
    {{"COMMAND INFO del ping",
      "((del :-2 (+write) * (ping :-1 (+loading +stale +fast) :0 :0 :0 (+@connection) *)"},
     {"COMMAND", "((get *(unwatch *))"}},
    {{"COMMAND DOCS get nosuch",
      "(get (summary * since * group string arguments ((name key type key))))"},
     {"COMMAND DOCS set del", "(set *token NX*(+optional)* del *(+multiple)*)"}},
    {{"COMMAND LIST", "(get set * unwatch)"},
     {"COMMAND LIST FILTERBY PATTERN ?ttl", "(pttl)"},
     {"COMMAND LIST FILTERBY MODULE get", "()"},
     {"COMMAND LIST a b c", "-ERR syntax error"}},
    {{"COMMAND GETKEYS mset a 1 b 2", "(a b)"},
     {"COMMAND GETKEYS set a 1", "(a)"},
     {"COMMAND GETKEYS dbsize", "-ERR The command has no key*"},
     {"COMMAND GETKEYS get", "-ERR Invalid number*"}},
    {{"COMMAND GETKEYS ping", "-ERR The command has no key*"},
     {"COMMAND GETKEYS nosuch", "-ERR Invalid command*"}},
    {{"INFO server", "? "
                     "Server\r\nredis_version:*redis_mode:standalone*arch_bits:#*process_id:#*tcp_"
                     "port:#*uptime_in_seconds:#*uptime_in_days:#\r\n"}},
    {{"INFO clients memory",
      "? Clients\r\nconnected_clients:#*maxclients:#*blocked_clients:0\r\n\r\n? "
      "Memory\r\nused_memory:#*maxmemory_human:#.#K*noeviction\r\n"}},
    {{"INFO persistence stats", "*loading:0*aof_enabled:1*status:ok*connections_received:#*"
                                "commands_processed:#*rejected_connections:#\r\n"}},
    {{"INFO octo", "? "
                   "Octo\r\nocto_node:#*octo_nodes:#*octo_leader:#*octo_term:#*octo_committed:#*"
                   "octo_applied:#\r\n"},
     {"INFO nothing", ""}},
    {{"INFO", "? Server*role:*connected_slaves:#*master_repl_offset:#*cluster_enabled:0*Keyspace*"},
     {"INFO all", "? Server*Keyspace*"},
     {"ROLE", "(* :#*)"}},
    {{"SENTINEL MASTER a", "(name a ip 10.0.0.# port # runid # flags master* num-slaves # "
                           "num-other-sentinels # quorum #)"},
     {"SENTINEL MASTERS", "((name mymaster *))"}},
    {{"SENTINEL REPLICAS a", "(*)"},
     {"SENTINEL SENTINELS a", "(*)"},
     {"SENTINEL GET-MASTER-ADDR-BY-NAME a", "*"}},
    {{"SUBSCRIBE +sdown", "(subscribe +sdown :1)"},
     {"PSUBSCRIBE +sdown", "(psubscribe +sdown :2)"},
     {"UNSUBSCRIBE", "(unsubscribe +sdown :1)"},
     {"PUNSUBSCRIBE +sdown", "(punsubscribe +sdown :0)"}},
    {{"SUBSCRIBE +sdown news", "-ERR Octo has no Pub/Sub*"}, {"UNSUBSCRIBE", "(unsubscribe _ :0)"}},
    {{"MULTI", "+OK"}, {"CLIENT ID", "+QUEUED"}, {"PING", "+QUEUED"}, {"EXEC", "(:# +PONG)"}},
    {{"MULTI", "+OK"}, {"SUBSCRIBE +sdown", "-ERR * inside MULTI*"}, {"EXEC", "-EXECABORT*"}},
    {{"MULTI", "+OK"},
     {"SESSION", "-ERR * inside MULTI*"},
     {"AWAIT 0 0 GET a", "-ERR * inside MULTI*"},
     {"EXEC now", "-EXECABORT*"}},
    {{"MULTI", "+OK"}, {"CLIENT a", "-ERR unknown subcommand*"}, {"EXEC", "-EXECABORT*"}},
    {{"MULTI", "+OK"},
     {"SET key0 no", "+QUEUED"},
     {"ONCE a 1 EXEC", "-SESSIONGONE*"},
     {"EXEC", "-ERR EXEC without*"}},
    {{"SESSION CLOSE", "-ERR syntax error*"},
     {"SESSION a b", "-ERR syntax error*"},
     {"SESSION CLOSE 5-0123456789abcdef", "-SESSIONGONE*"}},
    {{"ONCE a 0 GET a", "-ERR the sequence*"},
     {"ONCE a 1 PING", "-ERR ONCE takes*"},
     {"ONCE a 1 WATCH a", "-ERR ONCE does not*"},
     {"ONCE a 1 SET key0 no", "-SESSIONGONE*"}},
    {{"AWAIT x 0 GET a", "-ERR the tag*"},
     {"AWAIT 0 -1 GET a", "-ERR the timeout*"},
     {"AWAIT 0 9999999999 GET a", "-ERR the timeout*"},
     {"AWAIT 0 0 DEL key0", "-ERR AWAIT takes*"}},
    {{"PROPOSE a", "-ERR *"}, {"QUERY a", "-ERR *"}},
};

const struct exchange *dialog_pick(uint64_t bits)
{
    return DIALOGS[octo_range(bits, sizeof DIALOGS / sizeof *DIALOGS)];
}

/* Writes the flat form of a well-formed reply, which is shorter, and returns the rest of it. */
static const uint8_t *flatten(const uint8_t *at, const uint8_t *end, uint32_t protocol, char **flat)
{
    struct octo_reply_element element;

    (void)octo_reply_element(at, (uint32_t)(end - at), protocol, &element);
    const uint8_t *next = at + element.size;
    if (element.type == '_') {
        *(*flat)++ = '_';
    } else if (strchr("*%~>", element.type) != NULL) {
        *(*flat)++ = '(';
        for (uint32_t i = 0; i < element.children; i++) {
            if (i > 0)
                *(*flat)++ = ' ';
            next = flatten(next, end, protocol, flat);
        }
        *(*flat)++ = ')';
    } else {
        if (element.type == '$' || element.type == '=')
            at = (const uint8_t *)memchr(at, '\n', element.size) + 1;
        for (at += element.type == '=' ? sizeof "txt" : 0; at < next - 2; at++)
            *(*flat)++ = (char)*at;
    }
    return next;
}

static bool matches(const char *pattern, const char *text)
{
    for (; *pattern != '\0' && *pattern != '*'; pattern++) {
        const size_t size = *pattern == '#'
                                ? strspn(text, "0123456789")
                                : *text == *pattern || (*pattern == '?' && *text != '\0');
        if (size == 0)
            return false;
        text += size;
    }
    if (*pattern == '\0')
        return *text == '\0';
    while (!matches(pattern + 1, text)) {
        if (*text++ == '\0')
            return false;
    }
    return true;
}

bool dialog_matches(struct octo_world *world, const struct expected *expected, const uint8_t *reply,
                    uint32_t size)
{
    struct block_pool *const pool = &server_clients_of(world)->pool;
    char *const flat = pool_take(pool, size);
    char *end = flat;

    (void)flatten(reply, reply + size, expected->protocol, &end);
    *end = '\0';
    const bool matched = matches(expected->pattern, flat);
    pool_give(pool, flat, size);
    return matched;
}
