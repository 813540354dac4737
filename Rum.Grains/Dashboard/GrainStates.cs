using System.Globalization;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.Silo;
using Rum.Silo.Usage;

namespace Rum.Grains.Dashboard;

/// <summary>The state of segment and session grains for the dashboard, read from the council. Any thread.</summary>
internal sealed class GrainStates(SiloNode node, GrainCouncil council)
{
    /// <summary>A segment by its grain's key, its number or its name; a map by its first partition.</summary>
    public async Task<Dictionary<string, object>> OfSegmentAsync(string id)
    {
        CouncilAnswer answer = await FindAsync(id);
        if (answer is not SegmentAnswer { Details: { Info: { } info } details })
            return Failure(answer.Message);
        return new()
        {
            ["Name"] = info.Tag?.KnownName ?? (info.Key == UInt128.Zero ? "none (anonymous)" : "unknown"),
            ["Kind"] = (info.Tag ?? SegmentTag.Unknown).KindText,
            ["Tenant"] = info.Tenant is { Length: > 0 } tenant ? tenant : "none",
            ["Created"] = info.Tag is { CreatedMs: > 0 and long created } ? SnapshotText.Utc(created) : "unknown",
            ["Segment"] = info.Id.Value,
            ["Key"] = info.Key == UInt128.Zero ? "none (anonymous)" : new SegmentKey(info.Key).ToString(),
            ["Size"] = ByteSize.Format(info.Size),
            ["SizeBytes"] = info.Size,
            ["Copies"] = (int)info.Copies,
            ["Flags"] = (info.Flags & Enum.GetValues<SegmentFlags>().Aggregate(static (a, b) => a | b)).ToString(),
            ["Owner"] = await SessionAsync(info.Owner, "none (a named segment outlives sessions)"),
            ["Writer"] = await SessionAsync(info.Writer, "none"),
            ["Readers"] = info.Readers,
            ["Version"] = VersionFlags.TextOf(info.Flags) ?? "not published",
            ["Home"] = NameOf(node.Membership.Map?.Place(details.FirstShard).Silo ?? default),
            ["Placement"] = details.Places.Select(Describe).ToArray(),
        };
    }

    /// <summary>A session by its number; 0 is none.</summary>
    public async Task<Dictionary<string, object>> OfSessionAsync(ulong session, SessionStanding? standing)
    {
        (SessionInfo? info, string why) = await FindAsync(new SessionId(session));
        if (info is null)
            return Failure(why);
        var request = new GetUsage(Rows: 1, WithNames: true) { After = new SessionId(session - 1) };
        ProgramUsage? program = UsageReport
            .Of(await council.AskAsync(request))
            ?.Programs.FirstOrDefault(it => it.Session == session);
        return new()
        {
            ["Client"] = info.ClientName,
            ["Label"] = program?.Label ?? "",
            ["Host"] = program?.Host ?? "",
            ["User"] = program?.User ?? "",
            ["Session"] = session,
            ["Tenant"] = info.Tenant.Length > 0 ? info.Tenant : "none",
            ["State"] = standing?.Phase.ToString().ToLowerInvariant() ?? "unknown",
            ["LastSeen"] = standing is { } seen ? $"{seen.SilentMs / 1000} s ago" : "unknown",
            ["Expires"] = standing is { } it ? $"in {it.ExpiresInMs / 1000} s without a heartbeat" : "unknown",
            ["LeaseMs"] = info.LeaseMs,
            ["AnonymousMemory"] = ByteSize.Format(info.Anonymous),
            ["Segments"] = info.Segments,
        };
    }

    private static Dictionary<string, object> Failure(string why) => new() { ["Error"] = why };

    private async Task<CouncilAnswer> FindAsync(string id)
    {
        if (GrainKeys.TryParseSegment(id, out SegmentKey key, out SegmentId segment))
            return await council.AskAsync(new ShowSegment(key.Value, segment) { WithTags = true });
        // The dashboard's form cannot send the '#' of a grain key. A name may consist of digits too.
        if (
            ulong.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out ulong number)
            && await council.AskAsync(new ShowSegment(UInt128.Zero, new SegmentId(number)) { WithTags = true })
                is { Error: not RumError.NotFound } numbered
        )
            return numbered;
        CouncilAnswer named = await council.AskAsync(
            new ShowSegment(SegmentKey.FromName(id).Value, default) { WithTags = true }
        );
        if (named.Error != RumError.NotFound || id.Length > GetUsage.SearchLengthMax)
            return named;
        // The key of a map's partition or of a directory is not the hash of that name.
        var search = new GetUsage(GetUsage.RowsMax, WithNames: true) { Search = id };
        return UsageReport.Of(await council.AskAsync(search))?.Data.FirstOrDefault(it => it.Name == id) is { } data
            ? await council.AskAsync(new ShowSegment(UInt128.Zero, new SegmentId(data.Segment)) { WithTags = true })
            : named;
    }

    private async Task<(SessionInfo? Info, string Why)> FindAsync(SessionId session)
    {
        if (session.Value == 0)
            return (null, "enter the number of a session; rum session list shows all sessions");
        CouncilAnswer answer = await council.AskAsync(new ListSessions(new SessionId(session.Value - 1), 1));
        return answer switch
        {
            SessionsAnswer { Sessions: [var info] } when info.Id == session => (info, ""),
            { Error: RumError.None } => (null, $"{session} does not exist; rum session list shows all sessions"),
            _ => (null, answer.Message),
        };
    }

    private async Task<string> SessionAsync(SessionId session, string none) =>
        session.Value == 0 ? none
        : (await FindAsync(session)).Info is { } info ? $"{info.ClientName} (session {session.Value})"
        : $"session {session.Value}";

    private string Describe(SegmentPlace place) =>
        $"{NameOf(place.Silo)}: {place.Extents} {(place.Extents == 1 ? "extent" : "extents")}, "
        + $"{ByteSize.Format(place.Bytes)} granted";

    private string NameOf(SiloId silo) =>
        silo.Value == 0 ? "no silo (lost)"
        : node.Membership.Map?.View.Members.FirstOrDefault(member => member.Id == silo) is { } known
            ? $"silo {silo.Value} ({known.Name})"
        : $"silo {silo.Value}";
}
