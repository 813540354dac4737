using System.CommandLine;
using Rum.Core.Council;
using Rum.Silo.Configuration;

namespace Rum.Cli.Commands;

/// <summary>The options that choose a cluster's control plane.</summary>
internal sealed class PlaneOptions
{
    public Option<string?> Plane { get; } =
        Choice("--plane", PlaneChoice.PlaneNames, "Control plane of the cluster's silos (default orleans)");

    public Option<string?> Clustering { get; } =
        Choice(
            "--clustering",
            PlaneChoice.ProviderNames,
            "Where Orleans stores its membership table; redis and adonet need --connection on every silo "
                + "(default council)"
        );

    /// <summary>What a new cluster records. The silo's variables on this machine apply to it too.</summary>
    public PlaneChoice ForNewCluster(ParseResult parsed)
    {
        string? plane = parsed.GetValue(Plane) ?? Variable("PLANE", PlaneChoice.PlaneNames);
        return PlaneChoice.Default.With(
            plane,
            parsed.GetValue(Clustering) ?? Variable("CLUSTERING", PlaneChoice.ProviderNames)
        );
    }

    private static Option<string?> Choice(string name, IReadOnlyList<string> values, string description)
    {
        var option = new Option<string?>(name) { Description = description, HelpName = string.Join('|', values) };
        option.AcceptOnlyFromAmong([.. values]);
        return option;
    }

    private static string? Variable(string name, IReadOnlyList<string> values) =>
        Environment.GetEnvironmentVariable(SiloSetting.VariablePrefix + name) is { } value && values.Contains(value)
            ? value
            : null;
}
