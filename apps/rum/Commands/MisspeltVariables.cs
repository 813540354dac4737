using System.Collections;
using Rum.Core.Configuration;
using Rum.Silo.Configuration;

namespace Rum.Cli.Commands;

/// <summary>Environment variables that nobody reads because their names are mistyped.</summary>
internal static class MisspeltVariables
{
    private static readonly string[] Known =
    [
        "RUM_MACHINES",
        CoreDumps.Variable,
        .. SiloSetting.All.Select(static setting => setting.Variable),
    ];

    /// <summary>Says so on stderr, a line each.</summary>
    /// <param name="silo">Whether a silo starts: it refuses names that begin as its own do.</param>
    public static void Warn(bool silo = false)
    {
        foreach (string warning in Find(Environment.GetEnvironmentVariables(), silo))
            Console.Error.WriteLine($"rum: {warning}");
    }

    /// <summary>What there is to say. A name that is like none of ours is somebody else's.</summary>
    public static IEnumerable<string> Find(IDictionary environment, bool silo) =>
        from name in environment.Keys.Cast<string>()
        where
            name.StartsWith("RUM_", StringComparison.OrdinalIgnoreCase)
            && !Known.Contains(name)
            && !(silo && name.StartsWith(SiloSetting.VariablePrefix, StringComparison.Ordinal))
        let meant = ClosestName.Of(name, Known)
        where meant is not null
        orderby name
        select $"the environment variable {name} is unknown; did you mean {meant}?";
}
