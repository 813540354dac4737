using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Rum.Core;
using Rum.Core.Council;
using Rum.Grains.Placement;
using Rum.Silo;

namespace Rum.Grains.Dashboard;

/// <summary>
/// A silo's memory as gauges on Orleans' own meter, which is the only one that its dashboard shows. Nothing runs unless
/// that meter is collected. Any thread.
/// </summary>
internal sealed class MemoryCounters(SiloNode node, GrainCouncil council, LocalGrains local, OrleansInstruments orleans)
    : ILifecycleParticipant<ISiloLifecycle>
{
    // One collection reads all gauges within this time, and gets them from one sample.
    private static readonly TimeSpan SampleLifetime = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private Sample _sample = new(Stopwatch.GetTimestamp(), 0, 0, 0, 0, 0, 0);
    private Task _asking = Task.CompletedTask;
    private volatile bool _running;
    private long _granted;
    private long _collections;
    private ulong _grantedAsOf;

    /// <summary>How often the gauges were collected.</summary>
    public long Collections => Volatile.Read(ref _collections);

    public static void AddTo(IServiceCollection services) =>
        services
            .AddSingleton<MemoryCounters>()
            .AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(static s => s.GetRequiredService<MemoryCounters>());

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(
            nameof(MemoryCounters),
            ServiceLifecycleStage.RuntimeServices,
            _ =>
            {
                _running = true;
                Publish(orleans.Meter);
                return Task.CompletedTask;
            },
            _ =>
            {
                _running = false;
                return Task.CompletedTask;
            }
        );

    /// <summary>Takes a sample, and completes when the granted bytes are current too.</summary>
    public Task RefreshAsync()
    {
        lock (_gate)
        {
            Read();
            return _asking;
        }
    }

    private void Publish(Meter meter)
    {
        void Gauge(string name, string unit, string help, Func<Sample, long> read) =>
            meter.CreateObservableGauge(name, () => read(Read()), unit, help);

        Gauge("rum.bytes.offered", "By", "Memory that the silo offers", _ =>
        {
            Interlocked.Increment(ref _collections);
            return node.Membership.Offer.Bytes;
        });
        Gauge("rum.silo.id", "{silo}", "The silo's number in rum status", _ => node.Membership.Id.Value);
        Gauge("rum.bytes.granted", "By", "Memory allocated to segments", _ => Volatile.Read(ref _granted));
        Gauge("rum.bytes.stored", "By", "Pages stored", static now => now.Pages * Layout.PageSize);
        Gauge("rum.segments", "{segment}", "Segment grains on this silo", _ => local.Segments);
        Gauge("rum.segments.stored", "{segment}", "Segments with pages on this silo", static now => now.Segments);
        Gauge("rum.sessions", "{session}", "Session grains on this silo", _ => local.Sessions);
        Gauge("rum.pages.read.per.second", "{page}/s", "Pages read a second", static now => now.ReadRate);
        Gauge("rum.pages.written.per.second", "{page}/s", "Pages written a second", static now => now.WriteRate);
        foreach (string transport in node.Metrics.Read().Select(TransportOf).OfType<string>().Distinct())
            Gauge($"rum.transport.{transport}", "{transport}", "1: the silo serves this transport", static _ => 1);
    }

    private static string? TransportOf((Silo.Reporting.Metric Metric, long Value) reading) =>
        reading.Metric.Label == "driver" ? reading.Metric.LabelValue : null;

    private Sample Read()
    {
        lock (_gate)
        {
            TimeSpan age = Stopwatch.GetElapsedTime(_sample.Time);
            if (age < SampleLifetime || !_running)
                return _sample;
            // Only the council knows what it has granted, and that changes only with its log.
            if (_asking.IsCompleted && node.Membership.Decree > _grantedAsOf)
                _asking = Task.Run(AskCouncilAsync);
            var counters = node.Metrics.Report().Counters;
            long read = counters["rum.silo.pages.read"];
            long written = counters["rum.silo.pages.written"];
            return _sample = new Sample(
                Stopwatch.GetTimestamp(),
                counters["rum.silo.pages"],
                counters["rum.silo.segments"],
                read,
                written,
                (long)Math.Round((read - _sample.Read) / age.TotalSeconds),
                (long)Math.Round((written - _sample.Written) / age.TotalSeconds)
            );
        }
    }

    private async Task AskCouncilAsync()
    {
        if (await council.AskAsync(new Describe()) is not StatusAnswer { Status: { } status })
            return;
        Volatile.Write(
            ref _granted,
            status.Members.FirstOrDefault(m => m.Member.Id == node.Membership.Id)?.Charged ?? 0
        );
        _grantedAsOf = status.Decree;
    }

    private sealed record Sample(
        long Time,
        long Pages,
        long Segments,
        long Read,
        long Written,
        long ReadRate,
        long WriteRate
    );
}
