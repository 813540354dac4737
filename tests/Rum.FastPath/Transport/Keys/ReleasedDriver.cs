using Rum.FastPath.Drivers;

namespace Rum.Transport.Tests.Keys;

/// <summary>A driver whose handshakes accept no pieces, as in the releases before 0.4.</summary>
internal sealed class ReleasedDriver(IDriver inner) : IDriver
{
    public DriverTraits Traits { get; } = inner.Traits with { CarriesPieces = false };

    public int WaitDescriptor => inner.WaitDescriptor;

    public DriverCounters Counters => inner.Counters;

    public int Send(ReadOnlySpan<TxFrame> frames) => inner.Send(frames);

    public int Receive(Span<RxFrame> frames) => inner.Receive(frames);

    public void Release() => inner.Release();

    public bool PrepareWait() => inner.PrepareWait();

    public void FinishWait() => inner.FinishWait();

    public void Dispose() => inner.Dispose();
}
