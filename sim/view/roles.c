/* The names that roles give to nodes, and the marks for what an operator does to programs. */
#include "sim/view/model.h"

#include <ctype.h>
#include <string.h>

#define NAME_LETTERS  "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."
#define NAME_MAX_SIZE 24u

/* Reads "etcd:1,db:3,web", as far as it has that form. A name without a count is that of one host.
 */
static void hosts_read(struct view *view, struct text list)
{
    for (uint32_t id = 1; list.size > 0; list = (struct text){list.at + 1, list.size - 1}) {
        size_t size = 0;
        while (size < list.size &&
               memchr(NAME_LETTERS, list.at[size], sizeof NAME_LETTERS - 1) != NULL)
            size++;
        if (size == 0 || size > NAME_MAX_SIZE || id == VIEW_NODES)
            return;
        const char *const name = list.at;
        const bool counted = size < list.size && list.at[size] == ':';
        list = (struct text){list.at + size + counted, list.size - size - counted};
        if (!counted)
            (void)snprintf(view->hosts[id++], WORD_BYTES, "%.*s", (int)size, name);
        const uint64_t count = text_digits(&list);
        for (uint32_t index = 1; index <= count && id < VIEW_NODES; index++)
            (void)snprintf(view->hosts[id++], WORD_BYTES, "%.*s%u", (int)size, name, index);
        if (list.size == 0)
            return;
    }
}

bool is_cluster_event(struct text word)
{
    return text_is(word, "action") || text_is(word, "release") || text_is(word, "spare") ||
           text_is(word, "client") || text_is(word, "network");
}

/* The name of a mark is the start of its line, without a reason or a duration. */
bool roles_line(struct view *view, const struct parts *parts, uint32_t line)
{
    struct text words = parts->detail;
    char name[WORD_BYTES];

    for (struct text word;
         text_is(parts->word, "programs") && (word = text_word(&words)).size > 0;) {
        if (word.size > 6 && memcmp(word.at, "roles=", 6) == 0)
            hosts_read(view, (struct text){word.at + 6, word.size - 6});
        if (text_is(word, "test")) {
            view->of_test = true;
            (void)snprintf(view->hosts[1], WORD_BYTES, "test");
        }
    }
    if (!is_cluster_event(parts->word))
        return true;
    (void)snprintf(name, sizeof name, "%.*s", (int)parts->detail.size, parts->detail.at);
    name[strcspn(name, ",;")] = '\0';
    char *const duration = strstr(name, " for ");
    if (duration != NULL)
        *duration = '\0';
    return mark_add(view, name, parts->node, parts->time, line);
}

static bool is_of_word(char letter)
{
    return isalnum((unsigned char)letter) || letter == '_' || letter == '/';
}

void roles_rename(const struct view *view, char *text, size_t size)
{
    for (size_t at = 0, length; text[at] != '\0'; at += length > 0 ? length : 1) {
        for (length = 0; is_of_word(text[at + length]);)
            length++;
        const char *const host = view->hosts[text_node((struct text){text + at, length})];
        const size_t longer = strlen(host), rest = strlen(text + at + length) + 1;
        if (longer == 0 || at + longer + rest > size)
            continue;
        memmove(text + at + longer, text + at + length, rest);
        memcpy(text + at, host, longer);
        length = longer;
    }
}
