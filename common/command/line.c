#include "common/command/line.h"

#include "common/command/words.h"

#include <string.h>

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
    optind = line->next; /* 0 has glibc begin anew, whoever parsed before */
    line->flag = getopt_long(line->argc, line->argv, line->letters, line->options, NULL);
    line->next = optind;
    line->value = optarg;
    line->letter = 0;
    if (line->flag == -1)
        return word_next(line);
    line->word = line->argv[at];
    if (line->flag == ':')
        return LINE_NO_VALUE;
    const bool is_long = strncmp(line->word, "--", 2) == 0;
    if (is_long && command_flag_name(line->options, line->word) == NULL)
        return LINE_UNKNOWN;
    if (line->flag != '?')
        return LINE_FLAG;
    line->letter = (char)(is_long ? 0 : optopt);
    return is_long ? LINE_VALUED : LINE_UNKNOWN;
}
