using Garnet.server;
using Rum.KeyValue.Dumps;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;
using Rum.KeyValue.Syntax;

namespace Rum.KeyValue.Commands;

/// <summary>
/// ZUNION, ZINTER, ZDIFF and their relatives. The engine refuses plain sets as sources, whose members have the score 1.
/// </summary>
internal sealed class SetAlgebra(EngineSession engine, string name)
{
    private Source[] _sources = [];
    private Func<double, double, double> _aggregate = Sum;
    private bool _withScores;
    private long _limit;

    public static IEnumerable<CommandEntry> All =>
        from name in (string[])["zunion", "zinter", "zdiff", "zintercard", "zunionstore", "zinterstore", "zdiffstore"]
        let stores = Stores(name)
        select new CommandEntry(
            name,
            stores ? -4 : -3,
            (session, command, reply) => Run(session, name, command.ToArrays(), reply),
            NeedsRoom: stores
        );

    private bool IsDifference => name.StartsWith("zdiff", StringComparison.Ordinal);

    private bool OnlyCounts => name == "zintercard";

    private static bool Stores(string name) => name.EndsWith("store", StringComparison.Ordinal);

    private static void Run(ClientSession session, string name, byte[][] words, ReplyWriter reply)
    {
        using Loan loan = session.Borrow();
        if (!session.MayRun(words[0], reply))
            return;
        int first = Stores(name) ? 3 : 2;
        if (!Numbers.TryRead(words[first - 1], out long count))
            throw new CommandException(ErrorTexts.NoInteger);
        if (count < 1)
            throw new CommandException($"ERR at least 1 input key is needed for '{name}' command");
        if (count > words.Length - first)
            throw new CommandException(ErrorTexts.Syntax);
        byte[][] keys = words[first..(first + (int)count)];
        if (!loan.HasKeys(Stores(name) ? [words[1], .. keys] : keys, reply))
            return;
        using EngineGate.Alone alone = session.Server.Gate.EnterAlone();
        var algebra = new SetAlgebra(loan.Engine, name);
        algebra.Read(keys, words.AsSpan(first + keys.Length));
        algebra.Finish(algebra.Combine(), words[1], reply);
    }

    // Infinities that cancel each other, or that have the weight 0, give 0.
    private static double Defined(double score) => double.IsNaN(score) ? 0 : score;

    private static double Sum(double one, double other) => Defined(one + other);

    private void Read(byte[][] keys, ReadOnlySpan<byte[]> options)
    {
        _sources = [.. keys.Select(Open)];
        bool weighs = !IsDifference && !OnlyCounts;
        while (options is [var option, .. var rest])
        {
            if (weighs && option.Is("WEIGHTS") && rest.Length >= keys.Length)
            {
                for (int i = 0; i < keys.Length; i++)
                    _sources[i] = Floats.TryRead(rest[i], out double weight)
                        ? _sources[i] with
                        {
                            Weight = weight,
                        }
                        : throw new CommandException("ERR weight value is not a float");
                options = rest[keys.Length..];
            }
            else if (weighs && option.Is("AGGREGATE") && !rest.IsEmpty)
            {
                _aggregate =
                    rest[0].Is("SUM") ? Sum
                    : rest[0].Is("MIN") ? static (one, other) => other < one ? other : one
                    : rest[0].Is("MAX") ? static (one, other) => other > one ? other : one
                    : throw new CommandException(ErrorTexts.Syntax);
                options = rest[1..];
            }
            else if (OnlyCounts && option.Is("LIMIT") && !rest.IsEmpty)
            {
                if (!Numbers.TryRead(rest[0], out _limit) || _limit < 0)
                    throw new CommandException("ERR LIMIT can't be negative");
                options = rest[1..];
            }
            else if (!OnlyCounts && !Stores(name) && option.Is("WITHSCORES"))
            {
                _withScores = true;
                options = rest;
            }
            else
                throw new CommandException(ErrorTexts.Syntax);
        }
    }

    private Source Open(byte[] key)
    {
        bool isPlain = engine.AskType(key).Text.SequenceEqual("set"u8);
        long size = engine.Expect(engine.Question(2).Add(isPlain ? "SCARD"u8 : "ZCARD"u8).Add(key)).Integer;
        return new Source(key, isPlain, size, Weight: 1);
    }

    private Dictionary<byte[], double> Combine()
    {
        // The smallest first, as in Redis: the order of a sum decides how it is rounded.
        Source[] sources = IsDifference ? _sources : [.. _sources.OrderBy(static one => one.Size)];
        bool isUnion = name.StartsWith("zunion", StringComparison.Ordinal);
        Dictionary<byte[], double> result = new(ByteArrayComparer.Instance);
        foreach (Source source in isUnion ? sources : sources[..1])
        {
            foreach ((byte[] member, double score) in ReadAll(source))
            {
                double weighted = Defined(score * source.Weight);
                result[member] = result.TryGetValue(member, out double sum) ? _aggregate(sum, weighted) : weighted;
            }
        }
        foreach (Source source in isUnion ? [] : sources[1..])
        {
            foreach ((byte[] member, double? score) in Look(source, [.. result.Keys]))
            {
                if (score is null != IsDifference)
                    result.Remove(member);
                else if (score is not null)
                    result[member] = _aggregate(result[member], score.Value * source.Weight);
            }
        }
        return result;
    }

    private IEnumerable<(byte[] Member, double Score)> ReadAll(Source source)
    {
        ValueKind kind = source.IsPlain ? ValueKind.Set : ValueKind.SortedSet;
        return KeyValues
            .StringsOf(KeyValues.AskAll(engine, kind, source.Key))
            .Chunk(StoredValue.WidthOf(kind))
            .Select(static one => (one[0], one is [_, var text] && Scores.TryRead(text, out double score) ? score : 1));
    }

    // So the work grows with the smallest source, and not with the largest.
    private List<(byte[] Member, double? Score)> Look(Source source, byte[][] members)
    {
        const int MembersEach = 1000;
        List<(byte[], double?)> found = [];
        foreach (byte[][] some in members.Chunk(MembersEach))
        {
            CommandWriter question = engine.Question(2 + some.Length);
            question.Add(source.IsPlain ? "SMISMEMBER"u8 : "ZMSCORE"u8).Add(source.Key);
            foreach (byte[] member in some)
                question.Add(member);
            ReadOnlySpan<byte> answers = engine.Expect(question).Elements;
            foreach (byte[] member in some)
            {
                bool isThere = Scores.TryRead(Reply.Take(ref answers).Text, out double score);
                found.Add((member, isThere && !(source.IsPlain && score == 0) ? score : null));
            }
        }
        return found;
    }

    private void Finish(Dictionary<byte[], double> result, byte[] destination, ReplyWriter reply)
    {
        if (Stores(name))
            KeyValues.StoreScores(engine, destination, result.Select(static one => (one.Key, one.Value)));
        if (Stores(name) || OnlyCounts)
        {
            reply.Integer(_limit > 0 ? Math.Min(_limit, result.Count) : result.Count);
            return;
        }
        reply.Array(_withScores && !reply.IsResp3 ? 2 * result.Count : result.Count);
        var byBytes = Comparer<byte[]>.Create(static (one, other) => one.AsSpan().SequenceCompareTo(other));
        foreach (
            (byte[] member, double score) in result
                .OrderBy(static one => one.Value)
                .ThenBy(static one => one.Key, byBytes)
        )
        {
            if (_withScores && reply.IsResp3)
                reply.Array(2);
            reply.Bulk(member);
            if (_withScores)
                reply.Score(Scores.Text(score));
        }
    }

    private readonly record struct Source(byte[] Key, bool IsPlain, long Size, double Weight);
}
