/* Numbers, variables and small files, without the C library. */
#ifndef RUM_PRELOAD_TEXT_H
#define RUM_PRELOAD_TEXT_H

#include <stddef.h>
#include <stdint.h>

enum { NUMBER_BYTES = 21 };

/* Reads decimal digits, and advances the text. UINT64_MAX if there are none, or too many. */
uint64_t text_take_number(const char **text);

/* Writes at most NUMBER_BYTES, and returns the place of the final 0. */
char *text_put_number(char *to, uint64_t number);

/* Copies as much as fits, with a final 0. */
void text_copy(char *to, size_t capacity, const char *from);

/* The value of a variable, or NULL. */
char *text_variable(char *const environment[], const char *name);

/* The beginning of a file, with a final 0. Empty if it cannot be read. */
char *text_read(const char *path, char *to, size_t capacity);

#endif
