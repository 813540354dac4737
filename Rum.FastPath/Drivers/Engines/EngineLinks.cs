using Rum.FastPath.Memory;

namespace Rum.FastPath.Drivers.Engines;

/// <summary>
/// The queues between the engines of a silo. Only frames that reach the wrong engine use them; a request that was
/// steered to its own touches nothing that another engine writes.
/// </summary>
internal sealed class EngineLinks : IDisposable
{
    private readonly List<NativeRegion> _memory = [];
    private readonly Doorbell[] _doorbells;
    private readonly End[] _ends;

    public EngineLinks(int engines)
    {
        _doorbells =
        [
            .. Enumerable.Range(0, engines).Select(static _ => CacheLines.Apart(static () => new Doorbell())),
        ];
        FrameQueue[] requests = NewQueue(),
            replies = NewQueue();
        _ends =
        [
            .. _doorbells.Select(
                (doorbell, i) =>
                    CacheLines.Apart(() => new End(new EnginePlace(i, engines), doorbell, requests[i], replies[i], []))
            ),
        ];
    }

    public End this[int engine] => _ends[engine];

    /// <summary>Joins each engine's driver of one port to the others', before the engines run.</summary>
    /// <param name="drivers">One for each engine.</param>
    /// <param name="wrap">Adds an engine's keys to its driver.</param>
    public IDriver[] Steer(IReadOnlyList<IDriver> drivers, Func<IDriver, int, IDriver>? wrap = null)
    {
        FrameQueue[] strays = NewQueue();
        foreach (End end in _ends)
            end.Strays.Add(strays[end.Place.Index]);
        wrap ??= static (driver, _) => driver;
        return
        [
            .. drivers.Select(
                (driver, i) => CacheLines.Apart(() => wrap(SteeredDriver.Of(driver, _ends[i].Place, strays[i]), i))
            ),
        ];
    }

    /// <summary>After all engines have stopped.</summary>
    public void Dispose()
    {
        foreach (End end in _ends)
        {
            foreach (IDisposable part in (IDisposable[])[end.Requests, end.Replies, .. end.Strays, end.Doorbell])
                part.Dispose();
        }
        _memory.ForEach(static region => region.Dispose());
    }

    private unsafe FrameQueue[] NewQueue()
    {
        _memory.Add(new NativeRegion(FrameQueue.BytesFor(_doorbells.Length)));
        return
        [
            .. _doorbells.Select(
                (_, engine) =>
                    CacheLines.Apart(() => new FrameQueue(_memory[^1].Start, _memory.Count - 1, engine, _doorbells))
            ),
        ];
    }

    /// <summary>What one engine uses of them.</summary>
    /// <param name="Place">The engine.</param>
    /// <param name="Doorbell">Tells it that a queue has frames.</param>
    /// <param name="Requests">Opened frames, for the engine that must handle them.</param>
    /// <param name="Replies">Frames for the engine whose port must send them. They never wait behind requests.</param>
    /// <param name="Strays">For each steered port: unopened frames, for the engine that has their key.</param>
    internal sealed record End(
        EnginePlace Place,
        Doorbell Doorbell,
        FrameQueue Requests,
        FrameQueue Replies,
        List<FrameQueue> Strays
    );
}
