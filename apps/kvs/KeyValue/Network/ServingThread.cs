using System.Runtime.InteropServices;

namespace Rum.KeyValue.Network;

/// <summary>
/// One of <see cref="ServingThreads"/>. Its turns are its own; that it is held up may also be found by others.
/// </summary>
internal sealed unsafe class ServingThread(ServingThreads threads) : IDisposable
{
    /// <summary>How much is received at once.</summary>
    public const int BufferSize = 1 << 17;

    private const int Looks = 0,
        Serves = 1,
        Replaced = 2;

    [ThreadStatic]
    private static ServingThread? t_current;

    private readonly SemaphoreSlim _wake = new(0);
    private int _state;
    private uint _turns,
        _turnsSeen;

    /// <summary>Where it receives, <see cref="BufferSize"/> bytes.</summary>
    public byte* Buffer { get; private set; }

    /// <summary>Whether another thread has taken its place.</summary>
    public bool IsReplaced => Volatile.Read(ref _state) == Replaced;

    /// <summary>
    /// Called by what may wait for long, such as for another client: if this thread serves clients, another one goes on
    /// with them. Not worth it for a read from the silos, which is over before the other one runs.
    /// </summary>
    public static void MayBlock() => t_current?.Replace();

    /// <summary>After <see cref="MayBlock"/>: whether no client would be served while this thread waits.</summary>
    public static bool IsLast => t_current?.Pool.IsStarved == true;

    private ServingThreads Pool => threads;

    /// <summary>Makes the calling thread this one.</summary>
    public void Begin()
    {
        t_current = this;
        Buffer = (byte*)NativeMemory.Alloc(BufferSize);
    }

    /// <summary>The end of the thread; nobody wakes it any more.</summary>
    public void Dispose()
    {
        NativeMemory.Free(Buffer);
        _wake.Dispose();
    }

    /// <summary>Begins to serve a connection.</summary>
    public void BeginTurn()
    {
        _turns++;
        Interlocked.Exchange(ref _state, Serves);
        threads.NoteWork();
    }

    /// <summary>Ends it. False: another thread has taken its place meanwhile.</summary>
    public bool EndTurn() => Interlocked.Exchange(ref _state, Looks) == Serves;

    /// <summary>
    /// Whether it began a turn since the last call; if not, whether it is still at one and nobody has taken its place.
    /// One caller.
    /// </summary>
    public (bool Worked, bool IsHeldUp) Look()
    {
        uint turns = Volatile.Read(ref _turns);
        bool worked = turns != _turnsSeen;
        _turnsSeen = turns;
        return (worked, !worked && Volatile.Read(ref _state) == Serves);
    }

    /// <summary>Has another thread take its place, once a turn.</summary>
    public void Replace()
    {
        if (Interlocked.CompareExchange(ref _state, Replaced, Serves) == Serves)
            threads.Replace();
    }

    /// <summary>Sleeps until <see cref="Wake"/>. False: for so long nobody did.</summary>
    public bool Sleep(TimeSpan patience) => _wake.Wait(patience);

    /// <summary>Wakes it.</summary>
    public void Wake() => _wake.Release();
}
