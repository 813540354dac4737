using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;
using Rum.Silo.Usage;

namespace Rum.Grains.Sessions;

/// <summary>What session grains receive and hand over. Later versions may only append to these encodings.</summary>
internal static class SessionPayloads
{
    public static byte[] Encode(SessionStanding standing, ProgramStatus? status)
    {
        Span<byte> buffer = stackalloc byte[SessionShapes.StandingBytesMax + 1 + SessionShapes.ProgramBytesMax];
        var to = new SpanWriter(buffer);
        to.Put(standing, SessionShapes.Standing);
        to.Bool(status is not null);
        if (status is not null)
            to.Put(status, SessionShapes.Program);
        Invariant.Check(!to.Overflowed);
        return buffer[..to.Length].ToArray();
    }

    public static (SessionStanding Standing, ProgramStatus? Status) DecodeStanding(byte[] bytes)
    {
        var from = new SpanReader(bytes);
        SessionStanding standing = from.Get(SessionShapes.Standing);
        ProgramStatus? status = from.Bool() ? from.Get(SessionShapes.Program) : null;
        return from.Failed ? throw new InvalidDataException("a session's state cannot be decoded") : (standing, status);
    }

    public static byte[] Encode(ProgramTrack? track, bool withHistory, long nowNs)
    {
        Span<byte> buffer = stackalloc byte[ProgramTrack.BytesMax];
        var to = new SpanWriter(buffer);
        track?.Write(ref to, withHistory, nowNs);
        Invariant.Check(!to.Overflowed);
        return buffer[..to.Length].ToArray();
    }

    public static ProgramTrack? DecodeTrack(byte[] bytes, long nowNs)
    {
        var from = new SpanReader(bytes);
        return ProgramTrack.Read(ref from, nowNs);
    }
}
