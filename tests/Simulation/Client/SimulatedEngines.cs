using System.Globalization;
using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Engines;
using Rum.FastPath.Server;

namespace Rum.Simulation.Client;

/// <summary>
/// The engines of a simulated silo. The seed chooses how many, unless RUM_SILO_THREADS does, and whether requests are
/// steered. They share one end point, so every steered request arrives as a stray.
/// </summary>
internal sealed class SimulatedEngines
{
    private readonly bool _steers;
    private IDriver[] _drivers = [];

    public SimulatedEngines(int seed)
    {
        Count =
            Environment.GetEnvironmentVariable("RUM_SILO_THREADS") is { } given
                ? int.Parse(given, CultureInfo.InvariantCulture)
            : seed % 3 != 0 ? 1
            : seed % 9 == 0 ? 4
            : 2;
        _steers = Count > 1 && seed % 2 == 1;
        Links = Count > 1 ? new EngineLinks(Count) : null;
    }

    public int Count { get; }

    public EngineLinks? Links { get; }

    /// <summary>The pool that has a page, or else the first.</summary>
    public static unsafe PagePool PoolOf(PagePool first, SegmentId segment, long page) =>
        first.Pools.FirstOrDefault(pool =>
            pool.Read(segment, page, out _, out PageVersion version) == PageStatus.Lost || version != default
        ) ?? first;

    /// <summary>Returns the first engine's driver.</summary>
    public IDriver Steer(IDriver endpoint)
    {
        _drivers = _steers
            ? Links!.Steer([endpoint, .. Enumerable.Repeat(new Sender(endpoint), Count - 1)])
            : [endpoint];
        return _drivers[0];
    }

    /// <summary>The drivers of the others, after that.</summary>
    public Func<int, IReadOnlyList<IDriver>> Others(Func<IDriver, IDriver> wrap) =>
        engine => _steers ? [wrap(_drivers[engine])] : [];

    private sealed class Sender(IDriver endpoint) : IDriver
    {
        public DriverTraits Traits => endpoint.Traits;

        public int WaitDescriptor => -1;

        public DriverCounters Counters => default;

        public int Send(ReadOnlySpan<TxFrame> frames) => endpoint.Send(frames);

        public int Receive(Span<RxFrame> frames) => 0;

        public void Release() { }

        public bool PrepareWait() => true;

        public void FinishWait() { }

        public void Dispose() { }
    }
}
