/* The public header of the model of the key-value store. */
#ifndef OCTO_ORACLE_KV_KV_H
#define OCTO_ORACLE_KV_KV_H

#include "oracle/kv/model.h"

#endif
