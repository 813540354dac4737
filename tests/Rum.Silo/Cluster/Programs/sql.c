/* usage: sql EXTENSION URI STATEMENTS   Loads an extension of SQLite, runs statements and prints their first column. */
#include <sqlite3.h>
#include <stdio.h>

static int print(void *unused, int columns, char **values, char **names)
{
    (void)unused, (void)columns, (void)names;
    return puts(values[0]) < 0;
}

static int fail(const char *cause)
{
    (void)fprintf(stderr, "sql: %s\n", cause);
    return 1;
}

int main(int count, char **arguments)
{
    if (count != 4) return fail("expected an extension, a URI and statements");
    sqlite3 *loader = NULL;
    sqlite3 *database = NULL;
    char *error = NULL;
    if (sqlite3_open(":memory:", &loader) != SQLITE_OK) return fail(sqlite3_errmsg(loader));
    sqlite3_enable_load_extension(loader, 1);
    if (sqlite3_load_extension(loader, arguments[1], NULL, &error) != SQLITE_OK) return fail(error);
    int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_URI;
    if (sqlite3_open_v2(arguments[2], &database, flags, NULL) != SQLITE_OK) return fail(sqlite3_errmsg(database));
    if (sqlite3_exec(database, arguments[3], print, NULL, &error) != SQLITE_OK) return fail(error);
    return sqlite3_close(database) != SQLITE_OK || sqlite3_close(loader) != SQLITE_OK;
}
