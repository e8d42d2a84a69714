/* The replies that do not depend on the state of a connection. The model of connection.c has
 * already checked the command's name and arity. */
#include "oracle/kv/state.h"
#include "oracle/outcome/connection.h"

#include <stdio.h>

#define MASTER \
    " ip 10.0.0.# port # runid # flags master& num-slaves # num-other-sentinels # quorum #)"

/* Each table has pairs of patterns. The first command that matches gives the reply, which is NULL
 * if it is not known. */
static const char *const OF_KEYS[][2] = {
    {"command", "((get *(unwatch *))"},
    {"command info", "((get *(unwatch *))"},
    {"command info get nosuch", "((get :2 ~(+readonly) :1 :1 :1 ~(+@read) () () ()) _)"},
    {"command info mset", "((mset :-3 ~(+write +denyoom) :1 :-1 :2 ~(+@write) *)"},
    {"command info del ping",
     "((del :-2 ~(+write) * (ping :-1 ~(+loading +stale +fast) :0 :0 :0 ~(+@connection) *)"},
    {"command docs get nosuch",
     "%(get %(summary * since * group string arguments (%(name key type key))))"},
    {"command docs set del", "%(set *token NX*~(+optional)* del *~(+multiple)*)"},
    {"command list", "(get set * unwatch)"},
    {"command list filterby pattern \\?ttl", "(pttl)"},
    {"command getkeys mset a 1 b 2", "(a b)"},
    {"command getkeys set a 1*", "(a)"},
    {"command getkeys dbsize", "-ERR The command has no key*"},
    {"command getkeys get", "-ERR Invalid number*"},
    {"once & # watch*", "-ERR ONCE does not*"},
    {"once & # set*", "-SESSIONGONE *"},
    {"once & # exec", "-SESSIONGONE *"},
    {"propose *", "-ERR *"},
    {"query *", "-ERR *"},
};

static const char *const OF_OTHERS[][2] = {
    {"command list", "(auth * unsubscribe)"}, {"command getkeys set*", "-ERR Invalid command*"},
    {"once & # propose*", "-SESSIONGONE *"},  {"propose ", "-ERR the command is empty"},
    {"propose a b", "-ERR syntax error*"},
};

/* The model knows no sessions. It takes every session ID for one that was never issued. */
static const char *const OF_ALL[][2] = {
    {"echo *", "$"},
    {"select 0", "+OK"},
    {"select #", "-ERR DB index*"},
    {"select *", "-ERR value is not an integer*"},
    {"role", "(* :#*)"},
    {"client help", "(+CLIENT *)"},
    {"client id", ":#"},
    {"client list", "^id=*cmd=client|list *"},
    {"client list type replica", "^"},
    {"client list type &", "-ERR Unknown client type '$'"},
    {"client list id 999999999", "^"},
    {"client list id *", "-ERR Invalid client ID"},
    {"client list *", "-ERR syntax error"},
    {"client no-& on", "+OK"},
    {"client no-& off", "+OK"},
    {"client no-*", "-ERR syntax error"},
    {"command help", "(+COMMAND *)"},
    {"command count", ":#"},
    {"command list filterby module &", "()"},
    {"command list filterby & &", NULL},
    {"command list *", "-ERR syntax error"},
    {"command getkeys ping*", "-ERR The command has no key*"},
    {"command getkeys nosuch*", "-ERR Invalid command*"},
    {"config help", "(+CONFIG *)"},
    {"config resetstat", "+OK"},
    {"config set *", "-ERR CONFIG SET is not*"},
    {"sentinel help", "(+SENTINEL *)"},
    {"sentinel master *", "%(name $" MASTER},
    {"sentinel masters", "(%(name mymaster" MASTER ")"},
    {"sentinel get-master-addr-by-name *", "*"},
    {"sentinel *", "(*)"},
    {"session close &", "-SESSIONGONE *"},
    {"session *", "-ERR syntax error*"},
    {"once & # *", "-ERR ONCE takes*"},
    {"once *", "-ERR the sequence*"},
    {"await 0 0 del*", "-ERR AWAIT takes*"},
    {"await 0 0 *", NULL},
    {"await 0 *", "-ERR the timeout*"},
    {"await *", "-ERR the tag*"},
};

static const char *const SECTIONS[][2] = {
    {"server", "\\# Server\r\nredis_version:*redis_mode:standalone*arch_bits:#*process_id:#*"
               "tcp_port:#*uptime_in_seconds:#*uptime_in_days:#\r\n"},
    {"clients", "\\# Clients\r\nconnected_clients:#*maxclients:#*blocked_clients:0\r\n"},
    {"memory", "\\# Memory\r\nused_memory:#*maxmemory_human:#.#?\r\n*noeviction\r\n"},
    {"persistence", "\\# Persistence\r\nloading:0*aof_enabled:1*status:ok\r\n"},
    {"stats", "\\# Stats*connections_received:#*commands_processed:#*rejected_connections:#\r\n"},
    {"replication", "\\# Replication\r\nrole:*connected_slaves:#*master_repl_offset:#\r\n"},
    {"cluster", "\\# Cluster\r\ncluster_enabled:0\r\n"},
    {"octo", "\\# Octo\r\nocto_node:#*octo_nodes:#*octo_leader:#*octo_term:#*octo_committed:#*"
             "octo_applied:#\r\n"},
    {"keyspace", "\\# Keyspace\r\n*"},
};

static const char *const PARAMETERS[][2] = {
    {"appendfsync", "always"},
    {"appendonly", "yes"},
    {"client-output-buffer-limit", "normal # 0 0"},
    {"cluster-enabled", "no"},
    {"databases", "1"},
    {"maxclients", "#"},
    {"maxmemory", "#"},
    {"maxmemory-policy", "noeviction"},
    {"notify-keyspace-events", ""},
    {"port", "#"},
    {"proto-max-bulk-len", "#"},
    {"replica-read-only", "no"},
    {"save", ""},
    {"slave-read-only", "no"},
};

/* Returns true if one of the glob patterns matches the name. A space precedes each. */
static bool is_selected(const char *globs, const char *name)
{
    const struct octo_kv_argument text = {(const uint8_t *)name, (uint32_t)strlen(name)};

    for (uint32_t size = 0; *globs++ != '\0'; globs += size) {
        size = (uint32_t)strcspn(globs, " ");
        if (oracle_kv_matches((struct octo_kv_argument){(const uint8_t *)globs, size}, text))
            return true;
    }
    return false;
}

static const char *info(const char *names, char *text)
{
    const bool all = *names == '\0' || is_selected(names, "all") || is_selected(names, "default");
    size_t size = (size_t)sprintf(text, "^");

    for (size_t i = 0; i < LENGTH(SECTIONS); i++) {
        if (all || is_selected(names, SECTIONS[i][0]))
            size += (size_t)snprintf(text + size, REPORT_BYTES - size, "%s%s",
                                     size > 1 ? "\r\n" : "", SECTIONS[i][1]);
        octo_assert(size < REPORT_BYTES);
    }
    return text;
}

static const char *config_get(const char *globs, char *text)
{
    size_t size = (size_t)sprintf(text, "%%(");

    for (size_t i = 0; i < LENGTH(PARAMETERS); i++) {
        if (is_selected(globs, PARAMETERS[i][0]))
            size += (size_t)snprintf(text + size, REPORT_BYTES - size, "%s%s %s",
                                     size > 2 ? " " : "", PARAMETERS[i][0], PARAMETERS[i][1]);
        octo_assert(size + 1 < REPORT_BYTES);
    }
    memcpy(text + size, ")", 2);
    return text;
}

static const char *const *row_find(const char *const table[][2], size_t count, const char *line)
{
    for (size_t i = 0; i < count; i++) {
        if (outcome_text_matches(table[i][0], line, 3))
            return table[i];
    }
    return NULL;
}

static const char *pattern_find(const char *line, bool keys, char scratch[REPORT_BYTES])
{
    if (outcome_text_matches("info*", line, 3))
        return info(line + strlen("info"), scratch);
    if (outcome_text_matches("config get *", line, 3))
        return config_get(line + strlen("config get"), scratch);
    if (outcome_text_matches("once & 0 *", line, 3))
        return "-ERR the sequence*";
    const char *const *row = keys ? row_find(OF_KEYS, LENGTH(OF_KEYS), line)
                                  : row_find(OF_OTHERS, LENGTH(OF_OTHERS), line);
    if (row == NULL)
        row = row_find(OF_ALL, LENGTH(OF_ALL), line);
    return row != NULL ? row[1] : NULL;
}

void step_report(struct step *step)
{
    char scratch[REPORT_BYTES];

    if (step_is(step, "command") || step_is(step, "command info"))
        step->due->lengthy++;
    step_reply(step, pattern_find(step->line, step->setup->keys, scratch));
}
