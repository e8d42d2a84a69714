/* Allocations of the simulator during a run of linked code. There, errno does not show whose
 * allocation has failed, because faults set it too. Private to the simulator. */
#ifndef OCTO_SIM_BASE_HOST_MEMORY_H
#define OCTO_SIM_BASE_HOST_MEMORY_H

/* host_memory_require ends the run as undecided unless `granted`. Outside a run, it ends the
 * program with status 3. host_memory_ran_out says whether it has caused the latest panic. */
void host_memory_require(bool granted);
bool host_memory_ran_out(void);

#endif
