#include "server/gateway/lists.h"

static void link_before(struct lists *lists, uint32_t number, uint32_t list, uint32_t next)
{
    uint32_t *const back = next == 0 ? &lists->heads[list].last : &lists->links[next].previous;

    octo_assert(list < LISTS_MAX);
    octo_assert(next == 0 || lists_in(lists, next) == list);
    octo_assert((lists->heads[list].count == 0) == (lists->heads[list].first == 0));
    lists->links[number] = (struct link){.next = next, .previous = *back, .list = list};
    if (*back == 0)
        lists->heads[list].first = number;
    else
        lists->links[*back].next = number;
    *back = number;
    lists->heads[list].count++;
}

void lists_insert(struct lists *lists, uint32_t number, uint32_t list, uint32_t next)
{
    const struct link link = lists->links[number];

    octo_assert(number != 0);
    octo_assert(number <= lists->touched);
    octo_assert(lists->heads[link.list].count > 0);
    octo_assert((link.previous == 0) == (lists->heads[link.list].first == number));
    octo_assert((link.next == 0) == (lists->heads[link.list].last == number));
    if (link.previous == 0)
        lists->heads[link.list].first = link.next;
    else
        lists->links[link.previous].next = link.next;
    if (link.next == 0)
        lists->heads[link.list].last = link.previous;
    else
        lists->links[link.next].previous = link.previous;
    lists->heads[link.list].count--;
    link_before(lists, number, list, next);
}

void lists_move(struct lists *lists, uint32_t number, uint32_t list)
{
    lists_insert(lists, number, list, 0);
}

uint32_t lists_take(struct lists *lists, uint32_t list)
{
    const uint32_t number = lists->heads[LIST_FREE].first;

    octo_assert(list != LIST_FREE);
    if (number != 0) {
        octo_assert(lists->links[number].list == LIST_FREE);
        lists_move(lists, number, list);
        return number;
    }
    if (lists->touched == lists->capacity)
        return 0;
    link_before(lists, ++lists->touched, list, 0);
    return lists->touched;
}
