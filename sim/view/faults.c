/* Lasting faults, shown as bands: partitions with the links that they cut, pauses, disks that are
 * full, slow or hung, and permanent faults. A trace says when they begin and end.
 *
 * The traces of earlier releases usually say how long they are meant to last. There, a link is
 * known to be restored when a message gets through. */
#include "sim/view/model.h"

#include <string.h>

#define DISK_WAITS_US 20000.0 /* an operation that takes longer is shown */

static struct band_row *band_at(const struct view *view, uint32_t band)
{
    return (struct band_row *)view->bands.rows + band;
}

/* If `to` is 0, the band stays open until the trace shows that the fault has ended. */
static uint32_t band_add(struct view *view, struct text kind, uint8_t node, double from, double to,
                         uint32_t line)
{
    struct band_row *const band = table_add(&view->bands);
    if (band == NULL)
        return VIEW_NONE;
    if (to != 0 && to < from)
        to = from;
    *band = (struct band_row){.from = from,
                              .to = to,
                              .line = line,
                              .kind = words_find(&view->fault_words, kind.at, kind.size),
                              .node = node};
    return view->bands.count - 1;
}

/* ---- Links ----------------------------------------------------------------------------------- */

/* Cuts every link from a node of `from` to a node of `to`. */
static void cut(struct band_row *band, uint32_t from, uint32_t to)
{
    for (uint32_t id = 0; id < VIEW_NODES; id++) {
        if ((from >> id & 1) != 0)
            band->cuts[id] |= (uint16_t)(to & ~(1u << id));
    }
}

/* Parses a set such as "clients+n1+n3" into bits, and advances `text` past it. */
static uint32_t set_parse(struct text *text)
{
    uint32_t set = 0;
    while (text->size > 0) {
        size_t size = 0;
        while (size < text->size && strchr("+|>,", text->at[size]) == NULL)
            size++;
        const struct text word = {text->at, size};
        set |= text_is(word, "clients") ? 1u : text_node(word) != 0 ? 1u << text_node(word) : 0;
        const bool more = size < text->size && text->at[size] == '+';
        text->at += size + more;
        text->size -= size + more;
        if (!more)
            break;
    }
    return set;
}

/* Parses "n1|n2+n3", "n1>n2", or a list of those. */
static void cut_parse(struct band_row *band, struct text list)
{
    while (list.size > 0) {
        const uint32_t from = set_parse(&list);
        if (list.size == 0 || (list.at[0] != '|' && list.at[0] != '>'))
            return;
        const char how = list.at[0];
        list.at++;
        list.size--;
        const uint32_t to = set_parse(&list);
        cut(band, from, to);
        if (how == '|')
            cut(band, to, from);
        if (list.size > 0) {
            list.at++;
            list.size--;
        }
    }
}

static bool find_cut(struct text detail, struct text *list)
{
    for (struct text word = text_word(&detail); word.size > 0; word = text_word(&detail)) {
        if (word.size > 4 && memcmp(word.at, "cut=", 4) == 0) {
            *list = (struct text){word.at + 4, word.size - 4};
            return true;
        }
    }
    return false;
}

static bool cuts(const struct band_row *band, uint8_t from, uint8_t to)
{
    return (band->cuts[from] >> to & 1) != 0;
}

/* Tracks an open band that cuts links. A message that gets through ends the band. */
static void watch(struct view *view, uint32_t band)
{
    if (view->cutting_count == CUTTING_MAX)
        memmove(view->cutting, view->cutting + 1, --view->cutting_count * sizeof *view->cutting);
    view->cutting[view->cutting_count++] = band;
}

/* ---- What occurs ----------------------------------------------------------------------------- */

static bool partition(struct view *view, struct text kind, const struct parts *parts, uint32_t line)
{
    struct text list;
    if (!view->is_exact && !view->of_programs && view->partition != VIEW_NONE &&
        band_at(view, view->partition)->to > parts->time)
        band_at(view, view->partition)->to = parts->time; /* only one is active at a time */
    const double length = (double)text_detail(parts->detail) / 1000;
    view->partition = band_add(view, kind, 0, parts->time, parts->time + length, line);
    if (view->partition == VIEW_NONE)
        return false;
    if (find_cut(parts->detail, &list))
        cut_parse(band_at(view, view->partition), list);
    if (!text_is(kind, "partition-flapping")) /* its links are up half of the time */
        watch(view, view->partition);
    return true;
}

/* A permanent-fault phase cuts a node off from the others, one way or both. */
static bool stays(struct view *view, struct text kind, const struct parts *parts, uint32_t line)
{
    const uint32_t self = 1u << parts->node, nodes = ((1u << VIEW_NODES) - 2) & ~self;
    const bool mute = text_is(kind, "node-mute"), deaf = text_is(kind, "node-deaf");
    const uint32_t others = text_is(kind, "node-alone") ? nodes : nodes | 1;
    const uint32_t band = band_add(view, kind, parts->node, parts->time, 0, line);
    if (band == VIEW_NONE)
        return false;
    if (memcmp(kind.at, "node-", 5) != 0 || text_is(kind, "node-late"))
        return true;
    if (!mute)
        cut(band_at(view, band), others, self);
    if (!deaf)
        cut(band_at(view, band), self, others);
    watch(view, band);
    return true;
}

void faults_held(struct view *view, const struct parts *parts)
{
    uint64_t active = 0;

    (void)text_number(parts->detail, "active", &active);
    (void)text_number(parts->detail, "step", &view->holds.step);
    (void)text_number(parts->detail, "nodes", &view->holds.nodes);
    (void)text_number(parts->detail, "from", &view->holds.from);
    view->holds.left = view->holds.nodes;
    view->holds.time = parts->time;
    for (uint32_t i = 0; i < view->bands.count && !view->is_exact; i++) {
        struct band_row *const band = band_at(view, i);
        if (band->step != 0 && band->to == 0 && (active >> (band->step - 1) % 64 & 1) == 0)
            band->to = parts->time;
    }
}

/* A step has a line for each of its nodes. Their bands last while it is active. */
static bool held(struct view *view, struct text kind, const struct parts *parts, uint32_t line)
{
    const bool of_links = kind.at[0] == 'p';
    const uint32_t number = band_add(view, kind, of_links ? 0 : parts->node, parts->time, 0, line);

    if (number == VIEW_NONE)
        return false;
    struct band_row *const band = band_at(view, number);
    band->step = (uint8_t)view->holds.step;
    view->holds.left &= ~(1ull << parts->node);
    if (of_links)
        cut(band, (uint32_t)view->holds.nodes, (uint32_t)view->holds.from);
    if (text_is(kind, "partition-symmetric"))
        cut(band, (uint32_t)view->holds.from, (uint32_t)view->holds.nodes);
    return true;
}

static bool is_one_of(struct text word, const char *const *names)
{
    for (; *names != NULL; names++) {
        if (text_is(word, *names))
            return true;
    }
    return false;
}

static bool fault_take(struct view *view, const struct parts *parts, uint32_t line)
{
    static const char *const lasting[] = {"disk-full", "disk-slow", NULL};
    static const char *const staying[] = {"node-deaf",       "node-mute",       "node-alone",
                                          "node-cut-off",    "node-late",       "disk-dead",
                                          "disk-hung",       "disk-crawls",     "disk-stays-full",
                                          "partition-stays", "clock-runs-away", NULL};
    static const char *const of_steps[] = {"partition-symmetric", "partition-one-way", "disk-full",
                                           "disk-slow",           "disk-dead",         NULL};
    static const char *const crashes[] = {"power-loss", "kill", "crash-at-io", "power", NULL};
    struct text words = parts->detail;
    const struct text kind = text_word(&words);
    const double detail = (double)text_detail(parts->detail) / 1000;

    if (parts->untimed && text_is(kind, "is")) { /* "n1 is cut off" */
        static const struct text cut_off = {"node-cut-off", 12};
        return stays(view, cut_off, parts, line);
    }
    if (text_is(kind, "message-lost") && parts->node != 0 && text_node(text_word(&words)) == 0) {
        clients_missed(view, parts->node, text_detail(parts->detail));
        return true;
    }
    if (kind.size > 8 && memcmp(kind.at, "message-", 8) == 0)
        return messages_affected(view, parts, line);
    if (parts->time == view->holds.time && (view->holds.left >> parts->node & 1) != 0 &&
        is_one_of(kind, of_steps))
        return held(view, kind, parts, line);
    if (is_one_of(kind, staying))
        return stays(view, kind, parts, line);
    if (kind.size > 10 && memcmp(kind.at, "partition-", 10) == 0)
        return partition(view, kind, parts, line);
    if (text_is(kind, "pause"))
        return band_add(view, kind, parts->node, parts->time, detail, line) != VIEW_NONE;
    if (is_one_of(kind, lasting))
        return band_add(view, kind, parts->node, parts->time, parts->time + detail, line) !=
               VIEW_NONE;
    if (is_one_of(kind, crashes) && parts->node != 0) {
        view->nodes[parts->node].crash = line;
        return faults_down(view, parts->node, parts->time) &&
               mark_add(view, "crash", parts->node, parts->time, line);
    }
    char name[WORD_BYTES];
    (void)snprintf(name, sizeof name, "%.*s", (int)kind.size, kind.at);
    return mark_add(view, name, parts->node, parts->time, line);
}

bool faults_affected(struct view *view, const struct parts *parts, uint32_t line)
{
    const uint32_t band = view->bands.count;

    if (!fault_take(view, parts, line))
        return false;
    if (band < view->bands.count)
        band_at(view, view->bands.count - 1)->detail = text_detail(parts->detail);
    return true;
}

/* ---- What shows ------------------------------------------------------------------------------ */

void faults_heard(struct view *view, uint8_t from, uint8_t to, double sent)
{
    for (uint32_t i = 0; i < view->cutting_count; i++) {
        struct band_row *const band = band_at(view, view->cutting[i]);
        if (band->from >= sent || !cuts(band, from, to))
            continue;
        if (band->to == 0 || band->to > sent)
            band->to = sent;
        view->cutting[i--] = view->cutting[--view->cutting_count];
    }
}

/* Returns true if the message's link was cut at any time while it was in flight. */
bool faults_cut(const struct view *view, const struct message_row *message)
{
    for (uint32_t i = 0; i < view->bands.count; i++) {
        const struct band_row *const band = band_at(view, i);
        if (band->from <= message->arrived && (band->to == 0 || band->to >= message->sent) &&
            cuts(band, message->from, message->to))
            return true;
    }
    return false;
}

void faults_calm(struct view *view, double time)
{
    for (uint32_t i = 0; i < view->bands.count; i++) {
        struct band_row *const band = band_at(view, i);
        if (!band->ended && (band->to == 0 || band->to > time))
            band->to = time > band->from ? time : band->from;
    }
}

/* ---- Disks ----------------------------------------------------------------------------------- */

/* One band for all operations of a node that wait at the same time. */
static bool waited(struct view *view, uint8_t id, double from, double to, uint32_t line)
{
    static const struct text waits = {"disk-waits", 10};
    struct node *const node = &view->nodes[id];

    if (node->waits != VIEW_NONE && band_at(view, node->waits)->to >= from) {
        struct band_row *const band = band_at(view, node->waits);
        band->from = from < band->from ? from : band->from;
        band->to = to;
        return true;
    }
    node->waits = band_add(view, waits, id, from, to, line);
    if (node->waits == VIEW_NONE)
        return false;
    band_at(view, node->waits)->ended = true;
    return true;
}

static bool operation_end(struct view *view, uint8_t id, struct pending *pending, double time)
{
    const double since = view_line_at(view, pending->line)->time;
    const bool is_shown = !pending->ended && time - since >= DISK_WAITS_US;

    pending->ended = true;
    return !is_shown || waited(view, id, since, time, pending->line);
}

bool faults_disk(struct view *view, const struct parts *parts, uint32_t line)
{
    struct text number = parts->detail;
    if (number.size < 2 || number.at[0] != '#' || parts->node == 0)
        return true;
    number.at++;
    number.size--;
    const uint64_t id = text_digits(&number);
    struct pending *const pending = &view->nodes[parts->node].pending[id % PENDING];
    if (id == 0)
        return true; /* no operation has that number */
    if (parts->what == WHAT_DISK_DO) {
        *pending = (struct pending){id, .line = line};
        return true;
    }
    if (pending->id != id)
        return true;
    view_line_at(view, line)->cause = pending->line;
    pending->id = 0;
    return operation_end(view, parts->node, pending, parts->time);
}

/* Ends the operations that a node has submitted up to an event. */
static bool operations_end(struct view *view, uint8_t id, uint64_t event, double time)
{
    struct pending *oldest = NULL;
    for (uint32_t i = 0; i < PENDING; i++) {
        struct pending *const pending = &view->nodes[id].pending[i];
        if (pending->id == 0 || view_line_at(view, pending->line)->event > event)
            continue;
        if (!pending->ended && (oldest == NULL || pending->line < oldest->line))
            oldest = pending;
        pending->id = 0;
    }
    return oldest == NULL || operation_end(view, id, oldest, time);
}

bool faults_down(struct view *view, uint8_t id, double time)
{
    return operations_end(view, id, UINT64_MAX, time);
}

static bool io_ended(struct view *view, const struct parts *parts, uint8_t id, uint32_t line)
{
    uint64_t number = 0;

    if (text_number(parts->detail, "up-to", &number))
        return operations_end(view, id, number, parts->time);
    (void)text_number(parts->detail, "operation", &number);
    struct pending *const pending = &view->nodes[id].pending[number % PENDING];
    if (number == 0 || pending->id != number)
        return true;
    view_line_at(view, line)->cause = pending->line;
    return operation_end(view, id, pending, parts->time);
}

/* ---- The lines `ends` and `resumes` ---------------------------------------------------------- */

bool faults_ended(struct view *view, const struct parts *parts, uint32_t line)
{
    struct text words = parts->detail;
    const struct text kind = text_word(&words);
    const uint8_t id = text_node(text_word(&words));
    const bool resumes = text_is(parts->word, "resumes");
    uint64_t began_ns = 0;

    if (text_is(kind, "io") || text_is(kind, "process"))
        return id == 0 || io_ended(view, parts, id, line);
    (void)text_number(parts->detail, "began-ns", &began_ns);
    const uint64_t began_us = began_ns / 1000;
    const double began = (double)began_us + (double)(began_ns % 1000) / 1000; /* as a line has it */
    for (uint32_t i = view->bands.count; i-- > 0;) {
        const struct band_row band = *band_at(view, i);
        const struct line_row *const fault = view_line_at(view, band.line);
        if (band.ended != resumes || fault->time != began || fault->node != id ||
            band.detail != text_detail(parts->detail) ||
            !text_is(kind, view->fault_words.text[band.kind]))
            continue;
        view_line_at(view, line)->cause = band.line;
        if (resumes && band_add(view, kind, band.node, parts->time, 0, band.line) == VIEW_NONE)
            return false;
        struct band_row *const changed = band_at(view, resumes ? view->bands.count - 1 : i);
        changed->detail = band.detail;
        changed->to = parts->time;
        changed->ended = !resumes;
        break;
    }
    return true;
}

/* ---- The end --------------------------------------------------------------------------------- */

bool faults_end(struct view *view, double time)
{
    for (uint32_t i = 0; i < view->bands.count; i++) {
        if (view->is_exact && !band_at(view, i)->ended)
            band_at(view, i)->to = time;
        for (uint8_t a = 0; a < VIEW_NODES; a++) {
            for (uint8_t b = 0; b < VIEW_NODES; b++) {
                if (!cuts(band_at(view, i), a, b) || a > view->node_count || b > view->node_count)
                    continue;
                struct link_row *const link = table_add(&view->links);
                if (link == NULL)
                    return false;
                *link = (struct link_row){i, a, b};
            }
        }
    }
    return true;
}
