/* The headers of a plan for programs: the number of clients, the variables, and the inputs
 * that the run depends on. */
#include "sim/plan/folder.h"
#include "sim/plan/parse.h"
#include "sim/plan/tries.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/masks.h"

#include <fnmatch.h>
#include <limits.h>

#define NOTE_BYTES (PATH_MAX + 64)

/* A plan has comments, and its lines lose their last blanks. So those bytes are written as %HH. */
static void setting_escape(const char *setting, char out[3 * VARY_SETTING_BYTES])
{
    for (const char *at = setting; *at != '\0'; at++) {
        if (*at == '#' || *at == '%' || (*at == ' ' && at[1] == '\0'))
            out += snprintf(out, 4, "%%%02X", (unsigned)*at);
        else
            *out++ = *at;
    }
    *out = '\0';
}

static bool setting_pin(struct octo_sim_options *options, const char *text)
{
    const struct vary *const vary = vary_of(options);
    char escaped[3 * VARY_SETTING_BYTES];

    for (uint32_t i = 0; i < vary->count; i++) {
        for (uint32_t choice = 0; choice < vary->variables[i].count; choice++) {
            setting_escape(vary->variables[i].settings[choice], escaped);
            if (strcmp(escaped, text) != 0)
                continue;
            vary_pin(options, i, choice);
            return true;
        }
    }
    return false;
}

bool plan_unescape(const char *text, char *out, size_t bytes)
{
    char digits[3];
    size_t size = 0;

    for (; *text != '\0'; size++) {
        uint64_t byte = (unsigned char)*text++;
        if (byte == '%') {
            (void)snprintf(digits, sizeof digits, "%.2s", text);
            if (strlen(digits) != 2 || !plan_number(digits, 16, UINT8_MAX, &byte))
                return false;
            text += 2;
        }
        if (byte == 0 || size + 1 == bytes)
            return false;
        out[size] = (char)byte;
    }
    out[size] = '\0';
    return true;
}

/* A plan has only the name of a secret. A run without its value would show nothing. */
static bool secret_inherit(struct programs *programs, const char *name)
{
    const char *const value = secret_value(name);
    char setting[VARY_SETTING_BYTES];

    if (value == nullptr)
        return programs->use == USE_SKIMMED;
    return (size_t)snprintf(setting, sizeof setting, "%s=%s", name, value) < sizeof setting &&
           environment_inherit(&programs->environment, setting);
}

static bool setting_inherit(struct programs *programs, const char *text)
{
    char setting[VARY_SETTING_BYTES];

    if (text[0] != '\0' && text[environment_name_size(text)] == '\0')
        return secret_inherit(programs, text);
    return plan_unescape(text, setting, sizeof setting) &&
           environment_inherit(&programs->environment, setting);
}

static const char *const starts[] = {[PROGRAMS_START_OWN] = "own",
                                     [PROGRAMS_START_SHARED] = "shared",
                                     [PROGRAMS_START_FAULTY] = "faulty"};

static bool start_read(struct octo_sim_options *options, const char *value)
{
    for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++) {
        if (strcmp(value, starts[i]) == 0) {
            options->tuning.engine_values[PROGRAMS_START] = i;
            return true;
        }
    }
    return false;
}

/* Python opens "a/__pycache__/b.cpython-311.pyc" in place of "a/b.py", which the user edits. */
static void source_name(char *path)
{
    char *const cache = strstr(path, "/__pycache__/");

    if (cache == NULL || strlen(path) < 4 || strcmp(path + strlen(path) - 4, ".pyc") != 0)
        return;
    const char *const name = cache + strlen("/__pycache__/");
    const size_t size = strcspn(name, ".");
    memmove(cache + 1, name, size);
    memcpy(cache + 1 + size, ".py", sizeof ".py");
}

static void inputs_write(const struct programs *programs, FILE *file)
{
    char path[PATH_MAX], *paths = NULL;
    uint64_t digest;

    for (const char *line = programs->cache->inputs; line != NULL && *line != '\0';
         line = strchr(line, '\n') + 1) {
        (void)snprintf(path, sizeof path, "%.*s", (int)strcspn(line, "\n"), line);
        source_name(path);
        /* A digest would help to guess the password in such a file. */
        if (path[0] == '/' && fnmatch("*.env?(.+([!/]))", path, FNM_EXTMATCH) != 0)
            programs_add_line(&paths, path);
    }
    for (char *rest = paths; rest != NULL && *rest != '\0';) {
        const char *const input = strsep(&rest, "\n");
        if (programs_support()->digest(programs, input, &digest))
            fprintf(file, "input %016" PRIx64 " %s\n", digest, input);
    }
    free(paths);
}

void plan_programs_write(const struct octo_sim_options *options, FILE *file)
{
    const struct programs *const programs = programs_of(options);
    const uint64_t *const values = options->tuning.engine_values;
    char path[PATH_MAX];

    if (programs == NULL)
        return;
    fprintf(file, "clients %" PRIu64 "\n", options->tuning.engine_values[PROGRAMS_CLIENTS]);
    if (options->tuning.engine_values[PROGRAMS_START] != PROGRAMS_START_OWN)
        fprintf(file, "start %s\n", starts[options->tuning.engine_values[PROGRAMS_START]]);
    if (options->tuning.file_system == OCTO_FS_DEFAULT && programs_have_disks(options) &&
        programs_profile(options) != OCTO_FS_ANY)
        fprintf(file, "file-system %s\n", octo_fs_profile_text(programs_profile(options)));
    for (uint32_t i = 0; i < programs->vary.count; i++) {
        setting_escape(vary_setting(options, i), path);
        fprintf(file, "vary %s\n", path);
    }
    const struct environment *const environment = &programs->environment;
    for (uint32_t i = 0; i < environment->count; i++) {
        setting_escape(environment->settings[i], path);
        fprintf(file, "env %s\n", path);
    }
    if (values[PROGRAMS_TRACE_HASH] != 0)
        fprintf(file, "trace-hash %016" PRIx64 "\n", values[PROGRAMS_TRACE_HASH]);
}

void plan_inputs_write(const struct octo_sim_options *options, FILE *file)
{
    const struct programs *const programs = programs_of(options);

    if (programs == nullptr)
        return;
    fprintf(file, "processor %016" PRIx64 "\n", programs_support()->processor());
    inputs_write(programs, file);
    plan_host_files_write(programs, file);
}

static bool input_compare(struct programs *programs, const char *value)
{
    char digits[17], note[NOTE_BYTES];
    uint64_t recorded, digest;

    (void)snprintf(digits, sizeof digits, "%.16s", value);
    if (strlen(value) < 18 || value[16] != ' ' || value[17] != '/' ||
        !plan_number(digits, 16, UINT64_MAX, &recorded))
        return false;
    plan_folder_input(programs, value + 17);
    const bool exists = programs_support()->digest(programs, value + 17, &digest);
    (void)snprintf(note, sizeof note, "%.*s %s", PATH_MAX, value + 17,
                   exists ? "has changed" : "is missing");
    if (!exists || digest != recorded)
        programs_add_line(&programs->changes, note);
    return true;
}

int plan_programs_header(const char *text, struct octo_plan *plan,
                         char error[OCTO_PLAN_ERROR_BYTES])
{
    struct programs *const programs = programs_draft(&plan->options);
    const char *const value = strchr(text, ' ') != NULL ? strchr(text, ' ') + 1 : "";
    uint64_t *const clients = &plan->options.tuning.engine_values[PROGRAMS_CLIENTS];
    uint64_t *const values = plan->options.tuning.engine_values;
    const char *wants = NULL;
    uint64_t processor;

    if (programs == NULL)
        return plan_rate_header(text, plan, error);
    if (strncmp(text, "clients ", 8) == 0) {
        if (!plan_number(value, 10, PROGRAMS_CLIENTS_MAX, clients) || *clients == 0)
            wants = "clients needs a whole number from 1 to 64";
    } else if (strncmp(text, "vary ", 5) == 0) {
        if (!setting_pin(&plan->options, value))
            wants = "vary needs NAME=VALUE, with a variable and a value that the scenario lists";
    } else if (strncmp(text, "env ", 4) == 0) {
        if (!setting_inherit(programs, value))
            wants =
                strchr(value, '=') != nullptr
                    ? "env needs " ENVIRONMENT_WANTS
                    : "env needs the value of a secret, from the environment or --env NAME=VALUE";
    } else if (strncmp(text, "start ", 6) == 0) {
        if (!start_read(&plan->options, value))
            wants = "start needs own, shared or faulty";
    } else if (strncmp(text, "rules ", 6) == 0) {
        if (value[0] >= '1' && value[0] <= '0' + PROGRAMS_NEWEST_RULES && value[1] == '\0')
            plan->options.tuning.engine_values[PROGRAMS_RULES] = (uint64_t)(value[0] - '1');
        else
            wants = "rules needs a number from 1 to 7";
    } else if (strncmp(text, "trace-hash ", 11) == 0) {
        if (!plan_number(value, 16, UINT64_MAX, &values[PROGRAMS_TRACE_HASH]))
            wants = "trace-hash needs a hexadecimal number";
    } else if (strncmp(text, "folder ", 7) == 0) {
        plan_folder_recorded(plan, value);
    } else if (strncmp(text, "confirmed ", 10) == 0) {
        uint64_t ignored; /* Release 0.5.0 wrote it. */
        if (!plan_number(value, 16, UINT64_MAX, &ignored))
            wants = "confirmed needs a hexadecimal trace hash";
    } else if (strncmp(text, "processor ", 10) == 0) {
        if (!plan_number(value, 16, UINT64_MAX, &processor))
            wants = "processor needs a hexadecimal digest";
        else if (processor != programs_support()->processor())
            programs_add_line(&programs->changes, "the processor's model or features have changed");
    } else if (strncmp(text, "input ", 6) == 0) {
        if (!input_compare(programs, value))
            wants = "input needs a digest of 16 hexadecimal digits and an absolute path";
    } else if (strncmp(text, "host-files ", 11) == 0) {
        if (!plan_host_files_compare(programs, value))
            wants = "host-files needs items as Octo writes them, and the path of a directory";
    } else {
        return plan_rate_header(text, plan, error);
    }
    return wants == NULL ? 1 : (plan_refuse(error, value, wants), -1);
}

bool plan_programs_lost(const struct octo_plan *plan, char error[OCTO_SCENARIO_ERROR_BYTES])
{
    const struct programs *const programs = programs_of(&plan->options);

    if (programs == NULL)
        return false;
    if (programs->bundle == NULL && programs->folder == NULL && plan_folder_is_named(programs)) {
        (void)snprintf(error, OCTO_SCENARIO_ERROR_BYTES,
                       "the programs need the folder of their scenario: put the plan there, or "
                       "correct its line 'folder'");
        return true;
    }
    for (octo_node_id id = 0; programs->bundle == NULL && id <= plan->options.node_count; id++) {
        const char *const root = programs_root(programs, id);
        if (root != NULL && !programs_root_exists(programs, root, error))
            return true;
    }
    const struct programs_support *const support = programs_support();
    return support->containers_check != NULL && !support->containers_check(programs, error);
}
