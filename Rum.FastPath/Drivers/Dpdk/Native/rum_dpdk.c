/*
 * librum_dpdk.so: DPDK's inline calls and the few structures that its headers alone know, as plain functions. C# reads
 * mbuf fields by the offsets that rum_dpdk_layout reports. Loaded only when the DPDK transport is asked for. Calls
 * return 0 or a count, or a negative errno.
 */
#include <errno.h>
#include <net/if.h>
#include <semaphore.h>
#include <signal.h>
#include <netpacket/packet.h>
#include <pthread.h>
#include <stdbool.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include <rte_alarm.h>
#include <rte_bus.h>
#include <rte_dev.h>
#include <rte_eal.h>
#include <rte_errno.h>
#include <rte_ethdev.h>
#include <rte_flow.h>
#include <rte_interrupts.h>
#include <rte_lcore.h>
#include <rte_log.h>
#include <rte_mbuf.h>
#include <rte_mbuf_pool_ops.h>
#include <rte_mempool.h>
#include <rte_version.h>

#include "start.h"

/* Raised when the functions or structures below change. */
#define ABI 5

struct layout {
    uint32_t abi, version;
    uint32_t buf_addr, data_off, nb_segs, pkt_len, data_len, next;
    uint32_t headroom, mbuf_size, ol_flags, reserved;
};

struct port_info {
    char name[64];
    char driver[32];
    uint8_t mac[8];
    int32_t socket;
    uint32_t if_index;
    uint32_t kernel_mtu;
    uint32_t min_mtu, max_mtu, max_frame, min_rx_buffer;
    uint64_t rx_offloads, tx_offloads;
    uint32_t max_rx_queues, max_tx_queues, max_mbps, hashes_udp_ports;
};

struct port_setup {
    uint16_t queues, rx_descriptors, tx_descriptors;
    uint16_t mtu;
    uint64_t rx_offloads, tx_offloads;
    uint8_t interrupts, isolated;
    /* What RUM's packets look like; 0 for no VLAN, and for no IPv4 address. */
    uint16_t vlan, ether_type, udp_port, flow_ports, flow_mask;
    uint32_t address;
    /* The one bit that is set in the key of RSS, counted from the first byte's highest; 0 for the driver's own key. */
    uint32_t rss_key_bit;
};

struct rss_key {
    uint8_t bytes[UINT8_MAX], length;
};

struct port_counters {
    uint64_t frames_sent, frames_received, bytes_sent, bytes_received, missed, receive_errors, send_errors, no_buffer;
};

EXPORT void rum_dpdk_layout(struct layout *layout)
{
    *layout = (struct layout) {
        .abi = ABI,
        .version = RTE_VERSION,
        .buf_addr = offsetof(struct rte_mbuf, buf_addr),
        .data_off = offsetof(struct rte_mbuf, data_off),
        .nb_segs = offsetof(struct rte_mbuf, nb_segs),
        .pkt_len = offsetof(struct rte_mbuf, pkt_len),
        .data_len = offsetof(struct rte_mbuf, data_len),
        .next = offsetof(struct rte_mbuf, next),
        .headroom = RTE_PKTMBUF_HEADROOM,
        .mbuf_size = sizeof(struct rte_mbuf),
        .ol_flags = offsetof(struct rte_mbuf, ol_flags),
    };
}

EXPORT const char *rum_dpdk_version(void) { return rte_version(); }

EXPORT const char *rum_dpdk_error(int error) { return rte_strerror(error < 0 ? -error : error); }

/* `drivers`: see filter_drivers; NULL loads all. */
EXPORT int rum_dpdk_init(int argc, char **argv, const char *drivers)
{
    static FILE *messages;
    if (!messages) messages = message_stream();
    rte_openlog_stream(messages);
    /* A failing start also writes to stderr itself. The program must not find that stream in error afterwards. */
    int had_error = ferror(stderr);
    filter_drivers(rte_eal_init, drivers);
    rte_errno = 0;
    int error = rte_eal_init(argc, argv) >= 0 ? 0 : rte_errno ? -rte_errno : -EINVAL;
    filter_drivers(rte_eal_init, NULL);
    if (!had_error) clearerr(stderr);
    return error;
}

EXPORT void rum_dpdk_load_drivers(const char *pattern) { load_drivers(RTE_EAL_PMD_PATH, pattern); }

EXPORT int rum_dpdk_attach(const char *devargs) { return rte_dev_probe(devargs); }

static void passed(void *semaphore) { sem_post(semaphore); }

/*
 * virtio_user tidies a broken connection up in an alarm, which must not find the device gone. Alarms run in order: ours
 * runs when the others have.
 */
static void settle(void)
{
    sem_t done;
    sem_init(&done, 0, 0);
    for (int i = 0; i < 2; i++)
        if (rte_eal_alarm_set(1, passed, &done) == 0) while (sem_wait(&done) && errno == EINTR) continue;
}

/*
 * A device whose peer is gone is told so by a write to a broken connection: that must not end a program which keeps the
 * default of SIGPIPE.
 */
static void hold_sigpipe(sigset_t *before)
{
    sigset_t pipe;
    sigemptyset(&pipe);
    sigaddset(&pipe, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &pipe, before);
}

static void release_sigpipe(const sigset_t *before)
{
    sigset_t pipe;
    struct timespec now = { 0, 0 };
    sigemptyset(&pipe);
    sigaddset(&pipe, SIGPIPE);
    while (sigtimedwait(&pipe, NULL, &now) == SIGPIPE) continue;
    pthread_sigmask(SIG_SETMASK, before, NULL);
}

EXPORT void rum_dpdk_stop(uint16_t port)
{
    sigset_t before;
    hold_sigpipe(&before);
    settle();
    rte_eth_dev_stop(port);
    release_sigpipe(&before);
}

EXPORT int rum_dpdk_detach(uint16_t port)
{
    struct rte_eth_dev_info info;
    int error = rte_eth_dev_info_get(port, &info);
    if (error) return error;
    struct rte_device *device = info.device;
    sigset_t before;
    hold_sigpipe(&before);
    rte_eth_dev_stop(port);
    settle();
    error = rte_eth_dev_close(port);
    if (!error || error == -ENODEV) error = rte_dev_remove(device);
    settle();
    release_sigpipe(&before);
    return error;
}

EXPORT int rum_dpdk_ports(uint16_t *ids, int max)
{
    int count = 0;
    uint16_t port;
    RTE_ETH_FOREACH_DEV(port) if (count < max) ids[count++] = port;
    return count;
}

static uint32_t kernel_mtu(uint32_t if_index)
{
    struct ifreq request;
    memset(&request, 0, sizeof request);
    if (!if_index || !if_indextoname(if_index, request.ifr_name)) return 0;
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) return 0;
    int failed = ioctl(fd, SIOCGIFMTU, &request);
    close(fd);
    return failed ? 0 : (uint32_t)request.ifr_mtu;
}

/* The kernel's MTU is that of the calling thread's network namespace. */
EXPORT int rum_dpdk_port_info(uint16_t port, struct port_info *out)
{
    struct rte_eth_dev_info info;
    struct rte_ether_addr mac;
    memset(out, 0, sizeof *out);
    int error = rte_eth_dev_info_get(port, &info);
    if (error) return error;
    error = rte_eth_macaddr_get(port, &mac);
    if (error) return error;
#if RTE_VERSION >= RTE_VERSION_NUM(26, 11, 0, 0)
    rte_eth_dev_get_name_by_port(port, out->name, sizeof out->name);
#else
    rte_eth_dev_get_name_by_port(port, out->name);
#endif
    if (info.driver_name) strncpy(out->driver, info.driver_name, sizeof out->driver - 1);
    memcpy(out->mac, mac.addr_bytes, sizeof mac.addr_bytes);
    out->socket = rte_eth_dev_socket_id(port);
    out->if_index = info.if_index;
    out->kernel_mtu = kernel_mtu(info.if_index);
    out->min_mtu = info.min_mtu;
    out->max_mtu = info.max_mtu;
    out->max_frame = info.max_rx_pktlen;
    out->min_rx_buffer = info.min_rx_bufsize;
    out->rx_offloads = info.rx_offload_capa;
    out->tx_offloads = info.tx_offload_capa;
    out->max_rx_queues = info.max_rx_queues;
    out->max_tx_queues = info.max_tx_queues;
    out->hashes_udp_ports = (info.flow_type_rss_offloads & RTE_ETH_RSS_NONFRAG_IPV4_UDP) != 0;
    static const uint32_t gbps[] = { 1, 5, 10, 20, 25, 40, 50, 56, 100, 200, 400 };
    for (size_t i = 0; i < RTE_DIM(gbps); i++)
        if (info.speed_capa & rte_eth_speed_bitflag(gbps[i] * 1000, RTE_ETH_LINK_FULL_DUPLEX))
            out->max_mbps = gbps[i] * 1000;
    return 0;
}

EXPORT void *rum_dpdk_pool(const char *name, uint32_t count, uint32_t cache, uint32_t room, int socket)
{
    return rte_pktmbuf_pool_create(name, count, cache, 0, (uint16_t)room, socket);
}

static void free_area(struct rte_mempool_memhdr *header, void *area)
{
    (void)header;
    rte_memzone_free(area);
}

/*
 * Buffers that fill a page each, with their bookkeeping, in an area that begins with a page. AF_XDP's driver gives the
 * kernel an area of as many bytes as its buffers have, but DPDK lets none cross a page's end: where they are shorter
 * than a page there are holes between them, and the last ones lie behind that area. The kernel passes over what names
 * them: a frame sent from one is lost, and the buffer too.
 */
EXPORT void *rum_dpdk_page_pool(const char *name, uint32_t count, uint32_t cache, int socket)
{
    const uint32_t page = 4096, flags = RTE_MEMPOOL_F_NO_SPREAD;
    struct rte_mempool_objsz size;
    rte_mempool_calc_obj_size(sizeof(struct rte_mbuf), flags, &size);
    const uint32_t element = page - size.header_size - size.trailer_size;
    struct rte_pktmbuf_pool_private private = { .mbuf_data_room_size = (uint16_t)(element - sizeof(struct rte_mbuf)) };
    struct rte_mempool *pool = rte_mempool_create_empty(name, count, element, cache, sizeof private, socket, flags);
    if (!pool) return NULL;
    const struct rte_memzone *area = NULL;
    if (rte_mempool_set_ops_byname(pool, rte_mbuf_best_mempool_ops(), NULL) == 0)
        area = rte_memzone_reserve_aligned(name, (size_t)count * page, socket, 0, page);
    if (area) {
        rte_pktmbuf_pool_init(pool, &private);
        if (rte_mempool_populate_iova(pool, area->addr, RTE_BAD_IOVA, area->len, free_area, (void *)(uintptr_t)area)
            == (int)count) {
            rte_mempool_obj_iter(pool, rte_pktmbuf_init, NULL);
            return pool;
        }
        if (pool->nb_mem_chunks == 0) rte_memzone_free(area);
    }
    rte_mempool_free(pool);
    return NULL;
}

EXPORT void rum_dpdk_pool_free(struct rte_mempool *pool) { rte_mempool_free(pool); }

EXPORT uint32_t rum_dpdk_pool_available(struct rte_mempool *pool) { return rte_mempool_avail_count(pool); }

/* Changes the numbers of descriptors to the nearest that the driver takes. */
EXPORT int rum_dpdk_adjust(uint16_t port, struct port_setup *setup)
{
    return rte_eth_dev_adjust_nb_rx_tx_desc(port, &setup->rx_descriptors, &setup->tx_descriptors);
}

/* Null if the driver keeps its own. Some drivers read it again later, so each port has its own copy. */
static struct rss_key *rss_key_for(uint16_t port, const struct port_setup *setup, const struct rte_eth_dev_info *info)
{
    enum { USUAL_BYTES = 40 };
    static struct rss_key keys[RTE_MAX_ETHPORTS];
    if (!setup->rss_key_bit) return NULL;
    keys[port] = (struct rss_key){ .length = info->hash_key_size ? info->hash_key_size : USUAL_BYTES };
    keys[port].bytes[setup->rss_key_bit / 8] = 0x80 >> setup->rss_key_bit % 8;
    return &keys[port];
}

/* An isolated port receives only what a flow rule gives it, and the kernel keeps the rest. */
static int claim_packets(uint16_t port, const struct port_setup *setup, const struct rss_key *key, bool replies)
{
    const rte_be16_t type = rte_cpu_to_be_16(setup->address ? RTE_ETHER_TYPE_IPV4 : setup->ether_type);
    const struct rte_flow_item_eth ether = { .hdr.ether_type = setup->vlan ? RTE_BE16(RTE_ETHER_TYPE_VLAN) : type },
                                   ether_mask = { .hdr.ether_type = UINT16_MAX };
    const struct rte_flow_item_vlan vlan = { .hdr = { .vlan_tci = rte_cpu_to_be_16(setup->vlan), .eth_proto = type } },
                                    vlan_mask = { .hdr = { .vlan_tci = RTE_BE16(0xfff), .eth_proto = UINT16_MAX } };
    const struct rte_flow_item_ipv4 ip = { .hdr.dst_addr = rte_cpu_to_be_32(setup->address) },
                                    ip_mask = { .hdr.dst_addr = UINT32_MAX };
    struct rte_flow_item_udp udp = { .hdr.dst_port = rte_cpu_to_be_16(setup->udp_port) },
                             udp_mask = { .hdr.dst_port = UINT16_MAX };
    if (replies) {
        udp.hdr.src_port = udp.hdr.dst_port;
        udp.hdr.dst_port = rte_cpu_to_be_16(setup->flow_ports);
        udp_mask.hdr.src_port = UINT16_MAX;
        udp_mask.hdr.dst_port = rte_cpu_to_be_16(setup->flow_mask);
    }
    struct rte_flow_item pattern[5] = { { RTE_FLOW_ITEM_TYPE_ETH, &ether, NULL, &ether_mask } }, *next = pattern + 1;
    if (setup->vlan) *next++ = (struct rte_flow_item){ RTE_FLOW_ITEM_TYPE_VLAN, &vlan, NULL, &vlan_mask };
    if (setup->address) {
        *next++ = (struct rte_flow_item){ RTE_FLOW_ITEM_TYPE_IPV4, &ip, NULL, &ip_mask };
        *next++ = (struct rte_flow_item){ RTE_FLOW_ITEM_TYPE_UDP, &udp, NULL, &udp_mask };
    }
    next->type = RTE_FLOW_ITEM_TYPE_END;
    const struct rte_flow_action_queue queue = { .index = 0 };
    uint16_t queues[RTE_MAX_QUEUES_PER_PORT];
    for (uint16_t i = 0; i < setup->queues; i++) queues[i] = i;
    const struct rte_flow_action_rss rss = {
        .types = RTE_ETH_RSS_NONFRAG_IPV4_UDP, .queue_num = setup->queues, .queue = queues,
        .key = key ? key->bytes : NULL, .key_len = key ? key->length : 0
    };
    struct rte_flow_action actions[] = { { RTE_FLOW_ACTION_TYPE_QUEUE, &queue }, { RTE_FLOW_ACTION_TYPE_END, NULL } };
    const struct rte_flow_attr ingress = { .ingress = 1 };
    struct rte_flow_error why = { 0 };
    const struct rte_flow_action spread[] = { { RTE_FLOW_ACTION_TYPE_RSS, &rss }, actions[1] };
    /* mlx4 spreads only over a power of two of queues. */
    if (setup->address && setup->queues > 1 && rte_flow_create(port, &ingress, pattern, spread, &why)) return 0;
    if (rte_flow_create(port, &ingress, pattern, actions, &why)) return 0;
    int error = rte_errno ? -rte_errno : -EINVAL;
    rte_log(RTE_LOG_ERR, RTE_LOGTYPE_USER1, "the flow rule was refused: %s\n", why.message ? why.message : "");
    return error;
}

EXPORT int rum_dpdk_configure(uint16_t port, const struct port_setup *setup, struct rte_mempool *pool)
{
    struct rte_eth_dev_info info;
    int error = rte_eth_dev_info_get(port, &info);
    if (error) return error;
    struct rte_flow_error why;
    if (setup->isolated && (error = rte_flow_isolate(port, 1, &why))) return error;
    struct rte_eth_conf conf;
    memset(&conf, 0, sizeof conf);
    conf.rxmode.mtu = setup->mtu;
    conf.rxmode.offloads = setup->rx_offloads;
    conf.txmode.offloads = setup->tx_offloads;
    conf.intr_conf.rxq = setup->interrupts;
    conf.intr_conf.lsc = info.dev_flags && (*info.dev_flags & RTE_ETH_DEV_INTR_LSC);
    conf.intr_conf.rmv = info.dev_flags && (*info.dev_flags & RTE_ETH_DEV_INTR_RMV);
    struct rss_key *key = rss_key_for(port, setup, &info);
    if (setup->queues > 1) {
        conf.rx_adv_conf.rss_conf.rss_key = key ? key->bytes : NULL;
        conf.rx_adv_conf.rss_conf.rss_key_len = key ? key->length : 0;
        conf.rxmode.mq_mode = RTE_ETH_MQ_RX_RSS;
        conf.rx_adv_conf.rss_conf.rss_hf =
            info.flow_type_rss_offloads & (RTE_ETH_RSS_IP | RTE_ETH_RSS_UDP | RTE_ETH_RSS_L2_PAYLOAD);
        if (!conf.rx_adv_conf.rss_conf.rss_hf) conf.rxmode.mq_mode = RTE_ETH_MQ_RX_NONE;
    }
    error = rte_eth_dev_configure(port, setup->queues, setup->queues, &conf);
    if (error) return error;
    uint16_t receive = setup->rx_descriptors, send = setup->tx_descriptors;
    for (uint16_t queue = 0; queue < setup->queues; queue++) {
        error = rte_eth_rx_queue_setup(port, queue, receive, rte_eth_dev_socket_id(port), NULL, pool);
        if (error) return error;
        error = rte_eth_tx_queue_setup(port, queue, send, rte_eth_dev_socket_id(port), NULL);
        if (error) return error;
    }
    /*
     * ENA and e1000 program the MTU only here. A driver that refuses it has the configured one, or probes find less.
     * A driver with a kernel interface would change the MTU of that interface, which is the host's.
     */
    if (setup->mtu && !info.if_index) (void)rte_eth_dev_set_mtu(port, setup->mtu);
    error = rte_eth_dev_start(port);
    if (error) return error;
    if (setup->isolated) error = claim_packets(port, setup, key, false);
    else if (setup->rx_offloads & RTE_ETH_RX_OFFLOAD_VLAN_FILTER) error = rte_eth_dev_vlan_filter(port, setup->vlan, 1);
    if (!error && setup->isolated && setup->address) error = claim_packets(port, setup, key, true);
    if (error) rte_eth_dev_stop(port);
    return error;
}

/* Nothing else may use the port meanwhile. A driver without a reset of its own, such as igbvf, resets as it starts. */
EXPORT int rum_dpdk_reset(uint16_t port, const struct port_setup *setup, struct rte_mempool *pool, uint64_t mac)
{
    struct rte_ether_addr before, now;
    memcpy(&before, &mac, sizeof before);
    int error = rte_eth_dev_reset(port);
    if (error == -ENOTSUP) error = rte_eth_dev_stop(port);
    if (!error) error = rum_dpdk_configure(port, setup, pool);
    if (!error) error = rte_eth_macaddr_get(port, &now);
    /* A virtual function without an assigned address generates a new one. */
    if (!error && !rte_is_same_ether_addr(&before, &now)) error = rte_eth_dev_default_mac_addr_set(port, &before);
    rte_log(RTE_LOG_ERR, RTE_LOGTYPE_USER1, "port %u was reset: %s\n", port,
            error ? rte_strerror(-error) : "restarted");
    return error;
}

/* Lets the port receive for another address. A packet socket's membership ends with the process. */
EXPORT int rum_dpdk_accept(uint16_t port, uint64_t mac, int socket, uint32_t if_index)
{
    struct rte_ether_addr address;
    memcpy(&address, &mac, sizeof address);
    const bool group = rte_is_multicast_ether_addr(&address);
    struct packet_mreq request = {
        .mr_ifindex = (int)if_index,
        .mr_type = group ? PACKET_MR_MULTICAST : PACKET_MR_UNICAST,
        .mr_alen = sizeof address,
    };
    memcpy(request.mr_address, &address, sizeof address);
    if (socket >= 0 && setsockopt(socket, SOL_PACKET, PACKET_ADD_MEMBERSHIP, &request, sizeof request) == 0) return 0;
    int error = group ? rte_eth_allmulticast_enable(port) : rte_eth_dev_mac_addr_add(port, &address, 0);
    if (error) error = rte_eth_promiscuous_enable(port);
    if (error)
        rte_log(RTE_LOG_ERR, RTE_LOGTYPE_USER1,
                "port %u refuses the bond's address. A virtual function needs 'trust on' and 'spoofchk off'\n", port);
    return error;
}

/* These make the eventfd readable. A vhost port's link is up with the first queue that its peer enables. */
static const enum rte_eth_event_type events[] = { RTE_ETH_EVENT_QUEUE_STATE, RTE_ETH_EVENT_INTR_LSC,
                                                  RTE_ETH_EVENT_INTR_RESET, RTE_ETH_EVENT_INTR_RMV };
static int needs_reset[RTE_MAX_ETHPORTS], removed[RTE_MAX_ETHPORTS];

static int reset_requested(uint16_t port, enum rte_eth_event_type type, void *unused, void *result)
{
    (void)type, (void)unused, (void)result;
    __atomic_store_n(&needs_reset[port], 1, __ATOMIC_SEQ_CST);
    return 0;
}

/* After a fatal error or an unplug, the driver may go on reporting the last state of the link. */
static int device_removed(uint16_t port, enum rte_eth_event_type type, void *unused, void *result)
{
    (void)type, (void)unused, (void)result;
    __atomic_store_n(&removed[port], 1, __ATOMIC_SEQ_CST);
    return 0;
}

EXPORT int rum_dpdk_is_removed(uint16_t port) { return __atomic_load_n(&removed[port], __ATOMIC_SEQ_CST); }

/* Whether the driver has asked for a reset since the last call. */
EXPORT int rum_dpdk_take_reset(uint16_t port) { return __atomic_exchange_n(&needs_reset[port], 0, __ATOMIC_SEQ_CST); }

static int link_changed(uint16_t port, enum rte_eth_event_type type, void *event, void *result)
{
    (void)port, (void)type, (void)result;
    eventfd_write((int)(intptr_t)event, 1);
    return 0;
}

EXPORT int rum_dpdk_watch_link(uint16_t port, int event)
{
    /* Callbacks run in order, and an equal one is registered only once. */
    int error = rte_eth_dev_callback_register(port, RTE_ETH_EVENT_INTR_RESET, reset_requested, NULL);
    if (!error) error = rte_eth_dev_callback_register(port, RTE_ETH_EVENT_INTR_RMV, device_removed, NULL);
    for (size_t i = 0; i < RTE_DIM(events) && !error; i++)
        error = rte_eth_dev_callback_register(port, events[i], link_changed, (void *)(intptr_t)event);
    return error;
}

EXPORT void rum_dpdk_unwatch_link(uint16_t port, int event)
{
    for (size_t i = 0; i < RTE_DIM(events); i++)
        while (rte_eth_dev_callback_unregister(port, events[i], link_changed, (void *)(intptr_t)event) == -EAGAIN)
            usleep(100);
}

EXPORT int rum_dpdk_link(uint16_t port)
{
    struct rte_eth_link link;
    int error = rum_dpdk_is_removed(port) ? -ENODEV : rte_eth_link_get_nowait(port, &link);
    return error ? error : link.link_status;
}

/* Kernel-backed drivers always report a link, so the kernel is asked, in the network namespace of their socket. */
EXPORT int rum_dpdk_kernel_link(int socket, uint32_t if_index)
{
    struct ifreq request = { .ifr_ifindex = (int)if_index };
    if (ioctl(socket, SIOCGIFNAME, &request) || ioctl(socket, SIOCGIFFLAGS, &request)) return -errno;
    return (request.ifr_flags & IFF_RUNNING) != 0;
}

EXPORT int rum_dpdk_counters(uint16_t port, struct port_counters *out)
{
    struct rte_eth_stats stats;
    int error = rte_eth_stats_get(port, &stats);
    if (error) return error;
    *out = (struct port_counters){
        stats.opackets, stats.ipackets, stats.obytes,  stats.ibytes,
        stats.imissed,  stats.ierrors,  stats.oerrors, stats.rx_nombuf,
    };
    return 0;
}

EXPORT uint16_t rum_dpdk_receive(uint16_t port, uint16_t queue, struct rte_mbuf **mbufs, uint16_t max)
{
    uint16_t count = rte_eth_rx_burst(port, queue, mbufs, max);
    for (uint16_t i = 0; i < count; i++) rte_prefetch0(rte_pktmbuf_mtod(mbufs[i], void *));
    return count;
}

EXPORT uint16_t rum_dpdk_send(uint16_t port, uint16_t queue, struct rte_mbuf **mbufs, uint16_t count)
{
    return rte_eth_tx_burst(port, queue, mbufs, count);
}

EXPORT int rum_dpdk_alloc(struct rte_mempool *pool, struct rte_mbuf **mbufs, uint32_t count)
{
    return rte_pktmbuf_alloc_bulk(pool, mbufs, count);
}

EXPORT void rum_dpdk_free(struct rte_mbuf **mbufs, uint32_t count) { rte_pktmbuf_free_bulk(mbufs, count); }

static void returned(void *address, void *opaque) { (void)address, (void)opaque; }

/* The count says how many payloads a port still holds, plus one. */
EXPORT void rum_dpdk_share(struct rte_mbuf_ext_shared_info *shared)
{
    shared->free_cb = returned;
    shared->fcb_opaque = NULL;
    rte_mbuf_ext_refcnt_set(shared, 1);
}

EXPORT uint32_t rum_dpdk_shared(struct rte_mbuf_ext_shared_info *shared) { return rte_mbuf_ext_refcnt_read(shared); }

/* Chains a segment that points to foreign memory behind the last one of a frame. */
EXPORT void rum_dpdk_chain(struct rte_mbuf *head, struct rte_mbuf *last, struct rte_mbuf *segment, void *address,
                           uint16_t length, struct rte_mbuf_ext_shared_info *shared)
{
    rte_mbuf_ext_refcnt_update(shared, 1);
    rte_pktmbuf_attach_extbuf(segment, address, RTE_BAD_IOVA, length, shared);
    segment->data_len = length;
    segment->next = NULL;
    last->next = segment;
    head->nb_segs++;
    head->pkt_len += length;
}

EXPORT int rum_dpdk_interrupt_descriptor(uint16_t port, uint16_t queue)
{
    return rte_eth_dev_rx_intr_ctl_q_get_fd(port, queue);
}

EXPORT int rum_dpdk_interrupt_enable(uint16_t port, uint16_t queue) { return rte_eth_dev_rx_intr_enable(port, queue); }

EXPORT int rum_dpdk_interrupt_disable(uint16_t port, uint16_t queue)
{
    /* mlx5 acknowledges the interrupt here, and reports it if there was none. */
    int error = rte_eth_dev_rx_intr_disable(port, queue);
    return error == -EAGAIN ? 0 : error;
}

/*
 * This process's next socket of a family from a descriptor on; of a packet socket the interface must be this one. -1:
 * none.
 */
EXPORT int rum_dpdk_socket(int family, uint32_t if_index, int first)
{
    for (int fd = first; fd < 65536; fd++) {
        int domain = 0;
        socklen_t length = sizeof domain;
        if (getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &length) || domain != family) continue;
        struct sockaddr_ll name;
        length = sizeof name;
        if (if_index && (getsockname(fd, (struct sockaddr *)&name, &length) || name.sll_ifindex != (int)if_index))
            continue;
        return fd;
    }
    return -1;
}

static void give_back(struct rte_mempool *pool, void *unused)
{
    (void)unused;
    struct rte_mempool_cache *cache = rte_mempool_default_cache(pool, rte_lcore_id());
    if (cache) rte_mempool_cache_flush(cache, pool);
}

/* The buffers in the thread's caches are nobody else's until a thread gets the same number. */
EXPORT void rum_dpdk_unregister_thread(void)
{
    if (rte_lcore_id() == LCORE_ID_ANY) return;
    rte_mempool_walk(give_back, NULL);
    rte_thread_unregister();
}

static pthread_key_t at_end;
static pthread_once_t once = PTHREAD_ONCE_INIT;

static void ended(void *unused)
{
    (void)unused;
    rum_dpdk_unregister_thread();
}

static void make_key(void) { pthread_key_create(&at_end, ended); }

/* For the thread's life at most: DPDK has numbers for 128 at a time and takes none back by itself. */
EXPORT int rum_dpdk_register_thread(void)
{
    if (rte_lcore_id() != LCORE_ID_ANY) return 0;
    if (rte_thread_register()) return -rte_errno;
    pthread_once(&once, make_key);
    pthread_setspecific(at_end, &at_end);
    return 0;
}
