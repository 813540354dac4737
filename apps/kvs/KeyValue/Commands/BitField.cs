using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// One operation of BITFIELD. The engine gets only commands that read: it wraps signed numbers wrongly, and applies the
/// last OVERFLOW of a command to all its increments and to no SET.
/// </summary>
internal readonly record struct BitField(
    char Operation,
    bool IsSigned,
    int Bits,
    long Offset,
    long Value,
    char Overflow
)
{
    private int FirstByte => (int)(Offset / 8);

    private int EndByte => (int)((Offset + Bits + 7) / 8);

    private bool Writes => Operation != 'G';

    public static bool TryReadWidth(ReadOnlySpan<byte> type, out int bits)
    {
        long width = 0;
        bool isValid =
            type is [(byte)'i' or (byte)'u', .. var digits]
            && Numbers.TryRead(digits, out width)
            && width >= 1
            && width <= (type[0] == 'i' ? 64 : 63);
        bits = isValid ? (int)width : 0;
        return isValid;
    }

    /// <summary>Reads an offset in bits. With a width, "#" counts in fields.</summary>
    public static bool TryReadOffset(ReadOnlySpan<byte> text, int fieldBits, out long offset)
    {
        const long End = 8 * GrowCommands.LengthMax;
        bool inFields = fieldBits > 0 && text is [(byte)'#', ..];
        return Numbers.TryRead(text[(inFields ? 1 : 0)..], out offset)
            && offset is >= 0 and < End
            && (offset *= inFields ? fieldBits : 1) < End;
    }

    /// <summary>Whether the engine gets a valid command wrong. It also omits the type check of an empty one.</summary>
    public static bool NeedsPlan(CommandFrame command) =>
        command.Count == 2
        || command.Has("OVERFLOW", from: 2)
        || command.Has("SET", from: 2)
        || command.Has("INCRBY", from: 2);

    public static void Plan(EngineSession engine, CommandFrame command, Changes changes, ReplyWriter reply)
    {
        ReadOnlySpan<byte> key = command[1];
        Reply length = engine.Ask(engine.Question(2).Add("STRLEN"u8).Add(key));
        if (length.IsError)
        {
            reply.Raw(length.Bytes);
            return;
        }
        long has = length.Integer;
        List<BitField> fields = AllOf(command.ToArrays());
        if (LengthFor(fields) > has)
            GrowCommands.AddZeros(engine, changes, key, has, LengthFor(fields) - has);
        Dictionary<int, byte> written = [];
        reply.Array(fields.Count);
        foreach (BitField field in fields)
        {
            var bytes = new byte[field.EndByte - field.FirstByte];
            if (field.FirstByte < has)
                engine
                    .Ask(engine.Question(4).Add("GETRANGE"u8).Add(key).Add(field.FirstByte).Add(field.EndByte - 1))
                    .Text.CopyTo(bytes);
            for (int i = 0; i < bytes.Length; i++)
                bytes[i] = written.GetValueOrDefault(field.FirstByte + i, bytes[i]);
            if (field.Apply(bytes) is not long result)
            {
                reply.Null();
                continue;
            }
            reply.Integer(result);
            if (!field.Writes)
                continue;
            changes.Begin(4).Add("SETRANGE"u8).Add(key).Add(field.FirstByte).Add(bytes);
            for (int i = 0; i < bytes.Length; i++)
                written[field.FirstByte + i] = bytes[i];
        }
    }

    private static long LengthFor(List<BitField> fields) =>
        fields.Where(static one => one.Writes).Select(static one => one.EndByte).DefaultIfEmpty().Max();

    private static List<BitField> AllOf(byte[][] words)
    {
        List<BitField> fields = [];
        char overflow = 'W';
        for (int at = 2; at < words.Length; )
        {
            char operation = char.ToUpperInvariant((char)words[at++][0]);
            if (operation == 'O')
            {
                overflow = char.ToUpperInvariant((char)words[at++][0]);
                continue;
            }
            long value = 0;
            bool isSigned = words[at][0] == 'i';
            TryReadWidth(words[at++], out int bits);
            TryReadOffset(words[at++], bits, out long offset);
            if (operation != 'G')
                Numbers.TryRead(words[at++], out value);
            fields.Add(new(operation, isSigned, bits, offset, value, overflow));
        }
        return fields;
    }

    // Changes the bytes that hold the field, and returns the result; null: it overflows and fails.
    private long? Apply(byte[] bytes)
    {
        int shift = (int)((8L * EndByte) - Offset - Bits);
        Int128 all = bytes.Aggregate(Int128.Zero, static (sum, one) => (sum << 8) | one),
            mask = (Int128.One << Bits) - 1,
            min = IsSigned ? -(Int128.One << (Bits - 1)) : 0,
            old = (((all >> shift) - min) & mask) + min;
        if (!Writes)
            return (long)old;
        // For an unsigned field, a negative value of SET is a very large one.
        Int128 exact = Operation == 'I' ? old + Value
            : IsSigned ? Value
            : (Int128)(ulong)Value,
            bounded = Int128.Clamp(exact, min, min + mask);
        if (bounded != exact && Overflow == 'F')
            return null;
        Int128 next = Overflow == 'S' ? bounded : ((exact - min) & mask) + min;
        all = (all & ~(mask << shift)) | ((next & mask) << shift);
        for (int i = bytes.Length - 1; i >= 0; i--, all >>= 8)
            bytes[i] = (byte)all;
        return (long)(Operation == 'I' ? next : old);
    }
}
