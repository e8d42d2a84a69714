#include "sim/scenario/masks.h"

#include "oracle/verdict/verdict.h"
#include "sim/base/arrays.h"
#include "sim/base/host_memory.h"
#include "sim/base/project.h"
#include "sim/base/texts.h"
#include "sim/scenario/programs.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/stat.h>

struct mask {
    char *text;
    size_t size;
    const char *folder; /* what stands for it; NULL: it is a secret */
};

struct masks {
    struct mask *items;
    size_t count;
    bool begins[256]; /* the first bytes of what may be replaced */
};

/* ---- Gathering ------------------------------------------------------------------------------- */

static void mask_add(struct masks *masks, const char *text, size_t size, const char *folder)
{
    masks->items = array_grown(masks->items, masks->count, sizeof *masks->items);
    masks->items[masks->count] = (struct mask){strndup(text, size), size, folder};
    host_memory_require(masks->items[masks->count++].text != nullptr);
    masks->begins[(unsigned char)text[0]] = true;
}

static void secret_take(void *masks, const char *secret, size_t size)
{
    mask_add(masks, secret, size, nullptr);
}

static void variable_add(struct masks *masks, const char *name, const char *value)
{
    char *setting;

    host_memory_require(asprintf(&setting, "%s=%s", name, value) > 0);
    (void)setting_secrets(setting, secret_take, masks);
    free(setting);
}

/* Programs load this file into their variables. */
static void dotenv_add(struct masks *masks, const char *folder)
{
    char path[PATH_MAX + sizeof "/.env"], *line = nullptr;
    struct stat status;
    size_t capacity = 0;

    if (folder == nullptr)
        return;
    (void)snprintf(path, sizeof path, "%s/.env", folder);
    FILE *const file =
        stat(path, &status) == 0 && S_ISREG(status.st_mode) ? fopen(path, "re") : nullptr;
    while (file != nullptr && getline(&line, &capacity, file) > 0) {
        char *value = line + strspn(line, " \t");
        value += begins_with(value, "export ") ? strlen("export ") : 0;
        const char *const name = strsep(&value, "= \t");
        if (value == nullptr || name[0] == '#')
            continue;
        value += strspn(value, "= \t");
        const char *const ends = *value == '"' ? "\"" : *value == '\'' ? "'" : " \t";
        value += strspn(value, ends);
        value[strcspn(value, ends)] = '\0';
        variable_add(masks, name, value);
    }
    if (file != nullptr)
        (void)fclose(file);
    free(line);
}

/* Only an existing test runs in the user's folders. Other programs may have their own /app or
 * /root, and print the host's paths only as those of their source files. */
static void folder_add(struct masks *masks, const struct programs *programs, const char *folder,
                       const char *mark)
{
    if (folder != nullptr && folder[0] == '/' && folder[1] != '\0' &&
        (test_kind_of(programs)->runs_in_place || strchr(folder + 1, '/') != nullptr))
        mask_add(masks, folder, strlen(folder), mark);
}

static const struct masks *masks_of(const struct programs *programs)
{
    if (programs->cache->masks != nullptr)
        return programs->cache->masks;
    struct masks *const masks = programs->cache->masks = calloc(1, sizeof *masks);
    const char *home = getenv("HOME"), *project = programs_project(programs);
    char top[PATH_MAX];

    host_memory_require(masks != nullptr);
    masks->begins[':'] = true;
    (void)stated_secrets(programs, secret_take, masks);
    for (char **item = programs->test.environment; item != nullptr && *item != nullptr; item++) {
        const char *const value = strchr(*item, '=') == nullptr ? getenv(*item) : nullptr;
        if (value != nullptr)
            variable_add(masks, *item, value);
        if (begins_with(*item, "HOME="))
            home = *item + strlen("HOME=");
    }
    if (project == nullptr && programs->folder != nullptr) {
        project_find(programs->folder, top);
        project = top;
    }
    dotenv_add(masks, programs->folder);
    dotenv_add(masks, programs->test.service.folder);
    dotenv_add(masks, project);
    folder_add(masks, programs, project, ".");
    folder_add(masks, programs, home, "~");
    return masks;
}

void masks_free(struct masks *masks)
{
    for (size_t i = 0; masks != nullptr && i < masks->count; i++)
        free(masks->items[i].text);
    free(masks != nullptr ? masks->items : nullptr);
    free(masks);
}

/* ---- Replacing ------------------------------------------------------------------------------- */

static bool is_in_name(char byte)
{
    return isalnum((unsigned char)byte) || (unsigned char)byte >= 0x80 || byte == '_' ||
           byte == '-';
}

/* A full stop may end the sentence, or be a part of a longer name. */
static bool is_whole_folder(const char *text, size_t size, size_t from, size_t to)
{
    to += to < size && text[to] == '.';
    return (from == 0 ||
            (!is_in_name(text[from - 1]) && text[from - 1] != '.' && text[from - 1] != '~')) &&
           (to == size || !is_in_name(text[to]));
}

/* Returns the longest that begins at text[at], or NULL. */
static const struct mask *mask_at(const struct masks *masks, enum mask_kinds kinds,
                                  const char *text, size_t size, size_t at)
{
    const struct mask *best = nullptr;

    for (size_t i = 0; i < masks->count; i++) {
        const struct mask *const mask = &masks->items[i];
        if (mask->size <= size - at && (best == nullptr || mask->size > best->size) &&
            memcmp(text + at, mask->text, mask->size) == 0 &&
            (mask->folder == nullptr || (kinds == MASK_SECRETS_AND_FOLDERS &&
                                         is_whole_folder(text, size, at, at + mask->size))))
            best = mask;
    }
    return best;
}

/* The password of any URL is replaced, whichever variables this computer has. */
char *text_masked(const struct programs *programs, enum mask_kinds kinds, const char *text,
                  size_t *size)
{
    const struct masks *const masks = programs != nullptr ? masks_of(programs) : nullptr;
    const size_t end = *size;
    char *masked = nullptr;
    FILE *out = nullptr;
    size_t copied = 0;

    for (size_t at = 0; masks != nullptr && at < end; at++) {
        if (at < copied || !masks->begins[(unsigned char)text[at]])
            continue;
        const struct mask *const mask = mask_at(masks, kinds, text, end, at);
        size_t offset = 0;
        const size_t replaced =
            mask != nullptr ? mask->size : url_password(text + at, end - at, &offset);
        if (replaced == 0)
            continue;
        if (out == nullptr)
            host_memory_require((out = open_memstream(&masked, size)) != nullptr);
        (void)fwrite(text + copied, 1, at + offset - copied, out);
        fputs(mask != nullptr && mask->folder != nullptr ? mask->folder : VERDICT_SECRET, out);
        copied = at + offset + replaced;
    }
    if (out != nullptr) {
        (void)fwrite(text + copied, 1, end - copied, out);
        host_memory_require(fclose(out) == 0);
    }
    return masked;
}

static void mask_in_place(const struct programs *programs, enum mask_kinds kinds, char *text,
                          size_t capacity)
{
    char *const masked = text_masked(programs, kinds, text, &(size_t){strnlen(text, capacity)});

    if (masked != nullptr)
        (void)snprintf(text, capacity, "%s", masked);
    free(masked);
}

void text_mask(const struct programs *programs, char *text, size_t capacity)
{
    mask_in_place(programs, MASK_SECRETS_AND_FOLDERS, text, capacity);
}

void text_mask_secrets(const struct programs *programs, char *text, size_t capacity)
{
    mask_in_place(programs, MASK_SECRETS, text, capacity);
}
