using Rum.FastPath.Memory;
using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

/// <summary>
/// The faults that the first engine forwards to another. One thread adds, and any may take. The taker announces its
/// sleep and then looks, and the adder adds and then looks, each with a full barrier between.
/// </summary>
internal sealed unsafe class FaultInbox : IDisposable
{
    // A thread has one fault at a time. Beyond this, threads are woken and fault again.
    private const int Capacity = 1024;

    private readonly UserfaultfdAbi.Message[] _ring = new UserfaultfdAbi.Message[Capacity];
    private readonly WakeEvent _wake = new();
    private long _added;
    private long _taken;
    private int _sleeps;

    /// <summary>Is written to end a sleep. Nobody reads it, so epoll must report its edges.</summary>
    internal int Descriptor => _wake.Descriptor;

    internal bool TryAdd(in UserfaultfdAbi.Message message)
    {
        if (_added - Volatile.Read(ref _taken) == Capacity)
            return false;
        _ring[_added % Capacity] = message;
        Interlocked.Increment(ref _added);
        if (Volatile.Read(ref _sleeps) != 0 && Interlocked.Exchange(ref _sleeps, 0) != 0)
            _wake.Set();
        return true;
    }

    internal int Take(UserfaultfdAbi.Message* messages, int most)
    {
        while (true)
        {
            long first = Volatile.Read(ref _taken);
            int count = (int)Math.Min(Volatile.Read(ref _added) - first, most);
            for (int i = 0; i < count; i++)
                messages[i] = _ring[(first + i) % Capacity];
            if (count == 0 || Interlocked.CompareExchange(ref _taken, first + count, first) == first)
                return count;
        }
    }

    /// <summary>Asks for a wake-up. False: there are messages already.</summary>
    internal bool PrepareWait()
    {
        Interlocked.Exchange(ref _sleeps, 1);
        return Volatile.Read(ref _added) == Volatile.Read(ref _taken);
    }

    internal void FinishWait() => Volatile.Write(ref _sleeps, 0);

    public void Dispose() => _wake.Dispose();
}
