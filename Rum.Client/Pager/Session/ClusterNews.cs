using System.Net;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;
using Rum.Pager.Common;
using Rum.Pager.Files;

namespace Rum.Pager.Session;

/// <summary>What is said of the cluster to who uses files, by the newest view.</summary>
internal sealed class ClusterNews(ICouncilSession council, WaitNews waits) : IClusterNews
{
    private const long PatienceNs = 100_000_000;
    private const long FreshNs = 1_000_000_000;
    private const int ListedMax = 8;

    private readonly Lock _gate = new();
    private string _room = "";
    private long _roomNs;

    public string Place(in SegmentHandle segment, long page) => PageLocations.Describe(council.View, segment, page);

    public string Name(Incarnation silo) => PageLocations.NameOf(council.View, silo);

    /// <summary>Those that are full come first. Asked once a second at most: many may fail at a time.</summary>
    public string Room()
    {
        lock (_gate)
        {
            long now = MonotonicClock.NowNs;
            if (_room.Length > 0 && now - _roomNs < FreshNs)
                return _room;
            _room = Ask(council.View);
            _roomNs = now;
            return _room;
        }
    }

    public void Waits(string title, in SegmentHandle segment, long page, long waitedNs)
    {
        ClusterView view = council.View;
        if (!waits.IsDue(PageLocations.SilosOf(view, segment, page), waitedNs, MonotonicClock.NowNs))
            return;
        Host.Say(
            $"rum: page {page} of {title} is unavailable since "
                + $"{waitedNs / 1e9:F1} s ago ({PageLocations.Describe(view, segment, page)})"
        );
    }

    /// <summary>The bytes that each silo holds; negative for one that does not answer.</summary>
    public static long[] AskUse(Member[] silos)
    {
        IPEndPoint[] ways = [.. silos.Select(static silo => IPEndPoint.Parse(silo.Endpoint))];
        using var caller = new UseCaller(ProcessKeys.Seal(UdpDriver.Toward(ways)));
        return caller.Ask([.. ways.Select(UdpPeer.From)], PatienceNs);
    }

    private static string Ask(ClusterView view)
    {
        Member[] silos =
        [
            .. view.Members.Where(static member =>
                member.State != MemberState.Left && member.Capacity > 0 && IPEndPoint.TryParse(member.Endpoint, out _)
            ),
        ];
        if (silos.Length == 0)
            return "the cluster has no silo that offers memory";
        long[] used;
        try
        {
            used = AskUse(silos);
        }
        catch (IOException failure)
        {
            return $"cannot query the silos' free memory: {failure.Message}";
        }
        (Member Silo, long Used)[] all =
        [
            .. silos.Zip(used).OrderByDescending(static one => (double)one.Second / one.First.Capacity),
        ];
        string listed = string.Join(
            ", ",
            all.Take(ListedMax)
                .Select(static one =>
                    one.Used < 0
                        ? $"silo {one.Silo.Name} does not answer"
                        : $"silo {one.Silo.Name} has {ByteText.Format(Math.Max(0, one.Silo.Capacity - one.Used))} "
                            + $"free of {ByteText.Format(one.Silo.Capacity)}"
                )
        );
        return listed
            + (all.Length > ListedMax ? $", and {all.Length - ListedMax} more silos" : "")
            + " (of which some may be allocated to programs)";
    }
}
