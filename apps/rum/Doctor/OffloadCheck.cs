using System.Net;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;
using Rum.Silo.Reporting;

namespace Rum.Cli.Doctor;

/// <summary>Tests whether segmented sends get from this machine to each silo and back.</summary>
internal static class OffloadCheck
{
    private const string Point = "UDP offload";
    private const long TimeoutNs = 1_000_000_000;
    private const int AtOnce = 16,
        NamesMax = 8;

    /// <summary>No result if no silo replies.</summary>
    public static IEnumerable<CheckResult> Run(IReadOnlyList<SiloReport> silos)
    {
        ILookup<bool?, string> names = silos
            .Where(static silo => silo is { State: not "left", SilentSeconds: 0 })
            .AsParallel()
            .WithDegreeOfParallelism(AtOnce)
            .Select(static silo => (Loses: LosesSegments(silo), silo.Name))
            .AsSequential()
            .ToLookup(static it => it.Loses, static it => it.Name);
        if (names.Contains(true))
            yield return new CheckResult(
                Point,
                CheckState.Note,
                $"segmented sends are lost to or from {string.Join(", ", names[true].Order().Take(NamesMax))}; "
                    + "programs fall back to single packets, which is slower",
                "on the machine with the faulty NIC or tunnel: sudo ethtool -K INTERFACE tx-udp-segmentation off",
                $"or for its silo and programs: {UdpOffloadSetting.Variable}=off"
            );
        else if (names.Contains(false))
            yield return new CheckResult(Point, CheckState.Good, "no segmented sends are lost");
    }

    private static bool? LosesSegments(SiloReport silo)
    {
        if (!IPEndPoint.TryParse(silo.Endpoint, out IPEndPoint? address))
            return null;
        try
        {
            using IDriver driver = ProcessKeys.Seal(UdpDriver.Toward([address]));
            return OffloadCaller.LosesSegments(driver, UdpPeer.From(address), TimeoutNs);
        }
        catch (IOException)
        {
            return null;
        }
    }
}
