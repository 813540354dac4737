using Rum.KeyValue.Dumps;
using Rum.KeyValue.Geo;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;
using static Rum.KeyValue.Commands.GeoArguments;

namespace Rum.KeyValue.Commands;

/// <summary>
/// Positions in sorted sets. The engine gives them other scores than Redis does, so those of an import would move.
/// </summary>
internal static class GeoCommands
{
    private delegate void GeoCommand(EngineSession engine, Grid grid, byte[][] words, ReplyWriter reply);

    public static IEnumerable<CommandEntry> All =>
        [
            Of("geoadd", -5, Add, needsRoom: true),
            Of("geopos", -2, Positions),
            Of("geohash", -2, Hashes),
            Of("geodist", -4, Distance),
        ];

    /// <summary>The positions of members; null for those that are missing.</summary>
    public static Position?[] Find(EngineSession engine, Grid grid, byte[] key, ReadOnlySpan<byte[]> members)
    {
        CommandWriter question = engine.Question(2 + members.Length).Add(members.IsEmpty ? "ZCARD"u8 : "ZMSCORE"u8);
        question.Add(key);
        foreach (byte[] member in members)
            question.Add(member);
        ReadOnlySpan<byte> scores = engine.Expect(question).Elements;
        var found = new Position?[members.Length];
        for (int i = 0; i < found.Length; i++)
            found[i] = Scores.TryRead(Reply.Take(ref scores).Text, out double score) ? grid.PositionOf(score) : null;
        return found;
    }

    public static void Write(Position point, ReplyWriter reply)
    {
        reply.Array(2);
        reply.Float(DegreesText(point.Longitude));
        reply.Float(DegreesText(point.Latitude));
    }

    private static CommandEntry Of(string name, int arity, GeoCommand run, bool needsRoom = false) =>
        new(
            name,
            arity,
            (session, command, reply) =>
            {
                using Loan loan = session.Borrow();
                if (session.MayRun(command[0], reply))
                    run(loan.Engine, session.Server.Grid, command.ToArrays(), reply);
            },
            NeedsRoom: needsRoom
        );

    private static void Add(EngineSession engine, Grid grid, byte[][] words, ReplyWriter reply)
    {
        byte[][] options = [.. words[2..].TakeWhile(static word => word.Is("NX") || word.Is("XX") || word.Is("CH"))],
            points = words[(2 + options.Length)..];
        bool contradicts = options.Any(static word => word.Is("NX")) && options.Any(static word => word.Is("XX"));
        if (contradicts || points.Length == 0 || points.Length % 3 != 0)
            throw new CommandException(ErrorTexts.Syntax);
        CommandWriter add = engine.Question(2 + options.Length + (points.Length / 3 * 2)).Add("ZADD"u8).Add(words[1]);
        foreach (byte[] option in options)
            add.Add(option);
        foreach (byte[][] point in points.Chunk(3))
            add.Add(grid.ScoreOf(PositionOf(grid, point[0], point[1]))).Add(point[2]);
        reply.Raw(engine.Ask(add).Bytes);
    }

    private static void Positions(EngineSession engine, Grid grid, byte[][] words, ReplyWriter reply)
    {
        Position?[] found = Find(engine, grid, words[1], words.AsSpan(2));
        reply.Array(found.Length);
        foreach (Position? one in found)
        {
            if (one is { } point)
                Write(point, reply);
            else
                reply.NullArray();
        }
    }

    private static void Hashes(EngineSession engine, Grid grid, byte[][] words, ReplyWriter reply)
    {
        Position?[] found = Find(engine, grid, words[1], words.AsSpan(2));
        reply.Array(found.Length);
        foreach (Position? one in found)
        {
            if (one is { } point)
                reply.Bulk(Grid.HashOf(point));
            else
                reply.Null();
        }
    }

    private static void Distance(EngineSession engine, Grid grid, byte[][] words, ReplyWriter reply)
    {
        if (words.Length > 5)
            throw new CommandException(ErrorTexts.Syntax);
        double unit = words.Length == 5 ? MetresOf(words[4]) : 1;
        if (Find(engine, grid, words[1], words.AsSpan(2, 2)) is [{ } from, { } to])
            reply.Bulk(DistanceText(from.MetresTo(to) / unit));
        else
            reply.Null();
    }
}
