using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.Silo.Reporting;

namespace Rum.Cli.Kubernetes;

/// <summary>Whether a cluster's data fits into fewer or smaller silos.</summary>
internal static class ScaleDownCheck
{
    // The ring fixes where each shard goes, and loads silos up to this much above the mean.
    private const double Imbalance = 1.1;

    /// <summary>Why it does not fit; null if it does. A page never has more copies than there are silos.</summary>
    public static string? Objection(ClusterReport cluster, IReadOnlyList<SegmentInfo> segments, int silos, long memory)
    {
        int before = Math.Max(1, cluster.Silos.Count(static it => it.State != "left"));
        double allocated = 0,
            sparseShare = 0;
        bool spread = false;
        foreach (SegmentInfo segment in segments)
        {
            // With no silo, the message still says what one would need.
            int kept = Math.Clamp(silos, 1, segment.Copies);
            allocated += (double)segment.Charged * kept;
            spread |= kept < silos;
            // Silos report only the sum of their sparse pages, so the segment that shrinks least counts for all.
            if ((segment.Flags & SegmentFlags.Sparse) != 0)
                sparseShare = Math.Max(sparseShare, (double)kept / Math.Min(segment.Copies, before));
        }
        double sparse = cluster.Silos.Sum(static it => it.SparseBytes) * sparseShare;
        long needed = (long)((allocated + sparse) * (spread ? Imbalance : 1)),
            capacity = silos * memory;
        return needed <= capacity
            ? null
            : $"the cluster's data needs {ByteSize.Format(needed)}, but {silos} x {ByteSize.Format(memory)} is only "
                + $"{ByteSize.Format(capacity)}. Free segments (rum segment list), or keep more silos or memory";
    }
}
