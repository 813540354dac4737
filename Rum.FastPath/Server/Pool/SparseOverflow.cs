using Rum.Core;
using Rum.Core.Council;

namespace Rum.FastPath.Server.Pool;

/// <summary>Sparse pages for which the silo has no capacity, unless shards move away. The page thread.</summary>
internal sealed class SparseOverflow
{
    /// <summary>A silo may be full although fewer than so many pages of its capacity are unused.</summary>
    public const long SlackPages = ReserveSparse.StepBytes >> Layout.PageShift;

    private ShardId? _blocked;

    /// <summary>Called for the first such page after each <see cref="Take"/>. Must be quick.</summary>
    public Action? Occurred { get; set; }

    /// <summary>Whether such writes are told to retry. Otherwise they fail.</summary>
    public bool MayWait { get; set; }

    public bool IsWaiting => MayWait && _blocked is not null;

    public void Note(ushort shard)
    {
        if (_blocked is not null)
            return;
        _blocked = new ShardId(shard);
        Occurred?.Invoke();
    }

    /// <summary>The shard of the first such page since the last call, if any.</summary>
    public ShardId? Take()
    {
        (ShardId? blocked, _blocked) = (_blocked, null);
        return blocked;
    }
}
