using System.Net;
using Rum.Core.Configuration;

namespace Rum.FastPath.Linux;

/// <summary>
/// The addresses of the silos in a machines file. Host names are resolved again on request, on a short-lived thread, so
/// that a slow DNS server never delays a heartbeat or the council. Any thread.
/// </summary>
internal sealed class SiloAddresses
{
    private const long IntervalNs = 1_000_000_000;

    // A program that locks all of its memory locks stacks, too.
    private const int StackBytes = 256 << 10;

    private readonly Func<IEnumerable<IPEndPoint>>? _resolve;
    private volatile IPEndPoint[] _current;

    // When the next lookup may start; long.MaxValue while one runs.
    private long _dueNs;

    /// <summary>Starts with <paramref name="first"/>; without <paramref name="resolve"/> they never change.</summary>
    public SiloAddresses(IEnumerable<IPEndPoint> first, Func<IEnumerable<IPEndPoint>>? resolve = null) =>
        (_current, _resolve) = ([.. first], resolve);

    /// <summary>The newest addresses. The instance changes only when they do.</summary>
    public IReadOnlyList<IPEndPoint> Current => _current;

    /// <summary>Whether they come from host names, and so may change.</summary>
    public bool HasNames => _resolve is not null;

    /// <summary>Those of a file; <paramref name="otherwise"/> until one of its names resolves.</summary>
    public static SiloAddresses Of(MachinesFile file, IEnumerable<IPEndPoint>? otherwise = null) =>
        new(
            file.Machines.Count > 0 ? EndpointsOf(file) : otherwise ?? [],
            file.HasNames ? () => EndpointsOf(file.ResolveAgain()) : null
        );

    /// <summary>
    /// Starts a lookup, unless one is running or completed less than a second ago. Does not block. The new thread
    /// inherits the caller's signal mask and descriptor table, which keeps librum.so out of the program's way.
    /// </summary>
    public void Refresh()
    {
        long due = Volatile.Read(ref _dueNs);
        if (
            _resolve is null
            || MonotonicClock.NowNs < due
            || Interlocked.CompareExchange(ref _dueNs, long.MaxValue, due) != due
        )
            return;
        if (!ResourceLimits.TryStart(new Thread(Resolve, StackBytes) { IsBackground = true, Name = "rum-names" }))
            ScheduleNext();
    }

    private static IEnumerable<IPEndPoint> EndpointsOf(MachinesFile file) =>
        file.Machines.Select(static machine => machine.Endpoint);

    private void Resolve()
    {
        try
        {
            // While DNS is down, the last known addresses are the best there are.
            IPEndPoint[] found = [.. _resolve!()];
            if (found.Length > 0 && !found.SequenceEqual(_current))
                _current = found;
        }
        catch (Exception e) when (ResourceLimits.Explain(e) is not null)
        {
            // Out of descriptors or memory: the next request tries again.
        }
        finally
        {
            ScheduleNext();
        }
    }

    private void ScheduleNext() => Volatile.Write(ref _dueNs, MonotonicClock.NowNs + IntervalNs);
}
