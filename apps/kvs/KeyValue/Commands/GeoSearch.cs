using System.Text;
using Rum.KeyValue.Dumps;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Geo;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>GEOSEARCH, GEORADIUS and their relatives: they read the cells that cover the area.</summary>
internal static class GeoSearch
{
    public static IEnumerable<CommandEntry> All =>
        [
            Of("geosearch", -7),
            Of("geosearchstore", -8, mayStore: true),
            Of("georadius", -6, mayStore: true),
            Of("georadius_ro", -6),
            Of("georadiusbymember", -5, mayStore: true),
            Of("georadiusbymember_ro", -5),
        ];

    private static CommandEntry Of(string name, int arity, bool mayStore = false) =>
        new(
            name,
            arity,
            (session, command, reply) => Run(session, name, command.ToArrays(), reply),
            NeedsRoom: mayStore
        );

    private static void Run(ClientSession session, string name, byte[][] words, ReplyWriter reply)
    {
        using Loan loan = session.Borrow();
        if (!session.MayRun(words[0], reply))
            return;
        bool mayStore = name == "geosearchstore" || words.Any(static word => word.Is("STORE") || word.Is("STOREDIST"));
        using EngineGate.Alone alone = mayStore ? session.Server.Gate.EnterAlone() : default;
        (EngineSession engine, Grid grid, byte[] key) = (
            loan.Engine,
            session.Server.Grid,
            words[GeoQuery.SourceOf(name)]
        );
        bool exists = engine.Expect(engine.Question(2).Add("ZCARD"u8).Add(key)).Integer > 0;
        var query = new GeoQuery(
            name,
            words,
            grid,
            exists ? member => GeoCommands.Find(engine, grid, key, [member])[0] : null
        );
        if (query.Store is not null && !loan.HasKeys([key, query.Store], reply))
            return;
        Hit[] hits = exists ? [.. Arrange(Search(engine, grid, key, query.Area), query)] : [];
        if (query.Store is null)
        {
            Write(hits, query, reply);
            return;
        }
        KeyValues.StoreScores(
            engine,
            query.Store,
            hits.Select(hit => (hit.Member, query.StoresDistance ? hit.Metres / query.Unit : hit.Score))
        );
        reply.Integer(hits.Length);
    }

    private static List<Hit> Search(EngineSession engine, Grid grid, byte[] key, Area area)
    {
        CommandWriter all = engine.Question(1).Add("MULTI"u8);
        foreach ((long from, long until) in grid.Cover(area))
        {
            byte[] end = Encoding.ASCII.GetBytes($"({until}");
            all.Begin(5).Add("ZRANGEBYSCORE"u8).Add(key).Add(from).Add(end).Add("WITHSCORES"u8);
        }
        List<Hit> hits = [];
        for (ReadOnlySpan<byte> ranges = engine.Execute(all.Begin(1).Add("EXEC"u8)).Elements; !ranges.IsEmpty; )
        {
            for (ReadOnlySpan<byte> rest = Reply.Take(ref ranges).Elements; !rest.IsEmpty; )
            {
                ReadOnlySpan<byte> member = Reply.Take(ref rest).Text;
                Scores.TryRead(Reply.Take(ref rest).Text, out double score);
                Position point = grid.PositionOf(score);
                if (area.Contains(point))
                    hits.Add(new Hit(member.ToArray(), score, point, area.Centre.MetresTo(point)));
            }
        }
        return hits;
    }

    private static IEnumerable<Hit> Arrange(IEnumerable<Hit> hits, GeoQuery query)
    {
        int count = (int)Math.Min(query.Count > 0 ? query.Count : long.MaxValue, int.MaxValue);
        if (query.TakesAny)
            hits = hits.Take(count);
        return query.Order == 0 ? hits : hits.OrderBy(hit => query.Order * hit.Metres).Take(count);
    }

    private static void Write(Hit[] hits, GeoQuery query, ReplyWriter reply)
    {
        int details = (query.WithDistance ? 1 : 0) + (query.WithHash ? 1 : 0) + (query.WithPosition ? 1 : 0);
        reply.Array(hits.Length);
        foreach (Hit hit in hits)
        {
            if (details > 0)
                reply.Array(1 + details);
            reply.Bulk(hit.Member);
            if (query.WithDistance)
                reply.Bulk(GeoArguments.DistanceText(hit.Metres / query.Unit));
            if (query.WithHash)
                reply.Integer((long)hit.Score);
            if (query.WithPosition)
                GeoCommands.Write(hit.Position, reply);
        }
    }

    private readonly record struct Hit(byte[] Member, double Score, Position Position, double Metres);
}
