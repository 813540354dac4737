using System.Net;
using Rum.Core.Council;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;
using Rum.Silo.Configuration;
using Rum.Silo.Council;
using Rum.Silo.StateMachine;
using Rum.Silo.Storage;

namespace Rum.Silo;

/// <summary>
/// Refuses a data directory whose voter runs elsewhere. It must precede the voter's first message: the others would
/// take the copy for a restart and ignore the original, and a copy of the only voter would lead a second council.
/// </summary>
internal static class CopiedDiskCheck
{
    private const int SilosAskedMax = 16;

    // The leader hears every voter and candidate several times in this period.
    private const int AnsweringMs = 1000;

    // An ordinary restart should not wait long for silos that are down.
    private static readonly TimeSpan InPlaceTimeout = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MovedTimeout = TimeSpan.FromSeconds(2);

    /// <summary>What shows that another process has the directory's voter.</summary>
    internal enum Evidence
    {
        None,
        HeardLately,
        Running,
    }

    /// <summary>Blocks for a few seconds at most. Throws <see cref="SiloStartException"/>.</summary>
    public static void Run(CouncilStore store, SiloSettings settings)
    {
        if (FindOriginal(store, settings) is not { } address)
            return;
        throw new SiloStartException(
            $"{settings.DataDirectory} is a copy of the data directory of the silo at {address}, which is still "
                + "running. To add a silo, start it with an empty data directory, its own --name and no --init. "
                + "To move that silo, stop it first."
        );
    }

    /// <summary>What the leader's status says of a voter at another silo.</summary>
    /// <param name="answers">Whether that silo's present incarnation has just answered this process.</param>
    internal static Evidence Judge(SeatStatus voter, bool answers)
    {
        // A candidate is listed only with the incarnation that offered it. After a restart, the leader may not hear it
        // for a second. A voter stays listed with its silo even if that returns without its disk.
        if (!voter.Seat.Seated && answers)
            return Evidence.Running;
        return voter is { Decree: > 0, SilentMs: < AnsweringMs } ? Evidence.HeardLately : Evidence.None;
    }

    private static string? FindOriginal(CouncilStore store, SiloSettings settings)
    {
        CouncilMachine? state = store.Replay();
        IReadOnlyList<Member> members = state?.View.Members ?? [];
        CouncilSeat? voter = state?.CouncilSeats().FirstOrDefault(it => it.Seat == store.Seat);
        Member? owner = members.FirstOrDefault(it => it.Id == voter?.Silo);
        bool moved = owner is not null && !IsHere(owner, settings);
        IEnumerable<IPEndPoint> others = members
            .Where(static it => it.Council)
            .Select(static it => IPEndPoint.Parse(it.Endpoint))
            .Concat(settings.Silos)
            .Except([settings.Self]);
        if (moved)
            others = others.Prepend(IPEndPoint.Parse(owner!.Endpoint)).Distinct();
        TimeSpan timeout = moved ? MovedTimeout : InPlaceTimeout;
        try
        {
            Dictionary<ulong, PeerAddress> running = Discover([.. others.Take(SilosAskedMax)], timeout);
            if (owner is not null && running.ContainsKey(owner.Incarnation.Value))
                return owner.Endpoint;
            if (running.Count == 0)
                return null;
            // The original may have restarted or moved since the copy was made.
            using var council = new RemoteCouncil([.. running.Values.Select(UdpPeer.ToEndPoint)], timeout);
            (Evidence evidence, string? address) = FindVoter(council, store.Seat, settings, running);
            if (evidence == Evidence.HeardLately)
            {
                // The leader may have heard this directory's previous process just before it exited.
                Thread.Sleep(AnsweringMs);
                (evidence, address) = FindVoter(council, store.Seat, settings, running);
            }
            return evidence == Evidence.None ? null : address;
        }
        catch (IOException)
        {
            // No route or no leader: the quorum may need this very voter.
            return null;
        }
    }

    private static bool IsHere(Member member, SiloSettings settings) =>
        member.Endpoint == settings.Self.ToString() && member.HostId == BootId.Value;

    // By incarnation.
    private static Dictionary<ulong, PeerAddress> Discover(IPEndPoint[] silos, TimeSpan timeout)
    {
        Dictionary<ulong, PeerAddress> running = [];
        if (silos.Length == 0)
            return running;
        using IDriver driver = ProcessKeys.Seal(UdpDriver.Toward(silos));
        PeerAddress[] peers = [.. silos.Select(UdpPeer.From)];
        SiloDiscovery.Ask(driver, peers, peers.Length, (long)timeout.TotalNanoseconds, running, writePages: null);
        return running;
    }

    // The address of another silo that the leader lists with this voter.
    private static (Evidence, string?) FindVoter(
        RemoteCouncil council,
        ulong seat,
        SiloSettings settings,
        Dictionary<ulong, PeerAddress> running
    ) =>
        council.Ask(new Describe { WithDetails = false }, default) is StatusAnswer { Status: var status }
        && status.Council.FirstOrDefault(it => it.Seat.Seat == seat) is { } voter
        && status.Members.FirstOrDefault(it => it.Member.Id == voter.Seat.Silo) is { Member: var silo }
        && !IsHere(silo, settings)
            ? (Judge(voter, running.ContainsKey(silo.Incarnation.Value)), voter.Seat.Endpoint)
            : default;
}
