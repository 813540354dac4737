using Rum.Core.Council;
using Rum.Silo.Reporting;

namespace Rum.Cli.Commands;

/// <summary>Follows a rolling upgrade for <c>rum cluster wait --upgraded</c>.</summary>
internal sealed class UpgradeWatch
{
    private static readonly Version s_own = Version.Parse(FeatureLevel.ProductVersion);

    private bool _underWay;

    /// <summary>Says how many silos are older than this program; empty if none is.</summary>
    public string Missing(ClusterReport cluster)
    {
        // A new leader lacks the versions of stopped silos.
        SiloReport[] older = [.. cluster.Silos.Where(static silo => !IsCurrent(silo))];
        _underWay |= older.Any(static it => it.State != "left" && it.Version is not null);

        // In an upgrade, a silo that has left with its vote is restarting. At other times it may stay away for long.
        int missing = older.Count(silo =>
            silo.State != "left" || (_underWay && cluster.Council.Any(seat => seat.Silo == silo.Id))
        );
        return missing == 0 ? "" : $"{missing} of the silos must still be upgraded to {s_own}";
    }

    private static bool IsCurrent(SiloReport silo) => Version.TryParse(silo.Version, out Version? its) && its >= s_own;
}
