using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server;

/// <summary>
/// A control message on its way to the data thread: a short answer with a copy of its own in native memory, or a part
/// of a long one, sent from where that stands.
/// </summary>
internal sealed unsafe class OutgoingControl : IDisposable
{
    private readonly bool _owned;

    public OutgoingControl(ControlRequest request, RumError error, ReadOnlySpan<byte> payload)
    {
        Request = request;
        Error = error;
        Length = payload.Length;
        Payload = (byte*)NativeMemory.Alloc((nuint)Math.Max(1, payload.Length));
        _owned = true;
        payload.CopyTo(new Span<byte>(Payload, payload.Length));
        Sum = Crc32C.Compute(Payload, Length);
    }

    /// <summary>
    /// The part from <paramref name="offset"/> on that fits a message of <paramref name="longest"/> bytes.
    /// </summary>
    public OutgoingControl(ControlRequest request, LongAnswer answer, int offset, int longest)
    {
        Request = request;
        Error = answer.Error;
        Answer = answer;
        Offset = offset;
        Length = Math.Min(longest, answer.Length - offset);
        Payload = answer.Start + offset;
        Sum = Crc32C.Compute(Payload, Length);
    }

    public ControlRequest Request { get; }

    public RumError Error { get; }

    public byte* Payload { get; private set; }

    public int Length { get; }

    /// <summary>CRC32C of the message.</summary>
    public uint Sum { get; }

    /// <summary>The answer that this is a part of; null: it is whole.</summary>
    public LongAnswer? Answer { get; }

    /// <summary>Where the part begins.</summary>
    public int Offset { get; }

    public void Dispose()
    {
        if (_owned)
            NativeMemory.Free(Payload);
        Payload = null;
    }
}
