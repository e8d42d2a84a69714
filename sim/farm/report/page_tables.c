/* Tables of the HTML page: scenarios, checks, groups of failures, slowest runs. */
#include "sim/farm/report/page.h"

#include <inttypes.h>
#include <stdlib.h>

#include "sim/base/texts.h"
#include "sim/farm/database/known.h"
#include "sim/farm/database/variation.h"
#include "sim/formats/markup.h"
#include "sim/main/report/observations.h"
#include "sim/farm/run/defects.h"

#define BAR_WIDTH   120u
#define GROUPS_OPEN 5u
#define SLOWEST     15u

/* ---- Scenarios --------------------------------------------------------------------------------
 */

/* Draws the share part / all of a bar of BAR_WIDTH, from x on. Returns where it ends. */
static double put_part(FILE *out, const char *sort, double x, uint64_t part, uint64_t all)
{
    const double width = all == 0 ? 0 : (double)BAR_WIDTH * (double)part / (double)all;
    if (part != 0)
        fprintf(out, "<rect class=\"%s\" x=\"%.2f\" width=\"%.2f\" height=\"10\"/>", sort, x,
                width);
    return x + width;
}

static void put_bar(FILE *out, const struct farm_tally *tally, uint64_t all)
{
    fprintf(out, "<td class=\"left\"><svg aria-hidden=\"true\" width=\"%u\" height=\"10\">",
            BAR_WIDTH);
    fprintf(out, "<rect class=\"none\" width=\"%u\" height=\"10\"/>", BAR_WIDTH);
    double x = put_part(out, "red", 0, farm_tally_failed(tally), all);
    x = put_part(out, "amber", x, tally->undecided, all);
    (void)put_part(out, "green", x, tally->ok, all);
    fputs("</svg></td>", out);
}

static void put_cell(FILE *out, uint64_t count, const char *sort)
{
    fprintf(out, "<td class=\"%s\">", count == 0 ? "zero" : sort);
    farm_page_count(out, count);
    fputs("</td>", out);
}

static void put_tally(FILE *out, const struct farm_tally *tally, uint64_t planned)
{
    const uint64_t all = planned > tally->runs ? planned : tally->runs;
    fputs("<td>", out);
    farm_page_count(out, tally->runs);
    if (planned > tally->runs) {
        fputs(" of ", out);
        farm_page_count(out, planned);
    }
    fputs("</td>", out);
    put_bar(out, tally, all);
    put_cell(out, tally->ok, "");
    put_cell(out, tally->broken, "bad");
    put_cell(out, tally->undecided, "fair");
    put_cell(out, tally->excused, "");
    put_cell(out, tally->crash, "bad");
    put_cell(out, tally->hang, "bad");
    put_cell(out, tally->memory, "bad");
    fputs("<td>", out);
    farm_page_time(out, tally->wall_ns / 1000000);
    fputs("</td><td>", out);
    farm_page_time(out, tally->runs == 0 ? 0 : tally->wall_ns / 1000000 / tally->runs);
    fputs("</td>", out);
}

static void put_over(FILE *out, const char *what, uint64_t runs, uint64_t all, uint64_t ppm)
{
    fprintf(out,
            "<tr class=\"over\"><td colspan=\"12\">above the ceiling: %" PRIu64 " of %" PRIu64
            " runs were %s; the scenario allows %.2f&nbsp;%%</td></tr>\n",
            runs, all, what, (double)ppm / 1e4);
}

static void put_scenario(FILE *out, const struct farm_scenario *scenario)
{
    const struct farm_tally *tally = &scenario->tally;
    fputs("<tr><th scope=\"row\"", out);
    markup_attribute(out, "title", scenario->summary);
    fputc('>', out);
    markup_write(out, scenario->name);
    fputs("</th>", out);
    if (tally->runs == 0)
        fputs("<td>0</td><td class=\"left fair\" colspan=\"10\">skipped</td>", out);
    else
        put_tally(out, tally, scenario->planned);
    fputs("</tr>\n", out);
    if (scenario->too_excused)
        put_over(out, "excused", tally->excused, tally->runs, scenario->excused_max_ppm);
    if (scenario->too_undecided)
        put_over(out, "undecided", tally->undecided, tally->runs, scenario->undecided_max_ppm);
    if (scenario->unmet[0] != '\0') {
        fputs("<tr class=\"over\"><td colspan=\"12\">", out);
        markup_write(out, scenario->unmet);
        fputs("</td></tr>\n", out);
    }
}

void farm_page_scenarios(const struct farm_page *page)
{
    static const char *const heads[] = {"ok",   "broken", "undecided", "excused", "crash",
                                        "hang", "memory", "time",      "a run"};
    const struct farm_summary *summary = page->summary;
    farm_page_section(page, "scenarios", "Scenarios",
                      "In an excused run, the liveness check did not wait for a node that must not "
                      "rejoin. Each scenario says how many it allows of these, and of "
                      "undecided checks.");
    fputs("<div class=\"wide\"><table>\n<thead><tr><th scope=\"col\">scenario</th>"
          "<th scope=\"col\">runs</th><th scope=\"col\" class=\"left\">outcome</th>",
          page->out);
    for (size_t i = 0; i < sizeof heads / sizeof heads[0]; i++)
        fprintf(page->out, "<th scope=\"col\">%s</th>", heads[i]);
    fputs("</tr></thead>\n<tbody>\n", page->out);
    for (uint32_t i = 0; i < summary->scenario_count; i++)
        put_scenario(page->out, &summary->scenarios[i]);
    fputs("</tbody>\n<tfoot><tr><th scope=\"row\">all</th>", page->out);
    put_tally(page->out, &summary->total, summary->planned);
    fputs("</tr></tfoot>\n</table></div>\n</section>\n", page->out);
}

/* ---- Checks ---------------------------------------------------------------------------------- */

static void table_begin(FILE *out, const char *const *heads, size_t count)
{
    fputs("<div class=\"wide\"><table>\n<thead><tr>", out);
    for (size_t i = 0; i < count; i++)
        fprintf(out, "<th scope=\"col\">%s</th>", heads[i]);
    fputs("</tr></thead>\n<tbody>\n", out);
}

static void row_begin(FILE *out, const char *name)
{
    fputs("<tr><th scope=\"row\">", out);
    markup_write(out, name);
    fputs("</th>", out);
}

static void put_operations(FILE *out, const struct observations *all)
{
    static const char *const heads[] = {"function", "ok", "fail", "info"};
    uint64_t counts[OBSERVED_FIRST_TABLE];
    const char *name;

    if (sim_function_at(all, 0, counts) == NULL)
        return;
    table_begin(out, heads, sizeof heads / sizeof heads[0]);
    for (uint32_t i = 0; (name = sim_function_at(all, i, counts)) != NULL; i++) {
        row_begin(out, name);
        for (enum observation_kind kind = 0; kind < OBSERVED_FIRST_TABLE; kind++)
            put_cell(out, counts[kind], "");
        fputs("</tr>\n", out);
    }
    fputs("</tbody>\n</table></div>\n", out);
}

void farm_page_properties(const struct farm_page *page)
{
    static const char *const heads[] = {"property", "status", "cases", "broken runs"};
    const struct sim_properties *const all = &page->summary->cases.properties;

    if (!sim_properties_any(all))
        return;
    farm_page_section(page, "evidence", "Evidence", "A property without a case was not judged.");
    table_begin(page->out, heads, sizeof heads / sizeof heads[0]);
    for (enum octo_property i = 1; i < OCTO_PROPERTY_COUNT; i++) {
        if (!all->of[i].listed)
            continue;
        row_begin(page->out, octo_property_text(i));
        fprintf(page->out, "<td>%s</td>", sim_property_status(&all->of[i]));
        put_cell(page->out, all->of[i].cases, "");
        put_cell(page->out, all->of[i].broken_runs, "bad");
        fputs("</tr>\n", page->out);
    }
    fputs("</tbody>\n</table></div>\n", page->out);
    put_operations(page->out, &page->summary->observations);
    fputs("</section>\n", page->out);
}

static void put_check(FILE *out, const struct farm_check *check)
{
    row_begin(out, check->name);
    put_cell(out, check->relying_runs, check->off ? "bad" : "");
    put_cell(out, check->cases.judged, "");
    put_cell(out, check->cases.exempted, "");
    fprintf(out, "<td>%.1f&nbsp;%%</td>", sim_cases_percent(check->cases));
    put_cell(out, check->cases.not_judged, "");
    fputs("</tr>\n", out);
}

void farm_page_checks(const struct farm_page *page)
{
    static const char *const heads[] = {"check",    "runs that rely on it", "judged",
                                        "exempted", "exempted share",       "not judged"};
    const struct farm_cases *const cases = &page->summary->cases;
    char text[FARM_CASES_TEXT_BYTES];

    farm_page_section(page, "checks", "Checks",
                      "A case is exempted if an injected fault excuses it. It is not judged if the "
                      "engine or the size of the cluster does not allow that.");
    table_begin(page->out, heads, sizeof heads / sizeof heads[0]);
    for (uint32_t i = 0; i < cases->count; i++) {
        if (farm_check_shown(&cases->checks[i]))
            put_check(page->out, &cases->checks[i]);
    }
    fprintf(page->out, "</tbody>\n</table></div>\n<p>%s</p>\n",
            farm_exempt_text(page->summary, text));
    if (cases->failovers != 0)
        fprintf(page->out, "<p>%s</p>\n", farm_failover_text(cases, text));
    fputs("</section>\n", page->out);
}

/* ---- Groups of failures -----------------------------------------------------------------------
 */

/* Shows the command that writes a run as a page. */
static void put_picture_line(FILE *out, const char *replay, const char *name, uint64_t number)
{
    char line[SIM_REPLAY_BYTES + 64];
    (void)snprintf(line, sizeof line, "%s --html %s-%" PRIu64 ".html", replay, name, number);
    farm_page_replay(out, line);
}

static void put_plan(const struct farm_page *page, const struct farm_plan *plan, uint64_t number)
{
    char *const story = farm_plan_story(plan->text), replay[SIM_REPLAY_BYTES];

    if (plan->kept != NULL) {
        fputs("</dd>\n<dt>regression test</dt><dd>", page->out);
        markup_write(page->out, plan->kept);
        fputs("</dd>\n<dt>look at the plan</dt><dd>", page->out);
        put_picture_line(page->out, farm_plan_replay(page->arguments, plan->kept, replay), "plan",
                         number);
    }
    if (story != NULL) {
        fputs("</dd>\n<dt>story</dt><dd><code class=\"story\">", page->out);
        markup_write(page->out, story);
        fputs("</code>", page->out);
    }
    sqlite3_free(story);
}

/* Links to a file in the directory of the page. */
static void put_link(FILE *out, const char *path)
{
    const char *const name = last_name(path);
    fputs("<a href=\"", out);
    for (const char *at = name; *at != '\0'; at++) {
        const bool plain = (*at >= 'a' && *at <= 'z') || (*at >= 'A' && *at <= 'Z') ||
                           (*at >= '0' && *at <= '9') || *at == '-' || *at == '.' || *at == '_';
        fprintf(out, plain ? "%c" : "%%%02X", (unsigned char)*at);
    }
    fputs("\">", out);
    markup_write(out, name);
    fputs("</a>", out);
}

/* The status is one of the program's own words, and needs no escaping. */
static void put_status(FILE *out, const char *status)
{
    if (status != NULL)
        fprintf(out, " <span class=\"status %s\">%s</span>", status, status);
}

static void put_group(const struct farm_page *page, const struct farm_group *group, uint64_t number)
{
    FILE *const out = page->out;
    fprintf(out, "<details%s><summary><b>", number < GROUPS_OPEN ? " open" : "");
    farm_page_count(out, group->runs);
    fputs("&nbsp;&times;</b> ", out);
    markup_write(out, group->signature);
    put_status(out, group->notes.status);
    fputs("</summary>\n<dl class=\"facts\">\n<dt>first</dt><dd>", out);
    markup_write(out, group->scenario);
    fprintf(out, ", seed %" PRIu64, group->seed);
    if (group->scenarios > 1)
        fprintf(out, "; in %" PRIu64 " scenarios", group->scenarios);
    fputs("</dd>\n<dt>why</dt><dd>", out);
    markup_write(out, group->why);
    char *const values = farm_variation_text(page->store, group->signature);
    if (values != NULL) {
        fputs("</dd>\n<dt>vary</dt><dd>", out);
        farm_page_lines(out, values);
    }
    free(values);
    fputs("</dd>\n<dt>repeat it</dt><dd>", out);
    farm_page_replay(out, group->replay);
    if (group->notes.plan != NULL) {
        fputs("</dd>\n<dt>minimized plan</dt><dd>", out);
        put_link(out, group->notes.plan);
    } else if (group->notes.no_plan != NULL) {
        fputs("</dd>\n<dt>not minimized</dt><dd>", out);
        markup_write(out, group->notes.no_plan);
    }
    for (uint32_t i = 0; i < FARM_PLANS_MAX; i++)
        put_plan(page, &group->notes.plans[i], i + 1);
    char *const entry = farm_known_offer(page->store, group->signature);
    if (entry != NULL) {
        fputs("</dd>\n<dt>entry for --known</dt><dd>", out);
        markup_write(out, entry);
    }
    free(entry);
    fputs("</dd>\n<dt>look at it</dt><dd>", out);
    if (group->notes.picture != NULL)
        put_link(out, group->notes.picture);
    else
        put_picture_line(out, group->replay, "seed", group->seed);
    fputs("</dd>\n</dl></details>\n", out);
}

void farm_page_groups(const struct farm_page *page)
{
    struct farm_rows rows;
    struct farm_group group;
    uint64_t count = 0;
    farm_page_section(page, "failures", "Failures",
                      "Failed runs are grouped by signature, and each group shows its smallest "
                      "seed. A click on a line selects it.");
    farm_groups_open(&rows, page->store);
    for (; farm_groups_next(&rows, &group); count++) {
        if (count < FARM_GROUPS_SHOWN)
            put_group(page, &group, count);
    }
    if (count > FARM_GROUPS_SHOWN) {
        fprintf(page->out, "<p class=\"soft\">%" PRIu64 " more groups are not shown; ",
                count - FARM_GROUPS_SHOWN);
        markup_write(page->out, farm_called);
        fputs(" report names them.</p>\n", page->out);
    }
    fputs("</section>\n", page->out);
}

void farm_page_former_groups(const struct farm_page *page)
{
    FILE *const out = page->out;
    struct farm_rows rows;
    struct farm_former_group group;
    uint64_t count = 0;
    farm_page_section(page, "baseline", "Failures of the baseline that did not recur",
                      "A group is fixed if one of its runs was repeated and passed. For programs, "
                      "its plans decide.");
    for (farm_former_groups_open(&rows, page->store); farm_former_groups_next(&rows, &group);
         count++) {
        fputs("<details><summary>", out);
        markup_write(out, group.signature);
        put_status(out, group.status);
        fprintf(out,
                "</summary>\n<p>%" PRIu64 " of its %" PRIu64
                " runs were repeated and passed.</p>\n",
                group.passed, group.runs);
        if (group.answer != NULL) {
            fputs("<p>", out);
            markup_write(out, group.answer);
            fputs("</p>\n", out);
        }
        farm_page_replay(out, group.replay);
        fputs("</details>\n", out);
    }
    fputs(count == 0 ? "<p>There are none.</p>\n</section>\n" : "</section>\n", out);
}

/* ---- Slowest runs -----------------------------------------------------------------------------
 */

static void put_slow_run(FILE *out, const struct farm_run *run)
{
    fputs("<tr><th scope=\"row\">", out);
    markup_write(out, run->scenario);
    fprintf(out, "</th><td>%" PRIu64 "</td><td class=\"left\">", run->seed);
    markup_write(out, run->verdict);
    fputs("</td><td>", out);
    farm_page_time(out, run->wall_ns / 1000000);
    if (run->ended) {
        fputs("</td><td>", out);
        farm_page_time(out, run->virtual_ns / 1000000);
        fputs("</td><td>", out);
        farm_page_count(out, run->events);
        fputs("</td><td>", out);
        farm_page_count(out, sim_rate(run->events, run->wall_ns));
    } else {
        fputs("</td><td>-</td><td>-</td><td>-", out);
    }
    fputs("</td><td class=\"left\">", out);
    farm_page_replay(out, run->replay);
    fputs("</td></tr>\n", out);
}

void farm_page_slowest(const struct farm_page *page)
{
    struct farm_rows rows;
    struct farm_run run;
    farm_page_section(
        page, "slowest", "Slowest runs",
        "The runs are sorted by real time. Virtual time is the time in the simulation.");
    fputs("<div class=\"wide\"><table>\n<thead><tr><th scope=\"col\">scenario</th>"
          "<th scope=\"col\">seed</th><th scope=\"col\" class=\"left\">verdict</th>"
          "<th scope=\"col\">time</th><th scope=\"col\">virtual</th><th scope=\"col\">events</th>"
          "<th scope=\"col\">events/s</th><th scope=\"col\" class=\"left\">repeat it</th></tr>"
          "</thead>\n<tbody>\n",
          page->out);
    farm_rows_open(&rows, page->store, FARM_SLOWEST);
    for (uint32_t i = 0; i < SLOWEST && farm_rows_next(&rows, &run); i++)
        put_slow_run(page->out, &run);
    farm_rows_close(&rows);
    fputs("</tbody>\n</table></div>\n</section>\n", page->out);
}
