using Rum.KeyValue.Commands;

namespace Rum.KeyValue.Syntax;

/// <summary>The arguments of the commands for sorted sets.</summary>
internal static class SortedSetSyntax
{
    private enum By
    {
        Option,
        Rank,
        Score,
        Member,
    }

    public static IEnumerable<Signature> All =>
        [
            new("zadd", 2, Add),
            new("zincrby", 2, static (ref a) => a.Float()),
            new("zpopmin zpopmax", 2, Pop),
            new("zrank zrevrank", 3, static (ref a) => a.RequireCount(a.Left == 1 && a.Ahead.Is("WITHSCORE")))
            {
                IsArity = true,
            },
            new("zremrangebyrank", 2, CollectionSyntax.Ranks),
            new("zcount zremrangebyscore", 2, static (ref a) => Range(ref a, By.Score)),
            new("zlexcount zremrangebylex", 2, static (ref a) => Range(ref a, By.Member)),
            new("zrange", 2, static (ref a) => Range(ref a, By.Option)),
            new("zrangestore", 1, StoreRange),
            new("zrevrange", 2, static (ref a) => Range(ref a, By.Rank)),
            new("zrangebyscore", 2, static (ref a) => Range(ref a, By.Score)),
            new("zrevrangebyscore", 2, static (ref a) => Range(ref a, By.Score, isReversed: true)),
            new("zrangebylex", 2, static (ref a) => Range(ref a, By.Member)),
            new("zrevrangebylex", 2, static (ref a) => Range(ref a, By.Member, isReversed: true)),
        ];

    private static void Add(ref Arguments a)
    {
        (int nx, int xx, int gt, int lt, int ch, int incr) = (0, 0, 0, 0, 0, 0);
        bool isOption = true;
        while (isOption && a.Ahead is [>= (byte)'A', ..])
            isOption =
                a.Take("NX", ref nx)
                || a.Take("XX", ref xx)
                || a.Take("GT", ref gt)
                || a.Take("LT", ref lt)
                || a.Take("CH", ref ch)
                || a.Take("INCR", ref incr);
        a.Require(a.Left > 0 && a.Left % 2 == 0);
        a.Require(nx == 0 || xx == 0, "ERR XX and NX options at the same time are not compatible");
        a.Require(
            Math.Sign(nx) + Math.Sign(gt) + Math.Sign(lt) <= 1,
            "ERR GT, LT, and/or NX options at the same time are not compatible"
        );
        a.Require(incr == 0 || a.Left == 2, "ERR INCR option supports a single increment-element pair");
        for (; a.Left > 0; a.Skip(1))
            a.Float();
    }

    private static void Pop(ref Arguments a)
    {
        a.Require(a.Left == 1);
        a.Index(ErrorTexts.Negative, min: 0);
    }

    // The engine would reply 0 and do nothing.
    private static void StoreRange(ref Arguments a)
    {
        bool hasNames = !a.Next().IsEmpty & !a.Next().IsEmpty;
        Range(ref a, By.Option, stores: true);
        a.Require(hasNames, ErrorTexts.EmptyKey);
    }

    // The options are checked before the two ends, which stand in front of them.
    private static void Range(ref Arguments a, By by, bool isReversed = false, bool stores = false)
    {
        Arguments ends = a;
        a.Skip(2);
        (int scores, int limit) = (0, 0);
        (long count, bool mayReverse) = (-1, by == By.Option);
        while (a.Left > 0)
        {
            if (a.Take("LIMIT", ref limit, 2))
                (_, count) = (a.Index(), a.Index());
            else if (mayReverse && !isReversed && a.Take("REV"))
                isReversed = true;
            else if (by == By.Option && a.Take("BYSCORE"))
                by = By.Score;
            else if (by == By.Option && a.Take("BYLEX"))
                by = By.Member;
            else
                a.Require(!stores && a.Take("WITHSCORES", ref scores));
        }
        a.Require(
            count == -1 || by >= By.Score,
            "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX"
        );
        a.Require(
            scores == 0 || by != By.Member,
            "ERR syntax error, WITHSCORES not supported in combination with BYLEX"
        );
        if (limit != 0 && by < By.Score)
            a.Drop(limit, 3);
        a.Return(ends);
        int at = a.At;
        if (by < By.Score)
        {
            CollectionSyntax.Ranks(ref a);
        }
        else if (by == By.Member)
        {
            MemberBound(ref a, isMax: isReversed);
            MemberBound(ref a, isMax: !isReversed);
        }
        else if (!ScoreBound(ref a, isMax: isReversed) | !ScoreBound(ref a, isMax: !isReversed))
        {
            a.Replace(at, isReversed ? "0" : "1");
            a.Replace(at + 1, isReversed ? "1" : "0");
        }
    }

    // False: no score is within it. The engine ignores the parenthesis of an infinity.
    private static bool ScoreBound(ref Arguments a, bool isMax)
    {
        bool isOpen = a.Ahead is [(byte)'(', ..];
        ReadOnlySpan<byte> text = a.Next()[(isOpen ? 1 : 0)..];
        if (Floats.TryReadPlain(text, out double score) && (!isOpen || double.IsFinite(score)))
            return true;
        a.Require(Floats.TryReadLoosely(text, out score, out _), "ERR min or max is not a float");
        if (double.IsFinite(score) || !isOpen)
        {
            a.Replace(a.At - 1, $"{(isOpen ? "(" : "")}{Floats.Text(score)}");
            return true;
        }
        a.Replace(a.At - 1, Floats.Text(isMax ? double.MaxValue : double.MinValue));
        return score > 0 == isMax;
    }

    // The engine takes the members "-" and "+" for the ends of the set, so it gets their neighbours instead.
    private static void MemberBound(ref Arguments a, bool isMax)
    {
        const int PredecessorBytes = 1024;
        ReadOnlySpan<byte> text = a.Next();
        a.Require(
            text is [(byte)'-' or (byte)'+'] or [(byte)'[' or (byte)'(', ..],
            "ERR min or max not valid string range item"
        );
        if (text is not [byte bracket, (byte)'-' or (byte)'+'])
            return;
        string neighbour =
            bracket == '[' == isMax ? $"{(char)text[1]}\0" : (char)(text[1] - 1) + new string('\xff', PredecessorBytes);
        a.Replace(a.At - 1, (bracket == '[' ? "(" : "[") + neighbour);
    }
}
