#include "server/process/halt.h"
#include "server/process/options.h"

#include <stdio.h>

#define REPLACE                                                                                \
    "Replace the node: octoctl members remove, then add. Never initialize it again under the " \
    "same id, and never start it on a copy of its directory: it would have forgotten its votes."

static const struct {
    enum octo_err reason;
    struct octo_halt halt;
} table[] = {
    {OCTO_ERR_UNFORMATTED,
     {"the directory holds no data of a node",
      "If this node is new: octoctl init. If it has run before, check that its volume is mounted. "
      "Otherwise its data are gone. " REPLACE,
      false}},
    {OCTO_ERR_CLUSTER,
     {"the directory belongs to a node of another cluster",
      "Check directory and cluster-id of this node's configuration: one of them is wrong.", false}},
    {OCTO_ERR_IDENTITY,
     {"the directory belongs to another node of this cluster",
      "Check directory and node-id of this node's configuration: one of them is wrong.", false}},
    {OCTO_ERR_FOUNDERS,
     {"the node was initialized as a founder, but the cluster added it later",
      "It was initialized without --joins, and has none of the cluster's data. Move its directory "
      "away, run octoctl init with --joins, and start it again.",
      false}},
    {OCTO_ERR_VERSION,
     {"the data were written by a newer version of octod",
      "Start that version, or a newer one, on this directory.", false}},
    {OCTO_ERR_OLD_MACHINE,
     {"the data need a newer version of the state machine than this program has",
      "Start the newer program on this directory. Once the version has risen, a node cannot be "
      "rolled back.",
      false}},
    {OCTO_ERR_RANGE,
     {"the data were written with other limits than the configuration has",
      "Set memory-bytes, request-bytes-max and sessions-max as they were, or "
      "higher.",
      false}},
    {OCTO_ERR_ROOM_SESSIONS,
     {"the cluster has more sessions than this node has room for",
      "Set sessions-max as on the other nodes, or higher. Only a restore can lower it.", false}},
    {OCTO_ERR_ROOM_RESULTS,
     {"the cluster takes longer commands than this node has room for",
      "Set request-bytes-max and reply-bytes-max as on the other nodes, or higher. Only a restore "
      "can lower them.",
      false}},
    {OCTO_ERR_ROOM_MEMORY,
     {"the cluster's keys and values may take more memory than this node has for them",
      "Set memory-bytes as on the other nodes, or higher. Only a restore can lower it.", false}},
    {OCTO_ERR_FULL,
     {"the data need more room than the configuration gives",
      "Raise memory-bytes to what it was, or higher.", false}},
    {OCTO_ERR_MALFORMED,
     {"the snapshot is intact, but does not hold a state of octod",
      "Another program wrote it, with its own state machine: start that on this directory. Nothing "
      "in it was changed.",
      false}},
    {OCTO_ERR_VOTE_UNKNOWN,
     {"both copies of the node's votes are damaged: it could vote twice", REPLACE, false}},
    {OCTO_ERR_DAMAGED,
     {"both copies of acknowledged entries are damaged, and no mark says how many there were",
      "octo-wal explain DIRECTORY says what is lost. " REPLACE, false}},
    {OCTO_ERR_ROLLED_BACK,
     {"the node has lost entries that it acknowledged: its directory is an older copy, or was "
      "initialized again",
      REPLACE, false}},
    {OCTO_ERR_COMMIT_CONFLICT,
     {"the leader lacks committed entries, because another node was rolled back or initialized "
      "again",
      "Acknowledged writes are missing from the cluster, and this directory still has them: keep "
      "it. Either restore all nodes from it (octoctl recover), or accept the loss and replace this "
      "node (octoctl members remove, then add).",
      false}},
    {OCTO_ERR_DIVERGED,
     {"the node's state differs from that of other nodes",
      "Keep this directory for analysis. If the node was upgraded, start its earlier version. "
      "Otherwise replace it: octoctl members remove, then add. To run it all the same, set "
      "digest-check to alarm.",
      false}},
    {OCTO_ERR_APPLY,
     {"the state machine has failed on this node",
      "Remove the cause, which a running node logs as apply-failed, compact-failed or "
      "snapshot-failed. The node tries again by itself.",
      true}},
    {OCTO_ERR_IO,
     {"the disk does not answer, or answers with errors",
      "Look at the system's log (dmesg) and at the disk's health (smartctl). The node tries again "
      "by itself.",
      true}},
    {OCTO_ERR_NO_SPACE,
     {"the file system is full", "Free some space there. The node tries again by itself.", true}},
    {OCTO_ERR_NOT_FOUND,
     {"a file that was there is gone",
      "Check that the directory is mounted, and that nothing else "
      "removes files in it. The node tries again by itself.",
      true}},
};

struct octo_halt octo_halt_explain(enum octo_err reason)
{
    for (uint32_t i = 0; i < sizeof table / sizeof *table; i++)
        if (table[i].reason == reason)
            return table[i].halt;
    return (struct octo_halt){
        octo_err_text(reason),
        "octo-wal explain DIRECTORY says more. The node tries again by itself.", true};
}

void octo_halt_name_versions(struct octo_halt *halt, const struct octo_node *node,
                             const struct octo_machine *machine, char text[OCTO_HALT_TEXT_BYTES])
{
    struct octo_node_versions versions = {.needed = 0};

    if (node != NULL)
        octo_node_versions(node, &versions);
    if (versions.needed == 0)
        return;
    (void)snprintf(
        text, OCTO_HALT_TEXT_BYTES,
        "the data need version %u of the state machine %.40s, and this program has version %u",
        versions.needed, machine->name, machine->version);
    halt->happened = text;
}

struct octo_halt octo_halt_of_format(const struct octo_unknown_format *unknown,
                                     char text[OCTO_HALT_TEXT_BYTES])
{
#define KIND_TEXT(name, value, word) [value] = (word),
    static const char *const kinds[] = {OCTO_FILES(KIND_TEXT)};
#undef KIND_TEXT
    struct octo_halt halt = octo_halt_explain(OCTO_ERR_VERSION);
    char number[16] = "";

    octo_assert(unknown->field != NULL);
    if (unknown->file.number != 0)
        (void)snprintf(number, sizeof number, "-%010u", unknown->file.number);
    (void)snprintf(text, OCTO_HALT_TEXT_BYTES, "%s: unknown %s %u in %s%s at byte %llu",
                   halt.happened, unknown->field, unknown->value, kinds[unknown->file.kind], number,
                   (unsigned long long)unknown->offset);
    halt.happened = text;
    return halt;
}

/* Releases up to 0.4.0 appended such commands above the cluster's limit, so the settings of the
 * other nodes may not be enough. */
struct octo_halt octo_halt_of_command(uint32_t bytes, char text[OCTO_HALT_TEXT_BYTES])
{
    const uint32_t needed = (uint32_t)octo_min_u64(bytes, OCTO_REQUEST_BYTES_MOST);

    (void)snprintf(text, OCTO_HALT_TEXT_BYTES,
                   "its log has a command of %uKiB, which is more than this node has room for",
                   (needed + 1023) / 1024);
    return (struct octo_halt){text,
                              "Set request-bytes-max to at least that, and to no less than on the "
                              "other nodes.",
                              false};
}

/* A restart would take whatever is at the path now, which may be an older copy or empty. */
struct octo_halt octo_halt_of_displacement(const char *file, bool replaced,
                                           char text[OCTO_HALT_TEXT_BYTES])
{
    (void)snprintf(text, OCTO_HALT_TEXT_BYTES, "the %s%s was %s while the node ran",
                   file[0] != '\0' ? "file " : "directory", file,
                   replaced ? "replaced or unmounted" : "removed, renamed or unmounted");
    return (struct octo_halt){
        text,
        "Put the original back or mount its volume, and start the node. If the original is gone, "
        "octo-wal explain DIRECTORY says whether the node can start without it. If it cannot, "
        "replace the node. Never start it on a copy.",
        false};
}
