/* The long double arithmetic of INCRBYFLOAT and HINCRBYFLOAT, which .NET lacks. Every text ends with a zero byte. */
#include <ctype.h>
#include <errno.h>
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "script.h"

/* Returns 1 if the whole text is a number. It is stored as the nearest double that is as finite and as nonzero. */
SCRIPT_API int rum_decimal_read(const char *text, int length, double *number)
{
    char *end;
    errno = 0;
    long double exact = strtold(text, &end);
    if (length == 0 || end != text + length || isspace((unsigned char)*text) || isnan(exact))
        return 0;
    if (isinf(exact) || exact == 0) {
        *number = (double)exact;
        return errno != ERANGE;
    }
    *number = (double)copysignl(fminl(fmaxl(fabsl(exact), DBL_MIN), DBL_MAX), exact);
    return 1;
}

/* Writes a sum with at most 17 decimal places. Returns its length, or -1 if it is not finite. */
SCRIPT_API int rum_decimal_add(const char *one, const char *other, char *sum, int size)
{
    long double exact = strtold(one, NULL) + strtold(other, NULL);
    int length = isfinite(exact) ? snprintf(sum, (size_t)size, "%.17Lf", exact) : -1;
    if (length < 0 || length >= size)
        return -1;
    while (sum[length - 1] == '0')
        length--;
    if (sum[length - 1] == '.')
        length--;
    if (length == 2 && memcmp(sum, "-0", 2) == 0)
        sum[--length - 1] = '0';
    return length;
}
