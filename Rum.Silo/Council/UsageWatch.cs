using System.Text.Json;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Usage;

namespace Rum.Silo.Council;

/// <summary>
/// Answers <see cref="GetUsage"/>, and keeps what silos and programs without a grain report for it. The council's turn
/// only copies the state. The thread pool reads the grains and makes the reports, one at a time. Whoever has the turn.
/// </summary>
internal sealed class UsageWatch(SeatState seat, SessionLeases leases, SiloVersions versions, Func<Absences> absences)
{
    private const int WaitingMax = 16;
    private const long SurveyLifeNsMin = 200_000_000;

    // A survey is reused for so many times as long as it took, which bounds its share of the council's time.
    private const int SurveyLifeFactor = 10;

    private readonly Dictionary<SessionId, ProgramTrack> _tracks = [];
    private readonly Dictionary<Incarnation, NoteSparse> _sparse = [];
    private readonly Dictionary<ulong, (PartitionCounts, Incarnation)> _partitions = [];

    // Retransmissions and other viewers get the report that is being made, or was made from the current survey.
    private readonly Dictionary<GetUsage, Task<byte[]>> _reports = [];
    private Task _last = Task.CompletedTask;
    private UsageSurvey? _survey;
    private Task<IReadOnlyDictionary<SessionId, WatchedProgram>>? _reading;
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

    public void Take(NoteMaps note)
    {
        foreach (PartitionCounts counts in note.Partitions)
            _partitions[counts.Segment.Value] = (counts, note.Silo);
        if (_partitions.Count > 2 * seat.Machine.Counts.Segments)
            RemoveAll(_partitions, it => seat.Machine.TagOf(new SegmentId(it)) is null);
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
        ISessionGrains? grains = seat.SessionGrains();
        if (_survey is null || nowNs >= _surveyEndsNs)
        {
            _survey = TakeSurvey(nowNs);
            _surveyEndsNs = nowNs + Math.Max(SurveyLifeNsMin, (seat.NowNs - nowNs) * SurveyLifeFactor);
            if (_reading is not { IsCompleted: false })
                _reading = grains is null ? null : Task.Run(grains.ReadAsync);
            ForgetReports();
        }
        if (_reports.Count == WaitingMax)
            ForgetReports();
        if (!_reports.TryGetValue(request, out Task<byte[]>? report) && _reports.Count < WaitingMax)
        {
            Task<UsageReport> made = ReportAsync(
                _last,
                _survey,
                _reading,
                request,
                seat.Machine.QuotaOf(request.Asker ?? default)
            );
            _last = made;
            _reports[request] = report = CompleteAsync(made, grains);
        }
        if (report is null)
            answer(new CouncilAnswer(RumError.Unavailable, "too many reports are being made; try again", decree, view));
        else
            _ = report.ContinueWith(done => answer(AnswerOf(done, decree, view)), TaskScheduler.Default);
    }

    private static CouncilAnswer AnswerOf(Task<byte[]> done, ulong decree, ulong view) =>
        done.Exception is { } failure
            ? new CouncilAnswer(RumError.Internal, $"the report failed: {failure.Message}", decree, view)
            : new UsageAnswer(decree, view, done.Result);

    private static async Task<UsageReport> ReportAsync(
        Task before,
        UsageSurvey survey,
        Task<IReadOnlyDictionary<SessionId, WatchedProgram>>? reading,
        GetUsage request,
        IReadOnlyList<TenantStatus> quota
    )
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        if (request.Asker is { } tenant)
            survey = survey.Of(tenant, quota);
        return survey.Report(request, reading is null ? null : await reading.ConfigureAwait(false));
    }

    private static async Task<byte[]> CompleteAsync(Task<UsageReport> made, ISessionGrains? grains)
    {
        UsageReport report = await made.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        if (grains is not null && report.Detail is { Program.GrainSilo.Length: > 0 } detail)
        {
            PagingPoint[] history = await grains.ReadHistoryAsync(new(detail.Program.Session)).ConfigureAwait(false);
            report = report with { Detail = detail with { History = ProgramTrack.Join(history, detail.History) } };
        }
        return JsonSerializer.SerializeToUtf8Bytes(report, UsageJson.Default.UsageReport);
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
        Absences absent = absences();
        Member[] living = [.. Members.Where(it => it.State != MemberState.Silent && !absent.Dead.Contains(it.Id))];
        return new UsageSurvey(
            seat.Machine.Holdings.All(absent.Unresponsive, living.Select(static it => it.Id).ToHashSet()),
            nowNs
        )
        {
            Tracks = new(_tracks),
            Unresponsive = leases
                .ListSilent()
                .Sessions.ToDictionary(static it => it.Session, it => leases.StandingOf(it.Session)),
            GrainsHost = seat.SessionsAreWatched(),
            Sparse = _sparse
                .Values.IntersectBy(living.Select(static it => it.Incarnation), static it => it.Silo)
                .SelectMany(static it => it.Segments)
                .AggregateBy(static it => it.Segment, 0L, static (sum, it) => sum + it.Bytes)
                .ToDictionary(),
            SparseBytes = living.Sum(it => facts.GetValueOrDefault(it.Id)?.SparseBytes ?? 0),
            Partitions = new(_partitions),
            Events = seat.Journal.Named.ToArray(),
        };
    }
}
