using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.FastPath.Client;
using Rum.Silo.Control;
using Rum.Silo.Council;
using Rum.Silo.Snapshots.Files;

namespace Rum.Silo.Snapshots;

/// <summary>An extent that came back as lost.</summary>
internal readonly record struct LostExtent(UInt128 Key, long Extent);

/// <summary>
/// Restores the named segments of a snapshot into any cluster: creates them, writes their pages, and marks as lost what
/// no file holds. Other clients see them only when all are complete; a restore that stops earlier leaves none.
/// One task.
/// </summary>
internal sealed partial class Restorer
{
    private readonly IRestoreSource _source;
    private readonly ICouncil _council;
    private readonly Action<string> _notice;
    private readonly RestoreSession _session;
    private readonly Dictionary<SegmentId, (SegmentHandle Handle, long Size)> _made = [];
    private readonly TenantImport _tenants;
    private readonly List<LostExtent> _lost = [];

    /// <summary><paramref name="notice"/> gets warnings and progress messages.</summary>
    public Restorer(IRestoreSource source, ICouncil council, Action<string> notice)
    {
        (_source, _council, _notice, _session) = (source, council, notice, new RestoreSession(council, notice));
        _tenants = new TenantImport(council, _session);
    }

    /// <summary>Whether to go on although some extents are intact in no file, and let them come back as lost.</summary>
    public bool AcceptLoss { get; init; }

    /// <summary>Extents that came back as lost.</summary>
    public IReadOnlyList<LostExtent> Lost => _lost;

    /// <summary>Pages written.</summary>
    public long Pages { get; private set; }

    /// <summary>Bytes read so far in the current pass over the files, and in all.</summary>
    public (long Read, long All) Progress => (_source.Progress.Done, _source.Progress.Total);

    internal RestoreScope Scope { get; init; } = RestoreScope.Everything;

    internal IRestoreSource Source => _source;

    /// <summary>The segments, each with the snapshot from which it comes.</summary>
    internal IReadOnlyList<(SnapshotSegment Segment, SnapshotHeader From)> Segments { get; private set; } = [];

    /// <summary>How many tenants came with the snapshot.</summary>
    internal int Tenants => _tenants.Count;

    /// <summary>
    /// Restores. Throws <see cref="CouncilRefusedException"/>, <see cref="CouncilUnreachableException"/> and
    /// <see cref="IOException"/>.
    /// </summary>
    /// <param name="replacing">What becomes of segments with the same keys, and of the sessions that know them.</param>
    /// <param name="stop">Ends it; what was restored so far is freed.</param>
    public async Task RunAsync(Replacing replacing, CancellationToken stop)
    {
        using IRestoreSource source = _source;
        // Before the long check of the files, so that a cluster that does not answer is reported at once.
        await CurrentViewAsync(stop);
        await Task.Run(() => Prepare(stop), stop);
        await _session.AwaitRecoveryAsync(planned: replacing != Replacing.First, stop);
        await _tenants.PlanAsync(Scope, source.Header, stop);
        await _session.OpenAsync(stop);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop, _session.Ended);
        Task reports = _session.ReportAsync(() => (byte)(_made.Count == 0 ? 0 : Percent(source.Progress)));
        try
        {
            long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
            await _session.DecideAsync(
                new OpenRestore(_session.Id, source.Header.Name, now, replacing != Replacing.Nothing),
                ended.Token
            );
            if (replacing == Replacing.First)
                await FreeOldAsync(ended.Token);
            await MakeSegmentsAsync(replacing, ended.Token);
            // As early as possible, so that revoked keys cannot reach the pages.
            if (source.VerifiesFirst)
                await _tenants.ApplyAsync(ended.Token);
            ClusterView view = await CurrentViewAsync(ended.Token);
            CancellationToken token = ended.Token;
            // A read from a pipe cannot be cancelled.
            await Task.Run(() => Fill(view, replacing, token), token).WaitAsync(token);
            if (!source.VerifiesFirst)
                await _tenants.ApplyAsync(token);
            await _session.CommitAsync(_made.Count > 0 ? _made.Values.First().Handle.Segment : null);
            // Only now, because until the commit the names may refer to other data.
            foreach (Grant[] grants in Scope.GrantsOf(source.Header).Chunk(ImportGrants.GrantsMax))
                await _session.DecideAsync(new ImportGrants(grants), CancellationToken.None);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw new CouncilRefusedException(
                RumError.SessionExpired,
                $"the council received no heartbeat from this restore for {RestoreSession.LeaseMs / 1000} s and "
                    + "has freed its segments; run it again"
            );
        }
        finally
        {
            await _session.CloseAsync();
            await reports.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static long Percent(ByteProgress progress) =>
        progress.Step == "restored" && progress.Total > 0 ? 100 * progress.Done / progress.Total : 0;

    private async Task<ClusterView> CurrentViewAsync(CancellationToken stop) =>
        await _session.ViewAsync(0, stop) ?? throw new IOException("the silos have no view of the cluster yet");

    private void Prepare(CancellationToken stop)
    {
        Segments =
        [
            .. from it in _source.Prepare(Scope.SegmentsOf(_source.Header), AcceptLoss, stop)
            select (Scope.Rename(it.Segment), it.From),
        ];
        if (_source.Header.Extras is null && Segments.Any(static it => KeyOwner.Of(it.Segment.Id.Value).IsTenant))
            _notice("this snapshot is from RUM 0.1 and holds no quotas; set them again with rum tenant quota");
    }

    private async Task FreeOldAsync(CancellationToken stop)
    {
        foreach ((SnapshotSegment segment, _) in Segments)
            if (await FindOldAsync(segment, stop) is { } old)
                await _session.DecideAsync(new FreeForRestore(_session.Id, old.Id), stop);
    }

    // The segment whose place a restored one takes. Another tenant may use the same name for its own.
    private async Task<SegmentInfo?> FindOldAsync(SnapshotSegment segment, CancellationToken stop)
    {
        KeyOwner owner = _tenants.OwnerOf(segment);
        return
            await _council.AskAsync(new ShowSegment(segment.Key, new SegmentId(owner.Mark(0))), stop)
                is SegmentAnswer { Details.Info: { } info }
            && SegmentName.Collide(owner, segment.Flags, KeyOwner.Of(info.Id.Value), info.Flags)
            ? info
            : null;
    }

    private async Task MakeSegmentsAsync(Replacing replacing, CancellationToken stop)
    {
        ClusterView view = await CurrentViewAsync(stop);
        Member[] up = [.. view.Members.Where(static member => member.State == MemberState.Up && member.Capacity > 0)];
        int silos = up.Length,
            racks = up.Select(static member => member.Label).Distinct().Count();
        foreach ((SnapshotSegment segment, _) in Segments)
        {
            byte copies = CopiesOf(segment, silos);
            string name = segment.Title;
            if (copies < segment.Copies)
                _notice($"{name} had {segment.Copies} copies of each page; with {silos} silos it now has {copies}");
            if ((segment.Flags & SegmentFlags.Pinned) != 0)
                _notice($"{name} was pinned to silos; it is now spread over all of them");
            SegmentFlags flags = segment.Flags & ~SegmentFlags.Pinned;
            if (copies > racks)
            {
                if ((flags & SegmentFlags.Racks) != 0)
                    _notice($"{name} had its copies in different racks; with {racks} racks they may now share one");
                flags = (flags & ~SegmentFlags.Racks) | SegmentFlags.AnyRack;
            }
            var allocate = new Allocate(_session.Id, segment.Key, segment.Size, copies, flags, default);
            KeyOwner saved = KeyOwner.OfSegment(segment.Id);
            Result made = await _session.AskAsync(
                new RestoreSegment(allocate)
                {
                    Owner = saved.IsTenant ? _tenants.OwnerOf(segment) : saved,
                    Tag = segment.Tag,
                },
                stop
            );
            if (made is not SegmentResult it)
                throw new CouncilRefusedException(made.Error, await WhyAsync(made, replacing, silos));
            _made[segment.Id] = (new SegmentHandle(it.Segment, it.Token, it.FirstShard, it.Flags), segment.Size);
        }
    }

    private async Task<string> WhyAsync(Result refused, Replacing replacing, int silos) =>
        refused.Error switch
        {
            RumError.AlreadyExists => $"{refused.Message} The cluster already has it: restore into an empty cluster, "
                + "pass --replace, or choose another name with --as",
            RumError.OutOfMemory when replacing == Replacing.WhenWhole =>
                $"{refused.Message} {await SizesAsync(silos)}",
            RumError.ShardLost when replacing == Replacing.WhenWhole =>
                $"{refused.Message} --free-first frees the segments that the snapshot replaces before it restores them",
            _ => refused.Message,
        };

    private static byte CopiesOf(in SnapshotSegment segment, int silos) =>
        (byte)Math.Clamp((int)segment.Copies, 1, Math.Max(1, Math.Min(silos, SiloSet.Max)));

    private async Task<string> SizesAsync(int silos)
    {
        long old = 0,
            needed = 0;
        foreach ((SnapshotSegment segment, _) in Segments)
        {
            if ((segment.Flags & SegmentFlags.Sparse) == 0)
                needed += segment.Size * CopiesOf(segment, silos);
            if (await FindOldAsync(segment, CancellationToken.None) is { } info)
                old += info.Charged * info.Copies;
        }
        return $"The snapshot's segments take {ByteText.Format(needed)} with their copies, "
            + $"and those that they replace keep their {ByteText.Format(old)} until the restore is complete. "
            + "--free-first frees them first; if the restore then fails, they are gone";
    }
}
