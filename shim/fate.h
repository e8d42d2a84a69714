/* This header declares the outcomes of a request, which server/outcome.h defines. */
#ifndef OCTO_SHIM_FATE_H
#define OCTO_SHIM_FATE_H

#include "server/outcome.h"

#endif
