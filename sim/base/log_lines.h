/* The level and the message of a line, in the usual formats of loggers: JSON, logfmt, glog, Redis,
 * and text with the name of a level near its start. */
#ifndef OCTO_SIM_BASE_LOG_LINES_H
#define OCTO_SIM_BASE_LOG_LINES_H

#include <stddef.h>

#define LOG_TEXT_BYTES  280u
#define LOG_FRAME_BYTES 160u

/* A later one is more likely to say why a program ends. */
enum log_level {
    LEVEL_INFO, /* or lower; also an indented line */
    LEVEL_WARNING,
    LEVEL_PLAIN, /* The line has no level. */
    LEVEL_ERROR,
    LEVEL_FATAL,
};

struct log_line {
    enum log_level level;
    char text[LOG_TEXT_BYTES]; /* "[ERROR] Bad header", without a time, a thread or a place */
    size_t message;            /* This offset follows the name of the level, if that is kept. */
};

/* log_line_read accepts any text. A long message is cut. */
void log_line_read(const char *line, struct log_line *out);

/* log_level_read does the same, but its result also knows Redis's mark of a warning and the letters
 * of capnslog. Signatures depend on log_line_read, so that cannot learn them. */
enum log_level log_level_read(const char *line, struct log_line *out);

/* log_frame_read writes a frame of a stack trace of Java, without its package, or one of Python. It
 * returns false and writes nothing for a frame of their standard libraries, or any other line. */
bool log_frame_read(const char *line, char frame[LOG_FRAME_BYTES]);

#endif
