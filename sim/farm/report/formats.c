#include "common/output/output.h"
#include "sim/base/save.h"
#include "sim/farm/database/code_coverage.h"
#include "sim/farm/report/formats.h"

#include <errno.h>

bool farm_forms_check(const struct farm_arguments *arguments)
{
    for (int form = 0; form < FARM_FORM_COUNT; form++) {
        const char *path = arguments->outputs[form];
        if (path != NULL && !command_output_check(path)) {
            farm_complain("cannot write %s: %s", path, strerror(errno));
            return false;
        }
    }
    return true;
}

static void write_form(FILE *out, enum farm_form form, const struct farm_summary *summary,
                       struct farm_store *store, const struct farm_arguments *arguments)
{
    switch (form) {
    case FARM_NDJSON:
        farm_ndjson_write(out, summary, store);
        return;
    case FARM_JUNIT:
        farm_junit_write(out, summary, store);
        return;
    case FARM_HTML:
        farm_html_write(out, summary, store, arguments);
        return;
    case FARM_PAIRS:
        farm_pairs_write(out, summary, store);
        return;
    case FARM_MARKDOWN:
        farm_markdown_write(out, summary, store, arguments);
        return;
    case FARM_SARIF:
        farm_sarif_write(out, summary, store);
        return;
    case FARM_LCOV:
        farm_code_write(out, store, arguments->coverage_only);
        return;
    case FARM_FORM_COUNT:
        break;
    }
    octo_assert(false);
}

bool farm_forms_write(const struct farm_arguments *arguments, const struct farm_summary *summary,
                      struct farm_store *store)
{
    bool good = true;
    for (enum farm_form form = 0; form < FARM_FORM_COUNT; form++) {
        const char *path = arguments->outputs[form];
        if (path == NULL)
            continue;
        if (command_output_is_standard(path)) { /* errors are reported when the program ends */
            write_form(stdout, form, summary, store, arguments);
            continue;
        }
        struct save save;
        if (save_begin(&save, path))
            write_form(save.file, form, summary, store, arguments);
        const bool written = save_end(&save, true);
        if (!written)
            farm_complain("cannot write %s: %s", path, strerror(errno));
        good = good && written;
    }
    return good && !store->failed;
}
