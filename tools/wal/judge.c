/* Finds damage, and predicts what a node would do about it and whether it would start. */
#include "tools/wal/tool.h"

/* Adds a finding. The caller fills in its location, other_copy and remedy. */
static struct finding *found(struct survey *survey, enum severity severity, const char *file,
                             const char *format, ...) __attribute__((format(printf, 4, 5)));

static struct finding *found(struct survey *survey, enum severity severity, const char *file,
                             const char *format, ...)
{
    va_list list;

    survey->findings =
        tool_grow(survey->findings, survey->finding_count + 1, sizeof *survey->findings);
    struct finding *finding = &survey->findings[survey->finding_count++];
    *finding = (struct finding){.severity = severity, .other_copy = "", .remedy = ""};
    snprintf(finding->file, sizeof finding->file, "%s", file);
    va_start(list, format);
    finding->what = text_of_list(format, list);
    va_end(list);
    if (severity != SEVERITY_NOTE)
        survey->status = TOOL_DAMAGED;
    return finding;
}

static void refuses(struct survey *survey, const char *refusal)
{
    if (survey->starts)
        survey->refusal = refusal;
    survey->starts = false;
}

static unsigned long long wide(uint64_t value)
{
    return value;
}

/* ---- Identity, vote -------------------------------------------------------------------------- */

static void judge_identity(struct survey *survey)
{
    const struct owner *owner = &survey->owner;
    const struct tool_arguments *arguments = survey->arguments;
    struct finding *finding;

    if (owner->contradicted) {
        finding = found(survey, SEVERITY_FATAL, "identity",
                        "this is the directory of node %u of cluster %llu, not of node %u of "
                        "cluster %llu",
                        owner->node, wide(owner->cluster),
                        arguments->node != 0 ? arguments->node : owner->node,
                        wide(arguments->cluster != 0 ? arguments->cluster : owner->cluster));
        finding->remedy = "start that node on it, or give this one its own directory";
        refuses(survey, "the directory belongs to another node");
    }
    if (owner->state == OWNER_KNOWN)
        return;
    finding = found(survey, SEVERITY_FATAL, "identity", "%s",
                    owner->state == OWNER_MISSING ? "the file is gone"
                    : owner->state == OWNER_EMPTY ? "nothing is written in it"
                                                  : "it is damaged");
    finding->other_copy = "no";
    if (survey->votes.in_use || owner->source == SOURCE_NONE)
        finding->remedy = "no node starts on this directory: put the file back from a copy, or "
                          "give the node an empty directory as one that lost its disk";
    else
        finding->remedy = "no node was ever ready with this directory: formatting it again loses "
                          "nothing";
    refuses(survey, "the identity cannot be read");
    if (owner->source == SOURCE_GUESSED)
        found(survey, SEVERITY_NOTE, "identity",
              "cluster %llu and node %u were inferred: other files verify with them",
              wide(owner->cluster), owner->node);
}

static void judge_pair(struct survey *survey, uint32_t pair)
{
    const struct votes *votes = &survey->votes;
    const struct ballot *first = &votes->slots[2 * pair];
    const struct ballot *second = &votes->slots[2 * pair + 1];
    struct finding *finding;

    if (first->valid && second->valid) {
        if (first->generation == second->generation)
            return;
        finding = found(survey, SEVERITY_NOTE, "vote",
                        "the copies of slots %u and %u are of generations %llu and %llu: a vote "
                        "was being written",
                        2 * pair, 2 * pair + 1, wide(first->generation), wide(second->generation));
        finding->remedy = "the newer one counts; the node writes both anew";
        return;
    }
    for (uint32_t slot = 2 * pair; slot < 2 * pair + 2; slot++) {
        if (votes->slots[slot].valid)
            continue;
        const bool other_copy = votes->slots[slot ^ 1u].valid;
        finding = found(survey, other_copy ? SEVERITY_DAMAGE : SEVERITY_FATAL, "vote",
                        "the copy in slot %u is %s", slot,
                        votes->slots[slot].zeros ? "not there" : "damaged");
        finding->placed = true;
        finding->offset = (uint64_t)slot * votes->spacing;
        finding->bytes = votes->spacing;
        finding->other_copy = other_copy ? "yes" : "no";
        finding->remedy = other_copy
                              ? "the other copy counts; the node writes both anew when it starts"
                              : "the newest vote is unknown: the node does not start, for it "
                                "might vote twice in one term";
    }
}

static void judge_vote(struct survey *survey)
{
    const struct votes *votes = &survey->votes;

    if (votes->missing)
        found(survey, SEVERITY_FATAL, "vote", "the file is gone")->remedy =
            "put it back from a copy that is no older than the node's last start, or give the node "
            "an empty directory";
    for (uint32_t pair = 0; pair < 2 && !votes->missing; pair++)
        judge_pair(survey, pair);
    if (!votes->known)
        refuses(survey, "the newest term and vote are unknown");
}

/* ---- Snapshots ------------------------------------------------------------------------------- */

static void judge_snapshots(struct survey *survey)
{
    char name[NAME_BYTES];

    for (uint32_t i = 0; i < survey->snapshot_count; i++) {
        const struct snapshot *snapshot = &survey->snapshots[i];
        if (snapshot->valid)
            continue;
        file_name(OCTO_FILE_SNAPSHOT, snapshot->number, name);
        struct finding *finding =
            found(survey, SEVERITY_DAMAGE, name, "the snapshot is damaged: %s", snapshot->why);
        finding->placed = true;
        finding->offset = snapshot->damaged_at;
        finding->remedy = survey->snapshot != NULL
                              ? "another one counts; the node removes this one"
                              : "the node recovers from the log, or from a peer's snapshot";
    }
    if (!survey->spare)
        found(survey, SEVERITY_NOTE, "", "no spare snapshot: the next one has no space in reserve")
            ->remedy = "the node makes one when it starts";
}

/* ---- The log --------------------------------------------------------------------------------- */

static bool ahead(const struct position *a, const struct position *b)
{
    return a->term > b->term || (a->term == b->term && a->index > b->index);
}

/* Whether the log holds the entries that the marker covers, or later ones that replaced them. */
static bool marked_is_there(const struct survey *survey)
{
    const struct log *log = &survey->log;
    const struct position *at = &log->marker.at;

    if (log->base_sequence > log->marker.sequence || log_replaced(log))
        return true; /* all entries that it covered were discarded */
    if (at->index < log->base.index)
        return true;
    if (at->index < survey->tail)
        return log_position(log, at->index).chain == at->chain;
    return survey->tail <= log->last; /* later entries replaced them */
}

/* A bare kernel writes no file `commit`. The size of its segments is unknown. */
static uint64_t segment_bytes(const struct survey *survey)
{
    constexpr uint64_t JOURNAL_CLUSTER = 0x6a6f75726e616cu;

    if (survey->owner.cluster == JOURNAL_CLUSTER)
        return 4 << 20;
    return commit_note_read(survey).index != 0 && survey->owner.sector == 4096 ? 8 << 20 : 0;
}

/* Returns the last segment with records if both of its files are cut short, or else NULL. */
static const struct segment *shortened_segment(const struct survey *survey)
{
    uint32_t count = survey->segment_count;

    while (count > 0 && survey->segments[count - 1].records == 0)
        count--;
    const struct segment *last = count > 0 ? &survey->segments[count - 1] : NULL;
    return last != NULL && octo_max_u64(last->size[0], last->size[1]) < segment_bytes(survey)
               ? last
               : NULL;
}

/* A running node may have written the file `commit` after its log was read. */
static bool commit_is_lost(const struct survey *survey, const struct position *watermark,
                           const struct position *end)
{
    const struct commit_note note = commit_note_read(survey);
    const bool lacks =
        note.index > survey->last || (note.index > survey->base.index &&
                                      log_position(&survey->log, note.index).chain != note.chain);

    return survey->votes.in_use && !survey->directory.locked && lacks &&
           !(ahead(watermark, end) && watermark->index >= note.index);
}

/* Predicts the log and the high-water mark that a boot would recover: docs/internals/log.md. */
static void boot_foresee(struct survey *survey)
{
    const struct log *log = &survey->log;
    struct position end = log_position(log, log->last);
    struct position watermark = {log->marker.floor_index, log->marker.floor_term, 0};
    const octo_term term = survey->votes.slots[survey->votes.slot].term;

    survey->tail = log_tail(log);
    survey->last = log->last;
    survey->base = log->base;
    const bool lost = log_unfounded(log) || (log->marked && !marked_is_there(survey));
    if (!log->marked)
        watermark = (struct position){0, 0, 0};
    if (!log->marked && survey->votes.in_use) /* beyond everything in the newest term */
        watermark = (struct position){UINT64_MAX, term, 0};
    if (log_unfounded(log)) {
        if (ahead(&end, &watermark))
            watermark = end;
        if (log->marked && ahead(&log->marker.at, &watermark))
            watermark = log->marker.at;
        survey->base = end = log->snapshot;
        survey->last = end.index;
        survey->tail = end.index + 1;
    } else if (lost) {
        if (ahead(&log->marker.at, &watermark))
            watermark = log->marker.at;
        survey->last = log_left_by_loss(log);
        end = log_position(log, survey->last);
    }
    if (lost && log->unreached_sequence > octo_max_u64(log->accepted, log->marker.sequence) &&
        ahead(&log->unreached, &watermark))
        watermark = log->unreached;
    if (lost && log->marked && log->marker.at.term < log->marker.floor_term &&
        watermark.term < term)
        watermark = (struct position){UINT64_MAX, term, 0}; /* a second loss, below the first */
    if (shortened_segment(survey) != NULL || commit_is_lost(survey, &watermark, &end))
        watermark = (struct position){UINT64_MAX, term, 0};
    survey->watermark = watermark;
    survey->recovering = watermark.index != 0 && ahead(&watermark, &end);
    survey->watermark_unknown = survey->recovering && watermark.index == UINT64_MAX;
}

static void judge_files(struct survey *survey)
{
    static const uint8_t kinds[LOG_COPIES] = {OCTO_FILE_MAIN, OCTO_FILE_RECOVERY};
    char name[NAME_BYTES];

    for (uint32_t i = 0; i < survey->segment_count; i++) {
        const struct segment *segment = &survey->segments[i];
        const bool used = segment->records > 0;
        for (uint32_t log_copy = 0; log_copy < LOG_COPIES; log_copy++) {
            file_name(kinds[log_copy], segment->number, name);
            if (segment->unreadable[log_copy] > 0)
                found(survey, SEVERITY_DAMAGE, name, "%llu of its bytes cannot be read",
                      wide(segment->unreadable[log_copy]))
                    ->remedy = "they count as zeros: the node uses the other copy";
            if (segment->present[log_copy])
                continue;
            struct finding *finding = found(survey, used ? SEVERITY_DAMAGE : SEVERITY_NOTE, name,
                                            "the file is missing, but its other copy exists");
            finding->other_copy = "yes";
            finding->remedy = used ? "the node recreates it from the other copy"
                                   : "it holds nothing yet: a segment was being prepared";
        }
    }
}

static void judge_records(struct survey *survey, const struct lack *lack)
{
    const bool covered = octo_segment_place(lack->segment, lack->offset) < survey->covered_end;
    char name[NAME_BYTES];

    file_name(lack->log_copies == IN_MAIN ? OCTO_FILE_MAIN : OCTO_FILE_RECOVERY, lack->segment,
              name);
    struct finding *finding =
        found(survey, covered ? SEVERITY_DAMAGE : SEVERITY_NOTE, name,
              covered ? "%llu records (sequence %llu to %llu) are damaged here"
                      : "%llu records (sequence %llu to %llu) at the log's end are not here: they "
                        "were being written",
              wide(lack->records), wide(lack->first_sequence), wide(lack->last_sequence));
    finding->placed = true;
    finding->offset = lack->offset;
    finding->bytes = lack->end - lack->offset;
    finding->other_copy = "yes";
    finding->remedy = "the node restores them from the other copy when it starts";
}

static void judge_rubble(struct survey *survey, const struct lack *lack, bool lost)
{
    static const char *const where[] = {"", "main", "recovery", "either topic"};
    const uint64_t place = octo_segment_place(lack->segment, lack->offset);
    char name[NAME_BYTES];
    const bool after = place >= survey->covered_end;

    if (after && !lack->looks_like_ours)
        return; /* leftovers of a recycled file after the log's end are harmless */
    const bool guilty = lost && !after;
    file_name(lack->log_copies == IN_RECOVERY ? OCTO_FILE_RECOVERY : OCTO_FILE_MAIN, lack->segment,
              name);
    struct finding *finding =
        found(survey, guilty ? SEVERITY_DAMAGE : SEVERITY_NOTE, name,
              lack->version ? "the data in %s is not a record of a version that this program knows"
                            : "the data in %s is not a valid record",
              where[lack->log_copies]);
    finding->placed = true;
    finding->offset = lack->offset;
    finding->bytes = lack->end - lack->offset;
    finding->other_copy = guilty ? "no" : "";
    finding->remedy = guilty  ? "this data is lost on this disk"
                      : after ? "never acknowledged: the log ends before it"
                              : "nothing is missing: a failed write, or something replaced since";
}

static void judge_loss(struct survey *survey)
{
    const struct log *log = &survey->log;
    struct finding *finding;

    if (log_unfounded(log)) {
        finding = found(survey, SEVERITY_DAMAGE, "",
                        "the log goes on from a snapshot of index %llu that is not there, so "
                        "nothing of it counts",
                        wide(log->base.index));
        finding->other_copy = "no";
        finding->remedy =
            "put the snapshot back from a copy; else a peer sends its own, if there is one";
    }
    if (shortened_segment(survey) != NULL)
        found(survey, SEVERITY_DAMAGE, "", "both files of segment %u are cut short",
              shortened_segment(survey)->number)
            ->remedy = "if they are copies, copy them again";
    if (survey->disconnected > 0)
        found(survey, SEVERITY_NOTE, "",
              "%llu entries are intact and do not connect, the first with index %llu at segment "
              "%u, offset %llu",
              wide(survey->disconnected), wide(survey->first_loose.index),
              survey->first_loose.segment, wide(survey->first_loose.offset));
    if (survey->watermark_unknown) {
        finding = found(survey, SEVERITY_DAMAGE, "",
                        "no readable marker bounds the loss: how far this node had acknowledged is "
                        "unknown");
        finding->other_copy = "no";
        finding->remedy = "the node comes up recovering and does not vote until its log holds an "
                          "entry of a term later than its own";
    } else if (survey->recovering) {
        finding = found(survey, SEVERITY_DAMAGE, "",
                        "entries from index %llu on, up to %llu, were acknowledged and are lost "
                        "here, in both log copies",
                        wide(survey->last + 1), wide(survey->watermark.index));
        finding->other_copy = "no";
        finding->remedy = text_of("the node comes up recovering: it votes as if its log ended at "
                                  "index %llu of term %llu, does not campaign, and fetches from "
                                  "its peers from index %llu on",
                                  wide(survey->watermark.index), wide(survey->watermark.term),
                                  wide(survey->last + 1));
    }
}

static void judge_log(struct survey *survey)
{
    const bool held = survey->votes.in_use;

    boot_foresee(survey);
    if (survey->segment_count == 0)
        found(survey, held ? SEVERITY_DAMAGE : SEVERITY_NOTE, "",
              "there is no segment of the log in either copy")
            ->remedy = "the node makes new ones";
    judge_files(survey);
    for (uint32_t i = 0; i < survey->lack_count; i++) {
        if (survey->lacks[i].records > 0)
            judge_records(survey, &survey->lacks[i]);
        else
            judge_rubble(survey, &survey->lacks[i], survey->recovering);
    }
    judge_loss(survey);
}

/* ---- The whole ------------------------------------------------------------------------------- */

/* Nothing else is judged: what looks damaged or lost may be intact for the later release. */
static void judge_unknown(struct survey *survey)
{
    const struct octo_unknown_format *unknown = &survey->unknown;
    const char *what = text_of("unknown %s %u", unknown->field, unknown->value);
    char name[NAME_BYTES];

    boot_foresee(survey);
    survey->recovering = survey->watermark_unknown = false;
    file_name(unknown->file.kind, unknown->file.number, name);
    struct finding *finding =
        found(survey, SEVERITY_FATAL, name, "%s, with a valid checksum", what);
    finding->placed = true;
    finding->offset = unknown->offset;
    finding->remedy = "start the newer release on this directory, and use its octo-wal";
    refuses(survey, text_of("a newer release has written it (%s)", what));
}

void survey_judge(struct survey *survey)
{
    const struct directory *directory = &survey->directory;

    survey->starts = true;
    survey->status = TOOL_SOUND;
    if (directory->locked)
        found(survey, SEVERITY_NOTE, "lock",
              "a node is running on this directory%s%s; what you see may change",
              directory->who[0] != '\0' ? ", process " : "", directory->who);
    for (uint32_t i = 0; i < directory->stranger_count; i++)
        found(survey, SEVERITY_NOTE, "", "'%s' is not one of a node's files; nodes do not touch it",
              directory->strangers[i]);
    judge_identity(survey);
    if (survey->owner.source == SOURCE_NONE) {
        found(survey, SEVERITY_NOTE, "", "without the identity nothing else can be verified")
            ->remedy = "give --cluster ID and --node N";
        return;
    }
    if (survey->unknown.field != NULL) {
        judge_unknown(survey);
        return;
    }
    judge_vote(survey);
    judge_snapshots(survey);
    judge_log(survey);
}
