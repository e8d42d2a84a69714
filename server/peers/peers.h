/* The public header for the names of peers. */
#ifndef OCTO_SERVER_PEERS_PEERS_H
#define OCTO_SERVER_PEERS_PEERS_H

#include "server/peers/connections.h"
#include "server/peers/names.h"

#endif
