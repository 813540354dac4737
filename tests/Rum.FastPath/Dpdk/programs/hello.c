/* Broadcasts a plain Hello on an interface, as a program without a key does, and says what the silo answers. */
#include <arpa/inet.h>
#include <net/if.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

/* docs/internals/protocol.md */
enum { EtherType = 0x88b5, Hello = 5, Keys = 13, Answer = 0x80, TypeAt = 3, CrcAt = 12 };

int main(int count, char **arguments)
{
    if (count != 2) return 2;
    uint8_t hello[128] = {'R', 'U', 1, Hello, [7] = 12, [10] = 1, [101] = 1}, answer[128];
    uint32_t crc = ~0u;
    for (size_t i = 0; i < sizeof hello; i++) {
        crc ^= hello[i];
        for (int bit = 0; bit < 8; bit++) crc = crc >> 1 ^ (crc & 1 ? 0x82F63B78 : 0);
    }
    crc = ~crc;
    memcpy(hello + CrcAt, &crc, sizeof crc);

    struct sockaddr_ll all = {.sll_family = AF_PACKET, .sll_protocol = htons(EtherType), .sll_halen = 6};
    all.sll_ifindex = (int)if_nametoindex(arguments[1]);
    memset(all.sll_addr, 0xFF, 6);
    struct pollfd wire = {socket(AF_PACKET, SOCK_DGRAM, 0), POLLIN, 0};
    if (bind(wire.fd, (struct sockaddr *)&all, sizeof all) != 0) return 2;
    if (sendto(wire.fd, hello, sizeof hello, 0, (struct sockaddr *)&all, sizeof all) < 0) return 2;
    if (poll(&wire, 1, 120000) != 1 || recv(wire.fd, answer, sizeof answer, 0) != sizeof answer) return 1;
    puts(answer[TypeAt] == (Keys | Answer) ? "a key is needed" : answer[TypeAt] == (Hello | Answer) ? "served" : "?");
    return 0;
}
