/* How a report becomes a sentence, a subject and two signatures. */
#include "oracle/verdict/verdict.h"

#include <criterion/criterion.h>
#include <stdarg.h>
#include <stdio.h>

static struct octo_verdict verdict;
static struct verdict_finding finding;
static char subject[OCTO_WHY_BYTES];

static void finding_read(void)
{
    finding = verdict_finding(&verdict);
    verdict_subject_text(&finding.subject, subject);
}

__attribute__((format(printf, 1, 2))) static void report(const char *format, ...)
{
    char text[VERDICT_REPORT_BYTES];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    verdict_set(&verdict, OCTO_PROPERTY_BACKUP, text, false);
    finding_read();
}

Test(verdict, tags_give_the_subject)
{
    report(ABOUT_DISK SAY_NODE " loses " SAY_ENTRY " of " SAY_FILE " in operation " SAY_OPERATION,
           2u, UINT64_C(7), "data/log", 0u);
    cr_assert_str_eq(verdict.why, "n2 loses 7 of data/log in operation 0");
    cr_assert_str_eq(subject, "nodes=n2 entries=7 operations=0 file=data/log about=disk");
}

Test(verdict, words_give_no_subject)
{
    report("the plan is stale: n2 has lost entry 7");
    cr_assert_str_eq(subject, "none");
    cr_assert_not(verdict_is_about(&finding.subject, ABOUT_PLAN));
}

Test(verdict, long_path_keeps_its_end)
{
    report("leaves " SAY_FILE, "/a/path/that/is/longer/than/the/subject/allows/backup.part");
    cr_assert_str_eq(subject, "file=/the/subject/allows/backup.part");
}

Test(verdict, signature_has_the_cause_and_no_data)
{
    report("key " SAY_DATA("%s") " is lost after %s", "apple", "a restore");
    cr_assert_str_eq(verdict.why, "key apple is lost after a restore");
    cr_assert_str_eq(finding.signature, "backup: key # is lost after a restore");
}

Test(verdict, a_long_description_ends_with_a_hash)
{
    char text[300] = "", first[VERDICT_SIGNATURE_BYTES];

    report("fails; in %s", "detail");
    verdict_describe(&verdict, "a {torn} page");
    finding_read();
    cr_assert_str_eq(finding.signature, "backup: fails {a (torn} page}");
    cr_assert_str_eq(verdict.why, "fails; in detail");
    memset(text, 'a', sizeof text - 1);
    for (int round = 0; round < 2; round++) {
        memcpy(first, finding.signature, sizeof first);
        text[sizeof text - 2] = (char)('x' + round);
        report("fails%s", "");
        verdict_describe(&verdict, text);
        finding_read();
        cr_assert_eq(strlen(finding.signature), VERDICT_SIGNATURE_BYTES - 1);
        cr_assert_str_eq(strchr(finding.signature, '~') + 5, "}");
        cr_assert_str_neq(finding.signature, first);
    }
}

Test(verdict, extension_keeps_the_subject)
{
    report("leaves " SAY_FILE " on " SAY_NODE, "log", 1u);
    verdict_extend(&verdict, OCTO_PROPERTY_BACKUP, ABOUT_SNAPSHOT "a restore ", "");
    finding_read();
    cr_assert_str_eq(verdict.why, "a restore leaves log on n1");
    cr_assert_str_eq(subject, "nodes=n1 file=log about=snapshot");
}
