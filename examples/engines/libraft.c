/* This runs the C library raft (Debian's libraft-dev 0.15) through its `struct raft_io`, with
 * snapshots, changes of members and leadership transfers. Its libuv back end is not tested.
 * docs/engine-libraft.md has the contract that this adapter keeps, and what it finds.
 *
 *     cc -O2 libraft.c $(pkg-config --cflags --libs octo-farm) -l:libraft.a -o libraft
 */
#include "sim/engine_raft.h"
#include "tools/farm/farm.h"

#include <raft.h>
#include <stdio.h>

#define NODES_MAX     9u
#define MESSAGE_BYTES (64u << 10)
#define ENTRIES_MAX   1024u /* of one message or append */

/* A token is the address of a request of the library, plus what it is. */
enum token { TICK = 1, SENT, NOT_SENT, APPENDED, TRUNCATED, PUT, GOT, TOKEN_MASK = 7 };

static const char addresses[NODES_MAX + 1][2] = {"0", "1", "2", "3", "4", "5", "6", "7", "8", "9"};

/* This is the replicated state: the counters, and how many commands have changed or read them. */
struct state {
    struct octo_numbers numbers;
    uint64_t commands;
};

struct node {
    struct octo_at *at;
    uint32_t nodes;
    struct raft raft;
    struct raft_io io;
    struct raft_fsm fsm;
    raft_io_tick_cb tick;
    raft_io_recv_cb receive;
    raft_io_close_cb close; /* This is set once the library is closing. */
    unsigned tick_ms;
    unsigned pending; /* This many requests of the library have not ended. */
    struct state state;
    uint64_t operation; /* The command that was applied last had this operation and this result. */
    uint8_t result[OCTO_NUMBERS_TEXT_BYTES];
    uint32_t result_size;
};

/* ---- The heap and the encodings. No encoding has padding, so that every byte is defined. ----- */

#pragma GCC diagnostic ignored "-Wunused-parameter"

static void *heap_malloc(void *data, size_t size)
{
    return octo_heap_alloc(octo_here(), size);
}

static void heap_free(void *data, void *block)
{
    octo_heap_free(octo_here(), block);
}

static void *heap_calloc(void *data, size_t count, size_t size)
{
    return memset(heap_malloc(data, count * size), 0, count * size);
}

static void *heap_realloc(void *data, void *block, size_t size)
{
    return octo_heap_realloc(octo_here(), block, size);
}

static void *copy_of(const void *bytes, size_t size)
{
    return memcpy(raft_malloc(size), bytes, size);
}

struct command {
    uint64_t operation, size;
    uint8_t text[OCTO_NUMBERS_TEXT_BYTES];
};

struct image {
    uint64_t configuration_index, count;
    int32_t ids[NODES_MAX], roles[NODES_MAX];
    struct state state;
};

/* The entries of an append request follow this, and so does the image of a snapshot. */
struct packet {
    uint64_t type, term, words[4];
};

static struct image image_make(const struct raft_configuration *configuration, raft_index index,
                               const struct raft_buffer *state)
{
    struct image image = {.configuration_index = index, .count = configuration->n};

    for (unsigned i = 0; i < configuration->n; i++) {
        image.ids[i] = (int32_t)configuration->servers[i].id;
        image.roles[i] = configuration->servers[i].role;
    }
    memcpy(&image.state, state->base, sizeof image.state);
    return image;
}

static raft_index image_read(const struct image *image, struct raft_configuration *configuration,
                             struct raft_buffer *state)
{
    raft_configuration_init(configuration);
    for (unsigned i = 0; i < image->count; i++)
        raft_configuration_add(configuration, (raft_id)image->ids[i], addresses[image->ids[i]],
                               image->roles[i]);
    *state = (struct raft_buffer){copy_of(&image->state, sizeof image->state), sizeof image->state};
    return image->configuration_index;
}

static struct raft_snapshot *snapshot_load(void)
{
    const struct octo_raft_snapshot stored = octo_raft_store_read(octo_here()).snapshot;

    if (stored.index == 0)
        return NULL;
    struct raft_snapshot *snapshot = raft_malloc(sizeof *snapshot);
    *snapshot = (struct raft_snapshot){.index = stored.index, .term = stored.term, .n_bufs = 1};
    snapshot->bufs = raft_malloc(sizeof *snapshot->bufs);
    snapshot->configuration_index =
        image_read(stored.bytes, &snapshot->configuration, snapshot->bufs);
    return snapshot;
}

/* The list is scratch memory, so it may be shared by all nodes. */
static struct octo_raft_entry list[ENTRIES_MAX];

static const struct octo_raft_entry *entries_take(const struct raft_entry *from, unsigned count)
{
    octo_assert(count <= ENTRIES_MAX);
    for (unsigned i = 0; i < count; i++)
        list[i] =
            (struct octo_raft_entry){from[i].term, from[i].type, from[i].buf.base, from[i].buf.len};
    return list;
}

/* Copies the entries into one batch, which the library will own. */
static struct raft_entry *entries_give(const struct octo_raft_entry *from, size_t count)
{
    if (count == 0)
        return NULL;
    struct raft_entry *entries = raft_malloc(count * sizeof *entries);
    char *batch = raft_malloc(octo_raft_pack(from, count, NULL, 0));
    for (size_t i = 0, at = 0; i < count; at += from[i++].size) {
        const struct raft_buffer bytes = {memcpy(batch + at, from[i].bytes, from[i].size),
                                          from[i].size};
        entries[i] = (struct raft_entry){from[i].term, (unsigned short)from[i].type, bytes, batch};
    }
    return entries;
}

/* ---- struct raft_io -------------------------------------------------------------------------- */

static uint64_t pend(struct raft_io *io, void *request, enum token token)
{
    ((struct node *)io->impl)->pending++;
    return (uintptr_t)request + token;
}

static int io_init(struct raft_io *io, raft_id id, const char *address)
{
    return 0;
}

static void io_close(struct raft_io *io, raft_io_close_cb close)
{
    ((struct node *)io->impl)->close = close;
}

static int io_load(struct raft_io *io, raft_term *term, raft_id *vote,
                   struct raft_snapshot **snapshot, raft_index *first, struct raft_entry **entries,
                   size_t *count)
{
    const struct octo_raft_stored stored = octo_raft_store_read(octo_here());

    *term = stored.term;
    *vote = stored.vote;
    *snapshot = snapshot_load();
    *first = stored.first;
    *count = stored.count;
    *entries = entries_give(stored.entries, stored.count);
    return 0;
}

static int io_start(struct raft_io *io, unsigned ms, raft_io_tick_cb tick, raft_io_recv_cb receive)
{
    struct node *node = io->impl;

    node->tick_ms = ms;
    node->tick = tick;
    node->receive = receive;
    octo_after(node->at, ms * OCTO_MS, TICK);
    return 0;
}

static int io_set_term(struct raft_io *io, raft_term term)
{
    octo_raft_store_vote(octo_here(), term, 0);
    return 0;
}

static int io_set_vote(struct raft_io *io, raft_id id)
{
    octo_raft_store_vote(octo_here(), octo_raft_store_read(octo_here()).term, (uint32_t)id);
    return 0;
}

static int io_bootstrap(struct raft_io *io, const struct raft_configuration *configuration)
{
    struct raft_buffer bytes;

    raft_configuration_encode(configuration, &bytes);
    const struct octo_raft_entry entry = {1, RAFT_CHANGE, bytes.base, bytes.len};
    octo_raft_store_append(octo_here(), &entry, 1, 0);
    octo_raft_store_flush(octo_here());
    raft_free(bytes.base);
    return io_set_term(io, 1);
}

static int io_append(struct raft_io *io, struct raft_io_append *request,
                     const struct raft_entry entries[], unsigned count, raft_io_append_cb callback)
{
    request->cb = callback;
    octo_raft_store_append(octo_here(), entries_take(entries, count), count,
                           pend(io, request, APPENDED));
    return 0;
}

static int io_truncate(struct raft_io *io, raft_index from)
{
    octo_raft_store_truncate(octo_here(), from, pend(io, NULL, TRUNCATED));
    return 0;
}

static int io_snapshot_put(struct raft_io *io, unsigned keep, struct raft_io_snapshot_put *request,
                           const struct raft_snapshot *given, raft_io_snapshot_put_cb callback)
{
    const struct image image =
        image_make(&given->configuration, given->configuration_index, given->bufs);
    const struct octo_raft_snapshot snapshot = {given->index, given->term, &image, sizeof image};
    const uint64_t token = pend(io, request, PUT);

    request->cb = callback;
    octo_sometimes(octo_here(), keep == 0, "snapshot-installed");
    if (keep == 0)
        octo_raft_store_install(octo_here(), &snapshot, token);
    else
        octo_raft_store_snapshot(octo_here(), &snapshot, keep, token);
    return 0;
}

static int io_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *request,
                           raft_io_snapshot_get_cb callback)
{
    request->cb = callback;
    octo_after(octo_here(), OCTO_MS, pend(io, request, GOT));
    return 0;
}

static raft_time io_time(struct raft_io *io)
{
    return octo_now(octo_here()) / OCTO_MS;
}

static int io_random(struct raft_io *io, int least, int most)
{
    return least + (int)(octo_random(octo_here(), "election") % (uint64_t)(most - least));
}

/* ---- Messages -------------------------------------------------------------------------------- */

/* Each row has a type, its member of the union, and four fields, filled up with `term`. */
#define MESSAGES(F)                                                                            \
    F(APPEND_ENTRIES, append_entries, prev_log_index, n_entries, prev_log_term, leader_commit) \
    F(APPEND_ENTRIES_RESULT, append_entries_result, last_log_index, rejected, term, term)      \
    F(REQUEST_VOTE, request_vote, last_log_index, pre_vote, last_log_term, disrupt_leader)     \
    F(REQUEST_VOTE_RESULT, request_vote_result, vote_granted, pre_vote, term, term)            \
    F(INSTALL_SNAPSHOT, install_snapshot, last_index, last_term, term, term)                   \
    F(TIMEOUT_NOW, timeout_now, last_log_index, last_log_term, term, term)

static const char *const fields[][4] = {
#define FIELD_NAMES(type, member, a, b, c, d) [RAFT_IO_##type] = {#a, #b, #c, #d},
    MESSAGES(FIELD_NAMES)};

static void describe(const void *bytes, size_t size, struct octo_message_info *info)
{
    const struct packet *packet = bytes;

    info->kind = (uint32_t)packet->type - 1;
    info->key[0] = packet->term;
    info->key[1] = packet->words[0];
    if (info->text == NULL)
        return;
    char *end = info->text + sprintf(info->text, "term=%llu", (raft_term)packet->term);
    for (unsigned i = 0; i < 4 && strcmp(fields[packet->type][i], "term") != 0; i++)
        end += sprintf(end, " %s=%llu", fields[packet->type][i], (raft_index)packet->words[i]);
}

static struct raft_message decode(const struct packet *p, size_t size, uint32_t from)
{
    struct raft_message m = {
        .type = (unsigned short)p->type, .server_id = from, .server_address = addresses[from]};

#define SET(field, word) field = (__typeof__(field))(word)
#define DECODE(kind, f, a, b, c, d)                                           \
    if (m.type == RAFT_IO_##kind) {                                           \
        SET(m.f.a, p->words[0]), SET(m.f.b, p->words[1]);                     \
        SET(m.f.c, p->words[2]), SET(m.f.d, p->words[3]), m.f.term = p->term; \
    }
    MESSAGES(DECODE)
    if (m.type == RAFT_IO_REQUEST_VOTE)
        m.request_vote.candidate_id = from;
    if (m.type == RAFT_IO_APPEND_ENTRIES)
        m.append_entries.entries =
            entries_give(list, octo_raft_unpack(p + 1, size - sizeof *p, list, ENTRIES_MAX));
    if (m.type == RAFT_IO_INSTALL_SNAPSHOT)
        m.install_snapshot.conf_index =
            image_read((const void *)(p + 1), &m.install_snapshot.conf, &m.install_snapshot.data);
    return m;
}

static int io_send(struct raft_io *io, struct raft_io_send *request, const struct raft_message *m,
                   raft_io_send_cb callback)
{
    static struct packet p[MESSAGE_BYTES / sizeof(struct packet)];
    const struct raft_append_entries *append = &m->append_entries;
    const struct raft_install_snapshot *install = &m->install_snapshot;
    const uint32_t to = (uint32_t)m->server_id;
    const bool linked = octo_reachable(octo_here(), to);
    size_t size = sizeof *p;

    octo_always(octo_here(), to != 0 && m->server_address != NULL, "a message has a receiver");
#define ENCODE(kind, f, a, b, c, d) \
    if (m->type == RAFT_IO_##kind)  \
        *p = (struct packet){m->type, m->f.term, {m->f.a, m->f.b, m->f.c, m->f.d}};
    MESSAGES(ENCODE)
    if (m->type == RAFT_IO_APPEND_ENTRIES)
        size += octo_raft_pack(entries_take(append->entries, append->n_entries), append->n_entries,
                               p + 1, sizeof p - size);
    if (m->type == RAFT_IO_INSTALL_SNAPSHOT) {
        const struct image image = image_make(&install->conf, install->conf_index, &install->data);
        memcpy(p + 1, &image, sizeof image);
        size += sizeof image;
    }
    octo_send(octo_here(), to, p, size);
    request->cb = callback;
    octo_after(octo_here(), linked ? OCTO_MS / 20 : 300 * OCTO_MS,
               pend(io, request, linked ? SENT : NOT_SENT));
    return 0;
}

/* ---- The state machine ----------------------------------------------------------------------- */

static int fsm_apply(struct raft_fsm *fsm, const struct raft_buffer *bytes, void **result)
{
    struct node *node = fsm->data;
    struct octo_buffer out = {.bytes = node->result, .capacity = sizeof node->result};
    struct command command;

    memcpy(&command, bytes->base, sizeof command);
    octo_agree(node->at, "applied command", ++node->state.commands, command.operation);
    octo_model_counters.apply(&node->state.numbers, command.text, (uint32_t)command.size, &out);
    node->operation = command.operation;
    node->result_size = out.size;
    *result = node;
    return 0;
}

static int fsm_snapshot(struct raft_fsm *fsm, struct raft_buffer *buffers[], unsigned *count)
{
    const struct state *state = &((struct node *)fsm->data)->state;
    const struct raft_buffer buffer = {copy_of(state, sizeof *state), sizeof *state};

    *buffers = copy_of(&buffer, sizeof buffer);
    *count = 1;
    return 0;
}

static int fsm_restore(struct raft_fsm *fsm, struct raft_buffer *buffer)
{
    memcpy(&((struct node *)fsm->data)->state, buffer->base, sizeof(struct state));
    raft_free(buffer->base);
    return 0;
}

/* ---- The callbacks of the engine ------------------------------------------------------------- */

static void report(struct node *node)
{
    struct raft *raft = &node->raft;
    uint32_t voters = 0;

    if (node->close != NULL)
        return;
    octo_always(node->at, raft_state(raft) != RAFT_UNAVAILABLE, "the library keeps running");
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        if (raft->configuration.servers[i].role == RAFT_VOTER)
            voters |= 1u << raft->configuration.servers[i].id;
    }
    octo_raft_voters(node->at, voters);
    octo_raft_state(node->at, raft->current_term, raft_state(raft) == RAFT_LEADER,
                    raft->commit_index);
}

static void *start(struct octo_at *at, uint32_t id, uint32_t nodes)
{
    /* clang-format off */
    static const struct raft_io io = {
        .version = 1, .init = io_init, .close = io_close, .load = io_load, .start = io_start,
        .bootstrap = io_bootstrap, .set_term = io_set_term, .set_vote = io_set_vote, .send = io_send,
        .append = io_append, .truncate = io_truncate, .snapshot_put = io_snapshot_put,
        .snapshot_get = io_snapshot_get, .time = io_time, .random = io_random};
    /* clang-format on */
    struct node *node = raft_malloc(sizeof *node);
    struct raft *raft = &node->raft;
    const uint64_t voters = octo_min_u64(octo_tunable(at, "voters"), nodes);
    struct raft_configuration founders;

    *node = (struct node){.at = at, .nodes = nodes, .io = io};
    node->io.impl = node;
    node->fsm = (struct raft_fsm){1, node, fsm_apply, fsm_snapshot, fsm_restore, NULL, NULL};
    octo_always(at, raft_init(raft, &node->io, &node->fsm, id, addresses[id]) == 0, "init works");
    raft_set_pre_vote(raft, octo_tunable(at, "pre-vote") != 0);
    raft_set_snapshot_threshold(raft, (unsigned)octo_tunable(at, "snapshot-threshold"));
    raft_set_snapshot_trailing(raft, (unsigned)octo_tunable(at, "snapshot-trailing"));
    raft_set_install_snapshot_timeout(raft, 3000);
    raft_configuration_init(&founders);
    for (uint32_t voter = 1; voter <= voters; voter++)
        raft_configuration_add(&founders, voter, addresses[voter], RAFT_VOTER);
    if (octo_incarnation(at) == 1 && id <= voters)
        raft_bootstrap(raft, &founders);
    raft_configuration_close(&founders);
    if (raft_start(raft) != 0)
        octo_fail(at, "the library starts from its own data", "%s", raft_errmsg(raft));
    report(node);
    return node;
}

static void message(void *context, uint32_t from, const void *bytes, size_t size)
{
    struct node *node = context;
    struct raft_message decoded = decode(bytes, size, from);

    node->receive(&node->io, &decoded);
    report(node);
}

static void wake(void *context, uint64_t token, int64_t result)
{
    struct node *node = context;
    void *request = (void *)(uintptr_t)(token & ~(uint64_t)TOKEN_MASK);
    struct raft_io_send *send = request;

    token &= TOKEN_MASK;
    node->pending -= token != TICK;
    if (token == TICK && node->close == NULL) {
        octo_after(node->at, node->tick_ms * OCTO_MS, TICK);
        node->tick(&node->io);
    } else if (token == SENT || token == NOT_SENT) {
        octo_always(node->at, !octo_heap_poisoned(send, sizeof *send),
                    "a send request lives until its callback");
        if (send->cb != NULL)
            send->cb(send, node->close ? RAFT_CANCELED : token == SENT ? 0 : RAFT_NOCONNECTION);
    } else if (token == APPENDED) {
        ((struct raft_io_append *)request)->cb(request, 0);
    } else if (token == PUT) {
        ((struct raft_io_snapshot_put *)request)->cb(request, 0);
    } else if (token == GOT) {
        ((struct raft_io_snapshot_get *)request)->cb(request, snapshot_load(), 0);
    }
    report(node);
}

static void applied(struct raft_apply *request, int status, void *result)
{
    const uint64_t operation = (uintptr_t)request->data;
    const struct node *node = result;

    raft_free(request);
    if (status != 0) {
        octo_abandon(octo_here(), operation);
        return;
    }
    octo_always(node->at, node->operation == operation, "a request gets its own result");
    octo_reply(node->at, operation, node->result, node->result_size);
}

static void request(void *context, const struct octo_operation *operation)
{
    struct node *node = context;
    struct command command = {.operation = operation->id, .size = operation->size};

    if (raft_state(&node->raft) != RAFT_LEADER || operation->size > sizeof command.text) {
        octo_refuse(node->at, operation->id);
        return;
    }
    memcpy(command.text, operation->command, operation->size);
    struct raft_apply *apply = raft_calloc(1, sizeof *apply);
    apply->data = (void *)(uintptr_t)operation->id;
    const struct raft_buffer buffer = {copy_of(&command, sizeof command), sizeof command};
    if (raft_apply(&node->raft, apply, &buffer, 1, applied) != 0) {
        raft_free(apply);
        raft_free(buffer.base);
        octo_refuse(node->at, operation->id);
    }
    report(node);
}

static void changed(struct raft_change *request, int status)
{
    octo_sometimes(octo_here(), status == 0, "members-changed");
    raft_free(request);
}

static void transferred(struct raft_transfer *request)
{
    octo_note(octo_here(), "ends its transfer, and frees the request");
    raft_free(request);
}

/* Adds a node, changes its role or removes it. At least two voters remain. */
static int members_change(struct raft *raft, void *request, uint32_t id, uint64_t choice)
{
    static const char *const roles[] = {"standby", "voter", "spare"};
    const int wanted = choice > RAFT_SPARE ? RAFT_VOTER : (int)choice;
    unsigned voters = 0;
    int role = -1;

    for (unsigned i = 0; i < raft->configuration.n; i++) {
        voters += raft->configuration.servers[i].role == RAFT_VOTER;
        role = raft->configuration.servers[i].id == id ? raft->configuration.servers[i].role : role;
    }
    if (role == RAFT_VOTER && voters <= 2)
        return RAFT_CANTCHANGE;
    const int status = role < 0      ? raft_add(raft, request, id, addresses[id], changed)
                       : choice == 5 ? raft_remove(raft, request, id, changed)
                                     : raft_assign(raft, request, id, wanted, changed);
    if (status == 0)
        octo_note(octo_here(), "begins to make n%u a %s", id,
                  role < 0      ? "member"
                  : choice == 5 ? "non-member"
                                : roles[wanted]);
    return status;
}

static void act(void *context, uint32_t action, uint64_t random)
{
    struct node *node = context;
    const uint32_t id = 1 + (uint32_t)(random % node->nodes);
    void *request = raft_calloc(1, sizeof(struct raft_transfer) + sizeof(struct raft_change));
    const int status = action == 0 ? members_change(&node->raft, request, id, (random >> 32) % 6)
                                   : raft_transfer(&node->raft, request, id, transferred);

    if (status != 0)
        raft_free(request);
    else if (action != 0)
        octo_note(node->at, "begins to hand over to n%u", id);
    report(node);
}

static const char *pending(void *context)
{
    struct raft *raft = &((struct node *)context)->raft;

    for (unsigned i = 0; raft_state(raft) == RAFT_LEADER && i < raft->configuration.n; i++) {
        if (raft->configuration.servers[i].role != RAFT_SPARE &&
            raft->leader_state.progress[i].match_index < raft_last_index(raft))
            return "a follower lacks entries";
    }
    return NULL;
}

static bool stop(void *context)
{
    struct node *node = context;

    octo_role(node->at, node->raft.current_term, false);
    if (node->close == NULL)
        raft_close(&node->raft, NULL);
    if (node->pending > 0)
        return false;
    node->close(&node->io);
    raft_free(node);
    return true;
}

int main(int argc, char **argv)
{
    static struct raft_heap heap = {NULL, heap_malloc, heap_free, heap_calloc, heap_realloc, 0, 0};
    static const struct octo_engine engine = {
        .size = sizeof engine,
        .name = "libraft",
        .survives = OCTO_SURVIVES_LOSS | OCTO_SURVIVES_DUPLICATION | OCTO_SURVIVES_DELAY |
                    OCTO_SURVIVES_REORDERING | OCTO_SURVIVES_PARTITIONS | OCTO_SURVIVES_PAUSES |
                    OCTO_SURVIVES_POWER_LOSSES | OCTO_SURVIVES_RESTARTS | OCTO_SURVIVES_SLOW_DISKS,
        .timeout_ns = OCTO_SECOND,
        .nodes = 4,
        .nodes_max = NODES_MAX,
        .message_bytes_max = MESSAGE_BYTES,
        .start = start,
        .message = message,
        .request = request,
        .wake = wake,
        .stop = stop,
        .act = act,
        .pending = pending,
        .model = &octo_model_counters,
        .describe = describe,
        .messages = {"append", "append-result", "vote-request", "vote", "snapshot", "timeout-now"},
        .actions = {"change-members", "transfer"},
        .tunables = {{"voters", 3, NODES_MAX},
                     {"pre-vote", 0, 1},
                     {"snapshot-threshold", 2, 128},
                     {"snapshot-trailing", 1, 63}},
        .sometimes = {"snapshot-installed", "members-changed"},
    };

    raft_heap_set(&heap);
    octo_farm_use();
    return octo_engine_main(argc, argv, &engine);
}
