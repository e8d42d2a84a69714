/* Writes the minimized plan's run as a page that initially shows the whole run. */
#include "sim/min/min.h"

#include <errno.h>

bool min_picture(const struct min_search *search, struct view *view, struct save *page)
{
    const struct octo_plan *const plan = &search->best;
    const uint32_t lines = min_lines(plan) + plan_operations(plan);
    const uint32_t nodes = plan->options.node_count;
    char title[96];
    const struct view_about about = {.title = title, .whole = true};

    (void)snprintf(title, sizeof title, "A %s: %u line%s, %u node%s",
                   search->is_partial ? "plan that is not fully minimized" : "minimized plan",
                   lines, lines == 1 ? "" : "s", nodes, nodes == 1 ? "" : "s");
    errno = ENOMEM;
    return save_end(page, view != NULL && view_page(view, &about, page->file));
}
