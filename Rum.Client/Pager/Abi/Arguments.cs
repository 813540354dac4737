using System.Runtime.InteropServices;
using System.Text;
using Rum.Core;
using Rum.Pager.Common;

namespace Rum.Pager.Abi;

/// <summary>Flags, names and keys as include/rum.h has them.</summary>
internal static unsafe class Arguments
{
    private const uint FlagSparse = 1;

    private const uint FlagRacks = 2;

    private const uint FlagAnyRack = 4;

    private const int CopiesShift = 8;

    public const uint CopiesMask = 0xFu << CopiesShift;

    public static int CopiesOf(uint flags) => (int)(flags & CopiesMask) >> CopiesShift;

    public static SegmentFlags FlagsOf(uint flags)
    {
        if ((flags & ~(FlagSparse | FlagRacks | FlagAnyRack | CopiesMask)) != 0)
            throw new CallException(
                RumError.InvalidArgument,
                $"the flags {flags:x} are unknown; valid flags are RUM_SPARSE, RUM_RACKS, RUM_ANY_RACK "
                    + $"and RUM_COPIES(n)."
            );
        if ((flags & (FlagRacks | FlagAnyRack)) == (FlagRacks | FlagAnyRack))
            throw new CallException(RumError.InvalidArgument, "RUM_RACKS and RUM_ANY_RACK cannot be combined.");
        return ((flags & FlagSparse) != 0 ? SegmentFlags.Sparse : SegmentFlags.None)
            | ((flags & FlagRacks) != 0 ? SegmentFlags.Racks : SegmentFlags.None)
            | ((flags & FlagAnyRack) != 0 ? SegmentFlags.AnyRack : SegmentFlags.None);
    }

    // As bytes: made into text, names that aren't UTF-8 would be one and the same.
    public static ReadOnlySpan<byte> ReadName(byte* name)
    {
        ReadOnlySpan<byte> given = MemoryMarshal.CreateReadOnlySpanFromNullTerminated(name);
        return given.Length > 0
            ? given
            : throw new CallException(RumError.InvalidArgument, "the segment name is empty.");
    }

    public static SegmentKey ReadKey(byte* key)
    {
        var digits = new ReadOnlySpan<byte>(key, SegmentKey.TextLength);
        string text = Encoding.Latin1.GetString(digits);
        if (SegmentKey.TryParse(text, out SegmentKey parsed) && !parsed.IsAnonymous)
            return parsed;
        throw new CallException(
            RumError.InvalidArgument,
            "a HASH_TYPE must hold 32 hex digits that are not all 0; rum_key derives one from a name."
        );
    }

    public static void WriteKey(SegmentKey key, byte* to)
    {
        Encoding.ASCII.GetBytes(key.ToString(), new Span<byte>(to, SegmentKey.TextLength));
        to[SegmentKey.TextLength] = 0;
    }
}
