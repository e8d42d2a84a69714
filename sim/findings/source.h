/* The source line of a defect. It is read from the story, which the list stores, and which quotes
 * what the programs have said of a crash, an assertion or a test. Private to sim/. */
#ifndef OCTO_SIM_FINDINGS_SOURCE_H
#define OCTO_SIM_FINDINGS_SOURCE_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

struct source_line {
    char file[PATH_MAX]; /* relative to the top of the project, if it is found there */
    uint32_t line;       /* from 1 */
};

/* The project around the working directory. A zeroed one is ready, and is read when it is first
 * needed. */
struct source_tree {
    char top[PATH_MAX], here[PATH_MAX];
    char **files; /* its source files, relative to `top` */
    size_t count;
    bool is_listed;
};
void source_tree_free(struct source_tree *tree);

/* source_find returns false if the story, which may be NULL, names no line. It prefers a file of
 * the project, and then the failure to the site of a crash, and that to other leads. If `tree` is
 * NULL, it reads no file, and takes the name as it is. */
bool source_find(const char *story, struct source_tree *tree, struct source_line *source);

/* source_name writes the path of any file relative to the top of the project, or as an absolute one
 * if it is outside. */
void source_name(struct source_tree *tree, const char *path, char name[PATH_MAX]);

#endif
