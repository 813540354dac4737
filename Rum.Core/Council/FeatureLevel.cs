using System.Reflection;

namespace Rum.Core.Council;

/// <summary>
/// Which commands and checkpoint sections a cluster may use. A log entry must be readable, and mean the same, on every
/// voter, so the level rises only when all silos support it, and it never falls.
/// </summary>
internal static class FeatureLevel
{
    /// <summary>What the 0.1 releases understand.</summary>
    public const int Released = 0;

    /// <summary>What version 0.2 added.</summary>
    public const int V02 = 1;

    /// <summary>What version 0.3 added.</summary>
    public const int V03 = 2;

    /// <summary>What version 0.4 added.</summary>
    public const int V04 = 3;

    /// <summary>What version 0.5 added.</summary>
    public const int V05 = 4;

    /// <summary>The highest level that this build supports.</summary>
    public const int Supported = V05;

    /// <summary>What to do about a silo or a program of an earlier release.</summary>
    public const string UpgradeStep =
        "RUM 0.5 runs only with silos and programs of 0.4.0 or later; "
        + "see \"Upgrading from an earlier release\" in CHANGELOG.md";

    /// <summary>The product version of this build, without the commit.</summary>
    public static string ProductVersion { get; } =
        typeof(FeatureLevel)
            .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
            ?.InformationalVersion.Split('+')[0]
        ?? "unknown";

    /// <summary>The first product version that supports a level.</summary>
    public static string FirstVersionOf(int level) =>
        level switch
        {
            Released => "0.1",
            V02 => "0.2",
            V03 => "0.3",
            V04 => "0.4",
            _ => "0.5",
        };
}

/// <summary>Raises the cluster's feature level for good. Only the leader proposes it.</summary>
internal sealed record RaiseLevel(int Level) : Command;
