using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server;

/// <summary>
/// A control answer that may exceed one control message: it goes in parts, as its receiver asks for them
/// (<see cref="AnswerParts"/>). Its bytes stay where they are, so drivers send from them, and one answer serves any
/// number of those who ask the same.
/// </summary>
internal sealed unsafe class LongAnswer
{
    private readonly byte[] _bytes;

    /// <summary>An answer with a copy of its bytes, of which there is at least one.</summary>
    public LongAnswer(RumError error, ReadOnlySpan<byte> bytes)
    {
        ArgumentOutOfRangeException.ThrowIfZero(bytes.Length, nameof(bytes));
        _bytes = GC.AllocateUninitializedArray<byte>(bytes.Length, pinned: true);
        bytes.CopyTo(_bytes);
        Error = error;
        Name = AnswerParts.NameOf(Start, Length);
    }

    /// <summary>Goes into the header's status.</summary>
    public RumError Error { get; }

    /// <summary>What each part names it by.</summary>
    public ulong Name { get; }

    /// <summary>Bytes in all.</summary>
    public int Length => _bytes.Length;

    /// <summary>The first byte; valid as long as this object is held.</summary>
    internal byte* Start => (byte*)Unsafe.AsPointer(ref MemoryMarshal.GetArrayDataReference(_bytes));
}
