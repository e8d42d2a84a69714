/* Drills of the codec of messages, the members, shipping and RPC. */
#include "tests/drills/drills.h"

#include <criterion/criterion.h>

DRILL(wire, 1000)
DRILL(members, 2000)
DRILL(shipping, 1000)
DRILL(rpc, 3000)
