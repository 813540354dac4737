/* What the headers of this release added to those of the one before. */
#include "../321941c7/functions.c"

void *volatile added[] = {rum_create};

void *rum_create(const char *, size_t, unsigned);
_Static_assert(RUM_NAME_MAX >= 255, "names of 255 bytes");
