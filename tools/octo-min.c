/* octo-min: the minimizer with the built-in key-value machine. */
#include "server/transport/transport.h"
#include "sim/sim.h"

int main(int argc, char **argv)
{
    octo_sim_transport_use(&octo_transport_noise);
    return octo_min_main(argc, argv, &octo_machine_kv);
}
