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
constexpr size_t SHOWN_BYTES_MAX = 64 << 10; /* of a plan or a report */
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
    "pre.lead{white-space:pre-wrap;overflow-wrap:anywhere}summary{cursor:pointer}"
    "summary small{overflow-wrap:anywhere}"
    /* On a phone, each row of the table is a block. */
    "@media(max-width:44rem){body{margin:1rem auto;padding:0 .6rem}h1{font-size:1.4rem}"
    "section{padding:.7rem}pre{white-space:pre-wrap;overflow-wrap:anywhere}"
    "th{display:none}table,tbody{display:block}"
    "tr{display:grid;grid-template-columns:2rem 1fr;gap:0 .3rem}"
    "tr+tr{padding:.5rem 0;border-bottom:1px solid var(--line)}"
    "td{padding:0;border:0;grid-column:2}td:first-child{grid-column:1}.short{white-space:normal}"
    "td:nth-child(n+3):not(:empty)::before{color:var(--soft)}"
    "td:nth-child(3):not(:empty)::before{content:'It needs '}"
    "td:nth-child(4)::before{content:'Its plan: '}td:nth-child(5)::before{content:'Runs: '}}";

static void element_write(FILE *out, const char *before, const char *text, const char *after)
{
    if (text[0] == '\0')
        return;
    fputs(before, out);
    markup_write(out, text);
    fputs(after, out);
}

static void row_write(const struct findings *findings, const struct defect *defect, FILE *out)
{
    struct defect_words words;

    defect_words(&findings->list, defect, &words);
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

/* A browser would download a report or a plan, so the page has their text. */
static void file_write(const struct findings *findings, const struct defect *defect,
                       const char *name, const char *label, FILE *out)
{
    char path[PATH_MAX];
    char *const text = folder_read(folder_path(&findings->folder, defect, name, path));

    if (text == nullptr)
        return;
    char *stamp = strstr(text, STAMP_WORDS);
    while (stamp != nullptr && stamp > text && stamp[-1] != '\n')
        stamp--;
    if (stamp != nullptr) { /* The user may have written below it. */
        const char *const rest = strchrnul(stamp, '\n');
        memmove(stamp, rest, strlen(rest) + 1);
    }
    const bool is_long = strlen(text) > SHOWN_BYTES_MAX;
    if (is_long)
        text[SHOWN_BYTES_MAX] = '\0';
    fprintf(out, "<details><summary>%s <small class=soft>", label);
    markup_write(out, defect->folder);
    fprintf(out, "/%s</small></summary>", name);
    element_write(out, "<pre class=lead>", text, "</pre>");
    fputs(is_long ? "<p>The file has the rest.</details>\n" : "</details>\n", out);
    free(text);
}

static void section_write(const struct findings *findings, const struct defect *defect, FILE *out)
{
    const struct defect_list *const list = &findings->list;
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
    file_write(findings, defect, DEFECT_REPORT, "Bug report", out);
    if (defect->has_plan)
        file_write(findings, defect, DEFECT_PLAN, "Plan", out);
    if (defect->has_story || defect->stage != DEFECT_WAITING) {
        fputs("<p><a href=\"", out);
        markup_path(out, defect->folder); /* The user may have given it any name. */
        fputs("/" DEFECT_DIAGRAM "\">Diagram and logs</a>", out);
    }
    fputs("</section>\n", out);
}

static void defects_write(const struct findings *findings, bool new_first,
                          void (*write)(const struct findings *, const struct defect *, FILE *),
                          FILE *out)
{
    const struct defect **const ranked = list_ranked(&findings->list, new_first);

    for (size_t i = 0; ranked[i] != nullptr; i++)
        write(findings, ranked[i], out);
    free(ranked);
}

static void gaps_write(const struct gaps *gaps, FILE *out)
{
    fprintf(out, "<section><h2>Not tested</h2>%s", gaps->count == 0 ? "<p>" TESTED_NO_GAP "." : "");
    for (size_t i = 0; i < gaps->count; i++)
        element_write(out, "<p>&ndash; ", gaps->texts[i], "\n");
    fputs("</section>\n", out);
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
        defects_write(findings, true, row_write, out);
        fputs("</table>\n<p class=soft>A plan repeats its failure exactly. &ldquo;Fails 7 of "
              "10&rdquo; means that its faults also caused the failure under 7 of 10 other "
              "schedules, which vary the timing. &ldquo;Runs&rdquo; counts the runs of the search "
              "that failed this way.</p>\n",
              out);
    }
    gaps_write(tested_gaps(findings), out);
    defects_write(findings, false, section_write, out);
    element_write(out, "<section><h2>What the latest search covered</h2><pre>", summary,
                  "</pre></section>\n");
    free(summary);
}
