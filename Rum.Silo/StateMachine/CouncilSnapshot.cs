using System.Diagnostics.CodeAnalysis;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>
/// The whole state of a <see cref="CouncilMachine"/> as bytes: what a checkpoint holds. Equal states give equal bytes.
/// Versioned here, checksummed by the store.
/// </summary>
internal static class CouncilSnapshot
{
    private const uint Magic = 0x534D5552; // "RUMS"

    private const ushort Version = 4;

    private const int BytesAtFirst = 1 << 17;

    /// <summary>
    /// Encodes the state after <see cref="CouncilMachine.Decree"/>, in one go if it is no longer than
    /// <paramref name="expected"/>.
    /// </summary>
    public static byte[] Encode(CouncilMachine machine, int expected = 0)
    {
        for (int size = Math.Max(BytesAtFirst, expected); ; size = checked(size * 2))
        {
            // Of a million segments it has a hundred megabytes: only what is written is to be touched.
            byte[] buffer = GC.AllocateUninitializedArray<byte>(size);
            var to = new SpanWriter(buffer);
            to.U32(Magic);
            to.U16((ushort)(Version + (int)machine.Sections));
            machine.WriteState(ref to);
            if (!to.Overflowed)
                return buffer[..to.Length];
        }
    }

    /// <summary>
    /// Decodes a state; false when the bytes are none, or of another version, or contradict themselves.
    /// </summary>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out CouncilMachine? machine)
    {
        var from = new SpanReader(bytes);
        uint magic = from.U32();
        var sections = (CheckpointSections)(from.U16() - Version);
        machine =
            magic == Magic && (sections & ~CheckpointSections.All) == 0
                ? CouncilMachine.ReadState(ref from, sections)
                : null;
        if (from.Failed || from.Remaining != 0)
            machine = null;
        return machine is not null;
    }
}
