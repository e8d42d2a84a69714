/* This table is the single definition of the messages between nodes. The structs, the encoder, the
 * decoder with its bounds checks, and the trace text are generated from it.
 *
 * OCTO_MESSAGES lists each message as (NAME, name, code). OCTO_MESSAGE_<NAME>_FIELDS lists its
 * fields as (type, field, minimum, maximum), where the type is u8, u32 or u64. Some messages also
 * have a tail, which is a list of log entries or a range of a snapshot file.
 *
 * Every message starts with a 40-byte header. All integers are little-endian.
 *
 *      0  magic      u32  "OCTM"
 *      4  version    u8   1
 *      5  type       u8
 *      6  zero       u16
 *      8  checksum   u64
 *     16  from       u32
 *     20  to         u32
 *     24  term       u64
 *     32  body size  u32  the number of bytes after the header
 *     36  zero       u32
 *     40  the fields, packed in order, followed by the tail
 *
 * The checksum is the XXH3-64 hash of all bytes from offset 16 on. Its seed is octo_mix(cluster ID)
 * XOR bytes 0 to 7 read as one integer, so it also covers the type and the version.
 *
 * An entry has 32 + n bytes: term u64, client u64, sequence u64, size u32 (n), kind u8, three zero
 * bytes, and n bytes of payload. docs/internals/formats.md, "Entries", describes the payload and
 * the constraints for each kind.
 *
 * The decoder also checks constraints between fields. The last or previous index of a request is 0
 * if and only if its term is 0. The terms of the entries never decrease, are at least prev_term,
 * and do not exceed the term of the message.
 */
#ifndef OCTO_KERNEL_WIRE_MESSAGES_H
#define OCTO_KERNEL_WIRE_MESSAGES_H

/* Incoming terms and indexes must stay far below 2^64, so that adding to them cannot overflow. */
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
    M(CHUNK_RESPONSE, chunk_response, 21)               \
    M(LOG_END, log_end, 22)                             \
    M(VERSION_REQUEST, version_request, 23)             \
    M(VERSION_RESPONSE, version_response, 24)           \
    M(LOG_TIME, log_time, 25)

/* In a PRE_VOTE_REQUEST, the header carries the term in which the sender would campaign. The
 * receiver must not adopt that term. */
#define OCTO_MESSAGE_PRE_VOTE_REQUEST_FIELDS(F) \
    F(u64, last_index, 0, OCTO_WIRE_NUMBER_MAX) \
    F(u64, last_term, 0, OCTO_WIRE_NUMBER_MAX)

/* In a PRE_VOTE_RESPONSE, the header carries the term of the request if the vote is granted, and
 * otherwise the responder's own term. */
#define OCTO_MESSAGE_PRE_VOTE_RESPONSE_FIELDS(F) F(u8, granted, 0, 1)

#define OCTO_MESSAGE_VOTE_REQUEST_FIELDS(F)     \
    F(u64, last_index, 0, OCTO_WIRE_NUMBER_MAX) \
    F(u64, last_term, 0, OCTO_WIRE_NUMBER_MAX)

#define OCTO_MESSAGE_VOTE_RESPONSE_FIELDS(F) F(u8, granted, 0, 1)

/* An APPEND_REQUEST without entries is a heartbeat. `round` numbers the leader's heartbeat rounds
 * and is echoed in the response. */
#define OCTO_MESSAGE_APPEND_REQUEST_FIELDS(F)   \
    F(u64, prev_index, 0, OCTO_WIRE_NUMBER_MAX) \
    F(u64, prev_term, 0, OCTO_WIRE_NUMBER_MAX)  \
    F(u64, commit, 0, OCTO_WIRE_NUMBER_MAX)     \
    F(u64, round, 0, UINT64_MAX)                \
    F(u32, entry_count, 0, 65536)

/* If an APPEND_RESPONSE has `granted` set:
 * - `index` is the last index that matches the leader's log and is durable on the follower.
 * - hint_index is the last matching index, durable or not. The leader need not resend entries up to
 *   it.
 * - hint_term holds an index instead of a term: the last matching index that is stored on the
 *   follower (octo_wal_stored). Nodes that do not report it send 0.
 *
 * If the request was rejected:
 * - `index` is the rejected prev_index.
 * - hint_index and hint_term say where to try next. They give the follower's last index at or below
 *   prev_index whose term may match, and that term.
 * - `lost` means that the follower had acknowledged entries beyond the end of its log.
 */
#define OCTO_MESSAGE_APPEND_RESPONSE_FIELDS(F)  \
    F(u8, granted, 0, 1)                        \
    F(u64, index, 0, OCTO_WIRE_NUMBER_MAX)      \
    F(u64, hint_index, 0, OCTO_WIRE_NUMBER_MAX) \
    F(u64, hint_term, 0, OCTO_WIRE_NUMBER_MAX)  \
    F(u64, round, 0, UINT64_MAX)                \
    F(u8, lost, 0, 1)

/* A leader sends a SNAPSHOT_REQUEST as the heartbeat for a follower that needs the snapshot (index,
 * snapshot_term, chain), until it knows that follower's formats. `offset`, `last` and the tail are
 * ignored. Release 0.8.0 may fill them with a part of the file. */
#define OCTO_MESSAGE_SNAPSHOT_REQUEST_FIELDS(F)    \
    F(u64, index, 1, OCTO_WIRE_NUMBER_MAX)         \
    F(u64, snapshot_term, 1, OCTO_WIRE_NUMBER_MAX) \
    F(u64, chain, 0, UINT64_MAX)                   \
    F(u64, offset, 0, OCTO_WIRE_NUMBER_MAX)        \
    F(u64, round, 0, UINT64_MAX)                   \
    F(u8, last, 0, 1)

/* In a SNAPSHOT_RESPONSE, `installed` means that everything up to `index` is committed and durable
 * on the follower. `offset` is 0. */
#define OCTO_MESSAGE_SNAPSHOT_RESPONSE_FIELDS(F) \
    F(u64, index, 0, OCTO_WIRE_NUMBER_MAX)       \
    F(u64, offset, 0, OCTO_WIRE_NUMBER_MAX)      \
    F(u64, round, 0, UINT64_MAX)                 \
    F(u8, installed, 0, 1)

/* The tail of a CHUNK_REQUEST holds bytes of a snapshot file, from `offset` on. Without bytes, it
 * is a heartbeat that asks for the follower's progress. `content` and file_bytes identify the file.
 * Two files with the same index, content and length are identical, on whichever node they are. */
#define OCTO_MESSAGE_CHUNK_REQUEST_FIELDS(F)       \
    F(u64, index, 1, OCTO_WIRE_NUMBER_MAX)         \
    F(u64, snapshot_term, 1, OCTO_WIRE_NUMBER_MAX) \
    F(u64, chain, 0, UINT64_MAX)                   \
    F(u64, content, 1, UINT64_MAX)                 \
    F(u64, file_bytes, 1, OCTO_WIRE_NUMBER_MAX)    \
    F(u64, offset, 0, OCTO_WIRE_NUMBER_MAX)        \
    F(u64, round, 0, UINT64_MAX)

/* A CHUNK_RESPONSE reports how much of a snapshot the follower has. It describes the snapshot being
 * sent, or another one that the follower has partly received and will resume if possible.
 * - `offset` is the first missing byte.
 * - `ahead` is the start of the first bytes received beyond that gap, or equals `offset` if there
 *   are none.
 * - `room` is the receive window: the follower accepts this many bytes from `offset` on.
 *
 * A SNAPSHOT_RESPONSE reports when the snapshot is installed.
 */
#define OCTO_MESSAGE_CHUNK_RESPONSE_FIELDS(F) \
    F(u64, index, 1, OCTO_WIRE_NUMBER_MAX)    \
    F(u64, content, 1, UINT64_MAX)            \
    F(u64, offset, 0, OCTO_WIRE_NUMBER_MAX)   \
    F(u64, ahead, 0, OCTO_WIRE_NUMBER_MAX)    \
    F(u32, room, 0, UINT32_MAX)               \
    F(u64, round, 0, UINT64_MAX)

/* A node that has lost acknowledged entries and hears from no leader sends a FETCH_REQUEST to all
 * peers. `index` is the first missing entry, and `chain` is the chain hash of its log before that
 * entry. The header carries the sender's term, which the receiver ignores.
 *
 * A follower that does not know how much it has lost sends the index OCTO_WATERMARK_UNKNOWN to its
 * leader, with a number in `chain` that is unique to its incarnation. The leader answers with
 * LOG_END. Older releases ignore the request, because no log has that index.
 *
 * With the index OCTO_FETCH_ROLLED_BACK, a leader tells a follower to halt: it has acknowledged the
 * index in `chain`, and has lost it since. Older releases ignore this for the same reason, whereas
 * they would close the connection on a message of an unknown type. */
#define OCTO_FETCH_ROLLED_BACK OCTO_WIRE_NUMBER_MAX
#define OCTO_MESSAGE_FETCH_REQUEST_FIELDS(F) \
    F(u64, index, 1, OCTO_WIRE_NUMBER_MAX)   \
    F(u64, chain, 0, UINT64_MAX)

/* A FETCH_RESPONSE carries the entries after prev_index. Any node that has them may send it. */
#define OCTO_MESSAGE_FETCH_RESPONSE_FIELDS(F)   \
    F(u64, prev_index, 0, OCTO_WIRE_NUMBER_MAX) \
    F(u64, prev_term, 0, OCTO_WIRE_NUMBER_MAX)  \
    F(u32, entry_count, 1, 65536)

/* LOG_END gives the position of the leader's last entry at the time when the FETCH_REQUEST with
 * `number` arrived. */
#define OCTO_MESSAGE_LOG_END_FIELDS(F)          \
    F(u64, number, 0, UINT64_MAX)               \
    F(u64, last_index, 1, OCTO_WIRE_NUMBER_MAX) \
    F(u64, last_term, 1, OCTO_WIRE_NUMBER_MAX)  \
    F(u64, chain, 0, UINT64_MAX)

/* A leader sends a CONFIRM_REQUEST to every peer to confirm that it is still the leader. `round`
 * numbers these requests within a term, starting at 1, and is never reused. */
#define OCTO_MESSAGE_CONFIRM_REQUEST_FIELDS(F) F(u64, round, 1, UINT64_MAX)

/* A CONFIRM_RESPONSE confirms that the sender was following the leader of the header's term when it
 * received the request of this round. Round 0 confirms nothing. It answers a request of an older
 * term, or reports that a long message from the leader is still arriving (kernel/raft/receiving.c).
 * The other fields describe the sender:
 * - `wall` is its wall clock in ns since 1970, or 0 if it has none. From OCTO_FORMATS_SAFEGUARDS
 *   on, that is even, and an odd value is the log time that it carries from an earlier term.
 * - `formats` is the newest set of entry and snapshot formats that it can read. 1 is the base set,
 *   OCTO_FORMATS_CHUNKS adds CHUNK_REQUEST, and OCTO_FORMATS_MEMBERS also adds membership changes.
 *   OCTO_FORMATS_VERSIONS adds the messages above code 22 and the entries above kind 9.
 *   OCTO_FORMATS_PILES adds no format, but the rules for a log that is full of no-ops.
 *   OCTO_FORMATS_MOVES adds changes of a member's metadata.
 *   OCTO_FORMATS_SAFEGUARDS adds the formats that no release up to 0.8.0 reads.
 * - The next four fields are its configured capacity, or 0 if it does not report it. The memory
 *   above 1 GiB counts in units of 64 bytes.
 * - `disk` is an enum octo_disk_state. */
#define OCTO_MESSAGE_CONFIRM_RESPONSE_FIELDS(F) \
    F(u64, round, 0, UINT64_MAX)                \
    F(u64, wall, 0, OCTO_WIRE_NUMBER_MAX)       \
    F(u32, formats, 1, UINT32_MAX)              \
    F(u32, sessions_max, 0, UINT32_MAX)         \
    F(u32, result_bytes_max, 0, UINT32_MAX)     \
    F(u32, machine_memory_bytes, 0, UINT32_MAX) \
    F(u32, session_idle_ms, 0, UINT32_MAX)      \
    F(u8, disk, 0, 3)

/* With TIMEOUT_NOW, the leader of the header's term transfers leadership to the receiver, which has
 * the leader's whole log up to last_index. The receiver starts an election immediately (Raft
 * thesis, section 3.10). */
#define OCTO_MESSAGE_TIMEOUT_NOW_FIELDS(F) F(u64, last_index, 1, OCTO_WIRE_NUMBER_MAX)

/* A TRANSFER_VOTE_REQUEST is the vote request of a candidate that the leader itself told to
 * campaign. Receivers do not reject it on the grounds that they have a current leader. An ordinary
 * VOTE_REQUEST follows, for nodes that do not know this message. */
#define OCTO_MESSAGE_TRANSFER_VOTE_REQUEST_FIELDS(F) \
    F(u64, last_index, 0, OCTO_WIRE_NUMBER_MAX)      \
    F(u64, last_term, 0, OCTO_WIRE_NUMBER_MAX)

/* With STANDING, a follower reports its eligibility for leadership to the leader. `able` means that
 * it can lead. Among the nodes that can lead, the one with the highest priority is preferred. A
 * follower that sends no report counts as able, with priority 0. */
#define OCTO_MESSAGE_STANDING_FIELDS(F) \
    F(u32, priority, 0, UINT32_MAX)     \
    F(u8, able, 0, 1)

#define OCTO_FORMATS_CHUNKS     2u
#define OCTO_FORMATS_MEMBERS    3u
#define OCTO_FORMATS_VERSIONS   4u
#define OCTO_FORMATS_PILES      5u
#define OCTO_FORMATS_MOVES      6u
#define OCTO_FORMATS_SAFEGUARDS 7u

/* With a VERSION_REQUEST, the leader tells the version of its state machine's code, and asks for
 * the receiver's. `round` is the confirm round in which the receiver reported
 * OCTO_FORMATS_VERSIONS. */
#define OCTO_MESSAGE_VERSION_REQUEST_FIELDS(F) \
    F(u64, round, 1, UINT64_MAX)               \
    F(u32, version, 0, UINT32_MAX)

/* In a VERSION_RESPONSE, `defers` means that the sender wants only an operator to raise the version
 * in force. */
#define OCTO_MESSAGE_VERSION_RESPONSE_FIELDS(F) \
    F(u64, round, 1, UINT64_MAX)                \
    F(u32, version, 0, UINT32_MAX)              \
    F(u8, defers, 0, 1)

/* With LOG_TIME, the leader tells its current log time to a peer that has just reported
 * OCTO_FORMATS_SAFEGUARDS (kernel/raft/clock.c). */
#define OCTO_MESSAGE_LOG_TIME_FIELDS(F) F(u64, time, 1, OCTO_WIRE_NUMBER_MAX)

/* With a LEASE_REQUEST, the leader asks a follower to promise not to vote for some time. `round`
 * numbers these requests within a term, starting at 1. */
#define OCTO_MESSAGE_LEASE_REQUEST_FIELDS(F) F(u64, round, 1, UINT64_MAX)

/* A LEASE_RESPONSE grants the lease for `promise` nanoseconds of the sender's clock, which read
 * `clock` at that moment. A vote in an election that the leader itself requested does not violate
 * the lease. */
#define OCTO_MESSAGE_LEASE_RESPONSE_FIELDS(F) \
    F(u64, round, 1, UINT64_MAX)              \
    F(u64, clock, 0, OCTO_WIRE_NUMBER_MAX)    \
    F(u64, promise, 1, OCTO_WIRE_NUMBER_MAX / 1000000)

/* With a READ_INDEX_REQUEST, a follower asks the leader which index it must apply before it can
 * serve the reads that it has received so far. `number` identifies the request and is not reused by
 * a later one. */
#define OCTO_MESSAGE_READ_INDEX_REQUEST_FIELDS(F) F(u64, number, 1, UINT64_MAX)

/* A READ_INDEX_RESPONSE says that every entry that was committed when the request arrived is at or
 * below `index`. */
#define OCTO_MESSAGE_READ_INDEX_RESPONSE_FIELDS(F) \
    F(u64, number, 1, UINT64_MAX)                  \
    F(u64, index, 1, OCTO_WIRE_NUMBER_MAX)

/* A node reports the health of its own disk with these values. */
enum octo_disk_state {
    OCTO_DISK_STATE_UNKNOWN = 0,
    OCTO_DISK_STATE_GOOD = 1, /* The disk makes progress. */
    OCTO_DISK_STATE_FULL = 2,
    OCTO_DISK_STATE_FAILED = 3, /* The disk fails or hangs. */
};

#endif
