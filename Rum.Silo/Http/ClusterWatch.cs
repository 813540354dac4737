using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Reporting;

namespace Rum.Silo.Http;

/// <summary>
/// The whole cluster as one silo sees it: the council's status, and what each silo says of itself on its own web pages.
/// Asks only when somebody looks, and for all who look at the same time once.
/// </summary>
internal sealed class ClusterWatch(ICouncil council, LocalView here, string token) : IDisposable
{
    private static readonly TimeSpan AskPatience = TimeSpan.FromSeconds(2),
        SiloPatience = TimeSpan.FromMilliseconds(800),
        Fresh = TimeSpan.FromMilliseconds(400);

    private readonly SiloPages _pages = new(token, SiloPatience);
    private readonly SemaphoreSlim _turn = new(1, 1);
    private OverviewReport? _last;
    private long _lastAt;

    /// <summary>
    /// The cluster now, or as it was less than half a second ago. Throws <see cref="CouncilUnreachableException"/>.
    /// </summary>
    public async Task<OverviewReport> LookAsync(CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        try
        {
            if (_last is not null && TimeSpan.FromMilliseconds(Environment.TickCount64 - _lastAt) < Fresh)
                return _last;
            _last = await AskAllAsync(cancellation);
            _lastAt = Environment.TickCount64;
            return _last;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>
    /// Asks the council; throws <see cref="CouncilUnreachableException"/> also when it takes too long or refuses.
    /// </summary>
    public async Task<T> AskAsync<T>(CouncilRequest request, CancellationToken cancellation)
        where T : CouncilAnswer
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        patience.CancelAfter(AskPatience);
        try
        {
            CouncilAnswer answer = await council.AskAsync(request, patience.Token);
            return answer as T ?? throw new CouncilUnreachableException($"the council refuses: {answer.Message}");
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            throw new CouncilUnreachableException(
                $"the council did not answer within {AskPatience.TotalSeconds:0} s",
                e
            );
        }
    }

    /// <summary>As <see cref="LookAsync"/>, with the names of the segments that its problems mention.</summary>
    internal async Task<OverviewReport> LookWithNamesAsync(CancellationToken cancellation)
    {
        OverviewReport overview = await LookAsync(cancellation);
        var names = new NameLookup(request => AskAsync<CouncilAnswer>(request, cancellation));
        return Explain(overview with { Cluster = await names.AddToAsync(overview.Cluster) });
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _pages.Dispose();
        _turn.Dispose();
    }

    private async Task<OverviewReport> AskAllAsync(CancellationToken cancellation)
    {
        var answer = await AskAsync<StatusAnswer>(new Describe(), cancellation);
        ClusterReport cluster = ReportMapper.Report(answer.Status);
        (LocalReport? Local, string Missing)[] said = await Task.WhenAll(
            cluster.Silos.Select(silo => AskSiloAsync(silo, cancellation))
        );
        cluster = cluster with
        {
            Silos = [.. cluster.Silos.Select((silo, i) => silo with { Security = said[i].Local?.Security })],
        };
        var live = new List<LiveReport>();
        for (int i = 0; i < said.Length; i++)
        {
            int id = cluster.Silos[i].Id;
            live.Add(
                said[i].Local is { } local
                    ? ReportMapper.Live(id, local)
                    : new LiveReport(id, said[i].Missing, 0, 0, 0, 0, 0, [])
            );
        }
        LocalReport? leader = said.Select(one => one.Local).FirstOrDefault(local => local is { Leads: true });
        return Explain(
            new OverviewReport(
                here.Name,
                DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
                answer.ViewDecree,
                cluster,
                live,
                leader?.Events ?? [],
                leader is null ? "the council's leader is not reachable from here" : ""
            )
        );
    }

    private static OverviewReport Explain(OverviewReport overview) =>
        overview with
        {
            Problems = Problems.Of(overview.Cluster),
            SnapshotNotes =
            [
                .. RecoveryReports
                    .Notes(overview.Cluster, DateTimeOffset.UtcNow)
                    .Select(static it => $"{char.ToUpperInvariant(it.Label[0])}{it.Label[1..]}: {it.Text}."),
            ],
        };

    private bool IsHere(SiloReport silo) => silo.Incarnation == here.Incarnation;

    private async Task<(LocalReport?, string)> AskSiloAsync(SiloReport silo, CancellationToken cancellation) =>
        IsHere(silo)
            ? (here.Report(), "")
            : await _pages.GetAsync(silo, "/rum/api/local", ReportJson.Default.LocalReport, cancellation);
}
