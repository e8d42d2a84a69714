/* A bundle is made to be given away, so the user is told what it holds of their own. */
#include "sim/programs/inputs/sources.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

/* /etc is not among them, because it has keys and passwords. */
static bool is_of_system(const char *path)
{
    static const char *const folders[] = {"usr", "bin", "sbin", "lib", "lib32", "lib64"};
    const size_t size = *path == '/' ? strcspn(path + 1, "/") : 0;

    for (size_t i = 0; i < sizeof folders / sizeof folders[0]; i++) {
        if (strlen(folders[i]) == size && strncmp(path + 1, folders[i], size) == 0)
            return true;
    }
    return false;
}

/* Returns where an input has come from. Its key stands for that in an image or a bundle. */
static char *origin_of(const struct programs *programs, const struct bundle_entry *entry,
                       bool in_image)
{
    char *const path =
        programs->bundle == NULL && !in_image ? host_path(programs, entry->path) : NULL;
    char *const real = path != NULL && entry->result >= 0 ? realpath(path, NULL) : NULL;
    char *const origin = strdup(real != NULL ? real : path != NULL ? path : entry->path);

    octo_assert(origin != NULL);
    free(real);
    free(path);
    return origin;
}

static void text_print(const char *text, FILE *out)
{
    for (; *text != '\0'; text++)
        fputc((unsigned char)*text < ' ' || *text == 0x7f ? '?' : *text, out);
    fputc('\n', out);
}

struct tally {
    uint32_t listed, of_roots, examined;
};

static void entry_print(const struct programs *programs, const struct bundle_entry *entry,
                        struct tally *tally, FILE *out)
{
    const char *within;
    const char *root = image_split(programs, entry->path, &within);
    char *const origin = origin_of(programs, entry, root != NULL);

    if (root == NULL)
        within = host_split(programs, entry->path, &root);
    if (root != NULL && is_of_system(within)) {
        tally->of_roots += S_ISREG(entry->mode) && entry->result >= 0;
    } else if (root != NULL || !is_of_system(origin)) {
        if (entry->result < 0) {
            tally->examined++;
        } else {
            if (S_ISDIR(entry->mode))
                fprintf(out, "  %16s  ", "the names in");
            else
                fprintf(out, "  %10" PRIu64 " bytes  ", entry->size);
            text_print(origin, out);
            tally->listed++;
        }
    }
    free(origin);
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
        fprintf(out, "  %10u files  from those folders of a 'root' or an image\n", tally.of_roots);
    if (tally.examined > 0)
        fprintf(out, "  %10u names  with their sizes and modes, but no content\n", tally.examined);
    if (tally.listed + tally.of_roots + tally.examined == 0)
        fputs("  nothing\n", out);
}
