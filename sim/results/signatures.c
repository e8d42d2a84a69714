#include "sim/results/signatures.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

/* Rust ends a panic with one of these. */
#define RUST_NOTE ": note: run with `RUST_BACKTRACE=#` environment variable to display a backtrace"
#define RUST_TRACE_NOTE \
    ": note: Some details are omitted, run with `RUST_BACKTRACE=full` for a verbose backtrace."

/* "at <pay+0x4c from apply+0x10>" becomes "at <pay from apply>", and Rust's notes become one. */
void sim_signature_plain(const char *text, char out[SIM_PLAIN_BYTES])
{
    const char *const site = strstr(text, " at <");
    size_t used = 0;

    while (*text != '\0' && used + 1 < SIM_PLAIN_BYTES) {
        if (strcmp(text, RUST_TRACE_NOTE) == 0)
            text = RUST_NOTE;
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

/* The output of a check and the name of a test may end with braces of their own. */
void sim_signature_bare(const char *signature, char bare[OCTO_SIGNATURE_BYTES])
{
    const char *const brace = strrchr(signature, '{');
    const bool described = brace != NULL &&
                           fnmatch("@(crash:|liveness:|availability:|always:* at <)*}", signature,
                                   FNM_EXTMATCH) == 0 &&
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

void sim_signature_oldest(const char *former, char oldest[OCTO_SIGNATURE_BYTES])
{
    const bool is_exit = fnmatch("crash: * on * @(exits with status|dies of) * after *", former,
                                 FNM_EXTMATCH) == 0 &&
                         strstr(former, " at <") == NULL;
    const char *const panic =
        strncmp(former, "always: the command ", 20) == 0 ? strstr(former, ": panicked at ") : NULL;
    const char *const end = is_exit ? strstr(former, " after ") : panic;

    (void)snprintf(oldest, OCTO_SIGNATURE_BYTES, "%.*s%s",
                   (int)(end != NULL ? (size_t)(end - former) : strlen(former)), former,
                   panic != NULL ? RUST_NOTE : "");
}
