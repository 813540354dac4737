using Microsoft.Extensions.Logging;
using Rum.Core.Council;
using Rum.Grains.Hosting;
using Rum.Grains.Placement;
using Rum.Silo;

namespace Rum.Grains.Clustering;

/// <summary>
/// Marks Orleans silos dead that the council knows to have died or restarted, with any clustering provider. Orleans'
/// own probes take about 15 s, and it cannot join a table whose active silos are all gone.
/// </summary>
internal sealed partial class MembershipReaper(
    SiloNode node,
    GrainCouncil council,
    IMembershipTable table,
    IClusterMembershipService membership,
    SiloMatcher silos,
    ILocalSiloDetails self,
    IFatalErrorHandler fatal,
    ILogger<MembershipReaper> log
) : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    // In larger clusters only the voters look at every change.
    private const int EveryoneLooksMax = 16;
    private const long TroubleIntervalMs = 2000;
    private const long MigrationMsMax = 5000;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private readonly CancellationTokenSource _stop = new();
    private readonly HashSet<SiloAddress> _logged = [];
    private readonly Dictionary<SiloAddress, long> _leftAtMs = [];
    private Task _running = Task.CompletedTask;
    private IReadOnlyList<Member> _members = [];
    private long _missed,
        _lookedMs;
    private bool _unsettled;

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) =>
        // This silo has its row by then, and has not yet tried to reach the active ones.
        lifecycle.Subscribe(
            nameof(MembershipReaper),
            ServiceLifecycleStage.AfterRuntimeGrainServices + 1,
            StartAsync,
            StopAsync
        );

    /// <inheritdoc/>
    public void Dispose() => _stop.Cancel();

    private async Task StartAsync(CancellationToken cancellation)
    {
        // Orleans would wait for a probe's timeout on each dead silo that is still listed as active.
        for (int tries = 0; tries < 4 && await Task.Run(LookAsync, cancellation) is Outcome.Reaped; tries++)
            await Task.Delay(Interval / 5, cancellation);
        _running = Task.Run(RunAsync, CancellationToken.None);
    }

    private async Task StopAsync(CancellationToken cancellation)
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RunAsync()
    {
        using var timer = new PeriodicTimer(Interval);
        while (await timer.WaitForNextTickAsync(_stop.Token))
        {
            if (IsDue())
                await LookAsync();
        }
    }

    private bool IsDue()
    {
        IReadOnlyList<Member> members = node.Membership.Map?.View.Members ?? [];
        bool changed = !ReferenceEquals(members, _members) && !members.SequenceEqual(_members);
        _members = members;
        long missed = node.SilosMissed;
        (bool news, _missed) = (missed != _missed, missed);
        return _unsettled
            || news
            || (changed && (members.Count <= EveryoneLooksMax || IsVoter(members)))
            || (node.Plane.Trouble.Length > 0 && Environment.TickCount64 - _lookedMs >= TroubleIntervalMs);
    }

    private bool IsVoter(IReadOnlyList<Member> members) =>
        members.Any(member => member.Council && member.Id == node.Membership.Id);

    private async Task<Outcome> LookAsync()
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        patience.CancelAfter(Patience);
        Outcome outcome = Outcome.Pending;
        try
        {
            outcome = await ReapAsync(patience.Token).WaitAsync(patience.Token);
        }
        // Each provider has exceptions of its own. The next look tries again.
        catch (Exception e)
        {
            LogFailed(e.Message);
        }
        (_unsettled, _lookedMs) = (outcome != Outcome.Settled, Environment.TickCount64);
        return outcome;
    }

    private async Task<Outcome> ReapAsync(CancellationToken cancellation)
    {
        MembershipTableData rows = await table.ReadAllAsync(cancellation);
        if (rows.TryGet(self.SiloAddress) is null && fatal is RejoinOnFatalError)
        {
            fatal.OnFatalException(this, "the membership table no longer lists this silo", null);
            return Outcome.Settled;
        }
        // Nobody gossips to a silo that was declared dead.
        if (rows.Version.Version > membership.CurrentSnapshot.Version.Value)
            await membership.Refresh(new MembershipVersion(rows.Version.Version), cancellation);
        if (await council.AskAsync(new Describe()) is not StatusAnswer { Status: { } status })
            return Outcome.Pending;
        Dictionary<string, MemberStatus> byName = status.Members.ToDictionary(static silo => silo.Member.Name);
        Outcome outcome = Outcome.Settled;
        foreach ((MembershipEntry entry, _) in rows.Members)
        {
            if (
                entry.Status == SiloStatus.Dead
                || entry.SiloAddress.Equals(self.SiloAddress)
                || silos.NameOf(new ClusterMember(entry.SiloAddress, entry.Status, entry.SiloName)) is not { } name
                || !byName.TryGetValue(name, out MemberStatus? silo)
            )
                continue;
            if (status.Sessions > 0 && MayBeMigrating(entry, silo))
            {
                outcome = outcome == Outcome.Settled ? Outcome.Pending : outcome;
                continue;
            }
            if (DeathVerdict.ReasonFor(entry, silo, status.Details.Silos.GetValueOrDefault(silo.Member.Id)) is { } why)
            {
                if (_logged.Add(entry.SiloAddress))
                    LogDead(name, why);
                // Orleans only queues it, and drops it if the table changes meanwhile.
                await membership.TryKill(entry.SiloAddress);
                outcome = Outcome.Reaped;
            }
        }
        if (outcome == Outcome.Settled)
        {
            _logged.Clear();
            _leftAtMs.Clear();
        }
        return outcome;
    }

    // A drained silo learns only afterwards that it has left. Its session grains cannot migrate once it is marked dead.
    private bool MayBeMigrating(MembershipEntry entry, MemberStatus silo)
    {
        if (entry.Status != SiloStatus.Active || silo.Member.State != MemberState.Left)
            return false;
        _leftAtMs.TryAdd(entry.SiloAddress, Environment.TickCount64);
        return Environment.TickCount64 - _leftAtMs[entry.SiloAddress] < MigrationMsMax;
    }

    [LoggerMessage(362, LogLevel.Information, "marking silo {Name} dead in Orleans' membership table: {Reason}")]
    private partial void LogDead(string name, string reason);

    [LoggerMessage(802, LogLevel.Debug, "could not compare Orleans' membership table with the council: {Reason}")]
    private partial void LogFailed(string reason);

    private enum Outcome
    {
        Settled,
        Pending,
        Reaped,
    }
}
