/* The message table: the one place that knows what travels between nodes.
 *
 * Structs, encoder, decoder with its bounds checks, and trace text are all generated from it.
 *
 *   MESSAGE(NAME, name, code)      and, per message, OCTO_MESSAGE_<NAME>_FIELDS(F) of
 *   F(type, field, minimum, maximum)   with type u8, u32, u64; or
 *   a tail                             of some: a list of log entries, or bytes of a snapshot
 *
 * Header of every message, 40 bytes, little-endian:
 *
 *    0  magic u32 "OCTM"     16  from u32    32  body size u32: all that follows the header
 *    4  version u8 (1)       20  to u32      36  zero u32
 *    5  type u8              24  term u64    40  fields in order, packed; then the tail
 *    6  zero u16
 *    8  checksum u64: XXH3-64 of all bytes from 16 on, seeded with octo_mix(cluster id) XOR bytes
 *       0 to 7 as one integer, so that type and version are covered too
 *
 * Entry, 32 + n bytes: term u64, client u64, sequence u64, size u32 (n), kind u8, zero u8 x 3, then
 * n bytes of payload: docs/formats.md, "Entries", which also says what holds for each kind.
 *
 * What holds between fields is checked as well: a request's last or prev index is 0 exactly when
 * its term is; the terms of entries do not fall, begin at prev_term or later, and do not pass the
 * message's.
 */
#ifndef OCTO_KERNEL_WIRE_MESSAGES_H
#define OCTO_KERNEL_WIRE_MESSAGES_H

/* Terms and indexes from outside end well before 2^64, so that adding to one cannot wrap. */
#define OCTO_WIRE_NUMBER_MAX (UINT64_MAX / 4)

#define OCTO_MESSAGES(M)                                \
    M(PRE_VOTE_REQUEST, pre_vote_request, 1)            \
    M(PRE_VOTE_RESPONSE, pre_vote_response, 2)          \
    M(VOTE_REQUEST, vote_request, 3)                    \
    M(VOTE_RESPONSE, vote_response, 4)                  \
    M(APPEND_REQUEST, append_request, 5)                \
    M(APPEND_RESPONSE, append_response, 6)              \
    M(SNAPSHOT_REQUEST, snapshot_request, 7)            \
    M(SNAPSHOT_RESPONSE, snapshot_response, 8)          \
    M(FETCH_REQUEST, fetch_request, 9)                  \
    M(FETCH_RESPONSE, fetch_response, 10)               \
    M(CONFIRM_REQUEST, confirm_request, 11)             \
    M(CONFIRM_RESPONSE, confirm_response, 12)           \
    M(TIMEOUT_NOW, timeout_now, 13)                     \
    M(TRANSFER_VOTE_REQUEST, transfer_vote_request, 14) \
    M(STANDING, standing, 15)                           \
    M(LEASE_REQUEST, lease_request, 16)                 \
    M(LEASE_RESPONSE, lease_response, 17)               \
    M(READ_INDEX_REQUEST, read_index_request, 18)       \
    M(READ_INDEX_RESPONSE, read_index_response, 19)     \
    M(CHUNK_REQUEST, chunk_request, 20)                 \
    M(CHUNK_RESPONSE, chunk_response, 21)

/* PRE_VOTE_REQUEST: the header's term is the one the sender would campaign in; the receiver must
 * not take it over. */
#define OCTO_MESSAGE_PRE_VOTE_REQUEST_FIELDS(F) \
    F(u64, last_index, 0, OCTO_WIRE_NUMBER_MAX) \
    F(u64, last_term, 0, OCTO_WIRE_NUMBER_MAX)

/* PRE_VOTE_RESPONSE: the header's term is the request's when granted, the replier's own if not. */
#define OCTO_MESSAGE_PRE_VOTE_RESPONSE_FIELDS(F) F(u8, granted, 0, 1)

#define OCTO_MESSAGE_VOTE_REQUEST_FIELDS(F)     \
    F(u64, last_index, 0, OCTO_WIRE_NUMBER_MAX) \
    F(u64, last_term, 0, OCTO_WIRE_NUMBER_MAX)

#define OCTO_MESSAGE_VOTE_RESPONSE_FIELDS(F) F(u8, granted, 0, 1)

/* APPEND_REQUEST: a heartbeat is one without entries. round counts the leader's heartbeat rounds
 * and comes back in the response. */
#define OCTO_MESSAGE_APPEND_REQUEST_FIELDS(F)   \
    F(u64, prev_index, 0, OCTO_WIRE_NUMBER_MAX) \
    F(u64, prev_term, 0, OCTO_WIRE_NUMBER_MAX)  \
    F(u64, commit, 0, OCTO_WIRE_NUMBER_MAX)     \
    F(u64, round, 0, UINT64_MAX)                \
    F(u32, entry_count, 0, 65536)

/* APPEND_RESPONSE: granted: `index` is the last one that matches the leader and is durable here;
 * hint_index is the last one that matches, durable or not: it need not be sent again; hint_term is
 * no term but the last index that matches and is stored here (octo_wal_stored; 0 of nodes that do
 * not tell). Refused: `index` is the refused prev_index; hint_index and hint_term say where to try
 * next (the follower's last index at or below prev_index whose term may match, and its term); lost
 * says that it had acknowledged entries beyond its log's end. */
#define OCTO_MESSAGE_APPEND_RESPONSE_FIELDS(F)  \
    F(u8, granted, 0, 1)                        \
    F(u64, index, 0, OCTO_WIRE_NUMBER_MAX)      \
    F(u64, hint_index, 0, OCTO_WIRE_NUMBER_MAX) \
    F(u64, hint_term, 0, OCTO_WIRE_NUMBER_MAX)  \
    F(u64, round, 0, UINT64_MAX)                \
    F(u8, lost, 0, 1)

/* SNAPSHOT_REQUEST: a leader's, in place of entries that it no longer has: bytes of the file of its
 * snapshot at (index, snapshot_term, chain), from offset on; last: they are the last ones. Without
 * bytes it is a heartbeat, and asks how far the follower is. */
#define OCTO_MESSAGE_SNAPSHOT_REQUEST_FIELDS(F)    \
    F(u64, index, 1, OCTO_WIRE_NUMBER_MAX)         \
    F(u64, snapshot_term, 1, OCTO_WIRE_NUMBER_MAX) \
    F(u64, chain, 0, UINT64_MAX)                   \
    F(u64, offset, 0, OCTO_WIRE_NUMBER_MAX)        \
    F(u64, round, 0, UINT64_MAX)                   \
    F(u8, last, 0, 1)

/* SNAPSHOT_RESPONSE: `offset` is where the bytes begin that are wanted next of the snapshot at
 * index; installed: none, all up to index is committed and durable here. */
#define OCTO_MESSAGE_SNAPSHOT_RESPONSE_FIELDS(F) \
    F(u64, index, 0, OCTO_WIRE_NUMBER_MAX)       \
    F(u64, offset, 0, OCTO_WIRE_NUMBER_MAX)      \
    F(u64, round, 0, UINT64_MAX)                 \
    F(u8, installed, 0, 1)

/* CHUNK_REQUEST: SNAPSHOT_REQUEST for followers that take chunks in any order
 * (OCTO_FORMATS_CHUNKS): several are on their way at a time. content and file_bytes say which file
 * it is: two of one index, content and length are the same bytes, whoever has them. */
#define OCTO_MESSAGE_CHUNK_REQUEST_FIELDS(F)       \
    F(u64, index, 1, OCTO_WIRE_NUMBER_MAX)         \
    F(u64, snapshot_term, 1, OCTO_WIRE_NUMBER_MAX) \
    F(u64, chain, 0, UINT64_MAX)                   \
    F(u64, content, 1, UINT64_MAX)                 \
    F(u64, file_bytes, 1, OCTO_WIRE_NUMBER_MAX)    \
    F(u64, offset, 0, OCTO_WIRE_NUMBER_MAX)        \
    F(u64, round, 0, UINT64_MAX)

/* CHUNK_RESPONSE: what a follower has of a snapshot: the one that it is sent, or another that it
 * has a part of, and goes on with if it can. offset: of the first byte that has not come; ahead:
 * where those begin that have come after it (offset: nowhere); room: so many bytes it takes from
 * offset on. When all of it is installed, SNAPSHOT_RESPONSE says so. */
#define OCTO_MESSAGE_CHUNK_RESPONSE_FIELDS(F) \
    F(u64, index, 1, OCTO_WIRE_NUMBER_MAX)    \
    F(u64, content, 1, UINT64_MAX)            \
    F(u64, offset, 0, OCTO_WIRE_NUMBER_MAX)   \
    F(u64, ahead, 0, OCTO_WIRE_NUMBER_MAX)    \
    F(u32, room, 0, UINT32_MAX)               \
    F(u64, round, 0, UINT64_MAX)

/* FETCH_REQUEST: sent to everyone by a node that lost acknowledged entries and hears no leader:
 * `index` is the first one that it lacks, `chain` that of its log before. The header's term is its
 * own and means nothing. */
#define OCTO_MESSAGE_FETCH_REQUEST_FIELDS(F) \
    F(u64, index, 1, OCTO_WIRE_NUMBER_MAX)   \
    F(u64, chain, 0, UINT64_MAX)

/* FETCH_RESPONSE: entries after prev_index, from whoever has them. */
#define OCTO_MESSAGE_FETCH_RESPONSE_FIELDS(F)   \
    F(u64, prev_index, 0, OCTO_WIRE_NUMBER_MAX) \
    F(u64, prev_term, 0, OCTO_WIRE_NUMBER_MAX)  \
    F(u32, entry_count, 1, 65536)

/* CONFIRM_REQUEST: a leader asks every peer whether it still follows. round counts these questions
 * within a term, from 1; none is ever asked twice. */
#define OCTO_MESSAGE_CONFIRM_REQUEST_FIELDS(F) F(u64, round, 1, UINT64_MAX)

/* CONFIRM_RESPONSE: the sender followed the leader of the header's term when it was asked in that
 * round (0: the question was of an older term, and is not answered); and what the leader may want
 * to know of it. wall: its wall clock, ns since 1970, 0: it has none. formats: the newest set of
 * entries and snapshots that it can read (1; OCTO_FORMATS_CHUNKS: CHUNK_REQUEST, too;
 * OCTO_FORMATS_MEMBERS: and changes of members). Then what its configuration has room for, 0: it
 * does not say. disk: enum octo_disk_state. */
#define OCTO_MESSAGE_CONFIRM_RESPONSE_FIELDS(F) \
    F(u64, round, 0, UINT64_MAX)                \
    F(u64, wall, 0, OCTO_WIRE_NUMBER_MAX)       \
    F(u32, formats, 1, UINT32_MAX)              \
    F(u32, sessions_max, 0, UINT32_MAX)         \
    F(u32, result_bytes_max, 0, UINT32_MAX)     \
    F(u32, machine_memory_bytes, 0, UINT32_MAX) \
    F(u32, session_idle_ms, 0, UINT32_MAX)      \
    F(u8, disk, 0, 3)

/* TIMEOUT_NOW: the leader of the header's term hands over to the receiver, which has its whole log,
 * up to last_index: it is to stand for election at once (thesis 3.10). */
#define OCTO_MESSAGE_TIMEOUT_NOW_FIELDS(F) F(u64, last_index, 1, OCTO_WIRE_NUMBER_MAX)

/* TRANSFER_VOTE_REQUEST: a VOTE_REQUEST of who was told to stand by the leader itself: nobody
 * refuses it for that leader's sake. The VOTE_REQUEST follows, for nodes that do not know this. */
#define OCTO_MESSAGE_TRANSFER_VOTE_REQUEST_FIELDS(F) \
    F(u64, last_index, 0, OCTO_WIRE_NUMBER_MAX)      \
    F(u64, last_term, 0, OCTO_WIRE_NUMBER_MAX)

/* STANDING: a follower says to its leader what it would be as one. able: it can lead; of two that
 * can, the one with the higher priority should. Who says nothing is able, with priority 0. */
#define OCTO_MESSAGE_STANDING_FIELDS(F) \
    F(u32, priority, 0, UINT32_MAX)     \
    F(u8, able, 0, 1)

#define OCTO_FORMATS_CHUNKS  2u
#define OCTO_FORMATS_MEMBERS 3u

/* LEASE_REQUEST: a leader asks for the promise to vote for nobody for a while. round counts these
 * questions within a term, from 1. */
#define OCTO_MESSAGE_LEASE_REQUEST_FIELDS(F) F(u64, round, 1, UINT64_MAX)

/* LEASE_RESPONSE: given, for so many nanoseconds of the sender's clock, which showed `clock` then.
 * A vote that the leader itself has asked for is no breach. */
#define OCTO_MESSAGE_LEASE_RESPONSE_FIELDS(F) \
    F(u64, round, 1, UINT64_MAX)              \
    F(u64, clock, 0, OCTO_WIRE_NUMBER_MAX)    \
    F(u64, promise, 1, OCTO_WIRE_NUMBER_MAX / 1000000)

/* READ_INDEX_REQUEST: a follower asks its leader what its state has to hold to answer reads that
 * came before. number names the question, and none after it. */
#define OCTO_MESSAGE_READ_INDEX_REQUEST_FIELDS(F) F(u64, number, 1, UINT64_MAX)

/* READ_INDEX_RESPONSE: all that was committed when the question came is at or below index. */
#define OCTO_MESSAGE_READ_INDEX_RESPONSE_FIELDS(F) \
    F(u64, number, 1, UINT64_MAX)                  \
    F(u64, index, 1, OCTO_WIRE_NUMBER_MAX)

/* How a node's disk does, by its own word. */
enum octo_disk_state {
    OCTO_DISK_STATE_UNKNOWN = 0,
    OCTO_DISK_STATE_GOOD = 1, /* makes progress */
    OCTO_DISK_STATE_FULL = 2,
    OCTO_DISK_STATE_FAILED = 3, /* fails or hangs */
};

#endif
