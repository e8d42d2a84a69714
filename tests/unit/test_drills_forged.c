/* Drills of recovery from forged files. */
#include "tests/drills/drills.h"

#include <criterion/criterion.h>

DRILL(files, 150)
