/* Verdicts on histories of sets, transactions, logs, queues, locks and banks. */
#ifndef OCTO_SIM_HISTORY_FINDING_H
#define OCTO_SIM_HISTORY_FINDING_H

#include "sim/history/read.h"

#include <stdio.h>

/* The names of enum history_model and enum octo_isolation, as flags and scenarios spell them.
 * Entry 0 is empty, and NULL follows the last one. */
extern const char *const history_model_names[];
extern const char *const history_isolation_names[];

/* history_has_ops says whether a parsed history is for history_find, and not for history_judge. */
static inline bool history_has_ops(const struct history *history)
{
    return history->model >= HISTORY_MODEL_SET;
}

/* history_scratch_map reserves `bytes` for a checker, or less if the address space is limited. A
 * page becomes resident only when it is used. False: there is hardly any memory. */
bool history_scratch_map(struct octo_arena *scratch, size_t bytes) OCTO_MUST_USE;
void history_scratch_unmap(const struct octo_arena *scratch);

/* history_find runs the checker of the history's model. An isolation of 0 means strict
 * serializability, and the opening of a bank is the history's. It takes up to `memory_bytes` of
 * memory while it runs; if that is not enough, the verdict is undecided. The `op` of a citation is
 * an index into history->ops and history->sources. history_finding_free frees the citations. */
void history_find(const struct history *history, const struct octo_ops_options *options,
                  size_t memory_bytes, struct octo_ops_finding *finding);
void history_finding_free(struct octo_ops_finding *finding);

/* history_excuse_text says what `excused` of a finding counts. */
const char *history_excuse_text(enum history_model model);

/* history_finding_wrong returns the index of the citation whose result is wrong. The others are its
 * witnesses. In a cycle all are equally wrong, and it returns UINT32_MAX, as without citations. */
uint32_t history_finding_wrong(const struct history *history,
                               const struct octo_ops_finding *finding);

/* The simulator knows more about an operation than its history says. Where a voice is NULL, texts
 * have the lines and the processes of the file. */
#define HISTORY_LOCATION_BYTES  96u
#define HISTORY_OPERATION_BYTES 376u
struct history_voice {
    const void *context;
    /* These write "c2", and "c2 on n1 at 4512.250 ms". */
    void (*client)(const void *context, const struct history_source *source,
                   char text[HISTORY_LOCATION_BYTES]);
    void (*locate)(const void *context, const struct history_source *source,
                   char text[HISTORY_LOCATION_BYTES]);
    /* This returns the time of the event at an offset of the text. */
    uint64_t (*time_ns)(const void *context, uint32_t offset);
    /* Unless this is NULL, it writes the operations of a finding. */
    void (*operation)(const void *context, const struct history_source *source,
                      char text[HISTORY_OPERATION_BYTES]);
};

void history_locate(const struct history *history, const struct history_voice *voice,
                    const struct history_source *source, char text[HISTORY_LOCATION_BYTES]);

/* history_finding_print writes the cited operations, each with its role or with the edge to the
 * next one, in lines that are indented by `indent` spaces. It writes at most 40, and not
 * finding->why. */
void history_finding_print(FILE *out, const struct history *history,
                           const struct octo_ops_finding *finding, int indent,
                           const struct history_voice *voice);

#endif
