/* Drills of settings, texts, tables, both transports and peers. */
#include "tests/drills/drills.h"

#include <criterion/criterion.h>

DRILL(options, 1000)
DRILL(texts, 1000)
DRILL(tables, 1000)
DRILL(transport, 80)
DRILL(peers, 150)
DRILL(quic, 80)
