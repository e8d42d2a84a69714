/* The names of the hosts, and the settings that only one of them supports. */
#include "sim/scenario/user_code.h"
#include "sim/scenario/keys.h"

#include <stdio.h>
#include <strings.h>

static const char *const host_names[] = {
    [OCTO_SIM_HOST_KERNEL] = "kernel",
    [OCTO_SIM_HOST_SERVER] = "server",
    [OCTO_SIM_HOST_DRAWN] = "any",
    [OCTO_SIM_HOST_PROGRAMS] = "programs",
};

/* These drive the kernel directly, or set a switch that a server fixes. */
static const enum octo_tune kernel_tunes[] = {
    OCTO_TUNE_RELEASE,       OCTO_TUNE_SUCCESSORS, OCTO_TUNE_ROOM_APART,    OCTO_TUNE_TRANSFER_EACH,
    OCTO_TUNE_CAMPAIGN_EACH, OCTO_TUNE_SHIPMENTS,  OCTO_TUNE_NODE_REQUESTS, OCTO_TUNE_SNAPSHOT_ASKS,
};

#define SERVER_SECTOR_BYTES 4096u
#define COUNT_OF(array)     (sizeof(array) / sizeof((array)[0]))

const char *octo_sim_host_text(enum octo_sim_host host)
{
    return (size_t)host < COUNT_OF(host_names) ? host_names[host] : "unknown";
}

bool octo_sim_host_parse(const char *word, enum octo_sim_host *host)
{
    for (size_t i = 0; i < COUNT_OF(host_names); i++) {
        if (strcasecmp(word, host_names[i]) == 0) {
            *host = (enum octo_sim_host)i;
            return true;
        }
    }
    return false;
}

/* Returns the only host under which a kind of fault occurs, or DRAWN if it occurs under both. */
static enum octo_sim_host fault_host(const struct octo_sim_options *options, enum octo_fault fault)
{
    /* Without QUIC, servers exchange byte streams, which neither repeat nor alter their bytes. */
    if (fault == OCTO_FAULT_MESSAGE_DUPLICATED || fault == OCTO_FAULT_MESSAGE_CORRUPTED)
        return options->quic == OCTO_SIM_QUIC_OFF ? OCTO_SIM_HOST_KERNEL : OCTO_SIM_HOST_DRAWN;
    if (fault == OCTO_FAULT_CLIENT_DUPLICATE)
        return OCTO_SIM_HOST_KERNEL;
    /* The table ends with the faults of servers and their operator. */
    return fault > OCTO_FAULT_CLOCK_RUNS_AWAY ? OCTO_SIM_HOST_SERVER : OCTO_SIM_HOST_DRAWN;
}

/* Returns the name of a setting that only `host` supports, or NULL if there is none. */
static const char *setting_for(const struct octo_sim_options *options, enum octo_sim_host host)
{
    const struct octo_sim_tuning *tuning = &options->tuning;

    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (fault_host(options, fault) == host &&
            (tuning->kinds[fault] == OCTO_SIM_KIND_ON || tuning->required_faults[fault] > 0))
            return octo_fault_text(fault);
    }
    if (host != OCTO_SIM_HOST_KERNEL)
        return options->quic != OCTO_SIM_QUIC_OFF ? "transport: quic" : NULL;
    for (size_t i = 0; i < COUNT_OF(kernel_tunes); i++) {
        if ((tuning->set >> kernel_tunes[i] & 1) != 0)
            return tune_key_name(kernel_tunes[i]);
    }
    if ((tuning->set >> OCTO_TUNE_SECTOR_BYTES & 1) != 0 &&
        tuning->values[OCTO_TUNE_SECTOR_BYTES] != SERVER_SECTOR_BYTES)
        return tune_key_name(OCTO_TUNE_SECTOR_BYTES);
    if (tuning->pre_vote == OCTO_SIM_KIND_OFF)
        return "pre-vote: off";
    if (tuning->check_quorum == OCTO_SIM_KIND_OFF)
        return "check-quorum: off";
    return options->unbounded ? "unbounded" : NULL;
}

bool octo_sim_host_narrow(struct octo_sim_options *options, char error[OCTO_SCENARIO_ERROR_BYTES])
{
    static const enum octo_sim_host hosts[] = {OCTO_SIM_HOST_KERNEL, OCTO_SIM_HOST_SERVER};
    enum octo_sim_host host = options->host;

    if (host == OCTO_SIM_HOST_PROGRAMS)
        return programs_fit(options, error);
    if (user_engine() != NULL) {
        const bool fits = user_options_fit(options, error);
        options->host = fits ? OCTO_SIM_HOST_KERNEL : host;
        return fits;
    }
    for (size_t i = 0; i < COUNT_OF(hosts); i++) {
        const char *setting = setting_for(options, hosts[i]);
        if (setting == NULL || host == hosts[i])
            continue;
        if (host != OCTO_SIM_HOST_DRAWN) {
            (void)snprintf(error, OCTO_SCENARIO_ERROR_BYTES,
                           "'%s' needs 'host: %s', but the run has 'host: %s'", setting,
                           host_names[hosts[i]], host_names[host]);
            return false;
        }
        host = hosts[i];
    }
    options->host = host;
    return true;
}
