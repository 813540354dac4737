using System.Diagnostics;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;

namespace Rum.Cli.Survey;

/// <summary>
/// <c>rum bench --cluster</c>: measures each silo of a running cluster from this machine, on a segment of its own.
/// Faults and scans take the transport that a program would take here. Without a client, it measures neither.
/// </summary>
internal sealed class ClusterSurvey(CommandCouncil council, RumClient? client)
{
    /// <summary>The local cache that the client must have, an eighth of a segment.</summary>
    public const long CacheBytes = 8 << 20;

    private const int SegmentPages = 16_384,
        FaultsMax = 5_000,
        SessionMs = 30_000;
    private static readonly TimeSpan Phase = TimeSpan.FromSeconds(1);

    /// <summary>Measures a silo. One that cannot be measured has <see cref="SiloFigures.Error"/>.</summary>
    public async Task<SiloFigures> MeasureAsync(Member silo)
    {
        var figures = new SiloFigures(silo.Id.Value, silo.Endpoint);
        if (silo.State != MemberState.Up)
            return figures with { Error = $"It is {silo.State.ToString().ToLowerInvariant()}. See rum status" };
        try
        {
            figures = await MeasurePathAsync(silo, figures);
            if (client is null)
                return figures;
            await using RumSegment segment = await client.AllocateAsync(
                (long)SegmentPages * Layout.PageSize,
                new RumAllocation { Silo = silo.Id.Value, Copies = 1 }
            );
            int pages = Fill(segment);
            await segment.FlushAsync();
            return MeasureFaults(segment, pages, figures) with { ScanMibPerSecond = MeasureScan(segment, pages) };
        }
        catch (Exception e) when (e is RumException or CommandFailedException)
        {
            return figures with { Error = e.Message };
        }
    }

    // On a slow link, only as much as makes most accesses miss the cache.
    private static int Fill(RumSegment segment)
    {
        var clock = Stopwatch.StartNew();
        int pages = 0;
        for (; pages < SegmentPages && (pages < SegmentPages / 4 || clock.Elapsed < Phase); pages++)
            PageAt(segment, pages).Fill(FillOf(pages));
        return pages;
    }

    private static SiloFigures MeasureFaults(RumSegment segment, int pages, SiloFigures figures)
    {
        var random = new Random(1);
        var times = new List<double>();
        for (var clock = Stopwatch.StartNew(); times.Count == 0 || (times.Count < FaultsMax && clock.Elapsed < Phase); )
        {
            int page = random.Next(pages);
            if (segment.TryPin((long)page * Layout.PageSize, Layout.PageSize, out RumPin? resident))
            {
                resident.Dispose();
                continue;
            }
            long begun = Stopwatch.GetTimestamp();
            Verify(segment, page);
            times.Add(Stopwatch.GetElapsedTime(begun).TotalMicroseconds);
        }
        times.Sort();
        return figures with { FaultP50Us = times[times.Count / 2], FaultP99Us = times[times.Count * 99 / 100] };
    }

    private static double MeasureScan(RumSegment segment, int pages)
    {
        var clock = Stopwatch.StartNew();
        long read = 0;
        for (; clock.Elapsed < Phase; read++)
            Verify(segment, (int)(read % pages));
        return read * Layout.PageSize / (double)(1 << 20) / clock.Elapsed.TotalSeconds;
    }

    private static void Verify(RumSegment segment, int page)
    {
        if (PageAt(segment, page)[0] != FillOf(page))
            throw new CommandFailedException(
                ExitCode.Failed,
                $"Page {page} of the test segment has wrong contents. Please report this as a bug"
            );
    }

    private static byte FillOf(int page) => (byte)((page % 255) + 1);

    private static Span<byte> PageAt(RumSegment segment, int page) =>
        segment.DangerousGetSpan((long)page * Layout.PageSize, Layout.PageSize);

    private async Task<SiloFigures> MeasurePathAsync(Member silo, SiloFigures figures)
    {
        var opened = (SessionResult)
            await council.DecideAsync(
                new OpenSession(UInt128.CreateTruncating(Random.Shared.NextInt64()) + 1, "", "rum bench", SessionMs)
            );
        try
        {
            var made = (SegmentResult)
                await council.DecideAsync(
                    new Allocate(opened.Session, 0, Layout.PageSize, 1, SegmentFlags.None, silo.Id),
                    new RequestId(opened.Session, 0, 1)
                );
            ClusterView view = (await council.AskAsync<ViewAnswer>(new GetView(0))).View!;
            var segment = new SegmentHandle(made.Segment, made.Token, made.FirstShard, made.Flags);
            using var path = new PathSurvey(view, silo, opened.Session, segment);
            return path.AddTo(figures);
        }
        finally
        {
            await council.DecideAsync(new CloseSession(opened.Session));
        }
    }
}
