/* The public header for recorded histories: read, judged, explained and written. */
#ifndef OCTO_SIM_HISTORY_HISTORY_H
#define OCTO_SIM_HISTORY_HISTORY_H

#include "sim/history/conflict.h"
#include "sim/history/explain.h"
#include "sim/history/finding.h"
#include "sim/history/judge.h"
#include "sim/history/read.h"
#include "sim/history/write.h"

#endif
