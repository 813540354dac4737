using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Snapshots.Files;

namespace Rum.Silo.Snapshots.Recovery;

/// <summary>The snapshot parts from which a silo reads during one job or repair, opened on first use.</summary>
internal sealed class JobSources(
    IReadOnlyList<DutySource> sources,
    ClusterView view,
    SiloId self,
    SnapshotShelf? shelf,
    Func<Member, ICouncil> connect
) : IDisposable
{
    private readonly Dictionary<(ulong, ShardId), SiloSet> _savers = sources.ToDictionary(
        static it => (it.Snapshot, it.Shard),
        static it => it.Silos
    );
    private readonly Dictionary<(ulong, SiloId), (SavedPart? Part, string Failure)> _parts = [];
    private readonly Dictionary<SiloId, ICouncil> _channels = [];

    public int RingShards => view.RingShards;

    /// <summary>
    /// The silos to try for a shard, in order; null if the shard held no pages. This silo's own disk comes first,
    /// unless other replicas must end up with the same pages.
    /// </summary>
    public SiloId[]? Of(ulong snapshot, DutyShard shard) =>
        _savers.TryGetValue((snapshot, shard.Shard), out SiloSet savers)
            ? [.. Enumerable.Range(0, savers.Count).Select(i => savers[i]).OrderBy(it => shard.Shared || it != self)]
            : null;

    /// <summary>Throws <see cref="SnapshotFileException"/> if the part is unusable or lacks the shard.</summary>
    public async ValueTask<SavedPart> OpenAsync(ulong snapshot, SiloId silo, ShardId shard, CancellationToken stop)
    {
        if (!_parts.TryGetValue((snapshot, silo), out (SavedPart? Part, string Failure) known))
        {
            try
            {
                known = (await OpenPartAsync(snapshot, view.Members.First(it => it.Id == silo), stop), "");
            }
            catch (SnapshotFileException e)
            {
                known = (null, e.Message);
            }
            _parts[(snapshot, silo)] = known;
        }
        if (known.Part is not { } part)
            throw new SnapshotFileException(known.Failure);
        return part.Header.ClusterId == view.ClusterId && part.Header.Snapshot == snapshot && part.Covers(shard)
            ? part
            : throw new SnapshotFileException(
                $"{part.Name} is not the file that the silo wrote for snapshot {snapshot}"
            );
    }

    public void Dispose()
    {
        foreach ((SavedPart? part, _) in _parts.Values)
            part?.Dispose();
        foreach (IDisposable channel in _channels.Values.OfType<IDisposable>())
            channel.Dispose();
    }

    private async Task<SavedPart> OpenPartAsync(ulong snapshot, Member silo, CancellationToken stop)
    {
        if (silo.Id == self)
        {
            return shelf?.Open(view, self, snapshot)
                ?? throw new SnapshotFileException($"silo {silo.Name} runs without a snapshot directory");
        }
        if (!_channels.TryGetValue(silo.Id, out ICouncil? channel))
            _channels[silo.Id] = channel = connect(silo);
        return await RemoteFile.OpenPartAsync(channel, silo.Name, snapshot, stop);
    }
}
