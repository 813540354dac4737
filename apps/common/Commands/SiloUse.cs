using System.Net;
using Rum.Core.Configuration;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;
using Rum.Silo.Reporting;

namespace Rum.Cli.Commands;

/// <summary>
/// What silos say of themselves, whom they serve and what they really use of their memory: the council knows only what
/// is allocated, and sparse segments take theirs as they are written.
/// </summary>
internal static class SiloUse
{
    private const long PatienceNs = 300_000_000;

    /// <summary>The report with what each silo says that can be asked.</summary>
    public static ClusterReport AddTo(ClusterReport cluster)
    {
        var asked = new List<(int Silo, IPEndPoint Way)>();
        for (int i = 0; i < cluster.Silos.Count; i++)
            if (
                cluster.Silos[i] is { State: not "left", SilentSeconds: 0 } silo
                && IPEndPoint.TryParse(silo.Endpoint, out IPEndPoint? way)
            )
                asked.Add((i, way));
        if (asked.Count == 0)
            return cluster;
        SiloReport[] silos = [.. cluster.Silos];
        try
        {
            using var caller = new UseCaller(
                ProcessKeys.Seal(UdpDriver.Toward([.. asked.Select(static it => it.Way)]))
            );
            long[] used = caller.Ask([.. asked.Select(static it => UdpPeer.From(it.Way))], PatienceNs);
            for (int i = 0; i < used.Length; i++)
            {
                SiloReport silo = silos[asked[i].Silo];
                silos[asked[i].Silo] = silo with
                {
                    UsedBytes = used[i] >= 0 ? used[i] : null,
                    Security = caller.Securities[i] is { } rule ? ReportMapper.NameOf(rule) : null,
                };
            }
        }
        catch (IOException)
        {
            // There is no way to them from here; all else is known.
        }
        return cluster with { Silos = silos };
    }

    /// <summary>For the line about room: in use, at those silos that say so.</summary>
    public static string Words(ClusterReport cluster) =>
        cluster.Silos.Any(static silo => silo.UsedBytes is not null)
            ? $", {ByteSize.Format(cluster.Silos.Sum(static silo => silo.UsedBytes ?? 0))} in use"
            : "";
}
