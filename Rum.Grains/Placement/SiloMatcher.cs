using System.Collections.Concurrent;
using System.Collections.Immutable;
using Orleans.Metadata;
using Rum.Grains.Segments;
using Rum.Silo;

namespace Rum.Grains.Placement;

/// <summary>
/// Matches Orleans silos to RUM members. An Orleans silo may have any SiloName, so it publishes the name of its RUM
/// silo in its grain manifest, which every silo of the cluster fetches anyway. Any thread.
/// </summary>
internal sealed class SiloMatcher(IClusterManifestProvider manifests, IClusterMembershipService membership)
{
    private const string NameProperty = "rum.silo";

    // Silos of 0.4.0 use session grains only if every silo publishes this.
    private const string LifecycleProperty = "rum.lifecycle";

    // Orleans drops the manifest of a silo that is no longer active, but its row must still be matched.
    private readonly ConcurrentDictionary<SiloAddress, string?> _names = new();
    private ClusterManifest? _read;

    /// <summary>Changes whenever an answer may: with Orleans' membership, and when a silo's manifest arrives.</summary>
    public long Version
    {
        get
        {
            MajorMinorVersion version = Refresh().Version;
            return (version.Major << 20) + version.Minor;
        }
    }

    /// <summary>The version of Orleans' membership, which the manifests follow with a delay.</summary>
    public long MembershipVersion => membership.CurrentSnapshot.Version.Value;

    /// <summary>
    /// The name of the RUM silo that runs in an Orleans silo, null if none does. For a silo whose manifest this host
    /// never saw it is the SiloName, which is right for <c>rum silo run</c> and for silos that set no SiloName.
    /// </summary>
    public string? NameOf(ClusterMember silo)
    {
        Refresh();
        return _names.TryGetValue(silo.SiloAddress, out string? name) ? name : silo.Name;
    }

    /// <summary>The rows of Orleans' membership that belong to a RUM silo, in any status.</summary>
    public IEnumerable<ClusterMember> SilosOf(string name) =>
        membership.CurrentSnapshot.Members.Values.Where(silo => NameOf(silo) == name);

    /// <summary>The active Orleans silo of a RUM silo, the newest if the table still lists its predecessor.</summary>
    public SiloAddress? ActiveSiloOf(string name) =>
        SilosOf(name)
            .Where(static silo => silo.Status == SiloStatus.Active)
            .MaxBy(static silo => silo.SiloAddress.Generation)
            ?.SiloAddress;

    /// <summary><see cref="ActiveSiloOf"/> for all names.</summary>
    public Dictionary<string, SiloAddress> ActiveSilos()
    {
        Dictionary<string, SiloAddress> active = [];
        var members = membership.CurrentSnapshot.Members.Values;
        foreach (ClusterMember silo in members.OrderBy(static it => it.SiloAddress.Generation))
        {
            if (silo.Status == SiloStatus.Active && NameOf(silo) is { } name)
                active[name] = silo.SiloAddress;
        }
        return active;
    }

    private ClusterManifest Refresh()
    {
        ClusterManifest current = manifests.Current;
        if (ReferenceEquals(current, Volatile.Read(ref _read)))
            return current;
        var members = membership.CurrentSnapshot.Members;
        foreach ((SiloAddress address, GrainManifest manifest) in current.Silos)
        {
            if (!_names.ContainsKey(address) && members.TryGetValue(address, out ClusterMember? silo))
                _names[address] = NameIn(manifest, silo);
        }
        foreach (SiloAddress gone in _names.Keys.Where(address => !members.ContainsKey(address)))
            _names.TryRemove(gone, out _);
        Volatile.Write(ref _read, current);
        return current;
    }

    private static string? NameIn(GrainManifest manifest, ClusterMember silo) =>
        PropertiesIn(manifest)?.GetValueOrDefault(NameProperty, silo.Name);

    private static ImmutableDictionary<string, string>? PropertiesIn(GrainManifest manifest) =>
        manifest
            .Grains.Values.Select(static grain => grain.Properties)
            .FirstOrDefault(static grain =>
                IsSegmentGrain(grain.GetValueOrDefault(WellKnownGrainTypeProperties.FullTypeName))
            );

    private static bool IsSegmentGrain(string? grainClass) => grainClass == typeof(SegmentGrain).FullName;

    /// <summary>Publishes the name of this host's RUM silo.</summary>
    internal sealed class Publisher(SiloNode node) : IGrainPropertiesProvider
    {
        /// <inheritdoc/>
        public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
        {
            if (IsSegmentGrain(grainClass.FullName))
                (properties[NameProperty], properties[LifecycleProperty]) = (node.Settings.Name, "1");
        }
    }
}
