/* The host of the kernels: a directory in memory, whose operations complete in any order. */
#include "tests/drills/forged/state.h"

#define BLOCK_BYTES  (384u << 10)
#define EFFECTS_MAX  512u
#define PENDING_MAX  32u
#define STEPS_MAX    20000u
/* After so many failures, a node probes its disk. The sector then gets one more try. */
#define OUTAGE_READS 32u

struct boot {
    struct octo_disk_op pending[PENDING_MAX];
    uint32_t count;
    uint32_t reads; /* This counts those of the failing kind of file. */
};

/* ---- The state machine ----------------------------------------------------------------------- */

static enum octo_err machine_init(struct octo_machine_context *context)
{
    context->state = octo_alloc(context->allocator, sizeof(uint64_t));
    octo_put_u64(context->state, 0);
    return OCTO_ERR_OK;
}

static uint64_t machine_digest(const struct octo_machine_context *context)
{
    return octo_get_u64(context->state);
}

static enum octo_err machine_restore(struct octo_machine_context *context, const uint8_t *bytes,
                                     uint32_t size, bool last)
{
    for (uint32_t i = 0; i < size; i++)
        octo_put_u64(context->state, octo_mix(machine_digest(context) + bytes[i]));
    octo_put_u64(context->state, machine_digest(context) + last);
    return OCTO_ERR_OK;
}

const struct octo_machine forged_machine = {.name = "forged",
                                            .version = 1,
                                            .init = machine_init,
                                            .restore = machine_restore,
                                            .digest = machine_digest};

/* ---- The directory --------------------------------------------------------------------------- */

static struct forged_file *file_find(struct forgery *forgery, struct octo_file name)
{
    for (struct forged_file *file = forgery->files; file < forgery->files + FILES_MAX; file++)
        if (file->name.kind == name.kind &&
            (name.kind == OCTO_FILE_NONE || file->name.number == name.number))
            return file;
    return NULL;
}

struct forged_file *forged_file(struct forgery *forgery, uint32_t kind, uint32_t number)
{
    struct forged_file *file = file_find(forgery, (struct octo_file){(uint8_t)kind, number});

    if (file == NULL) {
        file = file_find(forgery, (struct octo_file){.kind = OCTO_FILE_NONE});
        octo_assert(file != NULL);
        *file = (struct forged_file){.name = {(uint8_t)kind, number}};
    }
    return file;
}

/* Returns the lowest number of a file of this kind from `from` on, or UINT32_MAX. */
static uint32_t file_next(const struct forgery *forgery, uint32_t kind, uint64_t from)
{
    uint32_t next = UINT32_MAX;

    for (const struct forged_file *file = forgery->files; file < forgery->files + FILES_MAX; file++)
        if (file->name.kind == kind && file->name.number >= from && file->name.number < next)
            next = file->name.number;
    return next;
}

static uint32_t file_read(void *context, struct octo_file name, uint64_t offset, uint8_t *bytes,
                          uint32_t size)
{
    const struct forged_file *file = file_find(context, name);

    if (offset >= file->size)
        return 0;
    size = (uint32_t)octo_min_u64(size, file->size - offset);
    memcpy(bytes, file->bytes + offset, size);
    return size;
}

static uint32_t grains(uint64_t offset, uint32_t size)
{
    return size == 0 ? 0 : (2u << (offset + size - 1) / GRAIN) - (1u << offset / GRAIN);
}

static bool is_log(struct octo_file name)
{
    return name.kind == OCTO_FILE_MAIN || name.kind == OCTO_FILE_RECOVERY;
}

/* Only the scan reads more than a batch at a time. */
static enum octo_err read_execute(struct forgery *forgery, struct boot *boot,
                                  const struct octo_disk_op *op, uint32_t *length)
{
    *length = file_read(forgery, op->file, op->offset, forgery->scratch, op->length);
    forgery->rereads += op->again && is_log(op->file) && op->length == forgery->config.read_bytes;
    if (forgery->misreads == READS_OUTAGES && op->file.kind == forgery->failing && *length > 0 &&
        boot->reads < 2 * (OUTAGE_READS + 1) && ++boot->reads % (OUTAGE_READS + 1) != 0)
        return OCTO_ERR_IO;
    if (is_log(op->file) && op->length > forgery->config.flush_bytes_max &&
        (forgery->misreads == READS_BLIND || (forgery->misreads == READS_BLIND_ONCE && !op->again)))
        memset(forgery->scratch, 0, *length);
    else if (*length > 1 && forgery->misreads == READS_SOUND && drill_draw(forgery->drill, 8) == 0)
        *length = 1 + drill_draw(forgery->drill, *length - 1);
    return (file_find(forgery, op->file)->unreadable & grains(op->offset, *length)) != 0
               ? OCTO_ERR_IO
               : OCTO_ERR_OK;
}

static void write_execute(struct forgery *forgery, const struct octo_disk_op *op,
                          struct forged_file *file)
{
    EXPECT(op->offset + op->length <= FILE_BYTES);
    file->size = (uint32_t)octo_max_u64(file->size, op->offset + op->length);
    if (op->kind != OCTO_DISK_WRITE)
        return;
    memcpy(file->bytes + op->offset, op->data, op->length);
    file->unreadable &= ~grains(op->offset, op->length);
    if (op->file.kind == OCTO_FILE_VOTE && forgery->vote_written == OCTO_VOTE_SLOTS)
        forgery->vote_written = (uint32_t)(op->offset / GRAIN);
    for (const uint8_t *at = op->data;
         is_log(op->file) && at + OCTO_RECORD_HEADER_BYTES <= op->data + op->length &&
         octo_get_u32(at) == OCTO_RECORD_MAGIC;
         at += OCTO_RECORD_HEADER_BYTES + octo_align_up(octo_get_u32(at + 64), 8))
        if (at[5] == OCTO_RECORD_ENTRY || at[5] == OCTO_RECORD_BASE)
            forgery->assigned = octo_get_u64(at + 16);
}

static enum octo_err execute(struct forgery *forgery, struct boot *boot,
                             const struct octo_disk_op *op, uint32_t *length)
{
    struct forged_file *file = file_find(forgery, op->file);

    forgery->changes += op->kind != OCTO_DISK_READ && op->kind != OCTO_DISK_LIST;
    if (op->kind == OCTO_DISK_LIST) {
        for (uint32_t number = file_next(forgery, op->file.kind, op->offset); number != UINT32_MAX;
             number = file_next(forgery, op->file.kind, number + 1), *length += 4)
            octo_put_u32(forgery->scratch + *length, number);
    } else if (op->kind == OCTO_DISK_CREATE) {
        (void)forged_file(forgery, op->file.kind, op->file.number);
    } else if (file == NULL) {
        return OCTO_ERR_NOT_FOUND;
    } else if (op->kind == OCTO_DISK_READ) {
        return read_execute(forgery, boot, op, length);
    } else if (op->kind == OCTO_DISK_WRITE || op->kind == OCTO_DISK_ALLOCATE) {
        write_execute(forgery, op, file);
        *length = op->kind == OCTO_DISK_WRITE ? op->length : 0;
    } else if (op->kind == OCTO_DISK_RENAME) {
        forged_file(forgery, op->target.kind, op->target.number)->name.kind = OCTO_FILE_NONE;
        file->name = op->target;
    } else if (op->kind == OCTO_DISK_UNLINK) {
        file->name.kind = OCTO_FILE_NONE;
    }
    return OCTO_ERR_OK;
}

/* ---- Readers --------------------------------------------------------------------------------- */

static void event_next(struct forgery *forgery, struct boot *boot, octo_time_ns deadline,
                       struct octo_event *event)
{
    if (boot->count == 0) {
        *event = (struct octo_event){.kind = OCTO_EVENT_TIMER,
                                     .now = octo_max_u64(event->now, deadline)};
        return;
    }
    struct octo_disk_op *op = &boot->pending[drill_draw(forgery->drill, boot->count)];
    *event = (struct octo_event){
        .kind = OCTO_EVENT_DISK, .now = event->now, .disk = {op->id, .data = forgery->scratch}};
    event->disk.result = execute(forgery, boot, op, &event->disk.length);
    *op = boot->pending[--boot->count];
}

enum octo_err forged_boot(struct forgery *forgery, bool format)
{
    struct octo_effect items[EFFECTS_MAX];
    struct octo_effects effects = {.items = items,
                                   .capacity = EFFECTS_MAX,
                                   .bytes = forgery->scratch + FILE_BYTES,
                                   .bytes_capacity = SCRATCH_BYTES - FILE_BYTES,
                                   .machine = &forged_machine};
    struct octo_event event = {.kind = OCTO_EVENT_BOOT, .now = 1, .boot.format = format};
    struct boot boot = {.count = 0};

    octo_memory_unpoison(forgery->block, BLOCK_BYTES);
    const enum octo_err err =
        octo_node_init(forgery->block, BLOCK_BYTES, &forgery->config, &forgery->node);
    octo_assert(err == OCTO_ERR_OK);
    forgery->changes = forgery->rereads = 0;
    forgery->vote_written = OCTO_VOTE_SLOTS;
    forgery->assigned = 0;
    for (uint32_t steps = 0;; steps++) {
        EXPECT(steps < STEPS_MAX);
        octo_node_step(forgery->node, &event, &effects);
        octo_node_check(forgery->node);
        octo_node_look(forgery->node, &forgery->view);
        for (const struct octo_effect *effect = items; effect < items + effects.count; effect++) {
            if (effect->kind == OCTO_EFFECT_HALT)
                return effect->halt.reason;
            if (effect->kind == OCTO_EFFECT_DISK) {
                EXPECT(boot.count < PENDING_MAX);
                boot.pending[boot.count++] = effect->disk;
            }
        }
        if (forgery->view.role != OCTO_ROLE_STARTING)
            return OCTO_ERR_OK;
        EXPECT(boot.count > 0 || effects.deadline != OCTO_NEVER);
        event_next(forgery, &boot, effects.deadline, &event);
    }
}

struct octo_inspection forged_inspect(struct forgery *forgery, struct octo_unknown_format expected)
{
    struct octo_inspection inspection = {.context = forgery,
                                         .read = file_read,
                                         .buffer = forgery->scratch,
                                         .buffer_bytes = OCTO_INSPECT_BYTES_MIN};
    const struct octo_unknown_format *found = &inspection.unknown;

    for (uint32_t kind = OCTO_FILE_IDENTITY; kind <= OCTO_FILE_COMMIT; kind++)
        for (uint32_t number = file_next(forgery, kind, 0); number != UINT32_MAX;
             number = file_next(forgery, kind, number + 1))
            octo_inspect_file(&inspection, (struct octo_file){(uint8_t)kind, number});
    EXPECT((found->field == NULL) == (expected.field == NULL));
    if (found->field != NULL && expected.field != NULL) {
        EXPECT(strcmp(found->field, expected.field) == 0);
        EXPECT(found->value == expected.value && found->offset == expected.offset);
        EXPECT(found->file.kind == expected.file.kind &&
               found->file.number == expected.file.number);
    }
    return inspection;
}

void drill_of_files(struct drill *drill)
{
    const size_t size = BLOCK_BYTES + SCRATCH_BYTES + sizeof(struct forgery);
    uint8_t *const memory = memset(drill_alloc(drill, size), (int)(drill->bits % 255 + 1), size);
    struct forgery *const forgery = (void *)(memory + BLOCK_BYTES + SCRATCH_BYTES);

    forgery->drill = drill;
    forgery->block = memory;
    forgery->scratch = memory + BLOCK_BYTES;
    forged_headers(forgery);
    forged_logs(forgery);
    forged_snapshots(forgery);
}
