/* A bundle is made to be given away, so it takes in secrets only with consent, and the user is
 * told what else it holds of their own. */
#include "sim/programs/inputs/sources.h"
#include "sim/base/texts.h"
#include "sim/programs/tracer/storage.h"
#include "sim/scenario/masks.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

/* Returns where an input has come from. Its key stands for that in a bundle. */
static char *origin_of(const struct programs *programs, const struct bundle_entry *entry)
{
    char *const path = programs->bundle == NULL ? host_path(programs, entry->path) : NULL;
    char *const real = path != NULL && entry->result >= 0 ? realpath(path, NULL) : NULL;
    char *const origin = strdup(real != NULL ? real : path != NULL ? path : entry->path);

    octo_assert(origin != NULL);
    free(real);
    free(path);
    return origin;
}

/* ---- Secrets --------------------------------------------------------------------------------- */

static bool path_is_of_secret(const char *path)
{
    static const char names[] =
        "@(?(*).env|.env.!(example|sample|template|dist)|.envrc|?(.|_)netrc|.pgpass|.my.cnf|.npmrc|"
        ".pypirc|.git-credentials|.htpasswd|.vault-token|id_@(rsa|dsa|ecdsa|ed25519)|"
        "?(.)@(credentials|secrets)?(.@(json|toml|yaml|yml))|*.@(p12|pfx|jks|keystore|tfvars))";
    static const char folders[] = "*/@(.ssh|.aws|.gnupg|.kube|.docker|.config/gcloud)/*";

    return fnmatch(names, last_name(path), FNM_EXTMATCH) == 0 ||
           fnmatch(folders, path, FNM_EXTMATCH) == 0;
}

/* A key in PEM may follow its certificates. Source code only quotes such a line. */
static bool has_private_key(int handle)
{
    char head[16384] = "\n";

    if (storage_read(handle, 0, head + 1, sizeof head - 2) <= 0)
        return false;
    for (const char *at = head; (at = strstr(at, "\n-----BEGIN ")) != nullptr; at++) {
        if (memmem(at + 1, strcspn(at + 1, "\n"), "PRIVATE KEY", strlen("PRIVATE KEY")) != nullptr)
            return true;
    }
    return false;
}

/* The files of images and of the system are not the user's own. A link may hide a file's name. */
static bool entry_is_secret(const struct programs *programs, const struct bundle *bundle,
                            const struct bundle_entry *entry)
{
    const char *within, *root = nullptr;

    if (!S_ISREG(entry->mode) || entry->result < 0 || entry->size == 0 ||
        image_split(programs, entry->path, &within) != nullptr)
        return false;
    char *const origin = origin_of(programs, entry);
    within = host_split(programs, entry->path, &root);
    const bool is_secret = fnmatch("*/.env", entry->path, 0) == 0 ||
                           (!path_is_of_system(root != nullptr ? within : origin) &&
                            (path_is_of_secret(entry->path) || path_is_of_secret(origin) ||
                             has_private_key(bundle->contents[entry->result])));
    free(origin);
    return is_secret;
}

/* What comes from another bundle has been given away already. */
bool secret_find(const struct programs *programs, const struct bundle *bundle,
                 char error[BUNDLE_ERROR_BYTES])
{
    if (programs->bundle != nullptr)
        return false;
    const char *found = stated_secrets(programs, nullptr, nullptr);
    const char *const what = found != nullptr ? "the value of " : "";
    for (uint32_t i = 0; found == nullptr && i < bundle->entry_count; i++) {
        const struct bundle_entry *const entry = &bundle->entries[i];
        if (entry_is_secret(programs, bundle, entry) ||
            (S_ISLNK(entry->mode) && path_is_of_secret(entry->path)))
            found = entry->path;
    }
    if (found == nullptr)
        return false;
    (void)snprintf(error, BUNDLE_ERROR_BYTES,
                   "it would hold %s%.*s, which may be a secret; --pack-secrets allows that", what,
                   (int)octo_min_u64(strcspn(found, "="), 130), found);
    (void)name_clean(error);
    return true;
}

/* ---- The list -------------------------------------------------------------------------------- */

static void text_print(const char *text, size_t size, FILE *out)
{
    for (; size > 0; text++, size--)
        fputc((unsigned char)*text < ' ' || *text == 0x7f ? '?' : *text, out);
}

struct tally {
    uint32_t listed, of_roots, of_images, examined;
};

static void entry_print(const struct programs *programs, const struct bundle_entry *entry,
                        struct tally *tally, FILE *out)
{
    const char *within, *root = NULL;

    if (image_split(programs, entry->path, &within) != NULL) {
        tally->of_images += S_ISREG(entry->mode) && entry->result >= 0;
        return;
    }
    char *const origin = origin_of(programs, entry);
    within = host_split(programs, entry->path, &root);
    if (root != NULL && path_is_of_system(within)) {
        tally->of_roots += S_ISREG(entry->mode) && entry->result >= 0;
    } else if (root != NULL || !path_is_of_system(origin)) {
        if (entry->result < 0) {
            tally->examined++;
        } else {
            if (S_ISDIR(entry->mode))
                fprintf(out, "  %16s  ", "the names in");
            else
                fprintf(out, "  %10" PRIu64 " bytes  ", entry->size);
            text_print(origin, strlen(origin), out);
            fputc('\n', out);
            tally->listed++;
        }
    }
    free(origin);
}

/* The values may have come from `.env` or from the shell, so the scenario does not show them. */
static void variables_print(const struct programs_cluster *cluster, FILE *out)
{
    bool told = false;

    for (uint32_t i = 0; i < cluster->role_count; i++) {
        const struct service *const service = &cluster->roles[i].service;
        if (service->stated && !told)
            fputs("It also has the commands, variables and inline files of all services, with any "
                  "passwords in them.\n",
                  out);
        told |= service->stated;
        if (service->environment == NULL || service->environment[0] == NULL)
            continue;
        fprintf(out, "  %16s ", cluster->roles[i].name);
        for (char **item = service->environment; *item != NULL; item++) {
            fputc(' ', out);
            text_print(*item, strcspn(*item, "="), out);
        }
        fputc('\n', out);
    }
}

static void test_variables_print(const struct programs *programs, FILE *out)
{
    char *const names = test_variables_named(programs, false);
    const char *before = "It has the values of these variables:";

    for (char **item = programs->test.environment; item != NULL && *item != NULL; item++) {
        if (strchr(*item, '=') == NULL)
            continue;
        fprintf(out, "%s %.*s", before, (int)strcspn(*item, "="), *item);
        before = "";
    }
    fputs(*before == '\0' ? "\n" : "", out);
    if (names[0] != '\0')
        fprintf(out, "It leaves out the values of these, which a replay reads again: %s\n", names);
    free(names);
}

void private_files_print(const struct programs *programs, const struct bundle *bundle, FILE *out)
{
    struct tally tally = {0};

    fprintf(out,
            "The bundle has %u files. From outside the system's folders (/usr, /bin, /sbin, /lib*) "
            "it has:\n",
            bundle->content_count);
    for (uint32_t i = 0; i < bundle->entry_count; i++) {
        if (bundle->entries[i].mode != 0)
            entry_print(programs, &bundle->entries[i], &tally, out);
    }
    if (tally.of_roots > 0)
        fprintf(out, "  %10u files  from those folders of a 'root'\n", tally.of_roots);
    if (tally.of_images > 0)
        fprintf(out, "  %10u files  from any folder of the images, with their code and any keys\n",
                tally.of_images);
    if (tally.examined > 0)
        fprintf(out, "  %10u names  with their sizes and modes, but no content\n", tally.examined);
    if (tally.listed + tally.of_roots + tally.of_images + tally.examined == 0)
        fputs("  nothing\n", out);
    variables_print(&programs->cluster, out);
    test_variables_print(programs, out);
}
