/* The public header of the checkers of client histories. */
#ifndef OCTO_ORACLE_HISTORY_HISTORY_H
#define OCTO_ORACLE_HISTORY_HISTORY_H

#include "oracle/history/linearizable.h"
#include "oracle/history/operations.h"

#endif
