/* The order of a list of defects, and their source lines. */
#include <criterion/criterion.h>

#include "sim/defects/rank.h"
#include "sim/findings/source.h"
#include "sim/view/story_stacks.h"

#include <stdlib.h>
#include <string.h>

#define COUNT(rows) (sizeof(rows) / sizeof(rows)[0])

Test(listing, each_kind_of_test_has_its_harms)
{
    static const struct {
        const char *symptom;
        enum harm harm;
    } rows[] = {
        {"consistency: lost", HARM_DATA},
        {"linearizable: no order explains command #", HARM_DATA},
        {"durable-ack: # has lost index #", HARM_DATA},
        {"agreement: # and # differ", HARM_DATA},
        {"always: the command 'check' exits: it crashes (badly)", HARM_CHECK},
        {"machine: a seat was sold twice", HARM_CHECK},
        {"test: TestExpiry", HARM_CHECK},
        {"crash: the command 'node' on # exits: a call does not return from here", HARM_CRASH},
        {"machine: # crashes (segmentation fault) in 'apply'", HARM_CRASH},
        {"assert: index > #", HARM_CRASH},
        {"heap: # frees a block twice", HARM_CRASH},
        {"crash: # does not return from 'message'", HARM_STALL},
        {"machine: # does not return from 'apply'", HARM_STALL},
        {"liveness: the system does not recover", HARM_STALL},
        {"availability: an operation has waited for # ms", HARM_STALL},
    };

    for (size_t i = 0; i < COUNT(rows); i++)
        cr_expect_eq(harm_of(rows[i].symptom), rows[i].harm, "%s", rows[i].symptom);
}

static void order_check(const struct defect_list *list, bool new_first, const char *numbers)
{
    const struct defect **const ranked = list_ranked(list, new_first);
    char text[16] = "";

    for (size_t i = 0; ranked[i] != nullptr; i++)
        text[i] = (char)('0' + ranked[i]->number);
    cr_expect_str_eq(text, numbers);
    free(ranked);
}

Test(listing, new_defects_lead_and_then_the_worst)
{
    static const char *const symptoms[] = {"consistency: lost", "consistency: lost", "liveness: a",
                                           "crash: a",          "consistency: lost", "liveness: b",
                                           "crash: b",          "crash: c"};
    struct defect_list list = {};

    for (size_t i = 0; i < COUNT(symptoms); i++)
        strcpy(list_add(&list, 0)->cause.symptom, symptoms[i]);
    list_find(&list, 1)->state = DEFECT_FIXED;
    list_find(&list, 2)->is_known = true;
    list_find(&list, 6)->is_new = list_find(&list, 7)->is_new = true;
    list_find(&list, 8)->is_foreign = true;
    order_check(&list, true, "7654321");
    order_check(&list, false, "5473621");
    list_free(&list);
}

#define LEAD \
    "  Failure: x\n  Look at: ask, where thread 4 of c on c1 waits in read\n       1.000 ms  y\n"
#define HEAD  "  stacks: where the programs wait\n"
#define LOCK  "    thread 1 of s on n1 waits for a lock\n      commit\n      main\n"
#define CITED "    thread 4 of c on c1 waits in read\n      ask\n"
#define IDLE                                                     \
    "    2 goroutines of s on n1 wait in a select\n      tick\n" \
    "    thread 2 of s on n2 is idle, waiting for a lock\n    and 3 more; --stacks prints all\n"

Test(listing, a_report_keeps_only_suspect_stacks)
{
    static const char *const rows[][2] = {{LEAD HEAD IDLE LOCK IDLE CITED, LEAD HEAD LOCK CITED},
                                          {LEAD HEAD IDLE "edited\n", LEAD "edited\n"},
                                          {LEAD HEAD, LEAD},
                                          {LEAD, LEAD}};

    for (size_t i = 0; i < COUNT(rows); i++) {
        char *const story = strdup(rows[i][0]);
        story_idle_stacks_remove(story);
        cr_expect_str_eq(story, rows[i][1]);
        free(story);
    }
}

Test(listing, a_story_names_its_source_line)
{
    static char *files[] = {"a/server.py", "b/server.py", "a/util.go", "c/util.go",
                            "src/log.rs",  "main.c",      "decoder.py"};
    static const char *const rows[][2] = {
        {"  Failure: panicked at src/log.rs:2:5: torn\n", "src/log.rs:2"},
        {"  Failure: size > 0 (../main.c:42)\n", "main.c:42"},
        {"  Failure: x\n  Look at: where it crashes, in f at /ci/c/util.go:9\n", "c/util.go:9"},
        {"  Look at: save at main.c:3\n"
         "  Look at: where it crashes, in \"/octo/files/server.py\", line 33, in f\n",
         "b/server.py:33"},
        {"  Failure: \"/usr/lib/python3/json/decoder.py\", line 355\n  Look at: f at main.c:3\n",
         "main.c:3"},
        {"  Failure: at absent.c:1\n  Look at: f at main.c:3\n", "main.c:3"},
        {"  Failure: util.go:41: got 1\n", "util.go:41"},
        {"  Failure: run.sh: line 4: no such file\n", "run.sh:4"},
        {"  Failure: example.com:80 and 10.0.0.1:80 refuse, main.c:0 main.c:99999999999\n", ""},
        {"  Failure: lost\n      1.000 ms  n1 | main.c:3: fine\n", ""},
    };
    struct source_tree tree = {"/project", "/project/b", files, COUNT(files), true};

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct source_line source;
        char text[64] = "";
        if (source_find(rows[i][0], &tree, &source))
            (void)snprintf(text, sizeof text, "%.40s:%u", source.file, source.line);
        cr_expect_str_eq(text, rows[i][1], "%s gives %s", rows[i][0], text);
    }
}
