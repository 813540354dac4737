/* Opens a session, and then only sends heartbeats. */
#include <rum.h>

#include <stdio.h>
#include <unistd.h>

int main(void)
{
    /* Silos that are still compiling their code may answer too late. */
    for (int attempt = 1; rum_init(NULL) != 0; attempt++)
    {
        if (attempt < 10) continue;
        (void)fprintf(stderr, "%s\n", rum_last_error());
        return 1;
    }
    if (puts("ready") == EOF || fflush(stdout) != 0) return 1;
    pause();
    return rum_end();
}
