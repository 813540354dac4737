using System.Net;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;
using Rum.Silo.Configuration;
using Rum.Silo.StateMachine;

namespace Rum.Silo;

/// <summary>
/// Asks the other silos before a voter starts. Two clusters with one machines file would both be healthy, and each
/// client would reach one of them by chance.
/// </summary>
internal static class RunningClusterCheck
{
    private const int SilosAskedMax = 16,
        TurnsMax = 4;

    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500),
        TurnTime = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Returns a silo that belongs to a cluster; null if none answers. Blocks for a few seconds at most. Throws
    /// <see cref="SiloStartException"/> if a running silo cannot be asked with this one's key.
    /// </summary>
    /// <param name="settings">This silo's.</param>
    /// <param name="takesTurns">
    /// Whether the silos before this one in the machines file get time to found the cluster. Silos that start together,
    /// all with --init, then form one.
    /// </param>
    public static IPEndPoint? FindMember(SiloSettings settings, bool takesTurns)
    {
        IPEndPoint[] others = OthersAmong(settings.Silos, settings);
        int turn = takesTurns ? Math.Clamp(settings.Silos.ToList().IndexOf(settings.Self), 0, TurnsMax) : 0;
        long endMs = Environment.TickCount64 + (long)(turn * TurnTime).TotalMilliseconds;
        do
        {
            if (Find(others, IsMember) is { } member)
                return member;
        } while (others.Length > 0 && Environment.TickCount64 < endMs);
        return null;
    }

    /// <summary>
    /// Stored state below the level of 0.4.0 is raised at once, which would stop an older silo that still runs and lose
    /// its pages. Throws <see cref="SiloStartException"/> if one answers.
    /// </summary>
    public static void RefuseOlderSilos(SiloSettings settings, CouncilMachine stored)
    {
        if (stored.Level >= FeatureLevel.V04 || stored.View.Members.Count < 2)
            return;
        IEnumerable<IPEndPoint> members = stored
            .View.Members.OrderByDescending(static it => it.Council)
            .Select(static it => IPEndPoint.TryParse(it.Endpoint, out IPEndPoint? address) ? address : null)
            .OfType<IPEndPoint>();
        if (Find(OthersAmong(members.Concat(settings.Silos), settings), IsOlder) is { } older)
            throw new SiloStartException(
                $"the silo at {older} runs a release before 0.4.0. Nothing was changed. {FeatureLevel.UpgradeStep}."
            );
    }

    private static IPEndPoint[] OthersAmong(IEnumerable<IPEndPoint> silos, SiloSettings settings) =>
        [.. silos.Except([settings.Self]).Take(SilosAskedMax)];

    private static IPEndPoint? Find(IPEndPoint[] silos, Func<IPEndPoint, bool> matches)
    {
        Task<bool>[] asked = Array.ConvertAll(silos, silo =>
            Task.Factory.StartNew(() => matches(silo), TaskCreationOptions.LongRunning)
        );
        return Array.IndexOf(Task.WhenAll(asked).GetAwaiter().GetResult(), true) is >= 0 and int index
            ? silos[index]
            : null;
    }

    private static bool IsOlder(IPEndPoint silo)
    {
        CouncilAnswer? answer = Ask(silo, new GetSiloFacts(), withKey: false).Answer;
        if (answer is null or { Error: RumError.Forbidden } && ProcessKeys.Policy is not null)
            answer = Ask(silo, new GetSiloFacts(), withKey: true).Answer;
        return answer is { IsUnreadable: true } or SiloFactsAnswer { Facts.Level: < FeatureLevel.V04 };
    }

    private static bool IsMember(IPEndPoint silo)
    {
        // A silo without keys ignores an encrypted request, whereas one with keys answers a plain one.
        var view = new GetView(ulong.MaxValue);
        (_, bool isMember, bool wantsKey) = Ask(silo, view, withKey: false);
        if (!wantsKey)
            return isMember;
        if (ProcessKeys.Policy is not null)
        {
            isMember = Ask(silo, view, withKey: true).IsMember;
            if (isMember || ProcessKeys.Refusal is null)
                return isMember;
        }
        throw new SiloStartException(
            $"a silo with another cluster key runs at {silo}, so no new cluster is started beside it. To join its "
                + "cluster, start with a data directory that holds only its cluster.key. To replace that cluster, "
                + "stop its silos first."
        );
    }

    private static (CouncilAnswer? Answer, bool IsMember, bool WantsKey) Ask(
        IPEndPoint silo,
        CouncilRequest question,
        bool withKey
    )
    {
        try
        {
            IDriver driver = UdpDriver.Toward([silo]);
            using var client = new ControlClient(
                withKey ? ProcessKeys.Seal(driver) : driver,
                [UdpPeer.From(silo)],
                new ControlClientOptions { KeyHasCome = static () => true }
            );
            byte[] request = new byte[RequestCodec.BytesMax];
            int length = RequestCodec.Encode(request, question);
            ControlReply reply = client.Call(default, request.AsSpan(0, length), Timeout);
            // A follower refers to the leader, and shows by its log index that it has a cluster.
            return (
                AnswerCodec.TryDecode(reply.Payload, out CouncilAnswer? answer) ? answer : null,
                reply.Error == RumError.None || client.FoundCluster,
                client.WantsKey
            );
        }
        catch (IOException)
        {
            // There is no route to it.
            return default;
        }
    }
}
