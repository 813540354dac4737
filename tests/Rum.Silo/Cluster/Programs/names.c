/* Creates segments by name in every way that C has, for NameTests and UpgradeTests. */
#include "../../../Rum.Client/Native/programs/check.h"

static void refused(const char *name, const char *error, const char *text)
{
    CHECK(rum_create(name, 1, 0) == NULL, "expected %s", error);
    CHECK_ERROR(rum_last_error_code(), error);
    CHECK(strstr(rum_last_error(), text) != NULL, "expected %s", text);
}

static void create(void)
{
    char name[RUM_NAME_MAX + 2] = {0};
    begin();
    char *orders = rum_create("orders", 4096, RUM_SPARSE);
    CHECK(orders != NULL, "rum_create");
    orders[0] = 1;
    HASH_TYPE key = rum_key("clone");
    CHECK(rum_clone(orders, &key) != NULL, "rum_clone");
    CHECK(rum_alloc_hash(1, rum_key("\033[2J\n<b>")) != NULL, "rum_alloc_hash");
    CHECK(rum_dir_open("files", RUM_WRITE, 0, 0) != NULL, "rum_dir_open");
    CHECK(rum_create(memset(name, 'x', RUM_NAME_MAX), 1, 0) != NULL, "the longest name");

    name[RUM_NAME_MAX] = 'x';
    refused(name, "InvalidArgument", "255 bytes");
    refused("caf\xe9", "InvalidArgument", "UTF-8");
    refused("orders", "AlreadyExists", "segment 'orders' exists");
    CHECK(rum_close(rum_alloc_hash(1, rum_key(name))) == 0, "released calls take longer names");
    CHECK(rum_open(name, RUM_READ, NULL) != NULL, "rum_open");
    CHECK(rum_alloc_hash(1, rum_key("caf\xe9")) != NULL, "released calls take any encoding");
    finish();
}

/* Also with silos that store no names. */
static void reopen(void)
{
    begin();
    if (rum_open("kept", RUM_READ, NULL) == NULL) {
        CHECK_ERROR(rum_last_error_code(), "NotFound");
        CHECK(rum_create("kept", 1, 0) != NULL, "rum_create");
    }
    finish();
}

static const struct test tests[] = {{"create", create}, {"reopen", reopen}};

int main(int argc, char **argv) { return RUN(tests); }
