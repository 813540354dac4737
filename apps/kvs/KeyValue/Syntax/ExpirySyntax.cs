using Rum.KeyValue.Commands;

namespace Rum.KeyValue.Syntax;

/// <summary>The arguments of the commands that set an expiry.</summary>
internal static class ExpirySyntax
{
    // The engine's dates end with the year 9999. A day is left for the time until it reads its own clock.
    public const long LatestMs = 253_402_214_400_000;

    // Up to this, no time can pass that limit, so the clock need not be read.
    private const long NearMs = LatestMs / 2;

    public const string TooLate = "ERR invalid expire time: it must be before the end of the year 9999";

    private static readonly (string Option, Unit Unit)[] s_options =
    [
        ("EX", Unit.Seconds),
        ("PX", Unit.Milliseconds),
        ("EXAT", Unit.UnixSeconds),
        ("PXAT", Unit.UnixMilliseconds),
    ];

    private enum Unit
    {
        Seconds,
        Milliseconds,
        UnixSeconds,
        UnixMilliseconds,
    }

    public static IEnumerable<Signature> All =>
        [
            new("set", 3, Set),
            new("setex", 2, static (ref a) => Lifetime(ref a, a.Next(), Unit.Seconds)),
            new("psetex", 2, static (ref a) => Lifetime(ref a, a.Next(), Unit.Milliseconds)),
            new("getex", 2, GetEx),
            new("expire", 2, static (ref a) => Expire(ref a, Unit.Seconds)),
            new("pexpire", 2, static (ref a) => Expire(ref a, Unit.Milliseconds)),
            new("expireat", 2, static (ref a) => Expire(ref a, Unit.UnixSeconds)),
            new("pexpireat", 2, static (ref a) => Expire(ref a, Unit.UnixMilliseconds)),
        ];

    private static long NowMs => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    private static void Set(ref Arguments a)
    {
        (int nx, int xx, int get, int keep) = (0, 0, 0, 0);
        TimeOption time = default;
        while (a.Left > 0)
            a.Require(
                time.Take(ref a)
                    || a.Take("NX", ref nx)
                    || a.Take("XX", ref xx)
                    || a.Take("GET", ref get)
                    || a.Take("KEEPTTL", ref keep)
            );
        a.Require((nx == 0 || xx == 0) && (keep == 0 || time.At == 0));
        if (time.At != 0)
            Lifetime(ref a, time.Value, time.Unit);
    }

    private static void GetEx(ref Arguments a)
    {
        int persist = 0;
        TimeOption time = default;
        while (a.Left > 0)
            a.Require(time.Take(ref a) || a.Take("PERSIST", ref persist));
        a.Require(persist == 0 || time.At == 0);
        if (time.At == 0)
            return;
        if (ErrorOfLifetime(ref a, time.Value, time.Unit, out long ms) is { } error)
        {
            if (a.HasKey("string"))
                a.Fail(error);
            a.Drop(time.At, 2);
        }
        // The engine would keep the key.
        else if (time.Unit >= Unit.UnixSeconds && ms <= NowMs)
        {
            a.Replace(0, "GETDEL");
            a.Drop(time.At, 2);
        }
    }

    private static void Expire(ref Arguments a, Unit unit)
    {
        ReadOnlySpan<byte> time = a.Next();
        (int nx, int xx, int gt, int lt) = (0, 0, 0, 0);
        while (a.Left > 0)
        {
            if (!(a.Take("NX", ref nx) || a.Take("XX", ref xx) || a.Take("GT", ref gt) || a.Take("LT", ref lt)))
                a.Fail($"ERR Unsupported option {a.Ahead.Shown()}");
        }
        a.Require(nx == 0 || xx + gt + lt == 0, "ERR NX and XX, GT or LT options at the same time are not compatible");
        a.Require(gt == 0 || lt == 0, "ERR GT and LT options at the same time are not compatible");
        if (ErrorOf(ref a, time, unit, long.MinValue, out long ms) is { } error)
        {
            a.Fail(error);
        }
        // A time in the past deletes the key; the engine refuses negative ones.
        else if (ms < 0)
        {
            a.Replace(0, "PEXPIREAT");
            a.Replace(2, "1");
        }
    }

    private static void Lifetime(ref Arguments a, scoped ReadOnlySpan<byte> time, Unit unit)
    {
        if (ErrorOfLifetime(ref a, time, unit, out _) is { } error)
            a.Fail(error);
    }

    private static string? ErrorOfLifetime(ref Arguments a, scoped ReadOnlySpan<byte> time, Unit unit, out long ms) =>
        ErrorOf(ref a, time, unit, 1, out ms);

    private static string? ErrorOf(ref Arguments a, scoped ReadOnlySpan<byte> time, Unit unit, long min, out long ms)
    {
        if (!Numbers.TryRead(time, out ms))
            return ErrorTexts.NoInteger;
        Int128 exact = (Int128)ms * (unit is Unit.Seconds or Unit.UnixSeconds ? 1000 : 1),
            end = exact > NearMs && unit < Unit.UnixSeconds ? exact + NowMs : exact;
        ms = (long)exact;
        return exact < min || end > long.MaxValue ? $"ERR invalid expire time in '{a.Name}' command"
            : end > LatestMs ? TooLate
            : null;
    }

    // EX, PX, EXAT or PXAT. One of them may be repeated.
    private ref struct TimeOption
    {
        private int _at;

        public readonly int At => _at;

        public Unit Unit { get; private set; }

        public ReadOnlySpan<byte> Value { get; private set; }

        public bool Take(scoped ref Arguments a)
        {
            foreach ((string option, Unit unit) in s_options)
            {
                if ((_at != 0 && unit != Unit) || !a.Take(option, ref _at, 1))
                    continue;
                Unit = unit;
                Value = a.Next();
                return true;
            }
            return false;
        }
    }
}
