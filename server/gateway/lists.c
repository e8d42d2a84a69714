#include "server/gateway/lists.h"

static void append(struct lists *lists, uint32_t number, uint32_t list)
{
    const uint32_t last = lists->heads[list].last;

    lists->links[number] = (struct link){.previous = last, .list = list};
    if (last == 0)
        lists->heads[list].first = number;
    else
        lists->links[last].next = number;
    lists->heads[list].last = number;
    lists->heads[list].count++;
}

void lists_move(struct lists *lists, uint32_t number, uint32_t list)
{
    const struct link link = lists->links[number];

    octo_assert(number != 0);
    octo_assert(number <= lists->touched);
    if (link.previous == 0)
        lists->heads[link.list].first = link.next;
    else
        lists->links[link.previous].next = link.next;
    if (link.next == 0)
        lists->heads[link.list].last = link.previous;
    else
        lists->links[link.next].previous = link.previous;
    lists->heads[link.list].count--;
    append(lists, number, list);
}

uint32_t lists_take(struct lists *lists, uint32_t list)
{
    const uint32_t number = lists->heads[LIST_FREE].first;

    octo_assert(list != LIST_FREE);
    if (number != 0) {
        lists_move(lists, number, list);
        return number;
    }
    if (lists->touched == lists->capacity)
        return 0;
    append(lists, ++lists->touched, list);
    return lists->touched;
}
