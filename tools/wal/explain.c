/* octo-wal explain: describes a directory's state for an operator who has to decide what to do. */
#include "tools/wal/tool.h"

static unsigned long long wide(uint64_t value)
{
    return value;
}

/* Prints one paragraph, as text or as a JSON object. */
static void tell(const struct survey *survey, FILE *out, const char *log_copy, const char *format,
                 ...) __attribute__((format(printf, 4, 5)));

static void tell(const struct survey *survey, FILE *out, const char *log_copy, const char *format,
                 ...)
{
    va_list list;

    va_start(list, format);
    const char *text = text_of_list(format, list);
    va_end(list);
    if (survey->arguments->json) {
        struct octo_json json = json_begin(out);
        octo_json_text(&json, "topic", log_copy);
        octo_json_text(&json, "text", text);
        octo_json_line(&json);
        return;
    }
    coloured(out, COLOUR_DIM, log_copy, 10);
    fprintf(out, " %s\n", text);
}

static void tell_owner(const struct survey *survey, FILE *out)
{
    const struct owner *owner = &survey->owner;

    if (owner->state == OWNER_KNOWN)
        tell(survey, out, "identity",
             "This is the directory of node %u of cluster %llu, one of %u voters.", owner->node,
             wide(owner->cluster), owner->nodes);
    else if (owner->source == SOURCE_NONE)
        tell(survey, out, "identity",
             "The directory's identity cannot be read or inferred. Without it, no checksum can be "
             "verified: give --cluster ID and --node N.");
    else
        tell(survey, out, "identity",
             "The identity cannot be read. %s this is the directory of node %u of cluster %llu.",
             owner->source == SOURCE_GIVEN ? "As you say," : "Other files verify only if",
             owner->node, wide(owner->cluster));
    if (owner->contradicted)
        tell(survey, out, "identity",
             "That is not what you gave with --cluster and --node: a node with those would refuse "
             "it. Look for the directory that you meant.");
}

static void tell_vote(const struct survey *survey, FILE *out)
{
    const struct votes *votes = &survey->votes;
    const struct ballot *ballot = &votes->slots[votes->slot];

    if (!votes->found) {
        tell(survey, out, "vote", "No copy of term and vote can be read.");
        return;
    }
    tell(survey, out, "vote", "Its %s term is %llu, in which it voted for %s.%s",
         votes->known ? "newest" : "newest readable", wide(ballot->term),
         ballot->vote != 0 ? text_of("node %u", ballot->vote) : "nobody",
         votes->known
             ? (votes->in_use ? "" : " No node was ever ready with this directory.")
             : " Both copies of a newer one may be lost: the node stays out, because it might vote "
               "a second time in a term.");
}

static void tell_snapshot(const struct survey *survey, FILE *out)
{
    uint32_t damaged = 0;

    for (uint32_t i = 0; i < survey->snapshot_count; i++)
        damaged += survey->snapshots[i].valid ? 0 : 1;
    if (survey->snapshot != NULL)
        tell(survey, out, "snapshot",
             "The newest valid snapshot is number %u: the state as of index %llu, term %llu.%s",
             survey->snapshot->number, wide(survey->snapshot->position.index),
             wide(survey->snapshot->position.term),
             damaged > 0 ? " Another one is damaged; the node removes it." : "");
    else if (survey->snapshot_count > 0)
        tell(survey, out, "snapshot",
             "There are %u snapshots, and none is valid. If the log does not begin with index 1, "
             "put one back from a copy, or let a peer send its own if there is one.",
             survey->snapshot_count);
    else
        tell(survey, out, "snapshot", "There is no snapshot: the log must begin with index 1.");
}

/* Prints the number of entries of each kind, and the log time. */
static void tell_entries(const struct survey *survey, FILE *out)
{
    const struct log *log = &survey->log;
    uint64_t counts[OCTO_ENTRY_VERSION + 1] = {0};
    uint64_t time = survey->snapshot != NULL ? survey->snapshot->time : 0;
    const char *kinds = "";

    for (uint64_t i = 0; i < survey->last - survey->base.index; i++) {
        counts[log->slots[i].kind]++;
        time = octo_max_u64(time, log->slots[i].time);
    }
    for (uint32_t kind = OCTO_ENTRY_NOOP; kind <= OCTO_ENTRY_VERSION; kind++) {
        if (counts[kind] > 0)
            kinds = text_of("%s%s%llu %s", kinds, kinds[0] == '\0' ? "" : ", ", wide(counts[kind]),
                            octo_entry_kind_text((enum octo_entry_kind)kind));
    }
    if (kinds[0] != '\0')
        tell(survey, out, "entries", "By kind: %s.", kinds);
    if (time != 0)
        tell(survey, out, "time", "Log time is %s.", time_text(time));
}

static void tell_log(const struct survey *survey, FILE *out)
{
    const struct log *log = &survey->log;
    const struct marker *marker = &log->marker;

    if (survey->first_place == UINT64_MAX) {
        tell(survey, out, "log", "No record of the log can be read.");
    } else {
        tell(survey, out, "log",
             "Its records run from segment %u, offset %u, to segment %u, offset %u: %llu entries, "
             "%llu markers, %llu bases, %llu cuts; %llu of them do not count. The log holds index "
             "%llu to %llu.",
             (unsigned)(survey->first_place >> 32), (unsigned)survey->first_place,
             (unsigned)(survey->end_place >> 32), (unsigned)survey->end_place,
             wide(survey->counts[OCTO_RECORD_ENTRY]), wide(survey->counts[OCTO_RECORD_MARKER]),
             wide(survey->counts[OCTO_RECORD_BASE]), wide(survey->counts[OCTO_RECORD_CUT]),
             wide(survey->passed_over), wide(survey->base.index + 1), wide(survey->last));
    }
    if (log->marked)
        tell(survey, out, "marker",
             "The latest valid commit marker is in segment %u, offset %u: what was acknowledged "
             "ends at sequence %llu, index %llu of term %llu.",
             (unsigned)(marker->place >> 32), (unsigned)marker->place, wide(marker->sequence),
             wide(marker->at.index), wide(marker->at.term));
    else
        tell(survey, out, "marker", "No marker can be read.%s",
             survey->votes.in_use ? " There was one: a node was ready with this directory." : "");
    if (marker->floor_index != 0)
        tell(survey, out, "marker",
             "It says that the node had lost entries before: it had acknowledged up to index %llu "
             "of term %llu.",
             wide(marker->floor_index), wide(marker->floor_term));
    if (survey->tail <= survey->last)
        tell(survey, out, "tail",
             "Index %llu to %llu follow it intact, and were not acknowledged by this node. It "
             "keeps them, and writes them again.",
             wide(survey->tail), wide(survey->last));
}

static void tell_damage(const struct survey *survey, FILE *out)
{
    uint32_t told = 0;

    for (uint32_t i = 0; i < survey->finding_count; i++) {
        const struct finding *finding = &survey->findings[i];
        if (finding->severity == SEVERITY_NOTE)
            continue;
        told++;
        const char *where = finding->file[0] == '\0' ? ""
                            : finding->placed
                                ? text_of("%s, byte %llu: ", finding->file, wide(finding->offset))
                                : text_of("%s: ", finding->file);
        tell(survey, out, "damage", "%s%s%s. Then: %s.", where, finding->what,
             strcmp(finding->other_copy, "yes") == 0 ? "; the other copy has it" : "",
             finding->remedy[0] != '\0' ? finding->remedy : "see below");
    }
    if (told == 0)
        tell(survey, out, "damage", "None was found.");
}

static void tell_crash(const struct survey *survey, FILE *out)
{
    const struct crash_note crash = crash_note_read(survey);
    const struct log *log = &survey->log;

    if (crash.index == 0)
        return;
    tell(survey, out, "crash", "A process died while it applied entry %llu (%llu in a row). %s",
         wide(crash.index), wide(crash.times),
         crash.index > log->base.index && crash.index <= log->last
             ? text_of("To see it: octo-wal dump DIR --from %llu --limit 1",
                       wide(log->slots[crash.index - log->base.index - 1].sequence))
             : "This log lacks it, but that of another node has it.");
    tell(survey, out, "crash", "The next start applies it again. %s",
         (survey->snapshot != NULL ? survey->snapshot->position.index : 0) + 1 == crash.index
             ? "To save the state before it: octoctl backup DIR -o FILE --before-crash"
             : "It first takes a snapshot, for octoctl backup --before-crash.");
}

static void tell_boot(const struct survey *survey, FILE *out)
{
    if (survey->directory.locked)
        tell(survey, out, "now", "A node is running on it; what you see may change.");
    if (!survey->starts) {
        tell(survey, out, "next", "A node does not start on this directory: %s.", survey->refusal);
        return;
    }
    if (commit_note_read(survey).diverged_index != 0) {
        tell(survey, out, "next",
             "The node stopped because its state differed from that of other nodes at entry %llu. "
             "It "
             "stops again at the next start, unless digest-check or its version has changed.",
             wide(commit_note_read(survey).diverged_index));
        return;
    }
    if (!survey->votes.in_use) {
        tell(
            survey, out, "next",
            "The next start writes the identity again, for it may not be durable, and goes on with "
            "the log at index %llu.",
            wide(survey->last));
        return;
    }
    tell(survey, out, "next", "The next start %sends with the log at index %llu%s.",
         survey->status == TOOL_SOUND ? "" : "repairs what it can from the other log copy, and ",
         wide(survey->last),
         survey->recovering ? ", recovering: it neither campaigns nor acknowledges what it lost"
                            : "");
}

/* The voters may have changed in the lost entries, so the directory cannot show that it is alone.
 */
static void tell_recovery(const struct survey *survey, FILE *out)
{
    if (survey->starts && survey->recovering)
        tell(survey, out, "next",
             "If no other node has those entries, as in a cluster of one node, it never serves "
             "again. Then stop it, and run octoctl recover DIR -o FILE, which says what is left to "
             "restore.");
}

static void tell_hints(const struct survey *survey, FILE *out)
{
    if (survey->recovering)
        tell(survey, out, "hint",
             "Before starting it: if a copy of one of the damaged files exists, from either log "
             "copy and as new as the damage, put it in its place and look again. If other nodes "
             "hold what it lost, start them first, and do not wipe one of them meanwhile.");
    if (!survey->starts && survey->owner.source != SOURCE_NONE && !survey->owner.contradicted)
        tell(survey, out, "hint",
             "Put the file back from a copy taken since the node's last start. Never format or "
             "empty a directory under its old node number while the cluster counts on its vote: "
             "that is a lost disk, and is to be handled as one.");
}

void explain_print(const struct survey *survey, FILE *out)
{
    tell_owner(survey, out);
    if (survey->owner.source != SOURCE_NONE && survey->unknown.field == NULL) {
        tell_vote(survey, out);
        tell_snapshot(survey, out);
        tell_log(survey, out);
        tell_entries(survey, out);
        tell_crash(survey, out);
    }
    tell_damage(survey, out);
    tell_boot(survey, out);
    tell_recovery(survey, out);
    if (!survey->arguments->quiet && survey->unknown.field == NULL)
        tell_hints(survey, out);
    if (survey->arguments->json)
        summary_json(survey, out);
}
