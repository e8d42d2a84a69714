#include "server/resp/command_docs.h"

#include <string.h>

/* ---- Arguments ------------------------------------------------------------------------------- */

typedef const struct resp_argument arguments[];

static arguments KEY = {{.name = "key", .type = "key"}, {0}};
static arguments KEYS = {{.name = "key", .type = "key", .multiple = true}, {0}};
static arguments KEY_VALUE = {
    {.name = "key", .type = "key"}, {.name = "value", .type = "string"}, {0}};
static arguments KEY_INCREMENT = {
    {.name = "key", .type = "key"}, {.name = "increment", .type = "integer"}, {0}};
static arguments KEY_DECREMENT = {
    {.name = "key", .type = "key"}, {.name = "decrement", .type = "integer"}, {0}};
static arguments PAIRS = {{.name = "data", .type = "block", .multiple = true, .parts = KEY_VALUE},
                          {0}};
static arguments MESSAGE = {{.name = "message", .type = "string"}, {0}};
static arguments MAYBE_MESSAGE = {{.name = "message", .type = "string", .optional = true}, {0}};
static arguments SECTIONS = {
    {.name = "section", .type = "string", .multiple = true, .optional = true}, {0}};
static arguments INDEX = {{.name = "index", .type = "integer"}, {0}};
static arguments AUTH = {{.name = "username", .type = "string", .optional = true},
                         {.name = "password", .type = "string"},
                         {0}};

static arguments SETEX = {{.name = "key", .type = "key"},
                          {.name = "seconds", .type = "integer"},
                          {.name = "value", .type = "string"},
                          {0}};
static arguments PSETEX = {{.name = "key", .type = "key"},
                           {.name = "milliseconds", .type = "integer"},
                           {.name = "value", .type = "string"},
                           {0}};

static arguments EXPIRE_WHEN = {{.name = "nx", .type = "pure-token", .token = "NX"},
                                {.name = "xx", .type = "pure-token", .token = "XX"},
                                {.name = "gt", .type = "pure-token", .token = "GT"},
                                {.name = "lt", .type = "pure-token", .token = "LT"},
                                {0}};
static arguments EXPIRE = {
    {.name = "key", .type = "key"},
    {.name = "seconds", .type = "integer"},
    {.name = "condition", .type = "oneof", .optional = true, .parts = EXPIRE_WHEN},
    {0}};
static arguments PEXPIRE = {
    {.name = "key", .type = "key"},
    {.name = "milliseconds", .type = "integer"},
    {.name = "condition", .type = "oneof", .optional = true, .parts = EXPIRE_WHEN},
    {0}};

static arguments EXPIREAT = {
    {.name = "key", .type = "key"},
    {.name = "unix-time", .type = "unix-time"},
    {.name = "condition", .type = "oneof", .optional = true, .parts = EXPIRE_WHEN},
    {0}};

static arguments GETEX_UNTIL = {
    {.name = "seconds", .type = "integer", .token = "EX"},
    {.name = "milliseconds", .type = "integer", .token = "PX"},
    {.name = "unix-time-seconds", .type = "unix-time", .token = "EXAT"},
    {.name = "unix-time-milliseconds", .type = "unix-time", .token = "PXAT"},
    {.name = "persist", .type = "pure-token", .token = "PERSIST"},
    {0}};
static arguments GETEX = {
    {.name = "key", .type = "key"},
    {.name = "expiration", .type = "oneof", .optional = true, .parts = GETEX_UNTIL},
    {0}};

static arguments DELEX_WHEN = {{.name = "ifeq-value", .type = "string", .token = "IFEQ"},
                               {.name = "ifne-value", .type = "string", .token = "IFNE"},
                               {0}};
static arguments DELEX = {
    {.name = "key", .type = "key"},
    {.name = "condition", .type = "oneof", .optional = true, .parts = DELEX_WHEN},
    {0}};

static arguments SET_WHEN = {{.name = "nx", .type = "pure-token", .token = "NX"},
                             {.name = "xx", .type = "pure-token", .token = "XX"},
                             {.name = "comparison-value", .type = "string", .token = "IFEQ"},
                             {0}};
static arguments SET_UNTIL = {
    {.name = "seconds", .type = "integer", .token = "EX"},
    {.name = "milliseconds", .type = "integer", .token = "PX"},
    {.name = "unix-time-seconds", .type = "unix-time", .token = "EXAT"},
    {.name = "unix-time-milliseconds", .type = "unix-time", .token = "PXAT"},
    {.name = "keepttl", .type = "pure-token", .token = "KEEPTTL"},
    {0}};
static arguments SET = {
    {.name = "key", .type = "key"},
    {.name = "value", .type = "string"},
    {.name = "condition", .type = "oneof", .optional = true, .parts = SET_WHEN},
    {.name = "get", .type = "pure-token", .optional = true, .token = "GET"},
    {.name = "expiration", .type = "oneof", .optional = true, .parts = SET_UNTIL},
    {0}};

static arguments SCAN = {{.name = "cursor", .type = "integer"},
                         {.name = "pattern", .type = "pattern", .optional = true, .token = "MATCH"},
                         {.name = "count", .type = "integer", .optional = true, .token = "COUNT"},
                         {.name = "type", .type = "string", .optional = true, .token = "TYPE"},
                         {0}};

static arguments HELLO_USER = {
    {.name = "username", .type = "string"}, {.name = "password", .type = "string"}, {0}};
static arguments HELLO_MORE = {
    {.name = "protover", .type = "integer"},
    {.name = "username_password",
     .type = "block",
     .optional = true,
     .token = "AUTH",
     .parts = HELLO_USER},
    {.name = "clientname", .type = "string", .optional = true, .token = "SETNAME"},
    {0}};
static arguments HELLO = {
    {.name = "arguments", .type = "block", .optional = true, .parts = HELLO_MORE}, {0}};

static arguments SESSION = {
    {.name = "session", .type = "string", .optional = true, .token = "CLOSE"}, {0}};
static arguments ONCE = {{.name = "session", .type = "string"},
                         {.name = "sequence", .type = "integer"},
                         {.name = "command", .type = "string", .multiple = true},
                         {0}};
static arguments AWAIT = {{.name = "tag", .type = "string"},
                          {.name = "milliseconds", .type = "integer"},
                          {.name = "command", .type = "string", .multiple = true},
                          {0}};
static arguments PROPOSE = {
    {.name = "command", .type = "string"},
    {.name = "frees", .type = "pure-token", .optional = true, .token = "FREES"},
    {0}};
static arguments QUERY = {{.name = "command", .type = "string"}, {0}};

/* ---- Commands -------------------------------------------------------------------------------- */

static const struct resp_docs DOCS[] = {
    {"append", "2.0.0", "string", "Append a value to a key", KEY_VALUE},
    {"auth", "1.0.0", "connection", "Tell the password", AUTH},
    {"await", "1.0.0", "generic", "Wait until the reply to a read changes", AWAIT},
    {"client", "2.4.0", "connection", "Commands about client connections", NULL},
    {"command", "2.8.13", "server", "Details about the commands", NULL},
    {"config", "2.0.0", "server", "Read parameters", NULL},
    {"dbsize", "1.0.0", "server", "Count the keys", NULL},
    {"decr", "1.0.0", "string", "Decrement the integer value of a key by one", KEY},
    {"decrby", "1.0.0", "string", "Decrement the integer value of a key by a number",
     KEY_DECREMENT},
    {"del", "1.0.0", "generic", "Delete keys", KEYS},
    {"delifeq", "9.0.0", "string", "Delete a key if its value is the one given", KEY_VALUE},
    {"discard", "2.0.0", "transactions", "Discard all commands issued after MULTI", NULL},
    {"echo", "1.0.0", "connection", "Echo the given string", MESSAGE},
    {"exec", "1.2.0", "transactions", "Execute all commands issued after MULTI", NULL},
    {"exists", "1.0.0", "generic", "Count those of the keys that exist", KEYS},
    {"expire", "1.0.0", "generic", "Set a key's time to live in seconds", EXPIRE},
    {"get", "1.0.0", "string", "Get the value of a key", KEY},
    {"getdel", "6.2.0", "string", "Get the value of a key and delete the key", KEY},
    {"getset", "1.0.0", "string", "Set the value of a key and return its old value", KEY_VALUE},
    {"hello", "6.0.0", "connection", "Choose the protocol, authenticate, name the connection",
     HELLO},
    {"incr", "1.0.0", "string", "Increment the integer value of a key by one", KEY},
    {"incrby", "1.0.0", "string", "Increment the integer value of a key by a number",
     KEY_INCREMENT},
    {"info", "1.0.0", "server", "Information and statistics about the node", SECTIONS},
    {"mget", "1.0.0", "string", "Get the values of all the given keys", KEYS},
    {"mset", "1.0.1", "string", "Set several keys to several values, all at once", PAIRS},
    {"multi", "1.2.0", "transactions", "Begin a transaction", NULL},
    {"once", "1.0.0", "generic", "Execute a command at most once under a request ID", ONCE},
    {"persist", "2.2.0", "generic", "Remove the expiry of a key", KEY},
    {"pexpire", "2.6.0", "generic", "Set a key's time to live in milliseconds", PEXPIRE},
    {"ping", "1.0.0", "connection", "Ping the node", MAYBE_MESSAGE},
    {"propose", "1.0.0", "generic", "Apply a command to a service's state machine", PROPOSE},
    {"psetex", "2.6.0", "string", "Set a value that expires after milliseconds", PSETEX},
    {"pttl", "2.6.0", "generic", "Get a key's time to live in milliseconds", KEY},
    {"query", "1.0.0", "generic", "Read from a service's state machine", QUERY},
    {"quit", "1.0.0", "connection", "Close the connection", NULL},
    {"readonly", "3.0.0", "cluster", "Allow stale reads on this connection", NULL},
    {"readwrite", "3.0.0", "cluster", "End what READONLY began", NULL},
    {"reset", "6.2.0", "connection", "Make the connection as it was at first", NULL},
    {"scan", "2.8.0", "generic", "Go through the keys", SCAN},
    {"select", "1.0.0", "connection", "Choose the database: there is 0 only", INDEX},
    {"session", "1.0.0", "generic", "Open or close a session for ONCE", SESSION},
    {"set", "1.0.0", "string", "Set the value of a key", SET},
    {"setex", "2.0.0", "string", "Set a value that expires after seconds", SETEX},
    {"setnx", "1.0.0", "string", "Set the value of a key that does not exist", KEY_VALUE},
    {"strlen", "2.2.0", "string", "Get the length of a value", KEY},
    {"ttl", "1.0.0", "generic", "Get a key's time to live in seconds", KEY},
    {"unwatch", "2.2.0", "transactions", "Forget all watched keys", NULL},
    {"watch", "2.2.0", "transactions", "Abort the next transaction if a key changes", KEYS},
    {"delex", "8.4.0", "string", "Delete a key, depending on its value", DELEX},
    {"expireat", "1.2.0", "generic", "Set a key's expiry time in seconds", EXPIREAT},
    {"expiretime", "7.0.0", "generic", "Get a key's expiry time in seconds", KEY},
    {"flushdb", "1.0.0", "server", "Delete all keys", NULL},
    {"getex", "6.2.0", "string", "Get the value of a key and change its expiry", GETEX},
    {"msetnx", "1.0.1", "string", "Set several keys if none of them exists", PAIRS},
    {"pexpireat", "2.6.0", "generic", "Set a key's expiry time in milliseconds", EXPIREAT},
    {"pexpiretime", "7.0.0", "generic", "Get a key's expiry time in milliseconds", KEY},
    {"psubscribe", "2.0.0", "pubsub", "Accepted for Sentinel's channels only", NULL},
    {"punsubscribe", "2.0.0", "pubsub", "End subscriptions to patterns", NULL},
    {"role", "2.8.12", "server", "Tell whether the node can serve clients", NULL},
    {"sentinel", "2.8.4", "sentinel", "Discover a node that can serve clients", NULL},
    {"subscribe", "2.0.0", "pubsub", "Accepted for Sentinel's channels only", NULL},
    {"type", "1.0.0", "generic", "Get the type of a key: string or none", KEY},
    {"unlink", "4.0.0", "generic", "Delete keys", KEYS},
    {"unsubscribe", "2.0.0", "pubsub", "End subscriptions to channels", NULL},
};

const struct resp_docs *resp_docs_of(const char *name)
{
    static const struct resp_docs none = {"", "1.0.0", "generic", "", NULL};

    for (unsigned i = 0; i < sizeof DOCS / sizeof *DOCS; i++) {
        if (strcmp(DOCS[i].name, name) == 0)
            return &DOCS[i];
    }
    return &none;
}
