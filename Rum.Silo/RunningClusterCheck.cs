using System.Net;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;
using Rum.Silo.Configuration;

namespace Rum.Silo;

/// <summary>
/// Looks for a cluster at the other addresses of the machines file before a silo serves a new one. Two clusters with
/// one machines file would both be healthy, and each client would reach one of them by chance.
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
        IPEndPoint[] others = [.. settings.Silos.Except([settings.Self]).Take(SilosAskedMax)];
        int turn = takesTurns ? Math.Clamp(settings.Silos.ToList().IndexOf(settings.Self), 0, TurnsMax) : 0;
        long endMs = Environment.TickCount64 + (long)(turn * TurnTime).TotalMilliseconds;
        do
        {
            Task<bool>[] asked = Array.ConvertAll(others, silo =>
                Task.Factory.StartNew(() => IsMember(silo), TaskCreationOptions.LongRunning)
            );
            if (Array.IndexOf(Task.WhenAll(asked).GetAwaiter().GetResult(), true) is >= 0 and int index)
                return others[index];
        } while (others.Length > 0 && Environment.TickCount64 < endMs);
        return null;
    }

    private static bool IsMember(IPEndPoint silo)
    {
        // A silo without keys ignores an encrypted request, whereas one with keys answers a plain one.
        (bool isMember, bool wantsKey) = Ask(silo, withKey: false);
        if (!wantsKey)
            return isMember;
        if (ProcessKeys.Policy is not null)
        {
            isMember = Ask(silo, withKey: true).IsMember;
            if (isMember || ProcessKeys.Refusal is null)
                return isMember;
        }
        throw new SiloStartException(
            $"a silo with another cluster key runs at {silo}, so no new cluster is started beside it. To join its "
                + "cluster, start with a data directory that holds only its cluster.key. To replace that cluster, "
                + "stop its silos first."
        );
    }

    private static (bool IsMember, bool WantsKey) Ask(IPEndPoint silo, bool withKey)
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
            int length = RequestCodec.Encode(request, new GetView(ulong.MaxValue));
            // A follower refers to the leader, and shows by its log index that it has a cluster.
            return (
                client.Call(default, request.AsSpan(0, length), Timeout).Error == RumError.None || client.FoundCluster,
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
