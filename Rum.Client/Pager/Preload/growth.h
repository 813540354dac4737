/*
 * Follows how much anonymous memory the process has mapped. A small process runs without RUM if it gets a ticket. Any
 * other joins the pager, which allows it to grow unwatched for as long as all that the job has mapped would fit.
 */
#ifndef RUM_PRELOAD_GROWTH_H
#define RUM_PRELOAD_GROWTH_H

#include <stddef.h>

void growth_begin(void);

/* Whether the pager watches this process: mappings change under their lock then, and new ones are registered. */
int growth_is_watched(void);

/* So many more bytes are writable. Call it before the program can touch them, without the lock. */
void growth_add(size_t bytes);

/* The same for memory that is not paged: waits until the job's pager, if any, has made room. 0: it cannot. */
int growth_add_local(size_t bytes);

/* The process never joins the pager. */
void growth_stay_local(void);

/* The process goes on with local memory and says so, or exits if remote memory is required. */
void growth_give_up(const char *why);
int growth_has_given_up(void);

/* The same for a kind of program that cannot be paged. Only the first process of a job exits for that. */
void growth_exempt(const char *why);

/* The same for a process that may have joined, whose mover then exits. 0: it has remote pages, and stays. */
int growth_leave(const char *why);

/* Returns a ticket for the child of a process that needed one, or else joins the pager. Needs the lock. */
long growth_before_fork(void);
void growth_begin_child(long ticket);

/* Joins the pager now, however small the process is. */
void growth_join(void);

#endif
