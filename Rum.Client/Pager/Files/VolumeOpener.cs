using Rum.Core;
using Rum.Core.Council;
using Rum.Pager.Common;

namespace Rum.Pager.Files;

/// <summary>
/// Gets the write token of a volume: a whole segment that is read and written like one file, for <c>rum disk</c>.
/// </summary>
internal sealed class VolumeOpener(ICouncilSession council, byte defaultCopies)
{
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(100);

    /// <summary>Opens or creates the segment.</summary>
    /// <param name="name">Empty: a new anonymous segment.</param>
    /// <param name="bytes">The size of a new segment; 0: none is created.</param>
    /// <param name="flags">Of a new segment. An existing one must not be sparse unless these are.</param>
    /// <param name="copies">Which an existing segment gets too; 0: any, and the default for a new one.</param>
    /// <param name="wait">How long to wait for another writer.</param>
    /// <param name="previous">The writer before this one; token 0 for a new segment.</param>
    public SegmentResult Open(
        string name,
        long bytes,
        SegmentFlags flags,
        int copies,
        TimeSpan wait,
        out LastWriter previous
    )
    {
        previous = default;
        UInt128 key = name.Length == 0 ? UInt128.Zero : SegmentKey.FromName(name).Value;
        SegmentTag? tag = name.Length == 0 ? null : SegmentTag.Of(name, SegmentKind.Disk);
        // An open waits for a running recovery, and a later recovery ends the sessions of readers. From here on,
        // therefore, no recovery can issue a token unnoticed.
        Result result =
            key == UInt128.Zero
                ? Create()
                : council.Execute(new Open(council.Session, key, OpenMode.Read) { Tag = tag });
        if (result.Error == RumError.NotFound && bytes > 0)
            return Checked(Create());
        SegmentResult reading = Checked(result);
        if (key == UInt128.Zero)
            return reading;
        long end = Environment.TickCount64 + (long)wait.TotalMilliseconds;
        while (true)
        {
            SegmentDetails details = council.Show(reading.Segment);
            RequireAsRequested(details.Info, flags);
            previous = council.Query(new GetLastWriter(reading.Segment)) is LastWriterAnswer last
                ? last.Writer
                : new LastWriter(details.Token, false);
            // No refusal may follow the open: a token that the disk's label lacks looks like a rollback.
            result = council.ChangeCopies(reading.Segment, copies)
                ?? council.Execute(new Open(council.Session, key, OpenMode.Write) { Tag = tag });
            if (result.Error != RumError.SegmentBusy || Environment.TickCount64 >= end)
                return Checked(result);
            Thread.Sleep(BusyPause);
        }

        Result Create() =>
            council.Execute(
                new Allocate(council.Session, key, bytes, copies == 0 ? defaultCopies : (byte)copies, flags, default)
                {
                    Tag = tag,
                }
            );
    }

    private static void RequireAsRequested(SegmentInfo existing, SegmentFlags flags)
    {
        if (existing.Flags.HasFlag(SegmentFlags.Sparse) && !flags.HasFlag(SegmentFlags.Sparse))
            throw new CallException(
                RumError.InvalidArgument,
                "it exists without --reserve; omit that option, or choose another name."
            );
    }

    private static SegmentResult Checked(Result result) =>
        result is SegmentResult { Error: RumError.None } segment
            ? segment
            : throw new CallException(result.Error, result.Message);
}
