/* Which of the caller's variables an existing test gets, and which of their values a plan may hold.
 * Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_TEST_ENVIRONMENT_H
#define OCTO_SIM_MAIN_TEST_ENVIRONMENT_H

/* test_environment_list returns the items of `test-environment` for this process, sorted, and then
 * NULL. The caller frees each, and the list. */
char **test_environment_list(void);

#endif
