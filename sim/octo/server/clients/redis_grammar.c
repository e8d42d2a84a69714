/* The grammar of the commands that Redis clients send beside their operations. It knows nothing of
 * replies or of the state of a connection; the model in oracle/outcome/ does.
 *
 *     a|b       one of the alternatives, each with the same probability
 *     (...)     a group, which is optional if one of its alternatives is empty
 *     <name>    the first production of that name that the run allows
 *
 * Spaces separate words, and a word may be empty. Capitals may be sent in lower case. */
#include "sim/octo/server/clients/state.h"

#define ARITY_ONE_IN 12u /* One in this many commands gains or loses a word. */

static const struct production {
    const char *name, *text;
    enum { ALWAYS = 0, IF_WATCHES, IF_FLUSHES } needs;
} GRAMMAR[] = {
    {"command", "<session>|<mode>|<transaction>|<transaction>|<probe>|<report>|<other>", ALWAYS},
    {"queued", "<call>|<call>|<call>|EXEC|EXEC|<command>|<command>", ALWAYS},
    {"watching", "<watch>|<watch>|<watch>|MULTI|MULTI|MULTI|<call>|<call>|<call>|<command>",
     ALWAYS},
    {"greeting", "<session>|<session>|<command>", ALWAYS},

    /* These change the state of a connection. */
    {"session",
     "AUTH (|<user> )<secret>|HELLO(| <version>| <version><option>(|<option>))|RESET|"
     "CLIENT SETNAME <name>|CLIENT SETINFO (LIB-NAME|LIB-VER|a) <name>",
     ALWAYS},
    {"user", "default|default|default|nobody", ALWAYS},
    {"secret", "<password>|<password>|<password>x|x<password>|s|", ALWAYS},
    {"version", "2|3|2|3|2|3|(1|4|one)", ALWAYS},
    {"option", " AUTH <user> <secret>| SETNAME <name>| SETNAME <name>| AUTH <user> <password>",
     ALWAYS},
    {"name", "a|b|!long~|it's||a(\t|\n|\x7f)b", ALWAYS},
    {"mode",
     "READONLY|READWRITE|CLIENT REPLY (ON|OFF|SKIP|SKIP|a)|CLIENT REPLY (OFF|SKIP)|"
     "(|P)SUBSCRIBE <channel>(| <channel>)|(|P)UNSUBSCRIBE(|| <channel>(| <channel>))",
     ALWAYS},
    {"channel", "+sdown|+sdown|-odown|+reboot|news", ALWAYS},
    {"transaction",
     "MULTI|MULTI|MULTI|EXEC|DISCARD|UNWATCH|<watch>|<watch>|<call>|"
     "ONCE a (1|0) EXEC",
     ALWAYS},
    {"watch", "WATCH <key>(||| <key>)", IF_WATCHES},
    {"watch", "MULTI", ALWAYS},

    /* These show that state. */
    {"probe", "CLIENT INFO|CLIENT INFO|CLIENT GETNAME|PING(| <name>)", ALWAYS},

    /* Calls go to the state machine. They leave the keys of the workload alone. */
    {"call", "<keyed>|<keyed>|<keyed>|<keyed>|<keyed>|<keyed>|<keyed>|FLUSHDB", IF_FLUSHES},
    {"call", "<keyed>", IF_WATCHES},
    {"call", "INCR count|GET count", ALWAYS},
    {"keyed",
     "SET <key> 1|SET <key> 1|SET <key> 2 PX <ms>|SET <key> 2 PX <ms>|INCR <key>|"
     "UNLINK <key> <key>|MSETNX <key> 1 <key> 2|DELEX <key> IFEQ 1|DELEX <key> IFNE 1|"
     "GETEX <key> PX <ms>|GETEX <key> PERSIST|EXPIREAT <key> 1|"
     "PEXPIREAT <key> 99999999999999 NX|TYPE <key>|EXPIRETIME <key>|PEXPIRETIME <key>|"
     "GET <key>|MGET <key> <key>",
     ALWAYS},
    {"key", "w0|w1|w2", ALWAYS},
    {"ms", "1|2|4|8|16|32|64|128|256", ALWAYS},

    /* Tools and libraries send these, in any state of the node. */
    {"report",
     "CLIENT <client>|COMMAND<about>|COMMAND<about>|CONFIG <config>|"
     "INFO(| <section>| <section>(| <section>))|SENTINEL <sentinel>",
     ALWAYS},
    {"client",
     "ID|HELP|a|NO-(EVICT|TOUCH) (ON|OFF|a)|LIST|LIST TYPE (NORMAL|PUBSUB|REPLICA|a)|"
     "LIST ID (999999999|0)",
     ALWAYS},
    {"about",
     "| (COUNT|HELP|a)| INFO (GET nosuch|MSET|DEL PING)| DOCS (GET nosuch|SET DEL)|"
     " LIST(| FILTERBY PATTERN ?TTL| FILTERBY MODULE get| a b c)|"
     " GETKEYS (MSET a 1 b 2|SET a 1|DBSIZE|GET|PING|nosuch)",
     ALWAYS},
    {"config", "GET <glob>|GET <glob> <glob>|(SET a b|RESETSTAT|HELP|a)", ALWAYS},
    {"glob", "*|APPEND*|*ONLY|SAVE|nothing|client-*|max[c-m][^a]???[nr]?|[qp]o\\rt", ALWAYS},
    {"section",
     "SERVER|CLIENTS|MEMORY|PERSISTENCE|STATS|REPLICATION|CLUSTER|OCTO|KEYSPACE|ALL|"
     "DEFAULT|nothing",
     ALWAYS},
    {"sentinel",
     "MASTERS|MASTER a|(REPLICAS|SLAVES|SENTINELS) a|GET-MASTER-ADDR-BY-NAME a|"
     "(HELP|a)",
     ALWAYS},
    {"other",
     "ECHO <name>|(SELECT (0|1|one)|ROLE)|(NOSUCH a <name>|FLUSHALL|EVAL(|SHA) a 0)|"
     "(ECHO|SET long) " GRAMMAR_LONG_WORD "|<remote>|<remote>",
     ALWAYS},
    /* request_ids.c, watcher.c and remote_commands.c send the forms of these that succeed. */
    {"remote",
     "SESSION(| CLOSE 5-0123456789abcdef| a b)|(PROPOSE|QUERY) (a||a b)|"
     "ONCE a (1|1|1|0|x) (SET key0 no|WATCH a|PING|PROPOSE no)|"
     "AWAIT (0 0|x 0|0 -1|0 9999999999) (GET a|DEL key0)",
     ALWAYS},
};

struct expansion {
    struct octo_world *world;
    const char *password;
    uint64_t bits;
    struct sentence *sentence;
    uint32_t size;
};

static uint32_t draw(struct expansion *expansion, uint32_t bound)
{
    expansion->bits = octo_mix(expansion->bits + 1);
    return (uint32_t)octo_range(expansion->bits, bound);
}

static const char *production_find(const struct expansion *expansion, const char *name, size_t size)
{
    const struct server_clients *clients = server_clients_of(expansion->world);
    const bool watches = clients->watches_ppm != 0;
    const bool allowed[] = {true, watches, watches && clients->flushes};

    for (size_t i = 0; i < sizeof GRAMMAR / sizeof *GRAMMAR; i++) {
        if (*GRAMMAR[i].name == *name && strncmp(GRAMMAR[i].name, name, size) == 0 &&
            GRAMMAR[i].name[size] == '\0' && allowed[GRAMMAR[i].needs])
            return GRAMMAR[i].text;
    }
    octo_assert(strncmp(name, "password", size) == 0);
    return expansion->password;
}

/* Returns the `|`, the `)` or the zero byte behind an alternative. */
static const char *alternative_end(const char *at)
{
    for (uint32_t depth = 0; *at != '\0' && (depth > 0 || (*at != '|' && *at != ')')); at++)
        depth = depth + (*at == '(') - (*at == ')');
    return at;
}

/* Expands one of the alternatives at `at`, and returns the end of the last one. */
static const char *expand(struct expansion *expansion, const char *at)
{
    const char *last = alternative_end(at);
    uint32_t count = 1;

    for (; *last == '|'; count++)
        last = alternative_end(last + 1);
    for (uint32_t skipped = draw(expansion, count); skipped > 0; skipped--)
        at = alternative_end(at) + 1;
    for (const char *const end = alternative_end(at); at < end; at++) {
        if (*at == '(') {
            at = expand(expansion, at + 1);
        } else if (*at == '<') {
            const size_t size = strcspn(++at, ">");
            (void)expand(expansion, production_find(expansion, at, size));
            at += size;
        } else {
            octo_assert(expansion->size + 1 < sizeof expansion->sentence->text);
            expansion->sentence->text[expansion->size++] = *at;
        }
    }
    return last;
}

void sentence_split(struct sentence *sentence, const char *text)
{
    for (sentence->count = 0;; text++) {
        uint32_t size = 0;
        while (text[size] != ' ' && text[size] != '\0')
            size++;
        octo_assert(sentence->count < OCTO_REDIS_WORDS_MAX);
        sentence->words[sentence->count++] = (struct octo_kv_argument){(const uint8_t *)text, size};
        text += size;
        if (*text == '\0')
            return;
    }
}

void grammar_draw(struct octo_world *world, const char *start, const char *password, uint64_t bits,
                  struct sentence *sentence)
{
    struct expansion expansion = {world, password != NULL ? password : "none", bits, sentence, 0};

    (void)expand(&expansion, start);
    const uint32_t arity = draw(&expansion, 2 * ARITY_ONE_IN);
    if (arity == 0)
        (void)expand(&expansion, " <key>");
    sentence->text[expansion.size] = '\0';
    /* None of the capitals, all of them, or about half are lowered. */
    const uint32_t lowered = draw(&expansion, 3);
    for (char *at = sentence->text; *at != '\0'; at++) {
        if (*at >= 'A' && *at <= 'Z' && draw(&expansion, 2) < lowered)
            *at = (char)(*at - 'A' + 'a');
    }
    sentence_split(sentence, sentence->text);
    sentence->count -= arity == 1 && sentence->count > 1;
}
