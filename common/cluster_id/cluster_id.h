/* The value of a flag that names a cluster. The status of a node shows that ID in hexadecimal. */
#ifndef OCTO_COMMON_CLUSTER_ID_CLUSTER_ID_H
#define OCTO_COMMON_CLUSTER_ID_CLUSTER_ID_H

#define CLUSTER_ID_WANTS "a number from 1 to 18446744073709551615, or 0x and hexadecimal digits"

/* cluster_id_take is a `take` of struct command_flag, for a uint64_t. Bare digits are decimal. */
bool cluster_id_take(void *member, const char *value);

#endif
