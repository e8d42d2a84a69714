/* Writes the minimized plan's run as a page that initially shows the whole run. */
#include "sim/min/min.h"

#include "sim/view/view.h"

#include <errno.h>

static void take_line(void *context, uint64_t event, const char *text)
{
    (void)event;
    (void)view_line(context, text, strlen(text)); /* view_page reports any failure */
}

bool min_picture(const struct min_search *search, const struct view_routine *routine,
                 const char *path, struct min_output *page)
{
    const struct octo_plan *const plan = &search->best;
    struct view *const view = view_create();
    const struct octo_watch watch = {.context = view, .line = take_line};
    struct octo_sim_result result;
    char command[PATH_MAX + 32], title[96];

    errno = ENOMEM;
    bool good = view != NULL && min_run(plan, search->machine, UINT64_MAX, &watch, &result);
    if (good) {
        (void)snprintf(command, sizeof command, "%s --replay %s", min_simulator,
                       path == NULL ? "PLAN" : path);
        octo_sim_last_lines(&result, command, &watch);
        (void)snprintf(title, sizeof title, "A minimized plan: %u lines, %u nodes",
                       plan->count - (plan_no_return(plan) != OCTO_NEVER),
                       plan->options.node_count);
        const struct view_about about = {.title = title, .whole = true};
        view_routine_use(view, routine);
        good = view_page(view, &about, page->file);
    }
    view_destroy(view);
    return min_output_close(page, good);
}
