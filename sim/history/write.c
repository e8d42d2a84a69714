/* The writer of Octo's own history format. */
#include "sim/history/write.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

/* The callers of these functions hold the file's lock. */
static void put_byte(FILE *file, unsigned char byte, bool escaped)
{
    static const char digits[] = "0123456789ABCDEF";

    if (!escaped) {
        (void)putc_unlocked(byte, file);
        return;
    }
    (void)putc_unlocked('%', file);
    (void)putc_unlocked(digits[byte >> 4], file);
    (void)putc_unlocked(digits[byte & 15], file);
}

/* Returns true if the word, without escapes, would be mistaken for something else. */
static bool has_meaning(struct octo_history_bytes word)
{
    static const char *const words[] = {"-", "?", "failed"};

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (word.size == strlen(words[i]) && memcmp(word.at, words[i], word.size) == 0)
            return true;
    }
    return false;
}

/* Writes a space and the word. */
static void put_word(FILE *file, struct octo_history_bytes word)
{
    const unsigned char *bytes = word.at;

    (void)putc_unlocked(' ', file);
    if (bytes == NULL) {
        (void)putc_unlocked('-', file);
        return;
    }
    if (word.size == 0)
        (void)putc_unlocked('%', file);
    const bool escape_first = has_meaning(word);
    for (size_t i = 0; i < word.size; i++)
        put_byte(file, bytes[i],
                 bytes[i] < '!' || bytes[i] > '~' || bytes[i] == '%' || (i == 0 && escape_first));
}

static void put_question(FILE *file, const struct octo_history_call *call)
{
    static const char *const names[] = {
        [OCTO_HISTORY_READ] = "get",   [OCTO_HISTORY_WRITE] = "set",
        [OCTO_HISTORY_DELETE] = "del", [OCTO_HISTORY_APPEND] = "append",
        [OCTO_HISTORY_CAS] = "cas",
    };

    (void)fprintf(file, "%" PRIu64 " %" PRIu64, call->client, call->invoked_ns);
    if (call->answer == OCTO_HISTORY_UNKNOWN)
        (void)fputs(" -", file);
    else
        (void)fprintf(file, " %" PRIu64, call->returned_ns);
    (void)fprintf(file, " %s", names[call->kind]);
    put_word(file, call->key);
    if (call->kind == OCTO_HISTORY_CAS)
        put_word(file, call->expected);
    if (call->kind != OCTO_HISTORY_READ && call->kind != OCTO_HISTORY_DELETE)
        put_word(file, call->value);
    (void)fputs(" =", file);
}

static void put_done(FILE *file, const struct octo_history_call *call)
{
    switch (call->kind) {
    case OCTO_HISTORY_READ:
        put_word(file, call->value);
        break;
    case OCTO_HISTORY_DELETE:
    case OCTO_HISTORY_APPEND:
        (void)fprintf(file, " %" PRIu64, call->number);
        break;
    case OCTO_HISTORY_WRITE:
    case OCTO_HISTORY_CAS:
        (void)fputs(" ok", file);
        break;
    }
}

static void put_answer(FILE *file, const struct octo_history_call *call)
{
    switch (call->answer) {
    case OCTO_HISTORY_DONE:
        put_done(file, call);
        break;
    case OCTO_HISTORY_REFUSED:
        (void)fputs(" no", file);
        break;
    case OCTO_HISTORY_UNKNOWN:
        (void)fputs(" ?", file);
        break;
    case OCTO_HISTORY_FAILED:
        (void)fputs(" failed", file);
        break;
    }
    (void)putc_unlocked('\n', file);
}

/* Locks the file; false after an error. */
static bool writer_enter(struct octo_history_writer *writer)
{
    flockfile(writer->file);
    if (writer->error == 0) {
        errno = 0;
        return true;
    }
    funlockfile(writer->file);
    return false;
}

static void writer_leave(struct octo_history_writer *writer)
{
    if (ferror(writer->file))
        writer->error = errno == 0 ? EIO : errno;
    funlockfile(writer->file);
}

void octo_history_writer_begin(struct octo_history_writer *writer, FILE *file)
{
    *writer = (struct octo_history_writer){.file = file};
    if (!writer_enter(writer))
        return;
    (void)fputs("octo-history 1\n", file);
    writer_leave(writer);
}

void octo_history_write(struct octo_history_writer *writer, const struct octo_history_call *call)
{
    octo_assert(call->kind != 0);
    octo_assert(call->answer != 0);
    octo_assert(call->answer != OCTO_HISTORY_REFUSED || call->kind == OCTO_HISTORY_CAS);
    octo_assert(call->answer == OCTO_HISTORY_UNKNOWN || call->returned_ns >= call->invoked_ns);
    if (!writer_enter(writer))
        return;
    put_question(writer->file, call);
    put_answer(writer->file, call);
    writer_leave(writer);
}

void octo_history_comment(struct octo_history_writer *writer, const char *text)
{
    if (!writer_enter(writer))
        return;
    do {
        const size_t size = strcspn(text, "\r\n");
        (void)fprintf(writer->file, "# %.*s\n", (int)size, text);
        text += size;
        text += strspn(text, "\r\n");
    } while (*text != '\0');
    writer_leave(writer);
}

int octo_history_writer_end(struct octo_history_writer *writer)
{
    if (writer_enter(writer)) {
        (void)fflush(writer->file);
        writer_leave(writer);
    }
    return writer->error;
}
