using System.Text.Json;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Usage;

namespace Rum.Silo.Council;

/// <summary>
/// Keeps what programs and silos report about their use of memory, and answers <see cref="GetUsage"/>. The council's
/// turn only copies the state; reports are made on the thread pool, one at a time. Whoever has the turn.
/// </summary>
internal sealed class UsageWatch(SeatState seat, SessionLeases leases, SiloVersions versions)
{
    private const int WaitingMax = 16;
    private const long SurveyLifeNsMin = 200_000_000;

    // A survey is reused for so many times as long as it took, which bounds its share of the council's time.
    private const int SurveyLifeFactor = 10;

    private readonly Dictionary<SessionId, ProgramTrack> _tracks = [];
    private readonly Dictionary<Incarnation, NoteSparse> _sparse = [];

    // Retransmissions and other viewers get the report that is being made, or was made from the current survey.
    private readonly Dictionary<GetUsage, Task<byte[]>> _reports = [];
    private Task _last = Task.CompletedTask;
    private UsageSurvey? _survey;
    private long _surveyEndsNs;

    public void Take(SessionId session, ProgramStatus status)
    {
        if (!seat.Machine.IsOpen(session))
            return;
        _tracks[session] = _tracks.GetValueOrDefault(session)?.With(status, seat.NowNs) ?? new(status, seat.NowNs);
        // Sessions end in many ways, so their tracks are swept once they are the majority.
        if (_tracks.Count > 2 * seat.Machine.Counts.Sessions)
            RemoveAll(_tracks, it => !seat.Machine.IsOpen(it));
    }

    public void Take(NoteSparse note)
    {
        _sparse[note.Silo] = note;
        if (_sparse.Count > seat.Machine.View.Members.Count)
            ForgetFormerSilos();
    }

    public void Answer(GetUsage request, Action<CouncilAnswer> answer)
    {
        (ulong decree, ulong view) = (seat.Machine.Decree, seat.Machine.ViewDecree);
        long nowNs = seat.NowNs;
        if (_survey is null || nowNs >= _surveyEndsNs)
        {
            _survey = TakeSurvey(nowNs);
            _surveyEndsNs = nowNs + Math.Max(SurveyLifeNsMin, (seat.NowNs - nowNs) * SurveyLifeFactor);
            ForgetReports();
        }
        if (_reports.Count == WaitingMax)
            ForgetReports();
        if (!_reports.TryGetValue(request, out Task<byte[]>? report) && _reports.Count < WaitingMax)
            _last = _reports[request] = report = ReportAsync(_last, _survey, request);
        if (report is null)
            answer(new CouncilAnswer(RumError.Unavailable, "too many reports are being made; try again", decree, view));
        else
            _ = report.ContinueWith(done => answer(AnswerOf(done, decree, view)), TaskScheduler.Default);
    }

    private static CouncilAnswer AnswerOf(Task<byte[]> done, ulong decree, ulong view) =>
        done.Exception is { } failure
            ? new CouncilAnswer(RumError.Internal, $"the report failed: {failure.Message}", decree, view)
            : new UsageAnswer(decree, view, done.Result);

    private static async Task<byte[]> ReportAsync(Task before, UsageSurvey survey, GetUsage request)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        return JsonSerializer.SerializeToUtf8Bytes(survey.Report(request), UsageJson.Default.UsageReport);
    }

    private static void RemoveAll<TKey, TValue>(Dictionary<TKey, TValue> from, Func<TKey, bool> matches)
        where TKey : notnull
    {
        foreach (TKey key in from.Keys.Where(matches))
            from.Remove(key);
    }

    private IEnumerable<Member> Members => seat.Machine.View.Members.Where(static it => it.State != MemberState.Left);

    private void ForgetReports() => RemoveAll(_reports, it => _reports[it].IsCompleted);

    private void ForgetFormerSilos()
    {
        HashSet<Incarnation> present = [.. Members.Select(static it => it.Incarnation)];
        RemoveAll(_sparse, it => !present.Contains(it));
    }

    private UsageSurvey TakeSurvey(long nowNs)
    {
        ForgetFormerSilos();
        seat.Surveyed?.Invoke();
        Dictionary<SiloId, SiloFacts> facts = versions.OfMembers();
        return new UsageSurvey(seat.Machine.Holdings.All(), nowNs)
        {
            Tracks = new(_tracks),
            SilentMs = leases.ListSilent().Sessions.ToDictionary(static it => it.Session, static it => it.SilentMs),
            Sparse = _sparse
                .Values.SelectMany(static it => it.Segments)
                .AggregateBy(static it => it.Segment, 0L, static (sum, it) => sum + it.Bytes)
                .ToDictionary(),
            SparseBytes = Members.Sum(it => facts.GetValueOrDefault(it.Id)?.SparseBytes ?? 0),
            Events = seat.Journal.Named.ToArray(),
        };
    }
}
