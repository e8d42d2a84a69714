/* Help for each command, as COMMAND DOCS tells it: redis-cli makes its help and hints of it. */
#ifndef OCTO_SERVER_RESP_COMMAND_DOCS_H
#define OCTO_SERVER_RESP_COMMAND_DOCS_H

#include <stdint.h>

/* An argument in Redis's terms. */
struct resp_argument {
    const char *name;
    const char *type;  /* "key", "string", "integer", "pure-token", "oneof", "block" ... */
    const char *token; /* the word that stands before it, or is it; NULL: none */
    bool optional;
    bool multiple;
    const struct resp_argument *parts; /* of a oneof or a block; ended by one without a name */
};

struct resp_docs {
    const char *name;
    const char *since; /* the version of Redis (or Valkey) that had it first */
    const char *group;
    const char *summary;
    const struct resp_argument *arguments; /* ended by one without a name; NULL: none */
};

/* resp_docs_of returns what there is to say of a command, never NULL. */
const struct resp_docs *resp_docs_of(const char *name);

#endif
