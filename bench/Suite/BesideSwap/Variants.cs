namespace Rum.Bench;

/// <summary>Where a workload's memory goes. The names are parts of figures' names.</summary>
internal static class Variants
{
    public const string Local = "local",
        Swap = "swap",
        Blocks = "blocks",
        Other = "other",
        Rum = "rum",
        OtherNetwork = "other-network",
        Network = "network",
        TenGigabit = "network-10g",
        Gigabit = "network-1g",
        Far = "network-far",
        User = "network-user",
        Dpdk = "dpdk",
        OneCopy = "one-copy",
        TwoCopies = "two-copies";

    private const string Loopback = "silo.sealed.large",
        Link = "silo.sealed.large.1500.veth";

    private static readonly OrderedDictionary<string, RumVariant> OnRum = new()
    {
        [Other] = new(Loopback) { ComparedWith = Rum },
        [Rum] = new(Loopback),
        [OtherNetwork] = new(Link) { ComparedWith = Network },
        [Network] = new(Link),
        [TenGigabit] = new("silo.sealed.large.1500.10gbit.veth"),
        [Gigabit] = new("silo.sealed.large.1500.1gbit.veth"),
        [Far] = new("silo.sealed.large.1500.far.veth") { AddedRoundTripUs = 100 },
        [User] = new(Link) { IsUnprivileged = true },
        [Dpdk] = new("silo.sealed.large.vhost"),
        [OneCopy] = new(Link) { Copies = 1 },
        [TwoCopies] = new(Link) { Copies = 2 },
    };

    /// <summary>In the order of their turns.</summary>
    public static readonly string[] All = [Local, Swap, Blocks, .. OnRum.Keys];

    /// <summary>Those that run unless <c>--variants</c> names any. Each is compared with <see cref="Rum"/>.</summary>
    public static readonly string[] Usual = [Local, Swap, Blocks, Other, Rum, Network];

    /// <summary>The values of <c>--variants</c>; without any, the usual ones.</summary>
    public static string[] Parse(IEnumerable<string> values, bool hasOther)
    {
        string[] chosen = [.. values.SelectMany(static value => value.Split(',', StringSplitOptions.TrimEntries))];
        if (chosen.Length == 0)
            return [.. Usual.Where(variant => hasOther || !IsOther(variant))];
        if (chosen.Except(All).FirstOrDefault() is { } unknown)
            throw new CommandFailedException(
                ExitCode.Usage,
                $"--variants: \"{unknown}\" is unknown; choose from {string.Join(", ", All)}"
            );
        if (chosen.Any(IsOther) == hasOther)
            return chosen;
        throw new CommandFailedException(
            ExitCode.Usage,
            hasOther
                ? "--against needs \"other\" or \"other-network\" among the --variants"
                : $"--variants {chosen.First(IsOther)} needs --against DIRECTORY"
        );
    }

    /// <summary>Null for one that does not run on RUM.</summary>
    public static RumVariant? Find(string variant) => OnRum.GetValueOrDefault(variant);

    private static bool IsOther(string variant) => Find(variant) is { IsOtherBuild: true };
}

/// <summary>A build of RUM, and the link to its silo.</summary>
/// <param name="SiloKind">The silo and its link, as <see cref="BenchServer"/> names them.</param>
internal sealed record RumVariant(string SiloKind)
{
    /// <summary>For the build that <c>--against</c> names: the variant of this build on the same link.</summary>
    public string? ComparedWith { get; init; }

    /// <summary>If not 0, two silos take the place of the one, and the job has so many copies.</summary>
    public int Copies { get; init; }

    public int AddedRoundTripUs { get; init; }

    /// <summary>Whether the job has no capabilities, like a user who may open /dev/userfaultfd.</summary>
    public bool IsUnprivileged { get; init; }

    public bool IsOtherBuild => ComparedWith is not null;

    public bool UsesDpdk => SiloKind.EndsWith(PagePrograms.Vhost, StringComparison.Ordinal);

    /// <summary>Why it cannot run on this machine, or null.</summary>
    public string? Missing() =>
        UsesDpdk ? DpdkSteps.NoDpdk()
        : BenchServer.NeedsWire(SiloKind) ? NetworkSteps.Missing()
        : null;
}
