/*
 * Notices guards (MADV_GUARD_INSTALL) that this library did not see. They discard pages without an event, so a remote
 * page would return with its old contents. Since Linux 6.19, a mapping that has ever had a guard keeps a flag.
 * Where there is no such trace, the code that has run is searched.
 */
#ifndef RUM_PRELOAD_GUARDS_H
#define RUM_PRELOAD_GUARDS_H

#include <stddef.h>
#include <stdint.h>

enum { GUARD_INSTALL = 102 };

/* The program installs its guards through this library. */
void guards_note_seen(void);

/* Whether the page map shows a guard at each page of a range. */
int guards_cover(uintptr_t start, size_t bytes);

/* Reports others on stderr, before the process exits or runs another program. */
void guards_report(void);

#endif
