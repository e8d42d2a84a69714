#include "tools/load/record.h"

#include "common/output/output.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define BUFFER_BYTES (1u << 20)

/* The command line, as a comment. */
static void line_write(struct record *record, int argc, char **argv)
{
    struct load_bytes line = {.bytes = NULL};

    for (int i = 0; i < argc; i++) {
        const size_t size = strlen(argv[i]);
        char *out = (char *)load_bytes_space(&line, size + 1);
        memcpy(out, argv[i], size);
        out[size] = i + 1 < argc ? ' ' : '\0';
        line.size += size + 1;
    }
    octo_history_comment(&record->writer, (const char *)line.bytes);
    free(line.bytes);
}

bool record_open(struct record *record, const struct workload *workload, int argc, char **argv)
{
    const char *path = workload->options->history;
    FILE *file = command_output_open(path);

    if (file == NULL) {
        command_complain(&load_command, "cannot write the history to '%s': %s", path,
                         strerror(errno));
        return false;
    }
    (void)setvbuf(file, NULL, _IOFBF, BUFFER_BYTES);
    *record = (struct record){.workload = workload};
    record->value = malloc(workload_value_space(workload));
    record->expected = malloc(workload_value_space(workload));
    octo_history_writer_begin(&record->writer, file);
    line_write(record, argc, argv);
    return record->value != NULL && record->expected != NULL;
}

static enum octo_history_answer answer_of(const struct load_operation *operation,
                                          enum load_outcome outcome, const struct answer *answer)
{
    if (outcome == LOAD_FAILED)
        return OCTO_HISTORY_FAILED;
    if (outcome != LOAD_OK)
        return OCTO_HISTORY_UNKNOWN;
    return operation->kind == LOAD_CAS && answer->kind == ANSWER_ABSENT ? OCTO_HISTORY_REFUSED
                                                                        : OCTO_HISTORY_DONE;
}

static struct octo_history_bytes value_of(const struct record *record, struct load_name name,
                                          bool append, char *space)
{
    return (struct octo_history_bytes){space,
                                       workload_value(record->workload, name, append, space)};
}

void record_add(struct record *record, const struct load_operation *operation,
                enum load_outcome outcome, const struct answer *answer, uint64_t sent, uint64_t now)
{
    static const enum octo_history_kind kinds[] = {
        [LOAD_GET] = OCTO_HISTORY_READ,   [LOAD_SET] = OCTO_HISTORY_WRITE,
        [LOAD_CAS] = OCTO_HISTORY_CAS,    [LOAD_APPEND] = OCTO_HISTORY_APPEND,
        [LOAD_DEL] = OCTO_HISTORY_DELETE,
    };
    const enum load_kind kind = operation->kind;
    char key[LOAD_KEY_BYTES];
    struct octo_history_call call = {
        .client = operation->writes.client,
        .invoked_ns = sent,
        .returned_ns = now,
        .kind = kinds[kind],
        .answer = answer_of(operation, outcome, answer),
        .key = {key, workload_key(record->workload, operation->key, key)},
    };

    if (kind == LOAD_CAS)
        call.expected = value_of(record, operation->expects, false, record->expected);
    if (kind != LOAD_GET && kind != LOAD_DEL)
        call.value = value_of(record, operation->writes, kind == LOAD_APPEND, record->value);
    else if (kind == LOAD_GET && outcome == LOAD_OK && answer->kind == ANSWER_VALUE)
        call.value = (struct octo_history_bytes){answer->bytes, answer->size};
    if (outcome == LOAD_OK && answer->kind == ANSWER_NUMBER)
        call.number = (uint64_t)answer->number;
    if (kind == LOAD_GET && record->workload->options->stale)
        (void)fputs("# stale: ", record->writer.file);
    octo_history_write(&record->writer, &call);
}

bool record_close(struct record *record)
{
    int error = octo_history_writer_end(&record->writer);

    if (fclose(record->writer.file) != 0 && error == 0)
        error = errno;
    free(record->value);
    free(record->expected);
    if (error != 0)
        command_complain(&load_command, "the history in '%s' is incomplete: %s",
                         record->workload->options->history, strerror(error));
    return error == 0;
}
