using System.Text.RegularExpressions;
using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Reporting;

/// <summary>
/// Adds names to the cluster's status, which has only keys because tenants and open routes show it too. A name that
/// the council refuses or does not know is left out. One task.
/// </summary>
internal sealed partial class NameLookup(Func<CouncilRequest, Task<CouncilAnswer>> ask)
{
    private readonly Dictionary<ShowSegment, string?> _known = [];

    public async Task<ClusterReport> AddToAsync(ClusterReport cluster)
    {
        if (cluster.Recovery is not { } recovery)
            return cluster;
        recovery = recovery with
        {
            Lost = await MapAsync(recovery.Lost, AddToAsync),
            Recovered = await MapAsync(recovery.Recovered, AddToAsync),
            SnapshotProblems = await MapAsync(recovery.SnapshotProblems, AddToAsync),
        };
        return cluster with { Recovery = recovery };
    }

    public Task<List<SnapshotReport>> AddToAsync(IEnumerable<SnapshotReport> snapshots) =>
        MapAsync(snapshots, async it => it with { Reason = await AddToAsync(it.Reason) });

    /// <summary>Puts a name in front of each segment key in a message.</summary>
    public async Task<string> AddToAsync(string text)
    {
        foreach (Match key in Keys().Matches(text).Reverse())
        {
            string? name = await FindAsync(new ShowSegment(SegmentKey.Parse(key.Value).Value, default));
            text = text.Remove(key.Index, key.Length).Insert(key.Index, SnapshotText.NameAndKey(name, key.Value));
        }
        return text;
    }

    private async Task<SegmentRecoveryReport> AddToAsync(SegmentRecoveryReport segment) =>
        segment with
        {
            Name = await FindAsync(new ShowSegment(default, new SegmentId(segment.Id))),
        };

    private async Task<string?> FindAsync(ShowSegment show) =>
        _known.TryGetValue(show, out string? name)
            ? name
            : _known[show] = (await ask(show with { WithTags = true }) as SegmentAnswer)?.Details?.Info.Tag?.KnownName;

    private static async Task<List<T>> MapAsync<T>(IEnumerable<T> items, Func<T, Task<T>> map)
    {
        var mapped = new List<T>();
        foreach (T item in items)
            mapped.Add(await map(item));
        return mapped;
    }

    [GeneratedRegex(@"(?<= )[0-9a-f]{32}\b")]
    private static partial Regex Keys();
}
