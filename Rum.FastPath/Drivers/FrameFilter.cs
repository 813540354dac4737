using Rum.FastPath.Frames;

namespace Rum.FastPath.Drivers;

/// <summary>Which frames reach a silo during a flood.</summary>
/// <param name="Mark">Frames that name a key, or answer a handshake, by a number with this mark all do.</param>
/// <param name="HandshakeBytes">The payload of a frame that begins a handshake has this length...</param>
/// <param name="Roots">...and begins with the first four bytes of one of these ids of root keys.</param>
/// <param name="HandshakeOdds">Of those frames one in 2^this does.</param>
/// <param name="OtherOdds">Of all others one in 2^this.</param>
internal sealed record FrameFilter(
    FrameMark Mark,
    int HandshakeBytes,
    IReadOnlyList<ulong> Roots,
    int HandshakeOdds,
    int OtherOdds
);
