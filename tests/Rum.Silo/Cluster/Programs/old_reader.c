/* Reads a published name with the library of a release, which may know no publishing. */
#include "versions.h"

int main(void)
{
    size_t size = 0;
    Location anywhere = {0};
    begin();
    CHECK(rum_open("prices", RUM_WRITE, NULL) == NULL && strstr(rum_last_error(), "published") != NULL, "a writer");
    void *version = rum_open("prices", RUM_READ, &size);
    report("opened", 0, check_version(version, size));
    CHECK(getchar() == '\n' && rum_flush_cache() == 0, "the next version is published");
    report("kept", 0, check_version(version, size));
    CHECK(rum_close(version) == 0, "rum_close");
    version = rum_get(rum_key("prices"), anywhere);
    report("reopened", 0, check_version(version, rum_usable_size(version)));
    CHECK_ERROR(rum_discard(version, PAGE), "ReadOnly");
    finish();
    return 0;
}
