using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Server;

namespace Rum.Silo.Snapshots;

/// <content>From the files into the silos.</content>
internal sealed partial class Restorer
{
    private void Fill(ClusterView view, Replacing replacing, CancellationToken stop)
    {
        using var filler = new PageFiller(
            view,
            _session.Id,
            decree => _session.ViewAsync(decree, stop).GetAwaiter().GetResult(),
            stop
        );
        IReadOnlyList<(SnapshotSegment Segment, long Extent)> lost =
        [
            .. _source.Read(block => Write(block, filler), stop).Where(it => _made.ContainsKey(it.Segment.Id)),
        ];
        Settle(filler);
        _lost.AddRange(lost.Select(one => new LostExtent(Scope.Rename(one.Segment).Key, one.Extent)));
        CheckLoss(lost, replacing);
        foreach ((SnapshotSegment segment, long extent) in lost)
            filler.Lose(_made[segment.Id].Handle, extent);
        Settle(filler);
    }

    // What is there may be better.
    private void CheckLoss(IReadOnlyList<(SnapshotSegment Segment, long Extent)> lost, Replacing replacing)
    {
        if (_lost.Count == 0 || AcceptLoss || replacing != Replacing.WhenWhole)
            return;
        throw new IOException(
            $"{_lost.Count} extents were already lost when the snapshot was taken; the first is extent "
                + $"{_lost[0].Extent} of {lost[0].Segment.Title}. Nothing was replaced. "
                + "With --accept-loss they come back as lost"
        );
    }

    private void Write(PageBlock block, PageFiller filler)
    {
        if (!_made.TryGetValue(block.About.Segment, out (SegmentHandle Handle, long Size) segment))
            return;
        for (int i = block.Next(0); i < block.About.Count; i = block.Next(i + 1))
        {
            long page = ((long)block.About.Extent * Layout.PagesPerExtent) + block.PageOf(i);
            if (page >= Layout.PagesFor(segment.Size))
                break;
            filler.Write(segment.Handle, page, block.Image(i));
            Pages++;
        }
        Check(filler);
    }

    private static void Settle(PageFiller filler)
    {
        if (!filler.Flush(RestoreSession.Patience))
            throw new IOException(
                $"the silos did not acknowledge the pages within {RestoreSession.Patience.TotalSeconds:0} s"
            );
        Check(filler);
    }

    private static void Check(PageFiller filler)
    {
        if (filler.Failure != PageStatus.Ok)
            throw new IOException($"the silos refused a page: {filler.Failure}");
    }
}
