/* The lists of defects of a farm: one for each scenario. Private to sim/farm/. */
#ifndef OCTO_SIM_FARM_RUN_LISTS_H
#define OCTO_SIM_FARM_RUN_LISTS_H

#include "sim/farm/database/store.h"
#include "sim/findings/loop.h"

/* To a list, the farm looks like octo-sim with one scenario. */
struct farm_list {
    struct findings findings;
    struct sim_program program;
    char folder[PATH_MAX], scenario[PATH_MAX];
    bool is_temporary;
};

/* farm_list_open opens the list of a scenario of the database in a folder or, if that is NULL, in a
 * temporary one. It returns NULL, and says why in `error`, if it cannot. That is "" if it has
 * complained already. farm_list_close accepts NULL. */
struct farm_list *farm_list_open(struct farm_store *store, const struct farm_arguments *arguments,
                                 const char *scenario, const char *folder,
                                 char error[OCTO_SCENARIO_ERROR_BYTES]);
void farm_list_close(struct farm_list *list);
struct farm_list *farm_list_of(struct findings *findings);

/* farm_lists_open fills store->lists if there is --findings, in the order of the scenarios. It
 * complains and returns false if it cannot. farm_lists_close returns false if a list could not be
 * saved. Call it in any case. */
[[nodiscard]] bool farm_lists_open(struct farm_store *store,
                                   const struct farm_arguments *arguments);
bool farm_lists_close(struct farm_store *store);

/* farm_feed_of returns what the loop needs for these lists, without any seeds. */
struct loop_feed farm_feed_of(const struct farm_arguments *arguments, struct findings *const *lists,
                              uint32_t count, const volatile sig_atomic_t *stop);

/* farm_scenario_names returns those of a database in their order. Free each, and the array. */
char **farm_scenario_names(struct farm_store *store, uint32_t *count);

#endif
