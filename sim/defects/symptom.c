/* The symptom of a signature (cause.h). */
#include "sim/defects/cause.h"

#include "sim/base/texts.h"
#include "sim/results/signatures.h"
#include "sim/results/tests.h"

#include <stdio.h>
#include <strings.h>

#define LIVENESS    "liveness: "
#define CLAUSES_MAX 32u
#define ERRNO_MOST  133

/* One check of an engine has these two signatures, by whether the read is among the final ones. */
#define AUDIT_FAILS      "no-lost-write: the state after the faults is not what was acknowledged"
#define NOT_LINEARIZABLE "linearizable: no order of the operations explains a result"

/* ---- Symptoms -------------------------------------------------------------------------------- */

/* A clause such as "EOF", "no space left on device" or "line # column #" ends the errors of many
 * defects. */
static bool is_generic(const char *clause)
{
    const char *const blank = strchr(clause, ' ');
    bool generic = blank == NULL || strchr(blank + 1, ' ') == NULL || begins_with(clause, "line #");

    for (int number = 1; number <= ERRNO_MOST; number++)
        generic |= strcasestr(clause, strerror(number)) != NULL;
    return generic;
}

static bool is_advice(const char *clause)
{
    static const char *const starts[] = {"please ", "make ", "use ", "try ", "run ", "see "};
    bool advice = false;

    for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++)
        advice |= strncasecmp(clause, starts[i], strlen(starts[i])) == 0;
    return advice;
}

/* Returns the innermost error of a message, which it changes. The function of a Go panic stays only
 * where the error does not tell panics apart. */
static const char *inner_error(char *message)
{
    char *const brace = strrchr(message, '{'), *const last = strrchr(message, ' ');
    const bool described = brace != NULL && brace > message && strchr(brace, '}') != NULL;
    char *clauses[CLAUSES_MAX] = {message};
    uint32_t count = 1;

    if (described) {
        brace[-1] = ':';
        brace[0] = ' ';
        *strchr(brace, '}') = '\0';
    }
    char *const function = !described && last != NULL && last - message > 3 &&
                                   begins_with(last - 3, " in ") && strchr(last, '.') != NULL
                               ? last - 3
                               : NULL;
    if (function != NULL)
        *function = '\0';
    for (char *at = message; count < CLAUSES_MAX && (at = strstr(at, ": ")) != NULL; at += 2) {
        *at = '\0';
        clauses[count++] = at + 2;
    }
    while (count > 1 && is_advice(clauses[count - 1]))
        count--;
    const bool generic = is_generic(clauses[count - 1]) ||
                         (count > 1 && strcmp(clauses[count - 2], "runtime error") == 0);
    if (generic && function != NULL)
        *function = ' ';
    if (generic && count > 1)
        clauses[--count][-2] = ':';
    return clauses[count - 1];
}

/* These checks are stages of one recovery, and chance decides which of them a stall meets. */
static bool is_recovery(const char *signature)
{
    static const char *const stages[] = {
        "no operation succeeds after healing", "no write succeeds after healing",
        "no node completes the final reads",
        "fewer nodes serve after healing than before the faults",
        "the command 'ready' does not pass again after the faults"};
    bool is = false;

    for (size_t i = 0; i < sizeof stages / sizeof stages[0]; i++)
        is |= begins_with(signature, LIVENESS) &&
              begins_with(signature + strlen(LIVENESS), stages[i]);
    return is;
}

void cause_symptom(const char *signature, char symptom[OCTO_SIGNATURE_BYTES])
{
    static const char exits[] = " exits with status #";
    char plain[SIM_PLAIN_BYTES];

    sim_signature_plain(signature, plain);
    char *const status = test_of_signature(plain) == NULL ? strstr(plain, exits) : NULL;
    char *const rest = status != NULL ? status + strlen(exits) : NULL;
    const size_t joint = rest == NULL                   ? 0
                         : begins_with(rest, " after ") ? strlen(" after ")
                         : begins_with(rest, ": ")      ? strlen(": ")
                                                        : 0;
    const char *const description = strstr(plain, " {");
    if (strcmp(plain, AUDIT_FAILS) == 0)
        (void)snprintf(symptom, OCTO_SIGNATURE_BYTES, NOT_LINEARIZABLE);
    else if (is_recovery(plain))
        (void)snprintf(symptom, OCTO_SIGNATURE_BYTES, LIVENESS "the system does not recover%.140s",
                       description != NULL ? description : "");
    else if (joint == 0)
        (void)snprintf(symptom, OCTO_SIGNATURE_BYTES, "%.*s", (int)OCTO_SIGNATURE_BYTES - 1, plain);
    else
        (void)snprintf(symptom, OCTO_SIGNATURE_BYTES, "%.*s exits: %s", (int)(status - plain),
                       plain, inner_error(rest + joint));
}
