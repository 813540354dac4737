using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>Answers about segments: for operators, and for silos that audit what they hold.</summary>
internal sealed class SegmentQueries(
    DecreeCounter decrees,
    TenantTable tenants,
    SegmentTable segments,
    SessionTable sessions,
    GrantTable grants,
    ShardTable shards,
    RestoreState restores
)
{
    public SegmentsAnswer List(ListSegments list) =>
        List(
            Candidates(list).Where(it => list.Shows(it.Id.Value)),
            Math.Clamp(list.Max, 1, CouncilLimits.ListMax),
            list.WithTags
        );

    public CouncilAnswer List(ListNames list)
    {
        if (!sessions.IsOpen(list.Session))
            return decrees.Answer(RumError.SessionExpired, SessionTable.Ended(list.Session));
        IEnumerable<ulong> numbers = segments.Names.After(KeyOwner.Of(list.Session.Value), list.After);
        return List(numbers.Select(number => segments[number]), CouncilLimits.ListMax, withTags: true);
    }

    private SegmentsAnswer List(IEnumerable<SegmentRecord> candidates, int max, bool withTags)
    {
        var found = new List<SegmentInfo>();
        bool more = false;
        foreach (SegmentRecord segment in candidates)
        {
            if (more = found.Count == max)
                break;
            found.Add(Info(segment, withTags));
        }
        return new SegmentsAnswer(RumError.None, "", decrees.Current, decrees.ViewDecree, found, more);
    }

    private IEnumerable<SegmentRecord> Candidates(ListSegments list)
    {
        if (list.Session == default)
        {
            foreach ((_, SegmentRecord segment) in segments.After(list.After.Value))
                yield return segment;
        }
        else if (sessions.TryGetValue(list.Session.Value, out SessionRecord? session))
        {
            foreach (ulong id in session.Segments.GetViewBetween(list.After.Value, ulong.MaxValue))
            {
                if (id != list.After.Value && segments.TryGetValue(id, out SegmentRecord? segment))
                    yield return segment;
            }
        }
    }

    public CouncilAnswer LastWriterOf(SegmentId id) =>
        segments.TryGetValue(id.Value, out SegmentRecord? segment)
            ? new LastWriterAnswer(decrees.Current, decrees.ViewDecree, segments.LastWriters.Of(segment))
            : decrees.Answer(RumError.NotFound, $"{id} does not exist.");

    public NamesAnswer StatesOf(GetNames get) =>
        new(
            decrees.Current,
            decrees.ViewDecree,
            Math.Max(Math.Max(segments.NamedDecree, grants.ChangedIn), decrees.ViewDecree),
            [.. get.Names.Select(name => StateOf(name))]
        );

    public SegmentAnswer Show(ShowSegment show)
    {
        KeyOwner asker = show.Asker ?? KeyOwner.Of(show.Segment.Value),
            viewer = show.Asker ?? default;
        bool byKey = show.Key != UInt128.Zero;
        SegmentRecord? segment = byKey
            ? segments.Names.Find(show.Key, asker) ?? grants.Resolve(show.Key, asker)?.Segment
            : segments.GetValueOrDefault(show.Segment.Value);
        if (segment is null || !(viewer.MayUse(segment.Id) || grants.Covers(segment, viewer)))
        {
            Refusal why =
                !byKey ? new Refusal(RumError.NotFound, $"{show.Segment} does not exist.")
                : segment is null ? restores.Missing(show.Key, asker)
                : SegmentLifecycle.OfAnother(show.Key);
            return new SegmentAnswer(
                why.Error,
                why.Message + " rum segment list shows all segments.",
                decrees.Current,
                decrees.ViewDecree,
                null
            );
        }
        var places = new SortedDictionary<ushort, (long Extents, long Bytes)>();
        foreach ((long first, long end) in segment.Held.Runs)
        {
            for (long extent = first; extent < end; extent++)
            {
                ShardRecord shard = shards[shards.ShardOf(segment, extent).Value];
                if (shard.State != ShardState.Served || segments.HasLost(segment, extent))
                    Count(0);
                else
                    foreach (Replica replica in shard.Replicas)
                        Count(replica.Silo.Value);

                void Count(ushort silo)
                {
                    (long extents, long bytes) = places.GetValueOrDefault(silo);
                    places[silo] = (extents + 1, bytes + segment.ChargeOf(extent, segment.Size));
                }
            }
        }
        return new SegmentAnswer(
            RumError.None,
            "",
            decrees.Current,
            decrees.ViewDecree,
            new SegmentDetails(
                Info(
                    segment,
                    show.WithTags && (byKey || viewer.MaySeeNameOf(segment.Id) || grants.Covers(segment, viewer))
                ),
                segment.Token,
                segment.FirstShard,
                [
                    .. places.Select(static place => new SegmentPlace(
                        new SiloId(place.Key),
                        place.Value.Extents,
                        place.Value.Bytes
                    )),
                ]
            )
        );
    }

    /// <summary>
    /// Ids are never given twice, so one that was given and is nobody's now stays freed; one that wasn't given yet may
    /// be known elsewhere.
    /// </summary>
    public DropsAnswer Freed(Audit audit)
    {
        var freed = new List<Drop>();
        foreach (SegmentId id in audit.Segments)
        {
            if (KeyOwner.Counted(id.Value) < segments.NextNumber && !segments.ContainsKey(id.Value))
                freed.Add(new Drop(0, id, 0, 0, Freed: true, 0));
        }
        return new DropsAnswer(RumError.None, "", decrees.Current, decrees.ViewDecree, freed, More: false);
    }

    /// <summary>Freed segments are the other audit's.</summary>
    public DropsAnswer CutOff(AuditExtents audit)
    {
        var cut = new List<Drop>();
        foreach (ExtentId at in audit.Extents)
        {
            if (!segments.TryGetValue(at.Segment.Value, out SegmentRecord? segment))
                continue;
            long start = (long)at.Extent * Layout.PagesPerExtent,
                end = start + Layout.PagesPerExtent;
            long first = segment.Held.Contains(at.Extent)
                ? Math.Clamp(Layout.PagesFor(segment.Size), start, end)
                : start;
            if (first < end)
                cut.Add(new Drop(0, at.Segment, first, end - first, Freed: false, 0));
        }
        return new DropsAnswer(RumError.None, "", decrees.Current, decrees.ViewDecree, cut, More: false);
    }

    // With the rights of an open.
    private NameState StateOf(WatchedName name) =>
        segments.Names.Find(name.Key, name.Asker) switch
        {
            null when segments.Names.IsAmbiguous(name.Key, name.Asker) => new() { Refusal = RumError.InvalidArgument },
            null => grants.Resolve(name.Key, name.Asker) switch
            {
                { Grant.IsActive: false } => new() { Refusal = RumError.Forbidden },
                { Segment: { } granted } => StateOf(granted),
                _ => default,
            },
            var it when !name.Asker.MayUse(it.Id) => new() { Refusal = RumError.Forbidden },
            var it => StateOf(it),
        };

    private NameState StateOf(SegmentRecord it) =>
        new(it.Id.Value, it.Size, HealthQuery.HasLostPages(it, segments, shards));

    private SegmentInfo Info(SegmentRecord segment, bool withTag) =>
        withTag
            ? SegmentTable.Info(segment) with
            {
                Tag = segment.Tag,
                Tenant = tenants.Find(KeyOwner.Of(segment.Id.Value))?.Name ?? "",
            }
            : SegmentTable.Info(segment);
}
