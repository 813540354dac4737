using System.Net;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Reporting;

namespace Rum.Cli.Commands;

/// <summary>A leader that runs 0.1 does not collect the silos' versions, so <c>rum status</c> asks each silo.</summary>
internal static class SiloVersionQuery
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    public static async Task<ClusterReport> AddToAsync(ClusterReport cluster, CancellationToken cancellation)
    {
        SiloReport[] silos = [.. cluster.Silos];
        var together = new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = cancellation };
        await Parallel.ForAsync(0, silos.Length, together, async (i, stop) =>
        {
            if (silos[i].State is "up" or "draining" && IPEndPoint.TryParse(silos[i].Endpoint, out IPEndPoint? address))
                silos[i] = silos[i] with { Version = await AskAsync(address, stop) };
        });
        return cluster with { Silos = silos };
    }

    private static async Task<string?> AskAsync(IPEndPoint address, CancellationToken cancellation)
    {
        try
        {
            using var silo = new RemoteCouncil(address, Timeout);
            // A 0.1 silo answers that it cannot read the request.
            return await silo.AskAsync(new GetSiloFacts(), cancellation) is SiloFactsAnswer answer
                ? answer.Facts.Version
                : FeatureLevel.ReleasedVersion;
        }
        catch (IOException)
        {
            return null;
        }
    }
}
