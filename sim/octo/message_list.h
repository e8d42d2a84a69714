/* The messages that a transport has taken for one lane of a connection, and has not delivered. They
 * arrive in this order, which gives the trace their names. */
#ifndef OCTO_SIM_OCTO_MESSAGE_LIST_H
#define OCTO_SIM_OCTO_MESSAGE_LIST_H

#include "sim/world/trace_ends.h"
#include "vfs/pool/pool.h"

struct message_list {
    struct listed_message {
        struct listed_message *next;
        uint64_t hash;
        struct network_name name;
    } *first, *last;
};

static inline void message_list_add(struct block_pool *pool, struct message_list *list,
                                    uint64_t hash, struct network_name name)
{
    struct listed_message *const sent = pool_take(pool, sizeof *sent);

    *sent = (struct listed_message){.hash = hash, .name = name};
    *(list->first != nullptr ? &list->last->next : &list->first) = sent;
    list->last = sent;
}

/* message_list_pop removes the first message, and returns its name. */
static inline struct network_name message_list_pop(struct block_pool *pool,
                                                   struct message_list *list)
{
    struct listed_message *const sent = list->first;
    const struct network_name name = sent->name;

    list->first = sent->next;
    pool_give(pool, sent, sizeof *sent);
    return name;
}

/* message_list_drop tells the trace that none of the messages will arrive. They stay listed. */
static inline void message_list_drop(const struct octo_world *world, struct message_list *list,
                                     octo_node_id from, octo_node_id to)
{
    for (struct listed_message *sent = list->first; sent != nullptr; sent = sent->next) {
        trace_stream_dropped(world, sent->name, from, to);
        sent->name = (struct network_name){};
    }
}

#endif
