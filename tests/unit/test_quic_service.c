/* A program that runs both simulated servers and real nodes over QUIC. */
#include "service_rig.h"

#include "server/quic/quic.h"
#include "sim/sim.h"

#include <arpa/inet.h>
#include <poll.h>
#include <sys/mman.h>

#define ID_AT    6u /* The first packet has its destination connection ID here. */
#define ID_BYTES 10u

struct observation {
    uint64_t hash;
    uint8_t id[ID_BYTES];
};

static void first_packet_read(const struct nodes *nodes, uint8_t id[ID_BYTES])
{
    const struct sockaddr_in second = {.sin_family = AF_INET,
                                       .sin_port = htons(nodes->local[0].port + 1),
                                       .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct pollfd port = {.fd = socket(AF_INET, SOCK_DGRAM, 0), .events = POLLIN};
    uint8_t packet[OCTO_DATAGRAM_BYTES_MAX];

    cr_assert_eq(bind(port.fd, (const struct sockaddr *)&second, sizeof second), 0);
    struct octo_service *service = started(&nodes->options[0], NULL);
    cr_assert_eq(poll(&port, 1, 60000), 1);
    cr_assert_geq(recv(port.fd, packet, sizeof packet, 0), 1200);
    cr_assert_eq(packet[ID_AT - 1], ID_BYTES);
    memcpy(id, packet + ID_AT, ID_BYTES);
    octo_service_free(service);
    close(port.fd);
}

/* A real node dials while a world of the same seed is in the middle of its run. */
static struct observation observe(const struct nodes *nodes)
{
    const struct octo_sim_options options = {.seed = 1,
                                             .node_count = 3,
                                             .operations = 50,
                                             .faults = OCTO_SIM_FAULTS_NONE,
                                             .host = OCTO_SIM_HOST_SERVER,
                                             .quic = OCTO_SIM_QUIC_ALL};
    const size_t bytes = octo_world_bytes(&options);
    void *block = mmap(NULL, bytes, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    struct octo_world *world = octo_world_create(block, bytes, &options, &octo_machine_kv);
    struct observation seen;

    cr_assert_not_null(world);
    octo_world_run(world, 200);
    cr_assert_not(octo_world_over(world));
    first_packet_read(nodes, seen.id);
    octo_world_run(world, UINT64_MAX);
    seen.hash = octo_world_hash(world);
    octo_world_destroy(world);
    return seen; /* The block stays mapped, because AddressSanitizer remembers its poison. */
}

/* The ID comes from the generator that also makes the keys of the certificate, the tokens and
 * Noise. test_quic.c shows that the keys of TLS do not follow from that generator at all. */
Test(quic_service, a_world_repeats_and_a_real_connection_does_not)
{
    struct nodes nodes;

    octo_sim_quic_use(octo_quic_transport());
    nodes_make(&nodes, 2);
    nodes.options[0].transport = OCTO_SHIM_QUIC;
    nodes.options[0].allow_old_ngtcp2 = true;
    const struct observation first = observe(&nodes);
    const struct observation second = observe(&nodes);
    cr_assert_eq(first.hash, second.hash);
    cr_assert_arr_neq(first.id, second.id, ID_BYTES);
    nodes_drop(&nodes);
}

Test(quic_service, nodes_of_the_library_serve_with_the_option)
{
    struct octo_service *services[3];
    const uint8_t command[4] = {1};
    uint8_t times = 0;
    struct octo_buffer result = {.bytes = &times, .capacity = 1};
    struct nodes nodes;

    nodes_make(&nodes, 3);
    for (uint32_t i = 0; i < 3; i++) {
        nodes.options[i].transport = OCTO_SHIM_QUIC;
        nodes.options[i].allow_old_ngtcp2 = true;
        nodes.options[i].request_timeout_ms = 60000;
        services[i] = started(&nodes.options[i], NULL);
    }
    for (uint32_t i = 0; i < 3; i++) {
        cr_assert_eq(octo_service_call(services[i], OCTO_PROPOSE, command, sizeof command, &result),
                     OCTO_FATE_DONE);
        cr_assert_eq(times, i + 1);
    }
    for (uint32_t i = 0; i < 3; i++)
        octo_service_free(services[i]);
    nodes_drop(&nodes);
}
