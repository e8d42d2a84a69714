/* The public header of the search for a linearization. */
#ifndef OCTO_ORACLE_HISTORY_HISTORY_H
#define OCTO_ORACLE_HISTORY_HISTORY_H

#include "oracle/history/linearizable.h"

#endif
