using Rum.FastPath.Drivers;

namespace Rum.Pager.Bypass;

/// <summary>
/// A port's driver while the page client has it. The client disposes of a driver that its routes no longer name; this
/// one goes back to its <see cref="ProbedPort"/> instead, which goes on probing.
/// </summary>
internal sealed class LentDriver(PathProber prober, Action returned) : IDriver
{
    private readonly IDriver _driver = prober.Driver;
    private readonly DriverCounters _before = prober.Driver.Counters;
    private volatile bool _isReturned;

    /// <summary>Whether the page client is done with it. Any thread.</summary>
    public bool IsReturned => _isReturned;

    public DriverTraits Traits => _driver.Traits;

    public int WaitDescriptor => _driver.WaitDescriptor;

    public bool Disconnected => _driver.Disconnected;

    // The client adds up the bytes of all drivers that it has had.
    public DriverCounters Counters =>
        _driver.Counters with
        {
            BytesSent = _driver.Counters.BytesSent - _before.BytesSent,
            BytesReceived = _driver.Counters.BytesReceived - _before.BytesReceived,
        };

    public int MaxPayloadTo(PeerAddress peer) => _driver.MaxPayloadTo(peer);

    public int Send(ReadOnlySpan<TxFrame> frames) => prober.Send(frames);

    public int Receive(Span<RxFrame> frames) => prober.Receive(frames);

    public void Release() => _driver.Release();

    public bool PrepareWait() => _driver.PrepareWait();

    public void FinishWait() => _driver.FinishWait();

    public void Look() => _driver.Look();

    public void Dispose()
    {
        if (_isReturned)
            return;
        _driver.Release();
        _isReturned = true;
        returned();
    }
}
