/* index.html of --findings. It has no scripts, and loads nothing.
 *
 * The page is committed. All that changes with each search is therefore on the line of the heading,
 * on each defect's line of the table, and on the last line. The sections keep their order when a
 * defect is no longer new. */
#include "sim/findings/session.h"

#include "sim/defects/rank.h"
#include "sim/formats/buffer.h"
#include "sim/formats/markup.h"

#include <inttypes.h>
#include <stdlib.h>

constexpr uint32_t LIKENESSES_MAX = 8;
constexpr size_t NEIGHBOURS_MAX = 256; /* A section looks at so many, so a long list stays fast. */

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
    markup_write(out, words.title);
    fputs(defect->is_new ? "</a> <strong>new</strong>" : "</a>", out);
    element_write(out, "<br>", words.mark, "");
    element_write(out, "<br><small class=soft>", words.seen, "</small>");
    fputs("<td>", out);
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

static void likenesses_write(const struct defect_list *list, const struct defect *defect, FILE *out)
{
    uint32_t count = 0;

    for (size_t i = 0; i < list->count && i < NEIGHBOURS_MAX && count < LIKENESSES_MAX; i++) {
        const struct defect *const other = list->defects[i];
        const char *const likeness = likeness_of(&defect->cause, &other->cause);
        if (other != defect && !other->is_foreign && likeness != NULL)
            fprintf(out, "%s<a href=\"#defect-%" PRIu64 "\">%" PRIu64 "</a> (%s)",
                    count++ == 0 ? "<p class=soft>It may share a cause with " : ", ", other->number,
                    other->number, likeness);
    }
    fputs(count > 0 ? ".\n" : "\n", out);
}

/* The user may have given the folder any name. */
static void link_write(const char *before, const struct defect *defect, const char *file,
                       const char *text, FILE *out)
{
    fprintf(out, "%s<a href=\"", before);
    markup_path(out, defect->folder);
    fprintf(out, "/%s\">%s</a>", file, text);
}

static void section_write(const struct defect_list *list, const struct defect *defect, FILE *out)
{
    struct defect_words words;

    defect_words(list, defect, &words);
    fprintf(out, "<section id=\"defect-%" PRIu64 "\"><h2>%" PRIu64 ". ", defect->number,
            defect->number);
    element_write(out, "", words.title, "</h2>\n");
    element_write(out, "<p>It needs ", words.faults, ".");
    element_write(out, "<p>Status: ", words.note, ".");
    element_write(out, "<p>Warning: ", defect->proof.warnings, ".");
    element_write(out, "<p class=soft>So that it hides no other defect, ", words.left_out, ".");
    likenesses_write(list, defect, out);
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

static void defects_write(const struct defect_list *list, bool new_first,
                          void (*write)(const struct defect_list *, const struct defect *, FILE *),
                          FILE *out)
{
    const struct defect **const ranked = list_ranked(list, new_first);

    for (size_t i = 0; ranked[i] != nullptr; i++)
        write(list, ranked[i], out);
    free(ranked);
}

void page_write(const struct findings *findings, FILE *out)
{
    const struct defect_list *const list = &findings->list;
    struct buffer buffer = {};

    report_search(findings, buffer_file(&buffer));
    char *const summary = buffer_take(&buffer);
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
        defects_write(list, true, row_write, out);
        fputs("</table>\n", out);
    }
    defects_write(list, false, section_write, out);
    element_write(out, "<section><h2>What the latest search covered</h2><pre>", summary,
                  "</pre></section>\n");
    free(summary);
}
