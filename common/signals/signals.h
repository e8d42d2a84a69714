/* Linux discards the signals for which process 1 has no handler, and a command in a container often
 * is that process. */
#ifndef OCTO_COMMON_SIGNALS_SIGNALS_H
#define OCTO_COMMON_SIGNALS_SIGNALS_H

/* command_signals_heed gives process 1 the handler command_signal_end for SIGHUP, SIGINT and
 * SIGTERM, unless they are handled or ignored. command_parse calls it. */
void command_signals_heed(void);

/* command_signal_end ends the process by a signal, as soon as that is not blocked. Process 1 exits
 * at once, with 128 plus the number. A handler may call it. */
void command_signal_end(int number);

#endif
