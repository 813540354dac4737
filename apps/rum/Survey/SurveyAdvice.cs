using Rum.Core;
using Rum.FastPath.Frames;

namespace Rum.Cli.Survey;

/// <summary>Turns a silo's figures into what limits it and what to change.</summary>
internal static class SurveyAdvice
{
    // A page, RUM's header, and those of UDP and IPv4.
    private const int PagePacketBytes = Layout.PageSize + FrameHeader.Size + 28;

    // The most that a silo lets one program have in flight.
    private const int PagesInFlight = 128;

    private const double LossPercentMin = 0.2,
        PayloadShare = 0.85,
        Near = 0.7;

    public static IReadOnlyList<string> For(SiloFigures silo) =>
        silo.Error is { } error ? [error]
        : silo.FaultP50Us > 0 ? [.. OfPath(silo), OfFaults(silo), OfScans(silo)]
        : [.. OfPath(silo)];

    private static IEnumerable<string> OfPath(SiloFigures silo)
    {
        if (silo.LossPercent >= LossPercentMin)
            yield return FormattableString.Invariant($"{silo.LossPercent:F1}% of requests are lost at low load, which ")
                + "stalls faults and shrinks the congestion window. Check the error counters of the NICs (ethtool -S) "
                + "and the switch ports, and look for other traffic that fills the path";
        if (silo.RouteMtu < PagePacketBytes)
            yield return $"The MTU of {silo.RouteMtu} splits each page into several packets. Jumbo frames (MTU 9000 on "
                + "both NICs and every switch port between them) carry a page in one";
        else if (Math.Min(silo.PacketBytesIn, silo.PacketBytesOut) < PagePacketBytes)
            yield return $"This machine's MTU is {silo.RouteMtu}, but only short packets pass: the silo's NIC, "
                + "a switch port or a tunnel has a smaller one, or RUM_UDP_PAYLOAD is set. Give the whole path the "
                + "same MTU";
    }

    private static string OfFaults(SiloFigures silo) =>
        silo.RoundTripUs >= Near * silo.FaultP50Us
            ? "Faults are limited by the round trip. Use a silo that is closer, DPDK, more threads, or rum_prefetch"
            : "Faults are limited by this machine's handling of page faults, not by the network. Try RUM_FAULT=inline";

    private static string OfScans(SiloFigures silo)
    {
        double bytes = silo.ScanMibPerSecond * (1 << 20);
        if (silo.LinkMbit > 0 && bytes >= Near * PayloadShare * silo.LinkMbit * 1e6 / 8)
            return $"Scans are limited by this machine's link of {silo.LinkMbit} Mbit/s. Use a faster NIC";
        if (bytes >= Near * PagesInFlight * Layout.PageSize / (silo.RoundTripUs / 1e6))
            return $"Scans are limited by the round trip, with {PagesInFlight} pages in flight to each silo. Use a "
                + "silo that is closer, or scan segments on several silos at once";
        return silo.LossPercent >= LossPercentMin
            ? "Scans are limited by the packet loss"
            : "Scans are limited by CPU time at one end, or by a slower link on the path. Check that "
                + "tx-udp-segmentation and generic-receive-offload are on at both ends (ethtool -k), or use DPDK";
    }
}
