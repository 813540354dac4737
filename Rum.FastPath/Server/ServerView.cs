using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Drivers;

namespace Rum.FastPath.Server;

/// <summary>
/// What one silo must know of a <see cref="ClusterView"/> to judge requests: which shards are its own, as what, and at
/// which epoch. Immutable.
/// </summary>
internal sealed class ServerView
{
    private readonly ulong[] _incarnations; // of all silos, in rising order
    private readonly PeerAddress[] _ways; // to them

    public ServerView(
        ClusterView view,
        Incarnation self,
        Func<Member, PeerAddress?> peerOf,
        Func<Member, BypassRoute?>? bypassTo = null
    )
    {
        Generation = view.FrameGeneration;
        Decree = view.Decree;
        Shards = new LocalShard[view.Shards.Count];
        var ways = new SortedDictionary<ulong, PeerAddress>();
        foreach (Member member in view.Members)
            if (member.Incarnation != self && member.Incarnation.Value != 0 && peerOf(member) is { } way)
                ways[member.Incarnation.Value] = way;
        (_incarnations, _ways) = ([.. ways.Keys], [.. ways.Values]);
        var bypasses = new Dictionary<Incarnation, BypassRoute?>();
        foreach (Member member in view.Members)
            bypasses[member.Incarnation] = bypassTo?.Invoke(member);
        var lessons = new List<Lesson>();
        for (int i = 0; i < Shards.Length; i++)
        {
            ShardView shard = view.Shards[i];
            Shards[i].Epoch = shard.Epoch;
            if (shard.State != ShardState.Served)
                continue;
            Shards[i].IsReplicated = shard.Replicas.Count > 1;
            foreach (Replica replica in shard.Replicas)
            {
                if (replica.Incarnation != self)
                    continue;
                Shards[i].Role = replica.State == ReplicaState.InSync ? ShardRole.InSync : ShardRole.CatchingUp;
                if (replica.State != ReplicaState.Learning)
                    continue;
                Incarnation lead = shard.Replicas[0].Incarnation;
                // Without a way to the lead there is nothing to learn; the next view may have one.
                if (TryFind(lead.Value, out PeerAddress address))
                    lessons.Add(new Lesson(new ShardId((ushort)i), shard.Epoch, lead, address, bypasses[lead]));
            }
        }
        Lessons = [.. lessons];
        ReadableEpochs = [.. Shards.Select(static shard => shard.Role == ShardRole.InSync ? shard.Epoch : (uint?)null)];
    }

    public uint Generation { get; }

    public ulong Decree { get; }

    /// <summary>By shard number.</summary>
    public LocalShard[] Shards { get; }

    /// <summary>Shards that this silo must learn.</summary>
    public Lesson[] Lessons { get; }

    /// <summary>By shard: its epoch, where this silo answers reads of it.</summary>
    public uint?[] ReadableEpochs { get; }

    /// <summary>
    /// The way to an incarnation of another silo. False: the view has no such silo, or there is no way to it.
    /// </summary>
    public bool TryFind(ulong incarnation, out PeerAddress way)
    {
        int place = Array.BinarySearch(_incarnations, incarnation);
        way = place >= 0 ? _ways[place] : default;
        return place >= 0;
    }
}

/// <summary>A shard as this silo holds it.</summary>
internal record struct LocalShard(uint Epoch, ShardRole Role, bool IsReplicated);

internal enum ShardRole : byte
{
    None,
    InSync,
    CatchingUp,
}

/// <summary>A shard to be learned from its lead.</summary>
internal readonly record struct Lesson(
    ShardId Shard,
    uint Epoch,
    Incarnation Lead,
    PeerAddress Peer,
    BypassRoute? Bypass
);
