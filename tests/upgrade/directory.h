#ifndef OCTO_TESTS_UPGRADE_DIRECTORY_H
#define OCTO_TESTS_UPGRADE_DIRECTORY_H

#include "kernel/kernel.h"

/* directory_execute does op in the working directory, and puts what came of it into event. */
void directory_execute(const struct octo_disk_op *op, struct octo_event *event);

#endif
