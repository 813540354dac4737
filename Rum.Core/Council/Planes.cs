namespace Rum.Core.Council;

/// <summary>Where Orleans' membership table is stored.</summary>
internal enum MembershipProvider : byte
{
    Council = 0,
    Development = 1,
    Redis = 2,
    AdoNet = 3,

    /// <summary>Whatever the application that embeds the silo has configured. Never recorded.</summary>
    Application = 4,
}

/// <summary>A control plane, and the membership provider that Orleans uses or would use.</summary>
internal sealed record PlaneChoice(bool Orleans, MembershipProvider Provider)
{
    /// <summary>What new clusters record.</summary>
    public static PlaneChoice Default { get; } = new(Orleans: true, MembershipProvider.Council);

    /// <summary>What a cluster without a record runs.</summary>
    public static PlaneChoice Released { get; } = new(Orleans: false, MembershipProvider.Development);

    /// <summary>The values of <c>--plane</c>.</summary>
    public static IReadOnlyList<string> PlaneNames { get; } = ["static", "orleans"];

    /// <summary>The values of <c>--clustering</c>, in the order of <see cref="MembershipProvider"/>.</summary>
    public static IReadOnlyList<string> ProviderNames { get; } = ["council", "dev", "redis", "adonet"];

    public string PlaneName => PlaneNames[Orleans ? 1 : 0];

    public string ProviderName =>
        Provider == MembershipProvider.Application ? "application" : ProviderNames[(int)Provider];

    /// <summary>Whether the provider needs a connection string.</summary>
    public bool NeedsConnection => Orleans && Provider is MembershipProvider.Redis or MembershipProvider.AdoNet;

    /// <summary>Whether both run the same: the static plane uses no provider.</summary>
    public bool RunsAs(PlaneChoice other) => Orleans == other.Orleans && (!Orleans || Provider == other.Provider);

    /// <summary>This choice with the named values in place of its own; null keeps a value.</summary>
    public PlaneChoice With(string? plane, string? provider) =>
        new(
            plane is null ? Orleans : plane == PlaneNames[1],
            provider is null ? Provider : (MembershipProvider)ProviderNames.ToList().IndexOf(provider)
        );
}

/// <summary>Records the control plane that silos run unless their own settings name one.</summary>
internal sealed record SetPlane(PlaneChoice Choice) : Command
{
    internal override int RequiredLevel => FeatureLevel.V02;
}

/// <summary>What a silo reports about its control plane.</summary>
/// <param name="Running">The plane that it runs or is starting.</param>
internal sealed record PlaneFacts(PlaneChoice Running)
{
    /// <summary>The longest <see cref="Trouble"/>, in characters.</summary>
    public const int TroubleMax = 400;

    /// <summary>Whether its own settings name the plane, so that the cluster's record does not apply.</summary>
    public bool PlaneIsFixed { get; init; }

    /// <summary>The same for the membership provider.</summary>
    public bool ProviderIsFixed { get; init; }

    /// <summary>Whether it has a connection string for Redis or PostgreSQL.</summary>
    public bool HasConnection { get; init; }

    /// <summary>Active silos in its Orleans cluster; 0 while its Orleans host is not running.</summary>
    public int ActiveSilos { get; init; }

    /// <summary>Why commands bypass the grains although it runs Orleans; empty if they do not.</summary>
    public string Trouble { get; init; } = "";

    /// <summary>What the silo runs once the cluster has this record.</summary>
    public PlaneChoice Under(PlaneChoice record) =>
        new(PlaneIsFixed ? Running.Orleans : record.Orleans, ProviderIsFixed ? Running.Provider : record.Provider);
}
