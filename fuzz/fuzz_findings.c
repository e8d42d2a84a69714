/* The file state.txt of --findings. What is read can be written and read again, and can be put into
 * words. */
#include "fuzz/replay.h"
#include "sim/defects/state.h"
#include "sim/defects/steering.h"
#include "sim/defects/tasks.h"

#include <stdlib.h>
#include <string.h>

static char *text_of(const struct defect_list *list)
{
    char *text = NULL;
    size_t size = 0;
    FILE *const out = open_memstream(&text, &size);

    octo_assert(out != NULL);
    state_write(list, out);
    const int closed = fclose(out);
    octo_assert(closed == 0);
    return text;
}

static void list_use(struct defect_list *list)
{
    char words[CAUSE_TEXT_BYTES], symptom[OCTO_SIGNATURE_BYTES];

    list_begin(list);
    list_settle(list);
    (void)schedule_minimizing(list, &(struct schedule){});
    (void)list_steer(list, list->next_seed);
    for (size_t i = 0; i < list->count; i++) {
        cause_symptom(list->defects[i]->signature, symptom);
        (void)cause_title(&list->defects[i]->cause, words);
        (void)cause_text(&list->defects[i]->cause, words);
        (void)list_left_out(list, list->defects[i], words);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *const given = strndup(size > 0 ? (const char *)data : "", size);
    struct defect_list list = {.count = 0}, again = {.count = 0};
    char error[STATE_ERROR_BYTES];

    octo_assert(given != NULL);
    if (state_read(&list, given, error)) {
        char *const first = text_of(&list), *const copy = strdup(first);
        const bool read = copy != NULL && state_read(&again, copy, error);
        octo_assert(read);
        char *const second = text_of(&again);
        octo_assert(strcmp(first, second) == 0);
        list_use(&list);
        free(first);
        free(copy);
        free(second);
    }
    list_free(&list);
    list_free(&again);
    free(given);
    return 0;
}

void fuzz_seeds(const char *directory)
{
    SEED_TEXT(directory, "empty", "octo-findings 1\nscenario test\nnext-seed 17\nruns 16\n\nend\n");
    SEED_TEXT(
        directory, "defect",
        "octo-findings 1\r\n\r\ndefect 2\r\nfolder 2-lost\r\nstage minimized\r\nstatus open\r\n"
        "signature crash: the command 'node' on # exits with status # after a: b c d in e.f {g}\r\n"
        "symptom consistency: lost\r\nfaults kill,clock-step\r\nplaces lost write of log,\r\n"
        "|   Failure: lost\r\nend\r\n");
    SEED_TEXT(directory, "waiting",
              "octo-findings 1\nwaiting 7\nleft-out kill\nrules 4\nwhy lost\n"
              "symptom consistency: lost\nfaults power-loss\nfault-count 3\nend\n");
}
