/* Programs that were written for earlier releases include the farm by this name. */
#ifndef OCTO_TOOLS_FARM_FARM_H
#define OCTO_TOOLS_FARM_FARM_H

#include "sim/farm/farm.h"

#endif
