/* Plans and bundles (docs/failures.md). A bundle holds a plan, and a plan can name a bundle
 * that has its files. Private to sim/. */
#ifndef OCTO_SIM_PLAN_BUNDLE_H
#define OCTO_SIM_PLAN_BUNDLE_H

#include "sim/plan.h"
#include "sim/scenario/programs.h"

/* plan_unpack reads a bundle into *origin. `path` is NULL if it has none. plan_bundle_open reads
 * the one that the header `bundle` names, which may also be in the plan's folder. They return false
 * and say why if they cannot. plan_origin_release frees what no scenario has taken. */
bool plan_unpack(struct scenario_origin *origin, FILE *file, const char *path,
                 char error[OCTO_PLAN_ERROR_BYTES]) OCTO_MUST_USE;
bool plan_bundle_open(struct scenario_origin *origin, const char *name, const char *folder,
                      char error[OCTO_PLAN_ERROR_BYTES]) OCTO_MUST_USE;
void plan_origin_release(const struct scenario_origin *origin);

/* plan_bundle_header writes that header, if the plan needs it. */
void plan_bundle_header(const struct octo_sim_options *options, FILE *file);

/* plan_packed_run returns what a bundle says of its run, if these are the options of its own plan,
 * and otherwise NULL. plan_bundle_compare then notes how this host differs from the bundle's. */
const struct packed_run *plan_packed_run(const struct octo_sim_options *options);
void plan_bundle_compare(const struct octo_sim_options *options);
/* plan_bundle_doubt returns what else may explain another trace hash than the bundle's, or NULL. */
const char *plan_bundle_doubt(const struct packed_run *run);

/* plan_watch starts or stops logging the inputs of runs. False: programs cannot run here, or the
 * host lacks resources. plan_pack writes those inputs with a plan, whose run has this trace hash,
 * and lists the private ones on `listing`. False: `error` says why it has failed, as for a secret
 * without `with_secrets`. */
bool plan_watch(bool on);
bool plan_pack(const struct octo_plan *plan, uint64_t hash, bool with_secrets, FILE *file,
               FILE *listing, char error[BUNDLE_ERROR_BYTES]) OCTO_MUST_USE;

#endif
