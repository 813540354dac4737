/* Opens a session, and then only sends heartbeats. */
#include <rum.h>

#include <stdio.h>
#include <unistd.h>

int main(void)
{
    if (rum_init(NULL) != 0)
    {
        (void)fprintf(stderr, "%s\n", rum_last_error());
        return 1;
    }
    pause();
    return rum_end();
}
