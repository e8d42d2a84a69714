/* Drills of the key-value store, its generator of commands, and Redis connections. */
#include "tests/drills/drills.h"

#include <criterion/criterion.h>

DRILL(store, 500)
DRILL(sampler, 250)
DRILL(protocol, 250)
