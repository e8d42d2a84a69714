/* Phrases about snapshots, disks and injected faults. */
#include "sim/view/story_words.h"

/* ---- Snapshots and disks --------------------------------------------------------------------- */

static bool is_received(const struct writer *out)
{
    const uint32_t line = story_trigger(out->story, out->line);
    return line != VIEW_NONE && out->story->steps[line].kind == STEP_CHUNK;
}

static void begins(struct writer *out)
{
    put(out, is_received(out) ? "starts to receive a snapshot" : "starts a snapshot");
}

static void applied(struct writer *out)
{
    const uint32_t line = last_of(out, STEP_APPLY);

    if (!is_received(out) && since_boot(out, line) &&
        out->story->steps[line].last != out->step->last)
        put(out, "; it has applied up to entry %llu",
            (unsigned long long)out->story->steps[line].last);
}

static void unsaved(struct writer *out)
{
    const struct query saved = {STEP_SNAPSHOT_SAVED, .node = out->node};

    if (!is_received(out) &&
        story_after(out->story, out->line, out->story->end, saved) == VIEW_NONE)
        put(out, "; it has not saved it by the violation");
}

static void freed(struct writer *out)
{
    const unsigned long long count = field(out, "segments");

    if (count > 0)
        put(out, ", and frees %llu segment%s", count, count == 1 ? "" : "s");
}

static void transfer(struct writer *out)
{
    const struct query installs = {STEP_SNAPSHOT_INSTALLED, out->step->peer,
                                   .index = out->step->last};

    if (!out->step->received && story_about(out->story, TOPIC_STALL) &&
        story_before(out->story, out->story->end, installs) == VIEW_NONE)
        put(out, "; the transfer is stuck, and the snapshot is never installed");
}

static void high_water(struct writer *out)
{
    if (field(out, "floor-index") <= UINT32_MAX)
        put(out, "; it had acknowledged up to entry %llu", field(out, "floor-index"));
    else
        put(out, "; it cannot tell how many it had acknowledged");
}

static void restored(struct writer *out)
{
    const uint32_t line = story_restored(out->story, out->line);

    if (line != VIEW_NONE)
        put(out, "; it restores from the snapshot at entry %llu",
            (unsigned long long)out->story->steps[line].last);
}

/* The numbers are those of enum octo_err. */
static void error(struct writer *out)
{
    const unsigned long long code = field(out, "error");

    if (code == 3)
        put(out, "its checksum does not match");
    else if (code == 9)
        put(out, "input/output error");
    else if (code == 10)
        put(out, "the disk is full");
    else
        put(out, "error %llu", code);
}

/* The file of a disk operation; for a rename, both names. */
static void put_file(struct writer *out, uint32_t line, const char *before)
{
    struct text rest = detail_of(out, line, 2);

    for (struct text word = text_word(&rest);
         word.size > 0 && memchr(word.at, '=', word.size) == NULL; word = text_word(&rest)) {
        put_text(out, before, word);
        before = " ";
    }
}

static void file(struct writer *out)
{
    put(out, "%s", out->step->last == 0 && out->step->kind == STEP_DISK_WRITE ? "the file " : "");
    put_file(out, out->line, "");
}

static void durability(struct writer *out)
{
    const char *const sync = out->step->kind == STEP_DISK_WRITE ? "sync" : "directory sync";
    uint32_t until;
    const enum durability state = story_durability(out->story, out->line, &until);
    const char *const when = until == out->story->end ? "the violation" : "the crash";

    switch (state) {
    case WRITE_DURABLE:
        put(out, "; the %s succeeds", sync);
        if (out->step->kind == STEP_DISK_WRITE &&
            story_unsynced_name(out->story, out->line) != VIEW_NONE)
            put(out, ", but the file's directory entry is not durable");
        break;
    case WRITE_IN_FLIGHT:
        put(out, "; this is still in flight at %s", when);
        break;
    case WRITE_FAILED:
        put(out, "; this fails");
        break;
    case WRITE_NOT_SYNCED:
        put(out, "; no %s follows before %s", sync, when);
        break;
    case WRITE_SYNC_IN_FLIGHT:
        put(out, "; the %s is still in flight at %s", sync, when);
        break;
    case WRITE_SYNC_FAILED:
        put(out, "; the %s fails", sync);
        break;
    }
}

static void failure(struct writer *out)
{
    const uint32_t asked = view_line_at(out->story->view, out->line)->cause;

    put(out, "gets an error from its disk");
    if (asked != VIEW_NONE) {
        struct text rest = detail_of(out, asked, 1);
        put_text(out, " for the ", text_word(&rest));
        put_file(out, asked, " of ");
    }
    struct text rest = detail_of(out, out->line, 1);
    put(out, ":");
    for (struct text word = text_word(&rest); word.size > 0; word = text_word(&rest))
        put_text(out, " ", word);
}

/* ---- Faults ---------------------------------------------------------------------------------- */

static const struct band_row *band_of(const struct writer *out)
{
    const struct band_row *const bands = out->story->view->bands.rows;

    for (uint32_t row = 0; row < out->story->view->bands.count; row++) {
        if (bands[row].line == out->line)
            return &bands[row];
    }
    return NULL;
}

static void until(struct writer *out)
{
    const struct band_row *const band = band_of(out);

    if (band != NULL && band->to < story_time(out->story, out->story->end))
        put(out, " until %.0f ms", band->to / 1000);
}

/* Senders that reach the same receivers form one group. */
static void cut(struct writer *out)
{
    const struct band_row *const band = band_of(out);
    uint32_t told = 0;
    bool one_way = false;

    put(out, "a partition");
    for (uint32_t from = 0; band != NULL && from < VIEW_NODES; from++) {
        const uint32_t to = band->cuts[from];
        uint32_t group = 0;
        bool mutual = true;
        if (to == 0 || (told >> from & 1) != 0)
            continue;
        for (uint32_t id = 0; id < VIEW_NODES; id++)
            group |= band->cuts[id] == to ? 1u << id : 0;
        for (uint32_t id = 0; id < VIEW_NODES; id++)
            mutual &= (to >> id & 1) == 0 || band->cuts[id] == group;
        put(out, "%s %s ", told == 0 ? "" : ",",
            mutual    ? "separates"
            : one_way ? "from"
                      : "blocks messages from");
        one_way = !mutual;
        put_set(out, group, "n");
        put(out, mutual ? " from " : " to ");
        put_set(out, to, "n");
        told |= group | (mutual ? to : 0);
    }
    if (told == 0)
        put(out, out->node != 0 ? " cuts links of n%u" : " cuts links", out->node);
}

static void put_target(struct writer *out, uint64_t kind, uint64_t number)
{
    static const char *const names[] = {"its directory", "identity", "vote",
                                        "main",          "recovery", "snapshot"};

    put(out, "%s%s", kind != 0 && number == 0 ? "the file " : "",
        kind <= FILE_SNAPSHOT ? names[kind] : "?");
    if (number != 0)
        put(out, ".%llu", (unsigned long long)number);
}

static uint64_t drawn(struct writer *out)
{
    return text_detail(detail_of(out, out->line, 0));
}

static void target(struct writer *out)
{
    put_target(out, drawn(out) >> 32, drawn(out) & UINT32_MAX);
}

static void sector(struct writer *out)
{
    put(out, "sector %u of ", (uint32_t)drawn(out));
    put_target(out, drawn(out) >> 56, drawn(out) >> 32 & 0xffffffu);
}

static void drift(struct writer *out)
{
    put(out, "%+lld", (long long)drawn(out));
}

static void resume(struct writer *out)
{
    put(out, "%.0f", (double)drawn(out) / 1e6);
}

static void offset(struct writer *out)
{
    put(out, "%+.1f", (double)(long long)drawn(out) / 1e6);
}

const struct phrase story_storage_phrases[] = {
    {"Applied", applied},       {"Begins", begins}, {"Cut", cut},         {"Drift", drift},
    {"Durability", durability}, {"Error", error},   {"Failure", failure}, {"File", file},
    {"Floor", high_water},      {"Freed", freed},   {"Offset", offset},   {"Restored", restored},
    {"Resume", resume},         {"Sector", sector}, {"Target", target},   {"Transfer", transfer},
    {"Unsaved", unsaved},       {"Until", until},   {NULL, NULL},
};
