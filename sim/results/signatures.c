#include "sim/results/signatures.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

/* "at <pay+0x4c from apply+0x10>" becomes "at <pay from apply>". */
void sim_signature_plain(const char *text, char out[SIM_PLAIN_BYTES])
{
    const char *const site = strstr(text, " at <");
    size_t used = 0;

    while (*text != '\0' && used + 1 < SIM_PLAIN_BYTES) {
        if (site != NULL && text > site && strncmp(text, "+0x", 3) == 0)
            text += 3 + strspn(text + 3, "0123456789abcdef");
        else
            out[used++] = *text++;
    }
    out[used] = '\0';
}

bool sim_signatures_equal(const char *a, const char *b)
{
    char plain_a[SIM_PLAIN_BYTES], plain_b[SIM_PLAIN_BYTES];

    sim_signature_plain(a, plain_a);
    sim_signature_plain(b, plain_b);
    return strcmp(plain_a, plain_b) == 0;
}

/* The signatures of other properties may end with any text of a user. */
#define DOUBTED "@(steady-lead|liveness|availability|administration|bounded|transport):*"

bool sim_signature_is_suspicion(const char *signature)
{
    return fnmatch(DOUBTED " {" SIGNATURE_SUSPECTED "}", signature, FNM_EXTMATCH) == 0;
}

bool sim_signature_is_doubt(const char *signature)
{
    return sim_signature_is_suspicion(signature) ||
           fnmatch(DOUBTED " {" SIGNATURE_LATE "}", signature, FNM_EXTMATCH) == 0;
}

/* The output of a check and the name of a test may end with braces of their own. */
void sim_signature_bare(const char *signature, char bare[OCTO_SIGNATURE_BYTES])
{
    const char *const brace = strrchr(signature, '{');
    const bool described =
        brace != NULL &&
        fnmatch("@(crash:|" DOUBTED "|always:* at <)*}", signature, FNM_EXTMATCH) == 0 &&
        brace[-1] == ' ';

    (void)snprintf(bare, OCTO_SIGNATURE_BYTES, "%.*s",
                   (int)(described ? (size_t)(brace - 1 - signature) : strlen(signature)),
                   signature);
}

bool sim_signature_covers(const char *stored, const char *signature)
{
    char bare[OCTO_SIGNATURE_BYTES];

    sim_signature_bare(signature, bare);
    return sim_signatures_equal(stored, signature) || sim_signatures_equal(stored, bare);
}
