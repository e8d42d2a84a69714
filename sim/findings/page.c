/* index.html of --findings. It has no scripts, and loads nothing. */
#include "sim/findings/session.h"

#include "sim/base/host_memory.h"
#include "sim/main/report/markup.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>

static const char style[] =
    ":root{color-scheme:light dark;--soft:light-dark(#5a6270,#9ba5b3);--line:#8884}"
    "body{max-width:72rem;margin:2rem auto;padding:0 1rem;font:16px/1.5 system-ui,sans-serif}"
    "h1{font-size:1.8rem;line-height:1.2;margin:0 0 1rem}h2{font-size:1.2rem;margin:0}"
    "h2,td,p{overflow-wrap:anywhere}.soft,th{color:var(--soft)}p{margin:.4rem 0}"
    "table{border-collapse:collapse;width:100%}th{font-weight:500}"
    "th,td{padding:.4rem .6rem;text-align:left;vertical-align:top;"
    "border-bottom:1px solid var(--line)}.short{white-space:nowrap}"
    "section{margin:1.5rem 0;padding:1rem 1.25rem;border:1px solid var(--line);border-radius:8px}"
    "pre{margin:.5rem 0;padding:.6rem;background:#8881;border-radius:6px;overflow-x:auto;"
    "font:.82rem/1.5 ui-monospace,Menlo,Consolas,monospace}"
    "pre.lead{white-space:pre-wrap;overflow-wrap:anywhere}summary{cursor:pointer}";

static void element_write(FILE *out, const char *before, const char *text, const char *after)
{
    if (text[0] == '\0')
        return;
    fputs(before, out);
    markup_write(out, text);
    fputs(after, out);
}

static void row_write(const struct defect_list *list, const struct defect *defect, FILE *out)
{
    struct defect_words words;

    defect_words(list, defect, &words);
    fprintf(out, "<tr><td class=short>%" PRIu64 "<td><a href=\"#defect-%" PRIu64 "\">",
            defect->number, defect->number);
    element_write(out, "", words.title, "</a><td>");
    markup_write(out, words.faults);
    fprintf(out, "<td class=short>%s<td class=short>%" PRIu64 "\n", words.state, defect->runs);
}

static void story_write(const struct defect *defect, uint32_t parts, const char *before,
                        const char *after, FILE *out)
{
    char *const story = strdup(defect->story != NULL ? defect->story : "");
    bool any = false;

    for (char *rest = story; rest != NULL && *rest != '\0';) {
        const char *const line = strsep(&rest, "\n");
        if ((story_part_of(line) & parts) == 0)
            continue;
        element_write(out, any ? "" : before, line + (strspn(line, " ") >= 2 ? 2 : 0), "\n");
        any = true;
    }
    fputs(any ? after : "", out);
    free(story);
}

/* Returns why two defects may share a cause, or NULL. */
static const char *likeness_of(const struct cause *a, const struct cause *b)
{
    return cause_shares_file(a, b)                        ? "a fault at the same file"
           : cause_loses_names(a) && cause_loses_names(b) ? "a lost change of a directory too"
           : strcmp(a->symptom, b->symptom) == 0          ? "the same symptom"
                                                          : NULL;
}

/* The user may have given the folder any name. */
static void link_write(const char *before, const struct defect *defect, const char *file,
                       const char *text, FILE *out)
{
    fprintf(out, "%s<a href=\"", before);
    for (const char *at = defect->folder; *at != '\0'; at++)
        fprintf(out, (isascii(*at) && isalnum(*at)) || *at == '-' ? "%c" : "%%%02X", (uint8_t)*at);
    fprintf(out, "/%s\">%s</a>", file, text);
}

static void section_write(const struct defect_list *list, const struct defect *defect, FILE *out)
{
    const char *before = "<p class=soft>It may share a cause with ";
    struct defect_words words;

    defect_words(list, defect, &words);
    fprintf(out, "<section id=\"defect-%" PRIu64 "\"><h2>%" PRIu64 ". ", defect->number,
            defect->number);
    element_write(out, "", words.title, "</h2>\n");
    element_write(out, "<p>It needs ", words.faults, ".");
    element_write(out, "<p>Status: ", words.note, ".");
    element_write(out, "<p>Warning: ", defect->proof.warnings, ".");
    element_write(out, "<p class=soft>So that it hides no other defect, ", words.left_out, ".");
    for (size_t i = 0; i < list->count; i++) {
        const struct defect *const other = list->defects[i];
        const char *const likeness = likeness_of(&defect->cause, &other->cause);
        if (other == defect || other->is_foreign || likeness == NULL)
            continue;
        fprintf(out, "%s<a href=\"#defect-%" PRIu64 "\">%" PRIu64 "</a> (%s)", before,
                other->number, other->number, likeness);
        before = ", ";
    }
    fputs(before[0] == ',' ? ".\n" : "\n", out);
    story_write(defect, ~(uint32_t)STORY_STEPS, "<pre class=lead>", "</pre>", out);
    story_write(defect, STORY_STEPS, "<details><summary>Steps</summary><pre>", "</pre></details>",
                out);
    link_write("<p>", defect, DEFECT_REPORT, "Bug report", out);
    if (defect->has_plan)
        link_write(" &middot; ", defect, DEFECT_PLAN, "Plan", out);
    if (defect->has_story || defect->stage != DEFECT_WAITING)
        link_write(" &middot; ", defect, DEFECT_DIAGRAM, "Diagram and logs", out);
    fputs("</section>\n", out);
}

/* Open defects come first. */
static void defects_write(const struct defect_list *list,
                          void (*write)(const struct defect_list *, const struct defect *, FILE *),
                          FILE *out)
{
    for (int open = 1; open >= 0; open--) {
        for (size_t i = 0; i < list->count; i++) {
            const struct defect *const defect = list->defects[i];
            if (!defect->is_foreign && (defect_status(defect) == STATUS_OPEN) == open)
                write(list, defect, out);
        }
    }
}

void page_write(const struct findings *findings, FILE *out)
{
    const struct defect_list *const list = &findings->list;
    char *summary = NULL;
    size_t size = 0;
    FILE *const text = open_memstream(&summary, &size);

    host_memory_require(text != NULL);
    report_search(findings, text);
    host_memory_require(fclose(text) == 0);
    fputs("<!doctype html>\n<html lang=en><meta charset=utf-8>"
          "<meta name=viewport content=\"width=device-width,initial-scale=1\">\n<title>Octo: ",
          out);
    markup_write(out, list->scenario);
    fprintf(out, "</title>\n<style>%s</style>\n", style);
    element_write(out, "<p class=soft>Findings of ", list->scenario, "</p>\n");
    fputs("<h1>", out);
    report_headline(list, out);
    fputs("</h1>\n", out);
    if (list->count > 0 && !list->defects[0]->is_foreign) {
        fputs("<table><tr><th><th>Defect<th>It needs<th>Its plan<th>Runs\n", out);
        defects_write(list, row_write, out);
        fputs("</table>\n", out);
    }
    defects_write(list, section_write, out);
    element_write(out, "<section><h2>What the latest search covered</h2><pre>", summary,
                  "</pre></section>\n");
    free(summary);
}
