/* The inputs that the host has. The model follows symbolic links itself, within the tree that a
 * program sees, so the host is asked only about the last name of a path of directories. */
#include "sim/programs/inputs/locales.h"
#include "sim/programs/inputs/sources.h"
#include "sim/programs/tracer/storage.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

static char *joined(const char *first, const char *between, const char *last)
{
    char *path;
    const int size = asprintf(&path, "%s%s%s", first, between, last);

    octo_assert(size >= 0);
    return path;
}

/* Returns what follows a folder in a path, or NULL if the path is elsewhere. */
static const char *below(const char *path, const char *folder)
{
    const size_t size = strlen(folder);

    return strncmp(path, folder, size) == 0 && (path[size] == '/' || path[size] == '\0')
               ? path + size
               : NULL;
}

static bool is_users(const struct programs *programs, const char *key)
{
    const char *rest;

    return below(key, INPUTS_FILES) != NULL || below(key, INPUTS_TOOLS) != NULL ||
           bind_split(programs, key, &rest) != NULL;
}

bool inputs_are_of_host(const struct programs *programs, const char *key)
{
    const char *rest;

    return !is_users(programs, key) && image_split(programs, key, &rest) == NULL;
}

const char *host_split(const struct programs *programs, const char *key, const char **root)
{
    *root = is_users(programs, key) ? NULL : programs_root(programs, 0);
    if (strncmp(key, INPUTS_ROOT, strlen(INPUTS_ROOT)) != 0)
        return key;
    char *rest;
    const unsigned long node = strtoul(key + strlen(INPUTS_ROOT), &rest, 10);
    *root = node <= OCTO_SIM_NODES_MAX ? programs_root(programs, (uint32_t)node) : NULL;
    return *root != NULL ? rest : key;
}

/* /etc is not among them, because it has keys and passwords. */
bool path_is_of_system(const char *path)
{
    static const char *const folders[] = {"usr", "bin", "sbin", "lib", "lib32", "lib64"};
    const size_t size = *path == '/' ? strcspn(path + 1, "/") : 0;

    for (size_t i = 0; i < sizeof folders / sizeof folders[0]; i++) {
        if (strlen(folders[i]) == size && strncmp(path + 1, folders[i], size) == 0)
            return true;
    }
    return false;
}

/* The source of a bind mount may be a link itself. */
static char *bind_path(const struct programs *programs, const char *source, const char *rest)
{
    char *const top = programs_root_path(programs, source);
    char *const real = top != NULL ? realpath(top, NULL) : NULL;
    char *const path = real != NULL ? joined(real, "", rest) : NULL;

    free(real);
    free(top);
    return path;
}

char *host_path(const struct programs *programs, const char *key)
{
    const char *root, *rest;

    if ((rest = below(key, INPUTS_TOOLS)) != NULL)
        return joined(storage_own_folder(), "", rest);
    if ((rest = below(key, INPUTS_FILES)) != NULL)
        return programs->folder != NULL ? joined(programs->folder, "", rest) : NULL;
    if ((root = bind_split(programs, key, &rest)) != NULL)
        return bind_path(programs, root, rest);
    rest = host_split(programs, key, &root);
    char *const top = root != NULL ? programs_root_path(programs, root) : strdup("");
    char *const path = top != NULL ? joined(top, *rest == '\0' ? "/" : "", rest) : NULL;
    free(top);
    return path;
}

/* A root may lie in the scenario's folder. */
static bool is_in_root(const struct programs *programs, const char *path)
{
    bool within = false;

    for (uint32_t node = 0; programs->folder != NULL && node <= OCTO_SIM_NODES_MAX; node++) {
        const char *const root = programs_root(programs, node);
        char *const top = root != NULL ? programs_root_path(programs, root) : NULL;
        char *const real = top != NULL ? realpath(top, NULL) : NULL;
        within |=
            real != NULL && below(real, programs->folder) != NULL && below(path, real) != NULL;
        free(real);
        free(top);
    }
    return within;
}

/* In a folder of the user's, a link that would lead elsewhere for programs is followed here. One
 * in a bind mount leads where it would in the container. */
static bool path_examine(const struct programs *programs, const char *path, const char *key,
                         struct input_facts *out)
{
    const bool users = is_users(programs, key);
    const char *rest;
    struct storage_facts facts;

    out->target[0] = '\0';
    if (storage_examine(path, false, &facts) != 0 ||
        (S_ISLNK(facts.mode) && storage_link(path, out->target, sizeof out->target) <= 0))
        return false;
    if (users && S_ISLNK(facts.mode) && bind_split(programs, key, &rest) == NULL &&
        (out->target[0] != '/' || strstr(out->target, "/tmp/") != NULL) &&
        !is_in_root(programs, path)) {
        out->target[0] = '\0';
        if (storage_examine(path, true, &facts) != 0)
            return false;
    }
    const uint32_t usual = (facts.mode & S_IFMT) | ((facts.mode & 0111) != 0 ? 0755 : 0644);
    out->identity = (struct input_identity){0};
    out->mode = users ? usual : facts.mode & ~(uint32_t)(S_ISUID | S_ISGID);
    out->size = S_ISREG(facts.mode) ? facts.size : strlen(out->target);
    /* Python compares this time with that in its cache. */
    out->modified_ns = S_ISREG(facts.mode) && !users ? facts.modified_ns : 0;
    return S_ISREG(facts.mode) || S_ISDIR(facts.mode) || S_ISLNK(facts.mode);
}

int host_examine(const struct programs *programs, const char *key, struct input_facts *facts)
{
    if (is_users(programs, key) && strcmp(strrchr(key, '/') + 1, INPUTS_PYTHON_CACHE) == 0)
        return -ENOENT;
    char *const path = host_path(programs, key);
    const bool exists = path != NULL && path_examine(programs, path, key, facts);
    free(path);
    return exists || locales_examine(programs, key, facts) ? 0 : -ENOENT;
}

struct filter {
    const char *folder;
    input_visitor *visit;
    void *context;
};

static void name_filter(void *context, const char *name)
{
    const struct filter *const filter = context;
    char *const path = joined(filter->folder, "/", name);

    if (!file_is_output(path))
        filter->visit(filter->context, name);
    free(path);
}

/* A scenario's folder that has not been found is empty. */
int host_list(const struct programs *programs, const char *key, input_visitor *visit, void *context)
{
    char *const path = host_path(programs, key);
    int error = 0;

    if (path != NULL &&
        (is_users(programs, key) || (test_kind_of(programs)->runs_in_place &&
                                     strcmp(path, programs->test.service.folder) == 0)))
        error = storage_list(path, name_filter, &(struct filter){path, visit, context});
    else if (path != NULL)
        error = storage_list(path, visit, context);
    free(path);
    return locales_list(programs, key, visit, context) ? 0 : error;
}

int host_open(const struct programs *programs, const char *key)
{
    char *const path = host_path(programs, key);
    const int handle = path != NULL ? storage_open(path) : -ENOENT;

    free(path);
    return handle == -ENOENT ? locales_open(programs, key) : handle;
}

static void shown_add(char shown[INPUTS_SHOWN_BYTES], const char *path)
{
    const size_t used = strlen(shown);

    if (path != NULL && strncmp(path, "/tmp/", 5) == 0)
        (void)snprintf(shown + used, INPUTS_SHOWN_BYTES - used, "/%.*s/",
                       (int)strcspn(path + 5, "/"), path + 5);
}

/* Programs and their environments are often unpacked in /tmp. A directory that a command names may
 * be one for data, which the programs have to make themselves. */
static void command_scan(char shown[INPUTS_SHOWN_BYTES], const char *command)
{
    struct storage_facts facts;
    char path[PATH_MAX];

    for (const char *at = command; (at = strstr(at, "/tmp/")) != NULL; at++) {
        (void)snprintf(path, sizeof path, "%.*s", (int)strcspn(at, " \t\n'\":;&|()"), at);
        if (storage_examine(path, true, &facts) == 0 && S_ISREG(facts.mode) &&
            ((facts.mode & S_IXUSR) != 0 || strchr(path + 5, '/') != NULL))
            shown_add(shown, path);
    }
}

/* Adds the names below /tmp, /var/tmp and /run that a text has, as far as they exist. */
static void temporaries_scan(char shown[INPUTS_SHOWN_BYTES], const char *text)
{
    static const char *const folders[] = {"/tmp/", "/var/tmp/", "/run/"};
    struct storage_facts facts;
    char path[PATH_MAX], name[NAME_MAX + 3];

    for (size_t i = 0; text != NULL && i < sizeof folders / sizeof folders[0]; i++) {
        for (const char *at = text; (at = strstr(at, folders[i])) != NULL; at++) {
            const char *const rest = at + strlen(folders[i]);
            const size_t sizes[] = {strcspn(rest, "/"), strcspn(rest, "/ \t\n'\":;,&|()")};
            for (size_t k = 0; k < 2 && (at == text || strchr(" =:,'\"", at[-1]) != NULL); k++) {
                const int size = (int)octo_min_u64(sizes[k], NAME_MAX);
                (void)snprintf(path, sizeof path, "%s%.*s", folders[i], size, rest);
                (void)snprintf(name, sizeof name, "/%.*s/", size, rest);
                const size_t used = strlen(shown);
                if (size > 0 && rest[strspn(rest, ".")] != '/' && strspn(rest, ".") < sizes[k] &&
                    strstr(shown, name) == NULL && used + strlen(name) < INPUTS_SHOWN_BYTES &&
                    storage_examine(path, false, &facts) == 0)
                    memcpy(shown + used, name, strlen(name) + 1);
            }
        }
    }
}

static void test_scan(char shown[INPUTS_SHOWN_BYTES], const struct programs_test *test)
{
    temporaries_scan(shown, test->service.folder);
    for (char **word = test->service.command; *word != NULL; word++)
        temporaries_scan(shown, *word);
    for (char **item = test->environment; item != NULL && *item != NULL; item++)
        temporaries_scan(shown, strchr(*item, '=') != NULL ? *item : getenv(*item));
}

void host_shown(const struct programs *programs, char shown[INPUTS_SHOWN_BYTES])
{
    shown[0] = '\0';
    for (uint32_t i = 0; test_kind_of(programs)->runs_in_place && i < programs->environment.count;
         i++)
        temporaries_scan(shown, programs->environment.settings[i]);
    if (test_kind_of(programs)->runs_in_place)
        test_scan(shown, &programs->test);
    if (test_kind_of(programs)->runs_in_place || programs_root(programs, 0) != NULL)
        return;
    shown_add(shown, programs->folder);
    uint32_t at = 0;
    for (const char *command; (command = programs_command(programs, &at)) != NULL;)
        command_scan(shown, command);
}
