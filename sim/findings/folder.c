#include "sim/findings/folder.h"

#include "common/text_file/text_file.h"
#include "common/text/text.h"
#include "oracle/verdict/verdict.h"
#include "sim/plan/portable.h"
#include "sim/base/save.h"
#include "sim/base/texts.h"
#include "sim/defects/marks.h"
#include "sim/defects/state.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define STATE   "state.txt"
#define LOCK    ".lock"
#define WORK    ".work"
#define WAITING "waiting"

#define UNFINISHED                                                                                \
    "@(" STATE "|" FOLDER_PAGE "|" DEFECT_PLAN "|" DEFECT_REPORT "|" DEFECT_DIAGRAM ").+([0-9])." \
    "new"

#define FILE_BYTES_MAX (1u << 30)
#define PATH_BYTES_MAX (PATH_MAX - 512u)
#define STAMP_BYTES    96u

static const char *const defect_files[] = {DEFECT_PLAN, DEFECT_REPORT, DEFECT_DIAGRAM};
#define DEFECT_FILES (sizeof defect_files / sizeof defect_files[0])

const char *folder_path(const struct findings_folder *folder, const struct defect *defect,
                        const char *name, char path[PATH_MAX])
{
    const size_t size = strlen(folder->path);

    (void)snprintf(path, PATH_MAX, "%s%s%s%s%s", folder->path,
                   size > 0 && folder->path[size - 1] == '/' ? "" : "/",
                   defect != NULL ? defect->folder : "", defect != NULL ? "/" : "", name);
    return path;
}

const char *folder_work_path(const struct findings_folder *folder, uint32_t worker,
                             const char *name, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%s/" WORK "/%u-%s", folder->path, worker, name);
    return path;
}

const char *folder_waiting_path(const struct findings_folder *folder, uint64_t plan,
                                char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%s/" WAITING "/%016" PRIx64 ".plan", folder->path, plan);
    return path;
}

uint64_t folder_waiting_add(const struct findings_folder *folder, const char *from)
{
    char *const text = folder_read(from), path[PATH_MAX];

    if (text == nullptr)
        return 0;
    char *const portable = plan_text_portable(text);
    const uint64_t plan = octo_hash(portable, strlen(portable), 0) | 1;
    (void)mkdir(folder_path(folder, nullptr, WAITING, path), 0777);
    const bool saved = save_text(folder_waiting_path(folder, plan, path), portable);
    (void)unlink(from);
    free(portable);
    free(text);
    return saved ? plan : 0;
}

char *folder_read(const char *path)
{
    struct stat status;

    if (stat(path, &status) != 0)
        return NULL;
    errno = EINVAL;
    return S_ISREG(status.st_mode) ? octo_text_read(path, FILE_BYTES_MAX - 1, &(size_t){0}) : NULL;
}

/* ---- Stamps ---------------------------------------------------------------------------------- */

/* Version control may change the ends of lines, so the digest leaves out carriage returns. */
static void stamp_make(const char *name, const char *text, size_t size, char stamp[STAMP_BYTES])
{
    const bool is_plan = strcmp(name, DEFECT_PLAN) == 0;
    uint64_t digest = 0;

    for (size_t i = 0; i < size; i++)
        digest = text[i] == '\r' ? digest : octo_mix(digest + (uint8_t)text[i] + 1);
    (void)snprintf(stamp, STAMP_BYTES, "%s " STAMP_WORDS ": %016" PRIx64 "%s",
                   is_plan ? "#" : "<!--", digest, is_plan ? "" : " -->");
}

static bool is_stamped(const char *name, char *text)
{
    size_t size = strlen(text);
    char stamp[STAMP_BYTES];

    while (size > 0 && (text[size - 1] == '\n' || text[size - 1] == '\r'))
        text[--size] = '\0';
    const char *const end = strrchr(text, '\n');
    if (end == NULL)
        return false;
    stamp_make(name, text, (size_t)(end + 1 - text), stamp);
    return strcmp(end + 1, stamp) == 0;
}

static bool file_is_edited(const char *path)
{
    struct stat status;

    if (lstat(path, &status) != 0)
        return false;
    char *const text = S_ISREG(status.st_mode) ? folder_read(path) : NULL;
    const bool edited = text == NULL || !is_stamped(last_name(path), text);
    free(text);
    return edited;
}

bool folder_is_edited(const struct findings_folder *folder, const struct defect *defect,
                      const char *name)
{
    char path[PATH_MAX];
    bool edited = name != NULL && file_is_edited(folder_path(folder, defect, name, path));

    for (size_t i = 0; name == NULL && !edited && i < DEFECT_FILES; i++)
        edited = file_is_edited(folder_path(folder, defect, defect_files[i], path));
    return edited;
}

/* ---- Writing --------------------------------------------------------------------------------- */

static void save_finish(struct findings_folder *folder, struct save *save, const char *path)
{
    if (save_end(save, true))
        return;
    if (!folder->has_failed)
        octo_complain_as(folder->teller, "cannot write '%s': %s", path, strerror(errno));
    folder->has_failed = true;
}

/* A file that is current stays as it is, because an editor may have it open. */
static void file_put(struct findings_folder *folder, const struct defect *defect, const char *name,
                     const char *text)
{
    char path[PATH_MAX], stamp[STAMP_BYTES];
    struct save save;

    stamp_make(name, text, strlen(text), stamp);
    char *const old = folder_read(folder_path(folder, defect, name, path));
    const bool is_current = old != NULL && strstr(old, stamp) != NULL;
    free(old);
    if (is_current || folder_is_edited(folder, defect, name))
        return;
    (void)mkdir(folder_path(folder, defect, "", path), 0777);
    if (save_begin(&save, folder_path(folder, defect, name, path)))
        fprintf(save.file, "%s%s\n", text, stamp);
    save_finish(folder, &save, path);
}

/* The folder is committed. A text may have been cut in the middle of a character. */
void folder_put(struct findings_folder *folder, const struct defect *defect, const char *name,
                const char *text)
{
    char *const own = strcmp(name, DEFECT_PLAN) == 0 ? plan_text_portable(text) : text_copy(text);

    if (strcmp(name, DEFECT_DIAGRAM) != 0)
        verdict_text_clean(own);
    file_put(folder, defect, name, own);
    free(own);
}

/* A defect whose folder could not be written would look dismissed to the next command. */
void folder_state_put(struct findings_folder *folder, const struct defect_list *list)
{
    char path[PATH_MAX];
    struct save save;

    if (folder->has_failed)
        return;
    char *const text = state_text(list);
    if (save_begin(&save, folder_path(folder, NULL, STATE, path)))
        fputs(text, save.file);
    free(text);
    save_finish(folder, &save, path);
}

static void file_copy(struct findings_folder *folder, const char *from, const char *to)
{
    char *const text = folder_read(from), *const old = text != nullptr ? folder_read(to) : nullptr;
    struct save save;

    if (text != nullptr && (old == nullptr || strcmp(old, text) != 0) && !file_is_edited(to)) {
        if (save_begin(&save, to))
            fputs(text, save.file);
        save_finish(folder, &save, to);
    }
    free(text);
    free(old);
}

static const char *file_path(struct defect_files files, const char *name, char path[PATH_MAX])
{
    return files.aside ? folder_work_path(files.folder, (uint32_t)files.defect->number, name, path)
                       : folder_path(files.folder, files.defect, name, path);
}

/* A defect without a folder would look dismissed. */
void folder_defect_copy(struct findings_folder *folder, struct defect_files from,
                        struct defect_files to)
{
    char source[PATH_MAX], path[PATH_MAX];

    if (!to.aside)
        (void)mkdir(file_path(to, "", path), 0777);
    for (size_t i = 0; i < DEFECT_FILES; i++) {
        file_copy(folder, file_path(from, defect_files[i], source),
                  file_path(to, defect_files[i], path));
        if (from.aside)
            (void)unlink(source);
    }
}

void folder_waiting_copy(struct findings_folder *folder, const struct findings_folder *from,
                         uint64_t plan)
{
    char source[PATH_MAX], path[PATH_MAX];

    (void)mkdir(folder_path(folder, nullptr, WAITING, path), 0777);
    file_copy(folder, folder_waiting_path(from, plan, source),
              folder_waiting_path(folder, plan, path));
}

/* ---- Removing -------------------------------------------------------------------------------- */

/* Removes the files that match a pattern, and returns whether others are left than the lock and
 * those of Git. */
static bool files_remove(const char *path, const char *pattern)
{
    const int handle = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *const names = handle >= 0 ? fdopendir(handle) : NULL;
    bool has_others = names == NULL;

    for (const struct dirent *entry; names != NULL && (entry = readdir(names)) != NULL;) {
        if (fnmatch("@(.|..|.gitignore|.gitkeep|.keep|" LOCK ")", entry->d_name, FNM_EXTMATCH) != 0)
            has_others |= fnmatch(pattern, entry->d_name, FNM_EXTMATCH) != 0 ||
                          unlinkat(handle, entry->d_name, 0) != 0;
    }
    if (names != NULL)
        (void)closedir(names);
    return has_others;
}

void folder_defect_remove(const struct findings_folder *folder, const struct defect *defect)
{
    char path[PATH_MAX];

    for (size_t i = 0; i < DEFECT_FILES; i++) {
        if (!file_is_edited(folder_path(folder, defect, defect_files[i], path)))
            (void)unlink(path);
    }
    (void)rmdir(folder_path(folder, defect, "", path));
}

static void waiting_prune(const struct findings_folder *folder, const struct defect_list *list)
{
    char path[PATH_MAX], name[32];
    DIR *const names = opendir(folder_path(folder, nullptr, WAITING, path));

    for (const struct dirent *entry; names != nullptr && (entry = readdir(names)) != nullptr;) {
        const uint64_t plan = strtoull(entry->d_name, nullptr, 16);
        (void)snprintf(name, sizeof name, "%016" PRIx64 ".plan", plan);
        bool stays = strcmp(name, entry->d_name) != 0;
        for (size_t i = 0; i < list->waiting_count; i++)
            stays |= list->waiting[i].plan == plan;
        if (!stays)
            (void)unlinkat(dirfd(names), name, 0);
    }
    if (names != nullptr)
        (void)closedir(names);
    (void)rmdir(path);
}

/* ---- What the user has done to the folders of defects -----------------------------------------
 */

static bool is_missing(const struct findings_folder *folder, const struct defect *defect)
{
    char path[PATH_MAX];

    return (defect->has_plan || defect->state != DEFECT_OPEN) &&
           access(folder_path(folder, defect, "", path), F_OK) != 0;
}

static bool has_line(const char *text, const char *key, const char *value)
{
    char line[OCTO_SIGNATURE_BYTES + 16];
    const int size = snprintf(line, sizeof line, "\n%s %s", key, value);
    const char *const at = strstr(text, line);

    return at != nullptr && strchr("\r\n", at[size]) != nullptr;
}

/* A folder is known by the seed and the signature of its plan, or else by its number. */
static struct defect *owner_find(const struct findings_folder *folder,
                                 const struct defect_list *list, const char *name, const char *plan)
{
    struct defect *best = nullptr;
    uint32_t highest = 0;

    for (size_t i = 0; i < list->count; i++) {
        struct defect *const defect = list->defects[i];
        char seed[24];
        (void)snprintf(seed, sizeof seed, "%" PRIu64, defect->seed);
        const bool has_plan = plan != nullptr && has_line(plan, "seed", seed) &&
                              has_line(plan, "expect", defect->signature);
        const uint32_t score =
            (has_plan ? 2u : 0) + (strtoull(name, nullptr, 10) == defect->number);
        if (score > highest && is_missing(folder, defect)) {
            best = defect;
            highest = score;
        }
    }
    return best;
}

static void rename_follow(struct findings_folder *folder, const struct defect_list *list,
                          const char *name)
{
    char path[PATH_MAX], file[NAME_MAX + sizeof "/" DEFECT_PLAN];

    (void)snprintf(file, sizeof file, "%s/", name);
    if (name[0] == '.' || access(folder_path(folder, nullptr, file, path), F_OK) != 0)
        return;
    char *const plan = folder_read(
        folder_path(folder, nullptr, octo_append(file, sizeof file, DEFECT_PLAN), path));
    struct defect *const owner = owner_find(folder, list, name, plan);
    if (owner != nullptr) {
        (void)snprintf(owner->folder, sizeof owner->folder, "%s", name);
        octo_complain_as(folder->teller, "note: the folder of defect %" PRIu64 " is now '%s'",
                         owner->number, name);
    } else if (plan != nullptr) {
        folder->has_stray = true;
        octo_complain_as(folder->teller,
                         "'%s' is no plan of the list, so it is not verified; move its folder "
                         "elsewhere, and check it with --verify",
                         path);
    }
    free(plan);
}

static uint64_t name_key(const char *name)
{
    return octo_hash(name, strlen(name), 0);
}

/* The user dismisses a defect by deleting its folder. */
static void folders_follow(struct findings_folder *folder, struct defect_list *list)
{
    struct dirent **names = nullptr;
    const int count = scandir(folder->path, &names, nullptr, alphasort);
    char title[CAUSE_TEXT_BYTES];
    struct keys listed = {};

    for (size_t i = 0; i < list->count; i++)
        (void)keys_add(&listed, name_key(list->defects[i]->folder));
    for (int i = 0; i < count; i++) {
        if (!keys_have(&listed, name_key(names[i]->d_name)))
            rename_follow(folder, list, names[i]->d_name);
        free(names[i]);
    }
    free(names);
    keys_clear(&listed);
    for (size_t i = list->count; i-- > 0;) {
        struct defect *const defect = list->defects[i];
        if (!is_missing(folder, defect))
            continue;
        octo_complain_as(folder->teller,
                         "note: defect %" PRIu64 " (%s) is dismissed, because its folder '%s' "
                         "was deleted",
                         defect->number, cause_title(&defect->cause, title), defect->folder);
        list_dismiss(list, defect);
    }
    marks_apply(list);
}

/* ---- Opening and closing --------------------------------------------------------------------- */

static bool refuse(struct findings_folder *folder, const char *why, const char *detail)
{
    octo_complain_as(folder->teller, "cannot %s findings in '%.300s': %s%s",
                     folder->is_read_only ? "use the" : "keep", folder->path, why, detail);
    if (folder->lock >= 0)
        (void)close(folder->lock);
    return false;
}

static bool is_empty(const struct findings_folder *folder)
{
    char path[PATH_MAX];

    return !files_remove(folder_path(folder, NULL, ".", path), STATE ".+([0-9]).new");
}

/* A lock of fcntl ends with its process, even if workers have inherited the file. */
static bool lock_take(struct findings_folder *folder)
{
    char path[PATH_MAX];

    folder->lock = open(folder_path(folder, NULL, LOCK, path),
                        O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0666);
    if (folder->lock >= 0 && fcntl(folder->lock, F_SETLK, &(struct flock){.l_type = F_WRLCK}) == 0)
        return true;
    const bool taken = folder->lock >= 0 && (errno == EAGAIN || errno == EACCES);
    return refuse(folder, taken ? "it is in use by another command" : strerror(errno), "");
}

static bool state_load(struct findings_folder *folder, const char *scenario,
                       struct defect_list *list)
{
    char path[PATH_MAX], error[STATE_ERROR_BYTES];
    char *const text = folder_read(folder_path(folder, NULL, STATE, path));

    if (text == NULL && errno != ENOENT)
        return refuse(folder, "cannot read its " STATE ": ", octo_text_error(errno));
    if (text == NULL && scenario != nullptr)
        (void)snprintf(list->scenario, sizeof list->scenario, "%s", scenario);
    const bool read = text == NULL || state_read(list, text, error);
    free(text);
    if (!read)
        return refuse(folder, "in its " STATE ", ", error);
    return scenario == nullptr || strcmp(list->scenario, scenario) == 0 ||
           refuse(folder, "it has those of another test: ", list->scenario);
}

static bool has_state(const struct findings_folder *folder)
{
    char path[PATH_MAX];
    char *const text = folder_read(folder_path(folder, NULL, STATE, path));
    const bool has = text != NULL && strstr(text, STATE_HEAD) != NULL;

    free(text);
    return has;
}

static void leftovers_remove(const struct findings_folder *folder, const struct defect_list *list)
{
    char path[PATH_MAX];

    (void)files_remove(folder_path(folder, NULL, ".", path), UNFINISHED);
    (void)files_remove(folder_path(folder, NULL, WORK, path), "*");
    for (size_t i = 0; i < list->count; i++)
        (void)files_remove(folder_path(folder, list->defects[i], "", path), UNFINISHED);
}

bool folder_open(struct findings_folder *folder, const char *scenario, struct defect_list *list)
{
    char path[PATH_MAX];

    folder->lock = -1;
    if (strlen(folder->path) > PATH_BYTES_MAX)
        return refuse(folder, strerror(ENAMETOOLONG), "");
    if (scenario == nullptr && !has_state(folder))
        return refuse(folder, "it has no list of defects", "");
    if ((mkdir(folder->path, 0777) != 0 && errno != EEXIST) ||
        access(folder_path(folder, NULL, ".", path), R_OK | W_OK) != 0)
        return refuse(folder, strerror(errno), "");
    if (!has_state(folder) && !is_empty(folder))
        return refuse(folder, "it has other files; name a new or empty folder", "");
    if (!lock_take(folder) || !state_load(folder, scenario, list))
        return false;
    folders_follow(folder, list);
    leftovers_remove(folder, list);
    folder_state_put(folder, list);
    if (mkdir(folder_path(folder, NULL, WORK, path), 0777) != 0 && errno != EEXIST)
        return refuse(folder, strerror(errno), "");
    return true;
}

/* Git keeps no empty folder, so that may have a hidden file. */
static int is_visible(const struct dirent *entry)
{
    return entry->d_name[0] != '.' && fnmatch(UNFINISHED, entry->d_name, FNM_EXTMATCH) != 0;
}

static bool may_load(struct findings_folder *folder, bool has_list)
{
    struct dirent **names = nullptr;

    if (strlen(folder->path) > PATH_BYTES_MAX)
        return refuse(folder, strerror(ENAMETOOLONG), "");
    const int count = scandir(folder->path, &names, is_visible, nullptr);
    if (count < 0)
        return refuse(folder, strerror(errno), "");
    for (int i = 0; i < count; i++)
        free(names[i]);
    free(names);
    return has_list || count == 0 || refuse(folder, "it has files, but no list of defects", "");
}

enum folder_contents folder_load(struct findings_folder *folder, const char *scenario,
                                 struct defect_list *list)
{
    const bool has_list = has_state(folder);

    folder->lock = -1;
    folder->is_read_only = true;
    if (!may_load(folder, has_list) || !state_load(folder, scenario, list))
        return FOLDER_REFUSED;
    folders_follow(folder, list);
    return has_list ? FOLDER_LIST : FOLDER_EMPTY;
}

void folder_close(struct findings_folder *folder, const struct defect_list *list)
{
    char path[PATH_MAX];

    if (!folder->has_failed)
        waiting_prune(folder, list);
    (void)files_remove(folder_path(folder, NULL, WORK, path), "*");
    (void)rmdir(path);
    (void)close(folder->lock);
}
