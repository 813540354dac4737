namespace Rum.Silo.Reporting;

/// <summary>
/// A counter or gauge. /stats has it under its name; <see cref="PrometheusText"/> has it in a family, with others that
/// a label tells apart.
/// </summary>
/// <param name="Name">Dotted: rum.silo.pages.read.</param>
/// <param name="Unit">"By" (bytes), "ns", or what is counted, in braces: "{page}".</param>
/// <param name="Help">What it says, in one sentence without a full stop.</param>
/// <param name="IsCounter">Whether it only rises; a gauge also falls.</param>
internal sealed record Metric(string Name, string Unit, string Help, bool IsCounter)
{
    /// <summary>The family's dotted name, where it isn't the metric's own.</summary>
    public string Family { get; init; } = Name;

    /// <summary>What differs within the family: "driver"; empty: it is alone there.</summary>
    public string Label { get; init; } = "";

    /// <summary>This one's value of it: "udp".</summary>
    public string LabelValue { get; init; } = "";

    /// <summary>Further labels. Those with an empty value are left out.</summary>
    internal (string Name, string Value)[] Labels { get; init; } = [];

    internal IEnumerable<(string Name, string Value)> AllLabels =>
        Labels.Prepend((Name: Label, Value: LabelValue)).Where(static it => it.Name.Length > 0 && it.Value.Length > 0);
}
