/* Which of the caller's variables an existing test gets, and which of their values a plan may hold.
 * Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_TEST_ENVIRONMENT_H
#define OCTO_SIM_MAIN_TEST_ENVIRONMENT_H

/* test_environment_list returns the items of `test-environment` for this process, sorted, and then
 * NULL. The caller frees each, and the list. */
char **test_environment_list(void);

/* test_environment_renew returns such a list with the items of `planned`, which may be NULL. Those
 * that describe a computer, such as PATH and HOME, come from this process instead. */
char **test_environment_renew(char *const *planned);

#endif
