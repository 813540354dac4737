using Rum.KeyValue.Commands;

namespace Rum.KeyValue.Syntax;

/// <summary>The arguments of the commands for strings and bitmaps.</summary>
internal static class StringSyntax
{
    public static IEnumerable<Signature> All =>
        [
            new("mset msetnx", 0, static (ref a) => a.RequireCount(a.Left % 2 == 1)),
            new("incrby", 2, static (ref a) => a.Integer()),
            new("decrby", 2, static (ref a) => a.Require(a.Integer() != long.MinValue, "ERR decrement would overflow")),
            new("getrange substr", 2, GetRange),
            new("setrange", 2, SetRange),
            new("lcs", 3, Subsequence),
            new("getbit", 2, static (ref a) => BitOffset(ref a)),
            new("setbit", 2, SetBit),
            new("bitfield", 2, static (ref a) => Fields(ref a, mayWrite: true)),
            new("bitfield_ro", 2, static (ref a) => Fields(ref a, mayWrite: false)),
        ];

    private static void GetRange(ref Arguments a)
    {
        (long start, long end) = (a.Index(), a.Index());
        // Such a range is empty even where both ends are before the string's beginning.
        if (start < 0 && end < start)
        {
            a.Replace(2, "1");
            a.Replace(3, "0");
        }
    }

    private static void SetRange(ref Arguments a)
    {
        long offset = a.Integer();
        a.Require(offset >= 0, "ERR offset is out of range");
        if (a.Ahead.IsEmpty || offset <= GrowCommands.LengthMax - a.Ahead.Length)
            return;
        a.HasKey("string");
        a.Fail("ERR string exceeds maximum allowed size (proto-max-bulk-len)");
    }

    private static void Subsequence(ref Arguments a)
    {
        (int length, int ranges, int sizes, int min) = (0, 0, 0, 0);
        string? error = null;
        while (a.Left > 0 && error is null)
        {
            if (!a.Take("MINMATCHLEN", ref min, 1))
                error =
                    a.Take("LEN", ref length) || a.Take("IDX", ref ranges) || a.Take("WITHMATCHLEN", ref sizes)
                        ? null
                        : ErrorTexts.Syntax;
            else if (Numbers.TryRead(a.Ahead, out _))
                a.Index();
            else
                error = ErrorTexts.NoInteger;
        }
        if (length != 0 && ranges != 0)
            error ??= "ERR If you want both the length and indexes, please just use IDX.";
        // Without IDX it has no effect, except in the engine.
        if (min != 0 && ranges == 0)
            a.Drop(min, 2);
        if (error is null)
            return;
        a.HasKey("string", at: 1, StringCommands.NoStrings);
        a.HasKey("string", at: 2, StringCommands.NoStrings);
        a.Fail(error);
    }

    private static void SetBit(ref Arguments a)
    {
        BitOffset(ref a);
        a.Require(a.Next() is [(byte)'0' or (byte)'1'], "ERR bit is not an integer or out of range");
    }

    private static void BitOffset(ref Arguments a, int fieldBits = 0) =>
        a.Require(
            BitField.TryReadOffset(a.Next(), fieldBits, out _),
            "ERR bit offset is not an integer or out of range"
        );

    private static void Fields(ref Arguments a, bool mayWrite)
    {
        bool writes = false;
        while (a.Left > 0)
        {
            if (a.Take("OVERFLOW", 1))
            {
                a.Require(a.Take("WRAP") || a.Take("SAT") || a.Take("FAIL"), "ERR Invalid OVERFLOW type specified");
                continue;
            }
            bool reads = a.Take("GET", 2);
            a.Require(reads || a.Take("SET", 3) || a.Take("INCRBY", 3));
            a.Require(
                BitField.TryReadWidth(a.Next(), out int bits),
                "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is."
            );
            BitOffset(ref a, bits);
            if (!reads)
                a.Integer();
            writes |= !reads;
        }
        a.Require(mayWrite || !writes, "ERR BITFIELD_RO only supports the GET subcommand");
    }
}
