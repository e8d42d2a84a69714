#include "common/command/command.h"

#include "common/command/line.h"
#include "common/signals/signals.h"
#include "common/text_file/text_file.h"

#include <octo_version.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define HELP_COLUMN    24
#define HELP_WIDTH     92
#define FLAG_FIRST     256 /* above every character, so distinct from getopt's '?' and ':' */
#define FLAG_HELP      (FLAG_FIRST + (int)COMMAND_FLAGS_MAX)
#define FLAG_VERSION   (FLAG_HELP + 1)
#define QUOTED_BYTES   72u
#define FILE_BYTES_MAX 65536u

/* ---- Help ------------------------------------------------------------------------------------ */

/* Prints the first line of text from HELP_COLUMN on, wrapped. Returns what follows that line. */
static const char *print_wrapped(FILE *out, const char *text)
{
    int column = HELP_COLUMN;

    while (*text != '\0' && *text != '\n') {
        const int size = (int)strcspn(text, " \n");
        if (column > HELP_COLUMN && column + 1 + size > HELP_WIDTH) {
            fprintf(out, "\n%*s", HELP_COLUMN, "");
            column = HELP_COLUMN;
        } else if (column > HELP_COLUMN) {
            fputc(' ', out);
            column++;
        }
        fprintf(out, "%.*s", size, text);
        column += size;
        text += size;
        text += strspn(text, " ");
    }
    fputc('\n', out);
    return text;
}

static void flag_print(FILE *out, const char *name, char letter, const char *value,
                       const char *help)
{
    char left[HELP_COLUMN + 40];
    const char short_form[] = {'-', letter, ',', ' ', '\0'};
    const int size = snprintf(left, sizeof left, "  %s--%s%s%s", letter != 0 ? short_form : "",
                              name, value[0] != '\0' ? " " : "", value);

    if (size < HELP_COLUMN)
        fprintf(out, "%-*s", HELP_COLUMN, left);
    else
        fprintf(out, "%s\n%*s", left, HELP_COLUMN, "");
    for (const char *item = print_wrapped(out, help); *item++ == '\n';) {
        const int term = (int)strcspn(item, "\t");
        fprintf(out, "    %-*.*s", HELP_COLUMN - 4, term, item);
        item = print_wrapped(out, item + term + 1);
    }
}

static void help_print(const struct command *command, FILE *out)
{
    fputs("usage: ", out);
    fprintf(out, command->usage, command->name);
    fprintf(out, "\n\n%s", command->about);
    if (command->examples != NULL) {
        fputs("\nFor example:\n", out);
        fprintf(out, command->examples, command->name);
    }
    if (command->flag_count == 0 || command->flags[0].kind != COMMAND_NO_FLAG)
        fputs("\nFlags:\n", out);
    for (uint32_t i = 0; i < command->flag_count; i++) {
        const struct command_flag *flag = &command->flags[i];
        if (flag->kind == COMMAND_NO_FLAG)
            fprintf(out, "\n%s:\n", flag->help);
        else if (flag->help != NULL)
            flag_print(out, flag->name, flag->letter, flag->value, flag->help);
    }
    if (command->flag_count > 0)
        fputc('\n', out);
    flag_print(out, "help", 'h', "", "show this text");
    flag_print(out, "version", 0, "", "show the version");
    if (command->notes != NULL)
        fprintf(out, "\n%s", command->notes);
}

/* ---- Values ---------------------------------------------------------------------------------- */

static enum command_unit unit_of(enum command_flag_kind kind)
{
    return kind == COMMAND_DURATION ? COMMAND_TIME
           : kind == COMMAND_SIZE   ? COMMAND_BYTES
                                    : COMMAND_COUNT;
}

/* Describes the flag's valid values, for "needs ..., not '...'". */
static void wants_text(const struct command_flag *flag, char *out, size_t bytes)
{
    char low[32];
    char high[32];

    if (flag->wants != NULL) {
        (void)snprintf(out, bytes, "%s", flag->wants);
    } else if (flag->kind == COMMAND_SWITCH) {
        (void)snprintf(out, bytes, COMMAND_SWITCH_WORDS);
    } else if (flag->kind == COMMAND_TEXT || flag->kind == COMMAND_LINE_ONLY) {
        (void)snprintf(out, bytes, "a value that is not empty");
    } else {
        command_measure_text(unit_of(flag->kind), flag->minimum, low, sizeof low);
        command_measure_text(unit_of(flag->kind), flag->maximum, high, sizeof high);
        (void)snprintf(out, bytes, "%s from %s to %s", command_unit_text(unit_of(flag->kind)), low,
                       high);
    }
}

static bool value_set(const struct command_flag *flag, const char *word, void *values)
{
    char *const member = (char *)values + flag->member;
    uint64_t number;

    switch (flag->kind) {
    case COMMAND_SWITCH:
        return command_switch(word, (bool *)member);
    case COMMAND_NUMBER:
    case COMMAND_DURATION:
    case COMMAND_SIZE:
        if (!command_measure(word, unit_of(flag->kind), &number) || number < flag->minimum ||
            number > flag->maximum)
            return false;
        number *= flag->scale != 0 ? flag->scale : 1;
        if (flag->bytes == sizeof(uint32_t))
            memcpy(member, &(uint32_t){(uint32_t)number}, sizeof(uint32_t));
        else
            memcpy(member, &number, sizeof number);
        return true;
    case COMMAND_TEXT:
    case COMMAND_LINE_ONLY:
        memcpy(member, &word, sizeof word);
        return word[0] != '\0';
    case COMMAND_CUSTOM:
        return flag->take(member, word);
    case COMMAND_NO_FLAG:
        break;
    }
    return false;
}

/* ---- The line -------------------------------------------------------------------------------- */

struct table {
    struct option options[COMMAND_FLAGS_MAX + 3];
    char letters[2 * COMMAND_FLAGS_MAX + 4];
};

/* Builds getopt's tables. '+' keeps the arguments in order, and ':' reports a missing value
 * separately. */
static void table_make(const struct command *command, struct table *table)
{
    struct option *option = table->options;
    size_t used = 0;

    if (command->flag_count > COMMAND_FLAGS_MAX) /* A later flag would be taken for --help. */
        abort();
    memset(table, 0, sizeof *table);
    table->letters[used++] = '+';
    table->letters[used++] = ':';
    table->letters[used++] = 'h';
    for (uint32_t i = 0; i < command->flag_count; i++) {
        const struct command_flag *flag = &command->flags[i];
        const bool valued = flag->kind != COMMAND_SWITCH;
        if (flag->kind == COMMAND_NO_FLAG)
            continue;
        *option++ = (struct option){.name = flag->name,
                                    .has_arg = valued ? required_argument : no_argument,
                                    .val = FLAG_FIRST + (int)i};
        if (flag->letter != 0)
            table->letters[used++] = flag->letter;
        if (flag->letter != 0 && valued)
            table->letters[used++] = ':';
    }
    *option++ = (struct option){.name = "help", .val = FLAG_HELP};
    *option = (struct option){.name = "version", .val = FLAG_VERSION};
}

static const struct command_flag *flag_of(const struct command *command, int found)
{
    if (found >= FLAG_FIRST && found < FLAG_FIRST + (int)command->flag_count)
        return &command->flags[found - FLAG_FIRST];
    for (uint32_t i = 0; i < command->flag_count; i++) {
        if (command->flags[i].letter != 0 && command->flags[i].letter == found)
            return &command->flags[i];
    }
    return NULL;
}

static const char *either(const char *own, const char *usual)
{
    return own != NULL ? own : usual;
}

static enum command_verdict refuse(const struct command *command, enum line_found found,
                                   const struct line *line)
{
    const struct command_refusals *own = &command->refusals;
    const char *format = either(own->unexpected, "unexpected argument '%s'; see --help");
    char quoted[QUOTED_BYTES];

    (void)command_quote(line->word, quoted, sizeof quoted);
    if (found == LINE_UNKNOWN && line->letter == 0) {
        format = either(own->unknown, COMMAND_UNKNOWN_FLAG);
    } else if (found == LINE_UNKNOWN) {
        format = either(own->unknown_letter, "unknown flag '%s'; see --help");
    } else if (found == LINE_NO_VALUE) {
        format = either(own->no_value, "%s needs a value; see --help");
    } else if (found == LINE_VALUED && own->valued_flag != NULL) {
        format = own->valued_flag;
        quoted[strcspn(quoted, "=")] = '\0';
    } else if (found == LINE_VALUED) {
        format = either(own->valued, "unknown flag '%s'; see --help");
    }
    command_complain(command, format, quoted);
    return COMMAND_REFUSED;
}

static enum command_verdict flag_take(const struct command *command,
                                      const struct command_flag *flag, const char *value,
                                      void *values, struct command_given *given)
{
    char quoted[QUOTED_BYTES];
    char wants[128];

    given->groups |= flag->groups;
    if (value_set(flag, flag->kind == COMMAND_SWITCH ? "on" : value, values))
        return COMMAND_RUN;
    wants_text(flag, wants, sizeof wants);
    if (flag->kind == COMMAND_TEXT && flag->wants != NULL)
        command_complain(command, "--%s needs %s", flag->name, wants);
    else if (flag->kind != COMMAND_CUSTOM || flag->wants != NULL)
        command_complain(command, either(command->refusals.bad_value, "--%s needs %s, not '%s'"),
                         flag->name, wants, command_quote(value, quoted, sizeof quoted));
    return COMMAND_REFUSED;
}

static enum command_verdict found_take(const struct command *command, const struct line *line,
                                       void *values, struct command_given *given)
{
    if (line->flag == 'h' || line->flag == FLAG_HELP) {
        help_print(command, stdout);
        return COMMAND_SHOWN;
    }
    if (line->flag == FLAG_VERSION) {
        if (command->version_print != NULL)
            command->version_print(values);
        else
            printf("%s %s\n", command->name, OCTO_VERSION);
        return COMMAND_SHOWN;
    }
    return flag_take(command, flag_of(command, line->flag), line->value, values, given);
}

enum command_verdict command_parse(const struct command *command, int argc, char **argv,
                                   void *values, struct command_given *given)
{
    command_signals_heed();
    struct table table;
    struct line line = {
        .argc = argc, .argv = argv, .options = table.options, .letters = table.letters};
    enum command_verdict verdict = COMMAND_RUN;

    table_make(command, &table);
    *given = (struct command_given){.words = given->words, .rest = argc};
    for (enum line_found found; verdict == COMMAND_RUN && (found = line_next(&line)) != LINE_END;) {
        if (found == LINE_WORD && command->flags_first) {
            given->rest = line.next - 1;
            break;
        }
        if (found == LINE_WORD && given->word_count < command->words_max)
            given->words[given->word_count++] = line.word;
        else if (found == LINE_FLAG)
            verdict = found_take(command, &line, values, given);
        else
            verdict = refuse(command, found, &line);
    }
    return verdict;
}

/* ---- The file -------------------------------------------------------------------------------- */

bool command_load(const struct command *command, const char *path, struct entries *entries)
{
    char error[ENTRIES_ERROR_BYTES];
    size_t size;
    char *text = octo_text_read(path, FILE_BYTES_MAX, &size);
    bool good = false;

    entries->file = path;
    entries->what = "configuration";
    entries->error = error;
    entries->lists = false;
    if (text == NULL && errno == EFBIG) {
        command_complain(command, "%s: a configuration has at most %u bytes", path, FILE_BYTES_MAX);
    } else if (text == NULL) {
        command_complain(command, "cannot read '%s': %s", path, octo_text_error(errno));
    } else {
        good = entries_read(entries, text, size);
        if (!good)
            command_complain(command, "%s", error);
    }
    free(text);
    entries->error = NULL;
    return good;
}

bool command_password(const struct command *command, const char *path, char *password, size_t bytes)
{
    FILE *file = fopen(path, "rb");

    if (file == NULL) {
        command_complain(command, "cannot read the password in '%s': %s", path, strerror(errno));
        return false;
    }
    struct stat about;
    if (fstat(fileno(file), &about) == 0 && !S_ISCHR(about.st_mode) && !S_ISSOCK(about.st_mode) &&
        (about.st_mode & (S_IWGRP | S_IWOTH)) != 0) {
        (void)fclose(file);
        command_complain(command, "%s: other users may change this password: chmod 600 it", path);
        return false;
    }
    const bool read = fgets(password, (int)bytes, file) != NULL;
    (void)fclose(file);
    password[strcspn(password, "\r\n")] = '\0';
    if (!read || password[0] == '\0')
        command_complain(command, "%s: its first line is empty: no password", path);
    return read && password[0] != '\0';
}

static const struct command_flag *flag_named(const struct command *command, const char *name)
{
    for (uint32_t i = 0; i < command->flag_count; i++) {
        const struct command_flag *flag = &command->flags[i];
        if (flag->kind != COMMAND_NO_FLAG && flag->kind != COMMAND_LINE_ONLY &&
            strcmp(flag->name, name) == 0)
            return flag;
    }
    return NULL;
}

bool command_settle(const struct command *command, const struct entries *entries, void *values)
{
    for (uint32_t i = 0; i < entries->count; i++) {
        const struct entry *entry = &entries->items[i];
        char quoted[QUOTED_BYTES];
        char wants[128];
        if (entry->is_section || entry->section[0] != '\0')
            continue;
        const struct command_flag *flag = flag_named(command, entry->key);
        if (flag == NULL) {
            command_complain(command, "%s:%u: there is no setting '%s'; --help lists the settings",
                             entries->file, entry->line,
                             command_quote(entry->key, quoted, sizeof quoted));
            return false;
        }
        if (value_set(flag, entry->value, values))
            continue;
        wants_text(flag, wants, sizeof wants);
        command_complain(command, "%s:%u: '%s' needs %s, not '%s'", entries->file, entry->line,
                         flag->name, wants, command_quote(entry->value, quoted, sizeof quoted));
        return false;
    }
    return true;
}
