#include "common/command/line.h"

#include <string.h>

/* getopt_long accepts abbreviations. We do not: a script must not change its meaning when a flag is
 * added. */
static bool is_whole_name(const struct option *option, const char *name)
{
    const size_t size = strcspn(name, "=");

    while (option->name != NULL &&
           (strncmp(name, option->name, size) != 0 || option->name[size] != '\0'))
        option++;
    return option->name != NULL;
}

static enum line_found word_next(struct line *line)
{
    line->word = line->argv[line->next++];
    return LINE_WORD;
}

enum line_found line_next(struct line *line)
{
    const int at = line->next == 0 ? 1 : line->next;

    if (at >= line->argc)
        return LINE_END;
    if (!line->flags_ended && strcmp(line->argv[at], "--") == 0) {
        line->flags_ended = true;
        line->next = at + 1;
        return line_next(line);
    }
    if (line->flags_ended)
        return word_next(line);
    opterr = 0;
    optopt = 0;
    optind = line->next; /* 0 resets glibc's state from any earlier parse */
    line->flag = getopt_long(line->argc, line->argv, line->letters, line->options, NULL);
    line->next = optind;
    line->value = optarg;
    line->letter = 0;
    if (line->flag == -1)
        return word_next(line);
    line->word = line->argv[at];
    const bool is_long = strncmp(line->word, "--", 2) == 0;
    if (is_long && !is_whole_name(line->options, line->word + 2))
        return LINE_UNKNOWN;
    if (line->flag == ':')
        return LINE_NO_VALUE;
    if (line->flag != '?')
        return LINE_FLAG;
    line->letter = (char)(is_long ? 0 : optopt);
    return is_long ? LINE_VALUED : LINE_UNKNOWN;
}
