/* What the headers of this release added to those of the one before. */
#include "../a914b0a0/functions.c"

void *volatile added_in_0_4[] = {rum_refresh, rum_watch,     rum_draft,     rum_draft_clone,
                                 rum_publish, rum_open_next, rum_list_names};

int rum_refresh(const void *, size_t *);
int rum_watch(const char *, rum_segment_state *, double);
void *rum_draft(const char *, size_t, unsigned);
void *rum_draft_clone(const char *, size_t *);
int rum_publish(void *, uint64_t *);
void *rum_open_next(const char *, uint64_t *, size_t *, double);
int rum_list_names(const char *, int (*)(void *, const rum_name_info *), void *);
_Static_assert(sizeof(rum_segment_state) == 24 && offsetof(rum_segment_state, lost) == 16, "rum_segment_state");
_Static_assert(offsetof(rum_name_info, name) == 20 && offsetof(rum_name_info, kind) == 276, "rum_name_info");
