using Rum.Core;

namespace Rum.FastPath.Drivers.Engines;

/// <summary>
/// The other engines of a silo as a driver: it receives the requests that they hand over, and sends each frame through
/// the engine and port in its peer's <see cref="PeerAddress.Origin"/>.
/// </summary>
internal sealed class HandoffDriver(EngineLinks.End links) : IDriver
{
    public DriverTraits Traits { get; } =
        new(
            "engines",
            Layout.PageSize,
            Checksummed: false,
            Reliable: true,
            SendCostsSystemCall: false,
            UsesLanding: false
        );

    public int WaitDescriptor => links.Doorbell.Descriptor;

    public DriverCounters Counters => default;

    public int MaxPayloadTo(PeerAddress peer) => peer.Origin.MaxPayload;

    public int Send(ReadOnlySpan<TxFrame> frames)
    {
        int sent = 0;
        while (sent < frames.Length && links.Replies.TryWrite(frames[sent].Peer.Origin.Engine, frames[sent]))
            sent++;
        links.Replies.Publish();
        return sent;
    }

    public int Receive(Span<RxFrame> frames) => links.Requests.Receive(frames);

    public void Release() => links.Requests.Release();

    public bool PrepareWait() =>
        links.Doorbell.PrepareWait()
        && !links.Requests.HasFrames
        && !links.Replies.HasFrames
        && !links.Strays.Exists(static strays => strays.HasFrames);

    public void FinishWait() => links.Doorbell.FinishWait();

    public void Dispose()
    {
        // The links are the silo's.
    }
}
