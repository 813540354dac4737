using Rum.FastPath.Memory;

namespace Rum.FastPath.Drivers.Engines;

/// <summary>
/// Tells an engine which others have written to its queues, so that an idle poll reads one word for each queue however
/// many engines there are. It has a page of its own.
/// </summary>
/// <remarks>
/// The owner sets the sleep word and then reads the queues' words; a writer sets its bit and then reads the sleep word.
/// Both have a full fence between, so the owner does not block or is woken.
/// </remarks>
internal sealed unsafe class Doorbell : IDisposable
{
    // Requests, replies, and the strays of UDP and of every DPDK port.
    private const int Queues = 63;

    private readonly NativeRegion _memory = new((Queues + 1) * sizeof(ulong));
    private readonly WakeEvent _wake = new();

    public int Descriptor => _wake.Descriptor;

    /// <summary>A word for each queue, with a bit for each writer; then the sleep word.</summary>
    public ulong* Words => (ulong*)_memory.Start;

    /// <summary>Any engine.</summary>
    public void Ring(int queue, int writer)
    {
        Interlocked.Or(ref Words[queue], 1UL << writer);
        if (Volatile.Read(ref Words[Queues]) != 0 && Interlocked.Exchange(ref Words[Queues], 0) != 0)
            _wake.Set();
    }

    /// <summary>The writers since the last call.</summary>
    public ulong Take(int queue) =>
        Volatile.Read(ref Words[queue]) == 0 ? 0 : Interlocked.Exchange(ref Words[queue], 0);

    /// <summary>As <see cref="IDriver.PrepareWait"/>.</summary>
    public bool PrepareWait()
    {
        Interlocked.Exchange(ref Words[Queues], 1);
        return !new ReadOnlySpan<ulong>(Words, Queues).ContainsAnyExcept(0UL);
    }

    /// <summary>A wake-up that comes later only ends the next wait early.</summary>
    public void FinishWait()
    {
        Volatile.Write(ref Words[Queues], 0);
        _wake.Clear();
    }

    public void Dispose()
    {
        _wake.Dispose();
        _memory.Dispose();
    }
}
