using Microsoft.Extensions.Logging;
using Rum.Core.Council;
using Rum.Core.Sessions;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;
using Rum.Silo.Council;
using Rum.Silo.Paxos;
using Rum.Silo.Storage;

namespace Rum.Silo;

/// <content>
/// This silo's seat of the council: opened at the start where there is one, made after the join where there is a
/// directory for it.
/// </content>
public sealed partial class SiloNode
{
    private static readonly TimeSpan GrainDelayMax = TimeSpan.FromSeconds(5);

    private CouncilLeader TakeSeat(ICouncilStore store)
    {
        try
        {
            return new CouncilLeader(
                store,
                (int)_settings.Lease.TotalMilliseconds,
                () => MonotonicClock.NowNs,
                _loggers.CreateLogger("Rum.Silo.Council"),
                Fail,
                _settings.Dev
                    ? null
                    : new CouncilLink(
                        _settings.Self.ToString(),
                        new SiloAddresses(_settings.Silos, _settings.ResolveSilos)
                    ),
                new SilenceOptions { SuspectNs = (long)_settings.Suspect.TotalNanoseconds },
                check: stored => RunningClusterCheck.RefuseOlderSilos(_settings, stored)
            )
            {
                ExpiryGrace = _settings.Lease < GrainDelayMax ? _settings.Lease : GrainDelayMax,
                SessionsAreWatched = () => Plane.Carrier is not null && Plane.SessionGrains is not null,
                SessionGrains = () => Plane.SessionGrains,
                LeaseGrace = _settings.LeaseGrace,
                RecoversAutomatically = _settings.SnapshotRecovery,
                RequiresKeys = _settings is { KeyFile: not null, Security: SealRule.Require },
                SharesOperatorData = _settings.SharesOperatorData,
            };
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    private void TakeCensus()
    {
        _census.Check();
        Maps.Check();
    }

    private void NotifyMembership(CouncilNews news)
    {
        if (news == CouncilNews.View)
            _membership.News();
        else
            _membership.NewsSoon();
    }

    // A silo without state only joins, under a seat of its own: only an operator gives birth to a cluster.
    private ICouncilStore? OpenStore()
    {
        if (_settings.Dev && _settings.DataDirectory is null)
            return new MemoryCouncilStore(_settings.PlaneSettings?.ForNewCluster);
        if (_settings.DataDirectory is not { } directory)
            return null;
        bool exists = CouncilStore.Exists(directory);
        if (!exists)
        {
            if (!_settings.Init && !_settings.Dev)
            {
                if (!_settings.IsAlone)
                {
                    LogJoinsOnly(directory);
                    return null;
                }
                throw new SiloStartException(
                    $"{directory} holds no cluster. For a new cluster, run rum cluster init --data "
                        + $"{directory} (or add --init). For an existing cluster, point --data to the "
                        + $"directory with its log."
                );
            }
            if (!_settings.Dev && RunningClusterCheck.FindMember(_settings, takesTurns: true) is { } member)
            {
                LogJoinsInstead(member);
                return null;
            }
            LogBorn(
                CouncilStore.Create(directory, _settings.PlaneSettings?.ForNewCluster, _settings.Copies),
                directory
            );
        }
        var store = CouncilStore.Open(directory, message => LogStore(message));
        try
        {
            if (_settings.Dev)
                return store;
            // Its first start after rum cluster init.
            if (
                exists
                && store.Found is { Decree: 0, State: not null }
                && !store.Found.Records.OfType<AcceptRecord>().Any()
                && RunningClusterCheck.FindMember(_settings, takesTurns: false) is { } member
            )
            {
                throw new SiloStartException(
                    $"{directory} holds a new, empty cluster, but the silo at {member} already belongs to one. To join "
                        + "that cluster, start with a data directory that holds only its cluster.key, if it has one. "
                        + "To replace that cluster, stop its silos first."
                );
            }
            CopiedDiskCheck.Run(store, _settings);
            return store;
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Checks that this silo belongs to the cluster that it has joined, and makes its seat if it has a directory
    /// without one.
    /// </summary>
    private void Belong(ClusterView view)
    {
        _council.Follow(view, _self);
        if (_council.Here is { } here)
        {
            if (here.ClusterId == view.ClusterId && here.Generation == view.Generation)
                return;
            throw new SiloStartException(
                $"{_settings.DataDirectory} belongs to cluster {here.ClusterId}, generation "
                    + $"{here.Generation}, but the silos of {_settings.MachinesPath} are cluster "
                    + $"{view.ClusterId}, generation {view.Generation}. Nothing was changed. Start with an "
                    + $"empty directory to join them, or correct the machines file."
            );
        }
        if (_settings.DataDirectory is not { } directory)
            return;
        CouncilStore.Enroll(directory, view.ClusterId, view.Generation);
        CouncilLeader seat = TakeSeat(CouncilStore.Open(directory, message => LogStore(message)));
        seat.OwnSilo = _self;
        (seat.News, seat.OwnFacts, seat.Surveyed) = (NotifyMembership, () => _membership.Facts, TakeCensus);
        _council.Here = seat;
        _control.Seat(seat);
        LogSeat(directory, seat.Seat.ToString("x16"));
    }

    [LoggerMessage(
        10,
        LogLevel.Information,
        "{Directory} holds no cluster: this silo will join the cluster of the other silos and keep "
            + "its council log there. To create a new cluster, run rum cluster init"
    )]
    private partial void LogJoinsOnly(string directory);

    [LoggerMessage(32, LogLevel.Warning, "--init is ignored: the silo at {Member} has a cluster, which this one joins")]
    private partial void LogJoinsInstead(System.Net.IPEndPoint member);

    [LoggerMessage(11, LogLevel.Information, "{Directory} is voter {Seat}: this silo can be a council member")]
    private partial void LogSeat(string directory, string seat);
}
