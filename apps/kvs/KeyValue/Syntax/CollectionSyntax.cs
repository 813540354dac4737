using Rum.KeyValue.Commands;

namespace Rum.KeyValue.Syntax;

/// <summary>The arguments of the commands for lists, sets and hashes, and of those that block.</summary>
internal static class CollectionSyntax
{
    private const string NoKeys = "ERR numkeys should be greater than 0";

    public static IEnumerable<Signature> All =>
        [
            new("hset hmset", 0, static (ref a) => a.RequireCount(a.Left % 2 == 0)),
            new("hincrby", 3, static (ref a) => a.Integer()),
            new("hincrbyfloat", 3, Increment),
            new("lrange ltrim", 2, Ranks),
            new("lrem", 2, static (ref a) => a.Index()),
            new("lindex", 2, static (ref a) => Position(ref a, mustExist: false)),
            new("lset", 2, static (ref a) => Position(ref a, mustExist: true)),
            new("linsert", 2, static (ref a) => a.Either("BEFORE", "AFTER")),
            new("lpos", 3, Search),
            new("lpop rpop", 2, Pop),
            new("lmove blmove", 3, Move),
            new("lmpop", 1, static (ref a) => PopMany(ref a, "LEFT", "RIGHT")),
            new("zmpop", 1, static (ref a) => a.Require(PopMany(ref a, "MIN", "MAX"), ErrorTexts.EmptyKey)),
            new("blmpop", 1, static (ref a) => WaitForMany(ref a, "LEFT", "RIGHT")),
            new("bzmpop", 1, static (ref a) => WaitForMany(ref a, "MIN", "MAX")),
            new("blpop brpop brpoplpush bzpopmin bzpopmax", 2, Wait),
            new("sintercard", 1, CountCommon),
        ];

    public static void Ranks(ref Arguments a)
    {
        a.Index();
        a.Index();
    }

    private static void Increment(ref Arguments a)
    {
        a.Require(Floats.TryReadLong(a.Next(), out double number), ErrorTexts.NoFloat);
        a.Require(double.IsFinite(number), "ERR value is NaN or Infinity");
    }

    private static void Position(ref Arguments a, bool mustExist)
    {
        if (Numbers.TryRead(a.Ahead, out _) || a.HasKey("list"))
            a.Index();
        else if (mustExist)
            a.Fail("ERR no such key");
        else
            a.Replace(a.At, "0");
    }

    private static void Search(ref Arguments a)
    {
        (int rank, int count, int length) = (0, 0, 0);
        while (a.Left > 0)
        {
            if (a.Take("RANK", ref rank, 1))
                a.Require(
                    a.Index() != 0,
                    "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... "
                        + "or use negative to start from the end of the list"
                );
            else if (a.Take("COUNT", ref count, 1))
                a.Index("ERR COUNT can't be negative", min: 0);
            else if (a.Take("MAXLEN", ref length, 1))
                a.Index("ERR MAXLEN can't be negative", min: 0);
            else
                a.Fail(ErrorTexts.Syntax);
        }
    }

    private static void Pop(ref Arguments a)
    {
        a.RequireCount(a.Left == 1);
        a.Index(ErrorTexts.Negative, min: 0);
    }

    private static void Move(ref Arguments a)
    {
        a.Either("LEFT", "RIGHT");
        a.Either("LEFT", "RIGHT");
        if (a.Left > 0)
            Wait(ref a);
    }

    // False: a key has an empty name, which ZMPOP of the engine would skip.
    private static bool PopMany(ref Arguments a, string oneEnd, string otherEnd)
    {
        long keys = a.Integer(NoKeys, min: 1);
        a.Require(keys < a.Left);
        bool hasNames = true;
        for (; keys > 0 && a.Left > 0; keys--)
            hasNames &= !a.Next().IsEmpty;
        a.Either(oneEnd, otherEnd);
        if (a.Take("COUNT", 1))
            a.Index("ERR count should be greater than 0", min: 1);
        a.Require(a.Left == 0);
        return hasNames;
    }

    private static void WaitForMany(ref Arguments a, string oneEnd, string otherEnd)
    {
        ReadOnlySpan<byte> seconds = a.Next();
        PopMany(ref a, oneEnd, otherEnd);
        Timeout(ref a, seconds, at: 1);
    }

    private static void Wait(ref Arguments a)
    {
        a.Skip(a.Left - 1);
        int at = a.At;
        Timeout(ref a, a.Next(), at);
    }

    private static void Timeout(ref Arguments a, scoped ReadOnlySpan<byte> text, int at)
    {
        a.Require(Floats.TryReadLong(text, out double seconds), "ERR timeout is not a float or out of range");
        double ms = Math.Ceiling(seconds * 1000);
        // In Redis, a time beyond 64 bits wraps around.
        a.Require(ms >= 0 && ms < long.MaxValue, "ERR timeout is negative");
        if (seconds < 0 || !Floats.TryReadPlain(text, out _))
            a.Replace(at, Floats.Text(Math.Abs(ms) / 1000));
    }

    private static void CountCommon(ref Arguments a)
    {
        long keys = a.Integer(NoKeys, min: 1);
        a.Require(keys <= a.Left, "ERR Number of keys can't be greater than number of args");
        a.Skip((int)keys);
        for (int limit = 0; a.Left > 0; )
        {
            a.Require(a.Take("LIMIT", ref limit, 1));
            a.Index("ERR LIMIT can't be negative", min: 0);
        }
    }
}
