/* Names that clients give themselves. */
#ifndef OCTO_SERVER_RESP_LABEL_H
#define OCTO_SERVER_RESP_LABEL_H

#include "server/resp/client.h"

/* resp_label_set copies text to label, ended by a zero byte. false, and an error is written that
 * begins with `what`: it is too long, or has blanks or what cannot be printed. */
bool resp_label_set(struct octo_resp *client, char label[RESP_LABEL_BYTES],
                    struct octo_kv_argument text, const char *what) OCTO_MUST_USE;

#endif
