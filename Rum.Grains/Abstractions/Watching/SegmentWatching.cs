using Orleans.CodeGeneration;
using Orleans.Concurrency;
using Rum.Core;
using Rum.Core.Council;

namespace Rum.Grains.Watching;

// Between silos, which watch on behalf of programs. Aliases and ids are protocol: add, never change.

/// <summary>The grain of a named segment, keyed as <see cref="ISegmentGrain"/>. The segment need not exist.</summary>
[Alias("rum.IWatchedSegment")]
[Version(1)]
internal interface IWatchedSegment : IGrainWithStringKey
{
    /// <summary>
    /// Starts or renews a subscription to the name as a tenant sees it. Returns its state at log index
    /// <paramref name="atLeast"/> or later; null if the grain cannot reach the council.
    /// </summary>
    [Alias("Subscribe")]
    Task<SegmentNotice?> SubscribeAsync(ISegmentObserver observer, uint asker, ulong atLeast);
}

[Alias("rum.ISegmentObserver")]
internal interface ISegmentObserver : IGrainObserver
{
    [Alias("Changed")]
    [OneWay]
    Task ChangedAsync(SegmentNotice notice);
}

/// <summary>A <see cref="WatchedName"/> and its <see cref="NameNotice"/>.</summary>
[GenerateSerializer, Immutable, Alias("rum.SegmentNotice")]
internal sealed record SegmentNotice(
    [property: Id(0)] UInt128 Key,
    [property: Id(1)] uint Asker,
    [property: Id(2)] ulong Decree,
    [property: Id(3)] ulong Version,
    [property: Id(4)] long Size,
    [property: Id(5)] bool IsLost,
    [property: Id(6)] ushort Refusal
)
{
    public static SegmentNotice Of(WatchedName name, NameNotice notice)
    {
        (ulong version, long size, bool isLost, RumError refusal) = notice.State;
        return new(name.Key, name.Asker.Value, notice.Decree, version, size, isLost, (ushort)refusal);
    }

    public WatchedName ToName() => new(Key, new KeyOwner(Asker));

    public NameNotice ToNotice() => new(new NameState(Version, Size, IsLost, (RumError)Refusal), Decree);
}

/// <summary>What a migrating grain takes along for one tenant.</summary>
[GenerateSerializer, Immutable, Alias("rum.SegmentAudience")]
internal sealed record SegmentAudience(
    [property: Id(0)] SegmentNotice Notice,
    [property: Id(1)] ISegmentObserver[] Observers
);
