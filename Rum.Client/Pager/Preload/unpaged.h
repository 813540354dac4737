/* Tells the user about large memory that stays local, before the program fills it. */
#ifndef RUM_PRELOAD_UNPAGED_H
#define RUM_PRELOAD_UNPAGED_H

#include <stddef.h>

/* The kind is one of protocol.h. Call it without the lock. */
void unpaged_announce(int kind, size_t bytes);

/* Warns once about a large MAP_HUGETLB mapping, whatever the limit. */
void unpaged_announce_huge(size_t bytes);

#endif
