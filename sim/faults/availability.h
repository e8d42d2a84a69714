/* The check of the property `availability`, in every phase of every run. Private to sim/.
 *
 * A *sound majority* is a set of nodes that contains a majority of every configuration that may be
 * in force and a node that can lead, and whose nodes and links are all free of harm (exempt.h).
 * health.c finds such sets. availability.c measures how long each client waits while one exists,
 * and compares that with the engine's bound. Both only observe, so they do not change a run.
 * docs/simulator.md has the definition for users. */
#ifndef OCTO_SIM_FAULTS_AVAILABILITY_H
#define OCTO_SIM_FAULTS_AVAILABILITY_H

#include "sim/sim.h"

/* The membership as the engine describes it. Each field holds sets of nodes. */
struct octo_quorums {
    uint16_t sets[OCTO_QUORUMS_MAX]; /* A majority of each set is needed. 0 ends the list. */
    uint16_t members;                /* Clients may use these nodes. */
    uint16_t candidates;             /* These may lead. If none may, nothing is judged. */
};

struct octo_health {
    /* Until this time, a fault kept the endpoint from being served by a leader that other nodes
     * kept in office. */
    octo_time_ns detached_until[OCTO_SIM_NODES_MAX + 1];
    octo_time_ns quorums_since; /* Earlier configurations had no sound majority before this time. */
    struct octo_quorums quorums;
};

/* Waiters are numbered. A client has its own number, and the operator has this one. */
#define OCTO_WAITER_OPERATOR 255u

struct octo_waiter {
    octo_time_ns asked;  /* start of the current attempt; 0 between attempts */
    octo_time_ns first;  /* start of the first attempt since the last answer, or 0 */
    octo_time_ns waited; /* time that earlier attempts spent while a sound majority existed */
    octo_node_id node;
};

struct octo_availability {
    struct octo_health health;
    struct octo_waiter waiters[OCTO_WAITER_OPERATOR + 1];
    octo_time_ns sampled;    /* The statistics cover the time up to here. */
    bool sound;              /* There was a sound majority at that time. */
    octo_time_ns overdue_at; /* A wait exceeded the bound at this time; the verdict is pending. */
    octo_time_ns overdue_ns; /* The longest wait since then lasted this long. */
    octo_time_ns overdue_until; /* A wait was last seen beyond the bound then; 0: never. */
    struct octo_sim_availability counts;
};

/* ---- Majorities (health.c) ------------------------------------------------------------------- */

/* health_look records which nodes cannot serve (HARM_HINDERED), and asks the engine for its
 * membership. */
void health_look(struct octo_world *world);

/* health_detach extends `detached_until` of an endpoint. */
void health_detach(struct octo_world *world, octo_node_id id, octo_time_ns until);

/* health_majority returns true if a set holds a majority of every configuration, sound or not. */
bool health_majority(const struct octo_world *world, uint32_t nodes);

/* health_since returns the time since which one majority that includes the given endpoints has been
 * sound, or OCTO_NEVER if there is none now. The search ends at the first time up to `enough`. */
octo_time_ns health_since(const struct octo_world *world, uint32_t endpoints, octo_time_ns enough);

/* ---- Waits (availability.c) ------------------------------------------------------------------ */

/* availability_asks begins an attempt at a node. Node 0 means that the waiter tries one node after
 * the other and follows hints. An attempt that is still open counts as unanswered. */
void availability_asks(struct octo_world *world, uint32_t number, octo_node_id node);
/* availability_answered ends the wait with a result or a documented refusal. */
void availability_answered(struct octo_world *world, uint32_t number);
/* availability_unanswered ends an attempt that failed. The wait goes on with the next one. */
void availability_unanswered(struct octo_world *world, uint32_t number);
/* availability_excused forgets the wait, because the waiter itself has failed. */
void availability_excused(struct octo_world *world, uint32_t number);

/* availability_waits returns true while an attempt is open. */
bool availability_waits(const struct octo_world *world, uint32_t number);

/* availability_since returns the time since which a node has belonged to a sound majority or had
 * fault-free links to one, or OCTO_NEVER. availability_bound returns the time within which such a
 * node must answer. */
octo_time_ns availability_since(const struct octo_world *world, octo_node_id node);
octo_time_ns availability_bound(const struct octo_world *world);

/* availability_look runs at short intervals. It ends the run if a wait is too long. */
void availability_look(struct octo_world *world);

#endif
