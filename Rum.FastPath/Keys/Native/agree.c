/* X25519 (RFC 7748) is libsodium's, linked statically and hidden: a host program may have a libsodium of its own. */
#include "seal.h"

#include <sodium/core.h>
#include <sodium/crypto_scalarmult_curve25519.h>
#include <string.h>

int rum_seal_agree(uint8_t shared[32], const uint8_t secret[32], const uint8_t point[32])
{
    /* Not in a constructor: programs without keys pay nothing. Only the first call does any work. */
    int good = sodium_init() >= 0
        && (point == NULL ? crypto_scalarmult_curve25519_base(shared, secret)
                          : crypto_scalarmult_curve25519(shared, secret, point)) == 0;
    if (!good) explicit_bzero(shared, 32);
    return good;
}
