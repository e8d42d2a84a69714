/* The state of a session, which outlasts its runners. Private to sim/programs/gdb/. */
#ifndef OCTO_SIM_PROGRAMS_GDB_STATE_H
#define OCTO_SIM_PROGRAMS_GDB_STATE_H

#include "sim/programs/debug/travel.h"
#include "sim/programs/gdb/packets.h"

#define FILES_MAX       1024u
#define CONDITION_BYTES 1024u

struct gdb_session {
    int mailbox[2]; /* The connection waits in this pair of sockets for each new runner. */
    bool without_acknowledgements;
    bool resumed;                                              /* gdb waits for a stop. */
    enum { WANTS_END = 0, WANTS_BACK, WANTS_STEP_BACK } wants; /* when a runner has exited */
    int read_thread, resumed_thread; /* of the packets Hg and Hc; 0: that of the stop */
    struct point_details {
        char conditions[CONDITION_BYTES];
        uint64_t value;    /* when gdb last resumed */
    } details[POINTS_MAX]; /* of the journey's points */
    uint64_t openings;
    struct remote_file {
        uint64_t opening; /* its number; 0: the slot is free */
        char path[LINUX_PATH_BYTES];
    } files[FILES_MAX];
};
extern struct gdb_session *gdb;

/* ---- connection.c ---- */

/* descriptor_receive returns -1 if none comes. With MSG_PEEK, the next call gets it again. */
bool descriptor_send(int socket, int descriptor);
int descriptor_receive(int socket, int flags);

/* connection_receive returns the text of the next packet, valid until the next call, or NULL if gdb
 * has left. connection_interrupted says whether it has sent Ctrl-C, or has left. */
const char *connection_receive(void);
void connection_send(const struct packet *packet);
bool connection_interrupted(void);

/* ---- server.c: the callbacks of the journey ---- */

void server_arrived(void);
bool server_holds(uint32_t point);

/* ---- queries.c, files.c ---- */

/* These answer a packet. `text` is what follows its name. */
void registers_answer(const char *text, struct packet *reply);
void memory_answer(const char *text, struct packet *reply);
void object_answer(const char *text, struct packet *reply);
void monitor_answer(const char *text, struct packet *reply);
void file_answer(const char *text, struct packet *reply);

void registers_general(const struct tracee *tracee, uint64_t registers[GENERAL_REGISTERS]);

/* ---- choice.c ---- */

/* process_choose is a job. It sets the journey's process and position, from the stop in that
 * position. If there is none, it prints why, and leaves the process 0. */
void process_choose(void);

#endif
