/* octo-wal verify: every file, what is damaged, and what a node would do about it. */
#include "tools/wal/tool.h"

static unsigned long long wide(uint64_t value)
{
    return value;
}

/* ---- One line a file ------------------------------------------------------------------------- */

/* Returns the highest severity among a file's findings. */
static enum severity worst_of(const struct survey *survey, const char *name)
{
    enum severity worst = SEVERITY_NOTE;

    for (uint32_t i = 0; i < survey->finding_count; i++) {
        const struct finding *finding = &survey->findings[i];
        if (strcmp(finding->file, name) == 0 && finding->severity > worst)
            worst = finding->severity;
    }
    return worst;
}

static const char *identity_text(const struct survey *survey)
{
    const struct owner *owner = &survey->owner;

    if (owner->state == OWNER_KNOWN)
        return text_of("cluster %llu, node %u of %u, sectors of %u bytes", wide(owner->cluster),
                       owner->node, owner->nodes, owner->sector);
    if (owner->source == SOURCE_NONE)
        return "cluster and node unknown";
    return text_of("cluster %llu, node %u %s", wide(owner->cluster), owner->node,
                   owner->source == SOURCE_GIVEN ? "as given" : "found out");
}

static const char *vote_text(const struct survey *survey)
{
    const struct votes *votes = &survey->votes;
    const struct ballot *ballot = &votes->slots[votes->slot];

    if (!votes->found)
        return "no copy is valid";
    return text_of("term %llu, voted for %s (generation %llu)", wide(ballot->term),
                   ballot->vote != 0 ? text_of("node %u", ballot->vote) : "nobody",
                   wide(ballot->generation));
}

static const char *snapshot_text(const struct survey *survey, uint32_t number)
{
    for (uint32_t i = 0; i < survey->snapshot_count; i++) {
        const struct snapshot *snapshot = &survey->snapshots[i];
        if (snapshot->number != number)
            continue;
        if (!snapshot->valid)
            return snapshot->why;
        return text_of("index %llu, term %llu, %u blocks, %llu bytes of state%s",
                       wide(snapshot->position.index), wide(snapshot->position.term),
                       snapshot->blocks, wide(snapshot->raw_bytes),
                       snapshot == survey->snapshot ? "; the one that counts" : "");
    }
    return "the spare: space for the next one";
}

static const char *segment_text(const struct survey *survey, const struct file_entry *entry)
{
    const uint32_t log_copy = entry->kind == OCTO_FILE_MAIN ? COPY_MAIN : COPY_RECOVERY;

    for (uint32_t i = 0; i < survey->segment_count; i++) {
        const struct segment *segment = &survey->segments[i];
        if (segment->number != entry->number)
            continue;
        if (segment->records == 0)
            return text_of("no records, %llu bytes", wide(segment->size[log_copy]));
        return text_of("%llu of %llu records, up to byte %llu of %llu",
                       wide(segment->held[log_copy]), wide(segment->records), wide(segment->end),
                       wide(segment->size[log_copy]));
    }
    return "not read: there is no segment of this number";
}

static const char *entry_text(const struct survey *survey, const struct file_entry *entry)
{
    switch ((enum octo_file_kind)entry->kind) {
    case OCTO_FILE_IDENTITY:
        return identity_text(survey);
    case OCTO_FILE_VOTE:
        return vote_text(survey);
    case OCTO_FILE_MAIN:
    case OCTO_FILE_RECOVERY:
        return segment_text(survey, entry);
    case OCTO_FILE_SNAPSHOT:
        return snapshot_text(survey, entry->number);
    case OCTO_FILE_COMMIT:
    case OCTO_FILE_NONE:
        break;
    }
    return "";
}

static void file_print(const struct survey *survey, FILE *out, const char *name, const char *text,
                       uint64_t bytes)
{
    const bool sound = worst_of(survey, name) == SEVERITY_NOTE;

    if (survey->arguments->json) {
        struct octo_json json = json_begin(out);
        octo_json_text(&json, "file", name);
        octo_json_text(&json, "state", sound ? "ok" : "damaged");
        octo_json_number(&json, "bytes", bytes);
        octo_json_text(&json, "what", text);
        octo_json_line(&json);
        return;
    }
    if (survey->arguments->quiet && sound)
        return;
    fprintf(out, "%-20s ", name);
    coloured(out, sound ? COLOUR_GOOD : COLOUR_BAD, sound ? "ok" : "damaged", 8);
    fprintf(out, " %s\n", text);
}

static void files_print(const struct survey *survey, FILE *out)
{
    char name[NAME_BYTES];

    for (uint32_t i = 0; i < survey->directory.count; i++) {
        const struct file_entry *entry = &survey->directory.entries[i];
        if (survey->owner.source == SOURCE_NONE && entry->kind != OCTO_FILE_IDENTITY &&
            entry->kind != OCTO_FILE_SNAPSHOT)
            continue;
        file_name(entry->kind, entry->number, name);
        file_print(survey, out, name, entry_text(survey, entry), entry->bytes);
    }
}

/* ---- Findings -------------------------------------------------------------------------------- */

static const char *severity_text(enum severity severity)
{
    static const char *const texts[] = {"note", "damage", "fatal"};
    return texts[severity];
}

void findings_json(const struct survey *survey, FILE *out)
{
    for (uint32_t i = 0; i < survey->finding_count; i++) {
        const struct finding *finding = &survey->findings[i];
        struct octo_json json = json_begin(out);
        octo_json_text(&json, "finding", severity_text(finding->severity));
        octo_json_text(&json, "file", finding->file[0] != '\0' ? finding->file : NULL);
        if (finding->placed) {
            octo_json_number(&json, "offset", finding->offset);
            octo_json_number(&json, "bytes", finding->bytes);
        }
        octo_json_text(&json, "what", finding->what);
        octo_json_text(&json, "twin", finding->other_copy[0] != '\0' ? finding->other_copy : NULL);
        octo_json_text(&json, "remedy", finding->remedy[0] != '\0' ? finding->remedy : NULL);
        octo_json_line(&json);
    }
}

static void finding_print(const struct finding *finding, FILE *out)
{
    coloured(out, finding->severity == SEVERITY_NOTE ? COLOUR_DIM : COLOUR_BAD,
             severity_text(finding->severity), 7);
    if (finding->file[0] != '\0')
        fprintf(out, "%s: ", finding->file);
    if (finding->placed && finding->bytes > 0)
        fprintf(out, "at byte %llu, %llu bytes: ", wide(finding->offset), wide(finding->bytes));
    else if (finding->placed)
        fprintf(out, "at byte %llu: ", wide(finding->offset));
    fprintf(out, "%s", finding->what);
    if (strcmp(finding->other_copy, "yes") == 0)
        fprintf(out, "; the other copy has it");
    else if (strcmp(finding->other_copy, "no") == 0)
        fprintf(out, "; there is no other copy here");
    if (finding->remedy[0] != '\0')
        fprintf(out, "\n       -> %s", finding->remedy);
    fputc('\n', out);
}

/* ---- The whole ------------------------------------------------------------------------------- */

void summary_json(const struct survey *survey, FILE *out)
{
    const struct log *log = &survey->log;
    const struct position *watermark = &survey->watermark;
    struct octo_json json = json_begin(out);

    octo_json_bool(&json, "summary", true);
    octo_json_number(&json, "status", (uint64_t)survey->status);
    octo_json_bool(&json, "starts", survey->starts);
    octo_json_text(&json, "refusal", survey->refusal);
    octo_json_number(&json, "cluster", survey->owner.cluster);
    octo_json_number(&json, "node", survey->owner.node);
    octo_json_number(&json, "term", survey->votes.slots[survey->votes.slot].term);
    octo_json_number(&json, "vote", survey->votes.slots[survey->votes.slot].vote);
    octo_json_number(&json, "snapshot",
                     survey->snapshot != NULL ? survey->snapshot->position.index : 0);
    octo_json_number(&json, "snapshot_term",
                     survey->snapshot != NULL ? survey->snapshot->position.term : 0);
    octo_json_hash(&json, "snapshot_chain",
                   survey->snapshot != NULL ? survey->snapshot->position.chain : 0);
    octo_json_number(&json, "base", survey->base.index);
    octo_json_number(&json, "last", survey->last);
    const struct position end = log_unfounded(log) ? survey->base : log_position(log, survey->last);
    octo_json_number(&json, "last_term", end.term);
    octo_json_hash(&json, "chain", end.chain);
    octo_json_number(&json, "unmarked_from", survey->tail);
    octo_json_bool(&json, "marked", log->marked);
    octo_json_number(&json, "marker_sequence", log->marker.sequence);
    octo_json_number(&json, "marker_index", log->marker.at.index);
    octo_json_number(&json, "crashed_index", crash_note_read(survey).index);
    octo_json_number(&json, "diverged_index", commit_note_read(survey).diverged_index);
    octo_json_bool(&json, "recovering", survey->recovering);
    octo_json_bool(&json, "floor_unknown", survey->watermark_unknown);
    octo_json_number(&json, "floor_index",
                     survey->recovering && !survey->watermark_unknown ? watermark->index : 0);
    octo_json_number(&json, "floor_term", survey->recovering ? watermark->term : 0);
    octo_json_bool(&json, "unfounded", log_unfounded(log));
    octo_json_number(&json, "entries", survey->counts[OCTO_RECORD_ENTRY]);
    octo_json_number(&json, "markers", survey->counts[OCTO_RECORD_MARKER]);
    octo_json_number(&json, "bases", survey->counts[OCTO_RECORD_BASE]);
    octo_json_number(&json, "cuts", survey->counts[OCTO_RECORD_CUT]);
    octo_json_number(&json, "passed_over", survey->passed_over);
    octo_json_line(&json);
}

static void boot_print(const struct survey *survey, FILE *out)
{
    if (!survey->starts) {
        fprintf(out, "a node does not start on it: %s\n", survey->refusal);
        return;
    }
    fprintf(out, "a node starts on it with the log %llu to %llu", wide(survey->base.index + 1),
            wide(survey->last));
    if (survey->recovering)
        fprintf(out, ", recovering");
    fputc('\n', out);
}

void verify_print(const struct survey *survey, FILE *out)
{
    files_print(survey, out);
    if (survey->arguments->json) {
        findings_json(survey, out);
        summary_json(survey, out);
        return;
    }
    for (uint32_t i = 0; i < survey->finding_count; i++) {
        const struct finding *finding = &survey->findings[i];
        if (!survey->arguments->quiet || finding->severity != SEVERITY_NOTE)
            finding_print(finding, out);
    }
    if (survey->arguments->quiet && survey->status == TOOL_SOUND)
        return;
    coloured(out, survey->status == TOOL_SOUND ? COLOUR_GOOD : COLOUR_BAD,
             survey->status == TOOL_SOUND ? "sound" : "damaged", 0);
    fprintf(out, ": ");
    boot_print(survey, out);
}
