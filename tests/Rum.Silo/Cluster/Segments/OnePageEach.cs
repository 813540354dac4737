using System.Net;
using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Linux;

namespace Rum.Cluster.Tests.Segments;

/// <summary>
/// The first page of many segments, by the client of pages: programs map each segment, which is not what is tested.
/// </summary>
internal static unsafe class OnePageEach
{
    private const int Outstanding = 64;

    /// <summary>
    /// Writes a page that differs into each segment of a cluster with one silo, and reads them all back.
    /// </summary>
    public static void Write(ClusterView view, IPEndPoint silo, SessionId session, SegmentResult[] segments)
    {
        using var client = new PageClient { Session = session };
        client.SetRoutes(
            new ClientRoutes(
                new ShardMap(view),
                [new SiloRoute(view.Members.Single().Incarnation, UdpDriver.Toward([silo]), UdpPeer.From(silo))]
            )
        );
        byte* pages = (byte*)NativeMemory.AlignedAlloc(2 * Outstanding * Layout.PageSize, Layout.PageSize);
        try
        {
            for (int i = 0; i < Outstanding; i++)
                client.Lend(pages + ((Outstanding + i) * Layout.PageSize));
            Run(client, segments, pages, write: true);
            Run(client, segments, pages, write: false);
        }
        finally
        {
            // Before the memory that it was lent.
            client.Dispose();
            NativeMemory.AlignedFree(pages);
        }
    }

    private static void Run(PageClient client, SegmentResult[] segments, byte* pages, bool write)
    {
        var free = new Stack<int>(Enumerable.Range(0, Outstanding));
        var ends = new PageCompletion[Outstanding];
        long heardNs = MonotonicClock.NowNs;
        for (int begun = 0, ended = 0; ended < segments.Length; )
        {
            while (begun < segments.Length && free.TryPop(out int place))
            {
                SegmentResult segment = segments[begun];
                var handle = new SegmentHandle(segment.Segment, segment.Token, segment.FirstShard, SegmentFlags.None);
                byte* page = pages + (place * Layout.PageSize);
                new Span<int>(page, Layout.PageSize / sizeof(int)).Fill(begun);
                ulong cookie = ((ulong)begun << 8) | (uint)place;
                Assert.True(write ? client.TryWrite(handle, 0, page, cookie) : client.TryRead(handle, 0, 1, cookie));
                begun++;
            }
            client.Submit();
            int count = client.Poll(MonotonicClock.NowNs, ends);
            if (count > 0)
                heardNs = MonotonicClock.NowNs;
            else if (MonotonicClock.NowNs - heardNs > Eventually.Patience.TotalNanoseconds)
                Assert.Fail($"the silo answers no more after {ended} of {segments.Length} pages");
            else
                Thread.Yield();
            foreach (ref PageCompletion end in ends.AsSpan(0, count))
            {
                Assert.Equal(PageStatus.Ok, end.Status);
                if (!write)
                    Assert.Equal(
                        -1,
                        new Span<int>(end.Image, Layout.PageSize / sizeof(int)).IndexOfAnyExcept((int)(end.Cookie >> 8))
                    );
                if (end.Lent)
                    client.Lend(end.Image);
                free.Push((int)(end.Cookie & 0xFF));
                ended++;
            }
        }
    }
}
