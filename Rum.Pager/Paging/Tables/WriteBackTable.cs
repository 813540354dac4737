using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// The write-backs: unused ones, how many each silo has, and those that wait to be sent, in a queue. A silo that stalls
/// holds half of them at most.
/// </summary>
internal sealed class WriteBackTable
{
    private readonly WriteBack[] _writes;
    private readonly int[] _queue;
    private readonly int[] _at = new int[IPageChannel.SilosMax];
    private int _unused = -1;
    private int _head;

    internal WriteBackTable(int count)
    {
        _writes = new WriteBack[count];
        _queue = new int[count];
        PerSiloMax = count / 2;
        for (int w = count - 1; w >= 0; w--)
            Release(w);
    }

    internal Span<WriteBack> All => _writes;

    /// <summary>How many are unused.</summary>
    internal int Unused { get; private set; }

    /// <summary>How many are in the queue.</summary>
    internal int Queued { get; private set; }

    /// <summary>How many a silo may have.</summary>
    internal int PerSiloMax { get; }

    /// <summary>How many each silo has.</summary>
    internal ReadOnlySpan<int> At => _at;

    internal bool IsIdle => Unused == _writes.Length && Queued == 0;

    /// <summary>
    /// Whether room is held by images of changed pages that no silo will take before an operator mends their shards.
    /// Who waits for room waits for that, if nothing else has made some in the meantime, and must not for ever: it may
    /// be the very thread that would free them.
    /// </summary>
    internal bool LostHoldRoom
    {
        get
        {
            foreach (ref WriteBack w in _writes.AsSpan())
                if (w.Region is not null && w.Status == PageStatus.Lost)
                    return true;
            return false;
        }
    }

    internal ref WriteBack this[int write] => ref _writes[write];

    /// <summary>How many pages may be written to a silo now.</summary>
    internal int LeftFor(int silo) => Math.Min(Unused, PerSiloMax - _at[silo]);

    /// <summary>Begins one; there must be an unused one. Its region stays until its release.</summary>
    internal int Take(in WriteBack begun)
    {
        int write = _unused;
        Invariant.Check(write >= 0);
        _unused = _writes[write].Next;
        Unused--;
        _writes[write] = begun;
        _at[begun.Silo]++;
        begun.Region!.Busy++;
        return write;
    }

    /// <summary>One has ended. Returns its region, which is one user less busy.</summary>
    internal Region? Release(int write)
    {
        ref WriteBack w = ref _writes[write];
        Region? region = w.Region;
        if (region is not null)
            _at[w.Silo]--;
        w.Region = null;
        w.Wanted = false;
        w.Command = null;
        w.Next = _unused;
        _unused = write;
        Unused++;
        return region;
    }

    internal void Enqueue(int write) => _queue[(_head + Queued++) % _queue.Length] = write;

    /// <summary>One of the queue, counted from its first.</summary>
    internal int InQueue(int place) => _queue[(_head + place) % _queue.Length];

    /// <summary>Takes the first of the queue out.</summary>
    internal int Dequeue()
    {
        int write = _queue[_head];
        _head = (_head + 1) % _queue.Length;
        Queued--;
        return write;
    }
}
