using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>The layouts of sessions, and what their programs report.</summary>
internal static class SessionShapes
{
    public const int StandingBytesMax = 1 + (4 * 10);
    public const int TotalsBytesMax = 7 * 9;
    public const int ProgramBytesMax = (4 * (2 + (3 * ProgramIdentity.LengthMax))) + TotalsBytesMax + (5 * 9);

    public static Shape<SessionId> SessionNumber => (ref f, it) => f.Of(it);

    public static Shape<SessionClaim> Claim =>
        (ref f, it) => new(f.Of(it.Session), f.UpTo(it.Step, SessionStep.Exit), f.Of(it.Counter));

    public static Shape<SessionStanding> Standing =>
        (ref f, it) =>
            new(
                f.UpTo(it.Phase, SessionPhase.Unresponsive),
                f.Var(it.Counter),
                f.Count(it.LeaseMs),
                f.Count(it.GraceMs),
                f.Count(it.SilentMs)
            );

    public static Shape<SessionInfo> SessionLine =>
        (ref f, it) =>
            new(
                f.Of(it?.Id),
                f.Of(it?.Tenant),
                f.Of(it?.ClientName),
                f.Of(it?.LeaseMs),
                f.Of(it?.Anonymous),
                f.Of(it?.Segments)
            );

    public static Shape<SilentSession> Unresponsive =>
        (ref f, it) => new(f.Of(it.Session), f.Of(it.SilentMs), f.Of(it.Bytes));

    public static Shape<ProgramStatus> Program =>
        (ref f, it) =>
            new(
                f.Of(it?.Identity, Identity),
                f.Of(it?.Transport, Printable),
                f.Of(it?.Totals, Totals),
                f.Count(it?.LocalBytes),
                f.Count(it?.LocalLimitBytes),
                f.Count(it?.FaultsWaiting),
                f.Count(it?.FaultP50Ns),
                f.Count(it?.FaultP99Ns)
            );

    public static Shape<ProgramTotals> Totals =>
        (ref f, it) =>
            new(
                f.Count(it.UptimeMs),
                f.Count(it.Faults),
                f.Count(it.WaitedNs),
                f.Count(it.FaultsWithHalfMore),
                f.Count(it.FaultsWithTwice),
                f.Count(it.BytesRead),
                f.Count(it.BytesWritten)
            );

    public static Shape<GetUsage> UsageQuery =>
        (ref f, it) =>
            new(f.Of((ushort?)it?.Rows), f.Of(it?.WithNames))
            {
                Search = f.Of(it?.Search),
                Program = f.Of(it?.Program),
                After = f.Of(it?.After is not null) ? f.Of(it?.After) : null,
            };

    private static Shape<string> Printable => (ref f, it) => f.Check(f.Of(it), ProgramIdentity.IsValid);

    private static Shape<ProgramIdentity> Identity =>
        (ref f, it) => new(f.Of(it?.Host, Printable), f.Of(it?.User, Printable), f.Of(it?.Label, Printable));
}
