/* This writes a first scenario for the project in the current folder. */
#include "sim/programs/compose/compose.h"
#include "sim/scenario/programs.h"

#include <ctype.h>
#include <stdlib.h>

#define IMAGES        "images.tar"
#define IMAGE_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./:@"

static void scenario_write(const json_t *project, FILE *out)
{
    const char *const name = text_at(project, "name");

    fputs(isalpha((unsigned char)name[0]) ? "name: " : "name: app", out);
    for (size_t i = 0; i < 24 && name[i] != '\0'; i++)
        fputc(isalnum((unsigned char)name[i]) ? tolower((unsigned char)name[i]) : '-', out);
    fputs("\n"
          "summary: every service is healthy again after the faults\n"
          "host: programs\n"
          "\n"
          "programs:\n"
          "  compose: .  # Compose finds its files here, and merges the override.\n"
          "  images: " IMAGES "\n"
          "  survives: address-change  # A container may return at another address.\n"
          "  power-losses: off  # Turn these two on to test durability.\n"
          "  disk-errors: off\n"
          "  # Health checks do not look at data. For that, add a workload and its client:\n"
          "  # workload: set\n"
          "  # invoke: python3 $OCTO_FILES/client.py\n",
          out);
}

/* An image that is saved by its digest loses its tag, so the tag is preferred. */
static json_t *image_of(const json_t *project, const char *name, const json_t *service)
{
    const char *const image = text_at(service, "image");
    const size_t size = strcspn(image, "@");

    if (image[0] == '\0')
        return json_sprintf("%s-%s", text_at(project, "name"), name);
    return json_stringn(image, memchr(image, ':', size) != NULL ? size : strlen(image));
}

static bool commands_write(const struct translation *translation, FILE *out)
{
    json_t *const images = json_object(), *service;
    const char *name;
    bool good = true;

    json_object_foreach (json_object_get(translation->project, "services"), name, service) {
        json_t *const image = image_of(translation->project, name, service);
        const char *const text = image != NULL ? json_string_value(image) : "?";
        if (text[strspn(text, IMAGE_LETTERS)] != '\0' || text[0] == '-')
            good = entries_refuse(translation->entries, 0, "the image of '%.60s' has no valid name",
                                  name);
        role_set(images, text, json_null());
        json_decref(image);
    }
    if (json_object_size(images) == 0)
        good = entries_refuse(translation->entries, 0, "the compose file has no 'services'");
    fputs("docker compose pull --ignore-buildable && docker compose build\n"
          "docker save --output " IMAGES,
          out);
    json_object_foreach (images, name, service) {
        fprintf(out, " %s", name);
    }
    fputc('\n', out);
    json_decref(images);
    return good;
}

bool compose_init(FILE *scenario, FILE *commands, char error[OCTO_SCENARIO_ERROR_BYTES])
{
    static_assert(OCTO_SCENARIO_ERROR_BYTES >= ENTRIES_ERROR_BYTES, "entries_refuse writes it");
    struct entries *const entries = calloc(1, sizeof *entries);
    struct translation translation = {
        .entries = entries, .key = &(struct entry){.text = "."}, .folder = "."};

    octo_assert(entries != NULL);
    entries->file = "--init compose";
    entries->error = error;
    bool good = project_load(&translation);
    if (good) {
        scenario_write(translation.project, scenario);
        good = commands_write(&translation, commands);
        json_decref(translation.project);
    }
    free(entries);
    return good;
}
