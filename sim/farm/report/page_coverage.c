/* Heat maps of the HTML page: in how many runs of each scenario each fault and each coverage probe
 * occurred. */
#include "sim/farm/report/page.h"

#include <inttypes.h>
#include <stdlib.h>

#include "sim/farm/database/variation.h"
#include "sim/formats/markup.h"

#define CELL 16u
#define LEFT 170u
#define TOP  150u
#define TAIL 90u /* right of the last column, for its name */

struct map {
    const struct farm_page *page;
    enum farm_kind kind;
    const struct farm_names *names;
    const struct farm_coverage *coverage;
    uint32_t count, columns[FARM_NAMES_MAX]; /* the numbers of the names that are shown */
};

/* Levels 1 to 5 of the key below; 0: in no run. */
static uint32_t level(uint64_t runs, uint64_t all)
{
    if (runs == 0 || all == 0)
        return 0;
    const uint64_t percent = runs * 100 / all;
    return percent < 10 ? 1 : percent < 30 ? 2 : percent < 60 ? 3 : percent < 90 ? 4 : 5;
}

static void put_columns(FILE *out, const struct map *map)
{
    const struct farm_counts *all =
        &map->coverage->of[map->page->summary->scenario_count][map->kind];
    for (uint32_t column = 0; column < map->count; column++) {
        const uint32_t i = map->columns[column];
        fprintf(out, "<text transform=\"translate(%u %u) rotate(-60)\"%s>",
                LEFT + column * CELL + 11, TOP - 6, all->runs[i] == 0 ? " class=\"never\"" : "");
        markup_write(out, map->names->name[i]);
        fputs("</text>\n", out);
    }
}

static void put_cell(FILE *out, const struct map *map, uint32_t scenario, uint32_t column)
{
    const uint32_t name = map->columns[column];
    const struct farm_scenario *row = &map->page->summary->scenarios[scenario];
    const struct farm_counts *counts = &map->coverage->of[scenario][map->kind];
    fprintf(out, "<rect class=\"h%u\" x=\"%u\" width=\"%u\" height=\"%u\"><title>",
            level(counts->runs[name], row->tally.runs), LEFT + column * CELL, CELL - 1, CELL - 1);
    markup_write(out, row->name);
    fputs(": ", out);
    markup_write(out, map->names->name[name]);
    fprintf(out, " in %" PRIu64 " of %" PRIu64 " runs, %" PRIu64 " times</title></rect>",
            counts->runs[name], row->tally.runs, counts->sums[name]);
}

/* Empty cells are not drawn individually. One bar behind the row represents them. */
static void put_row(FILE *out, const struct map *map, uint32_t scenario)
{
    const struct farm_counts *counts = &map->coverage->of[scenario][map->kind];
    fprintf(out, "<g class=\"row\" transform=\"translate(0 %u)\">", TOP + scenario * CELL);
    fprintf(out, "<text x=\"%u\" y=\"12\" text-anchor=\"end\">", LEFT - 8);
    markup_short(out, map->page->summary->scenarios[scenario].name, 24);
    fprintf(out, "</text><rect class=\"none\" x=\"%u\" width=\"%u\" height=\"%u\"/>", LEFT,
            map->count * CELL - 1, CELL - 1);
    for (uint32_t i = 0; i < map->count; i++) {
        if (counts->runs[map->columns[i]] != 0)
            put_cell(out, map, scenario, i);
    }
    fputs("</g>\n", out);
}

static void put_key(FILE *out)
{
    static const char *const texts[] = {"never",     "less than 10&nbsp;%",
                                        "10&nbsp;%", "30&nbsp;%",
                                        "60&nbsp;%", "90&nbsp;% of the runs, or more"};
    fputs("<p class=\"key\">", out);
    for (uint32_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        char sort[8] = "none";
        if (i != 0)
            (void)snprintf(sort, sizeof sort, "h%u", i);
        fprintf(out,
                "<span><svg aria-hidden=\"true\" width=\"13\" height=\"13\"><rect class=\"%s\""
                " width=\"13\" height=\"13\"/></svg>%s</span>\n",
                sort, texts[i]);
    }
    fputs("</p>\n", out);
}

static void put_never(FILE *out, const struct map *map)
{
    const struct farm_counts *all =
        &map->coverage->of[map->page->summary->scenario_count][map->kind];
    bool any = false;
    for (uint32_t i = 0; i < map->names->count; i++) {
        if (all->runs[i] != 0 || map->names->foreign[i])
            continue;
        fputs(any ? ", " : "<p class=\"names\"><strong>Never in any scenario:</strong> ", out);
        markup_write(out, map->names->name[i]);
        any = true;
    }
    fputs(any ? "</p>\n" : "<p class=\"names\">Each of them occurred.</p>\n", out);
}

/* The page's texts for each kind. */
struct words {
    const char *heading, *text, *svg, *title;
};

static struct words words_of(enum farm_kind kind)
{
    if (kind == FARM_FAULTS)
        return (struct words){"Faults",
                              "In how many runs of each scenario each kind of fault occurred.",
                              "faults-map", "Faults by scenario"};
    if (kind == FARM_PROBES)
        return (struct words){"Coverage probes",
                              "States of the protocol, and rare paths of the program: in how many "
                              "runs of each scenario each occurred.",
                              "marks-map", "Coverage probes by scenario"};
    return (struct words){
        "Your coverage probes",
        "In how many runs of each scenario each of your own coverage probes was hit.",
        "own-marks-map", "Your coverage probes by scenario"};
}

static void put_map(const struct map *map)
{
    const uint32_t width = LEFT + map->count * CELL + TAIL;
    const uint32_t height = TOP + map->page->summary->scenario_count * CELL + 4;
    const struct words words = words_of(map->kind);
    farm_page_section(map->page, farm_kind_text(map->kind), words.heading, words.text);
    put_key(map->page->out);
    put_never(map->page->out, map);
    fputs("<div class=\"wide\">\n", map->page->out);
    farm_page_svg(map->page, words.svg, width, height, words.title,
                  "A row for each scenario, a column for each name; the stronger its colour, the "
                  "more runs. What never occurred is named above.");
    put_columns(map->page->out, map);
    for (uint32_t i = 0; i < map->page->summary->scenario_count; i++)
        put_row(map->page->out, map, i);
    fputs("</svg>\n</div>\n</section>\n", map->page->out);
}

static void put_counts(const struct farm_page *page, enum observation_kind kind, const char *title,
                       const char *explanation)
{
    uint32_t count;
    const struct observation *const items =
        observations_of(&page->summary->observations, kind, &count);

    if (count == 0)
        return;
    farm_page_section(page, observation_key(kind), title, explanation);
    fputs("<dl class=\"facts\">\n", page->out);
    for (uint32_t i = 0; i < count; i++) {
        fputs("<dt>", page->out);
        markup_write(page->out, items[i].name);
        fputs("</dt><dd>", page->out);
        farm_page_count(page->out, items[i].count);
        fputs("</dd>\n", page->out);
    }
    fputs("</dl>\n</section>\n", page->out);
}

void farm_page_lines(FILE *out, char *text)
{
    for (const char *line; (line = strsep(&text, "\n")) != NULL && *line != '\0';) {
        markup_write(out, line);
        fputs("<br>\n", out);
    }
}

static void put_variation(const struct farm_page *page)
{
    char *const text = farm_variation_text(page->store, NULL);

    if (text == NULL)
        return;
    farm_page_section(page, "vary", "Values of vary", "How many runs have failed with each value.");
    fputs("<p>", page->out);
    farm_page_lines(page->out, text);
    fputs("</p>\n</section>\n", page->out);
    free(text);
}

static void put_assertions(const struct farm_page *page)
{
    const struct assertion_list *const list =
        assertions_list(&page->summary->observations.assertions);
    char text[64];

    if (list->count == 0)
        return;
    (void)snprintf(text, sizeof text, "%u of %u never held.", list->unheld, list->count);
    farm_page_section(page, "assertions", "Assertions", text);
    fputs("<ul>\n", page->out);
    for (uint32_t i = 0; i < list->unheld; i++) {
        fputs("<li>", page->out);
        markup_write(page->out, list->names[i]);
        fputs("</li>\n", page->out);
    }
    fputs("</ul>\n</section>\n", page->out);
}

void farm_page_coverage(const struct farm_page *page)
{
    struct farm_coverage *coverage = farm_coverage_read(page->summary, page->store);
    for (size_t i = 0; i < FARM_KIND_COUNT && coverage != NULL; i++) {
        const enum farm_kind kind = farm_kind_order[i];
        struct map map = {page, kind, &page->summary->names[kind], coverage, .count = 0};
        for (uint32_t name = 0; name < map.names->count; name++) {
            if (!map.names->foreign[name] ||
                coverage->of[page->summary->scenario_count][kind].runs[name] != 0)
                map.columns[map.count++] = name;
        }
        if (kind != FARM_EXCUSES && map.count > 0)
            put_map(&map);
    }
    put_variation(page);
    put_assertions(page);
    put_counts(page, OBSERVED_AVOIDED, "Avoided defects",
               "What the seeds left out, to go around the plans of --known.");
    put_counts(page, OBSERVED_EXCUSE, "Excuses", "How many cases each of these has excused.");
    put_counts(page, OBSERVED_PROBE, "Probes", "How often the programs have reached each probe.");
    put_counts(page, OBSERVED_REFUSAL, "Refused calls",
               "How often each program got the error of a Linux without a call or option.");
    free(coverage);
}
