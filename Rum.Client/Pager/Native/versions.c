/* The calls of rum.h that publish, follow, list and grant names. Abi/VersionExports.cs does the work. */
#define _GNU_SOURCE
#include <stdlib.h>

#include "../../../include/rum.h"
#include "entry.h"
#include "shared.h"

#define EXPORT __attribute__((visibility("default")))

_Static_assert(sizeof(rum_name_info) == 328, "Abi/VersionExports.cs and Rum.Client/Native have the same fields");

int rum_managed_draft(const char *name, size_t size, unsigned flags, void **address);
int rum_managed_draft_clone(const char *name, void **address, size_t *size);
int rum_managed_open_next(const char *name, uint64_t *version, double seconds, void **address, size_t *size);
int rum_client_publish(void *draft, int kind, uint64_t *version);
int rum_client_list_names(const char *prefix, rum_name_info **list, int *count);
int rum_client_set_grant(const char *name, const char *tenant, int on);

EXPORT void *rum_draft(const char *name, size_t size, unsigned flags)
{
    void *draft = NULL;
    char *copy = rum_refused() ? NULL : rum_local_copy(name);
    if (copy != NULL) MANAGED(rum_managed_draft(copy, size, flags, &draft));
    free(copy);
    return draft;
}

EXPORT void *rum_draft_clone(const char *name, size_t *size)
{
    void *draft = NULL;
    size_t bytes = 0;
    char *copy = rum_refused() ? NULL : rum_local_copy(name);
    if (copy != NULL) MANAGED(rum_managed_draft_clone(copy, &draft, &bytes));
    free(copy);
    if (draft != NULL && size != NULL) *size = bytes;
    return draft;
}

EXPORT int rum_publish(void *draft, uint64_t *version)
{
    uint64_t published = 0;
    int error = rum_refused();
    if (!error) error = MANAGED(rum_client_publish(draft, 0, &published));
    if (!error && version != NULL) *version = published;
    return error;
}

EXPORT void *rum_open_next(const char *name, uint64_t *version, size_t *size, double wait_seconds)
{
    if (version == NULL) {
        rum_fail(RUM_ERROR_INVALID_ARGUMENT, "the version is NULL; begin with a variable that is 0.");
        return NULL;
    }
    void *memory = NULL;
    size_t bytes = 0;
    uint64_t next = *version;
    char *copy = rum_refused() ? NULL : rum_local_copy(name);
    if (copy != NULL) MANAGED(rum_managed_open_next(copy, &next, wait_seconds, &memory, &bytes));
    free(copy);
    if (memory == NULL) return NULL;
    *version = next;
    if (size != NULL) *size = bytes;
    return memory;
}

EXPORT int rum_list_names(const char *prefix, int (*each)(void *state, const rum_name_info *info), void *state)
{
    if (each == NULL) return rum_fail(RUM_ERROR_INVALID_ARGUMENT, "the function for each name is NULL.");
    char *copy = rum_refused() ? NULL : rum_local_copy(prefix);
    if (copy == NULL) return rum_last_error_code();
    rum_name_info *list = NULL;
    int count = 0, error = MANAGED(rum_client_list_names(copy, &list, &count));
    free(copy);
    for (int i = 0; !error && i < count; i++)
        if (each(state, &list[i]) != 0) break;
    free(list);
    return error;
}

static int set_grant(const char *name, const char *tenant, int on)
{
    char *name_copy = rum_refused() ? NULL : rum_local_copy(name);
    char *tenant_copy = name_copy == NULL ? NULL : rum_local_copy(tenant);
    int error = tenant_copy == NULL ? rum_last_error_code() : MANAGED(rum_client_set_grant(name_copy, tenant_copy, on));
    free(name_copy);
    free(tenant_copy);
    return error;
}

EXPORT int rum_grant(const char *name, const char *tenant)
{
    return set_grant(name, tenant, 1);
}

EXPORT int rum_revoke(const char *name, const char *tenant)
{
    return set_grant(name, tenant, 0);
}
