/* Starts every job of rum run. Its options are in the variables. */
#ifndef RUM_PRELOAD_STARTER_H
#define RUM_PRELOAD_STARTER_H

/* Becomes the first process of a new job. library: the absolute path of this library. */
_Noreturn void starter_run(const char *library, char **words);

#endif
