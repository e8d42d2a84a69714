/* What a store may hold, given the lines that driver.c has printed:
 *
 *   open                 the store is opened; earlier writes that were not saved may be gone
 *   begin ID KEY...      a write begins; it deletes the negative keys, and puts the others
 *   applied ID           it has returned, and reads see it until the next `open`
 *   saved ID             it has returned, and is durable
 *   unknown ID           it has failed, and may have taken effect
 *   saved all            all writes that were applied since the last `open` are durable
 *
 * The time of an event is the number of its line. */
#ifndef MODEL_H
#define MODEL_H

#include <stdbool.h>

#define WRITE_KEYS_MAX  8
#define VALUE_BYTES_MAX 20000

/* Takes a line without its newline. Other lines than those above only advance the time. */
void model_take(const char *line);

int model_now(void);
int model_next_id(void);

/* Whether the last write of the key is a put that has certainly taken effect. */
bool model_surely_has(int key);

/* The value that the write `id` puts, in a buffer that the next call reuses. */
const char *model_value(int id, int key);

/* Judges `contents`, " KEY VALUE KEY VALUE ...", from a read that began at `time`, and overwrites
 * that text. Returns what is wrong, in a static buffer, or NULL. */
const char *model_judge(char *contents, int time, bool atomic);

/* The next number below `bound` of the sequence in `state`. */
unsigned draw(unsigned long long *state, unsigned bound);

#endif
