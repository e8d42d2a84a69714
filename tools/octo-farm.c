/* octo-farm: the farm with the built-in key-value machine. */
#include "sim/farm/farm.h"

#include "server/quic/quic.h"
#include "server/transport/transport.h"
#include "sim/programs/programs.h"
#include "sim/sim.h"

int main(int argc, char **argv)
{
    octo_sim_transport_use(&octo_transport_noise);
    octo_sim_quic_use(octo_quic_transport());
    programs_use();
    return octo_farm_main(argc, argv, &octo_machine_kv);
}
