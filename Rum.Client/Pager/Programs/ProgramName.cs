using Rum.Core;
using Rum.Core.Council;

namespace Rum.Pager.Programs;

/// <summary>
/// A name that one program has at a time: a named segment that its session has open for writing, until that ends. No
/// page of it is ever written, so it takes no room and no silo takes it along.
/// </summary>
internal static class ProgramName
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns null when the name is this session's, or who has it still after a wait.</summary>
    public static string? Take(ICouncilSession council, string name, TimeSpan wait)
    {
        UInt128 key = SegmentKey.FromName(name).Value;
        var tag = SegmentTag.Of(name, SegmentKind.Segment);
        long end = Environment.TickCount64 + (long)wait.TotalMilliseconds;
        while (true)
        {
            Result result = council.Execute(new Open(council.Session, key, OpenMode.Write) { Tag = tag });
            if (result.Error == RumError.NotFound)
                result = council.Execute(
                    new Allocate(council.Session, key, Layout.PageSize, 0, SegmentFlags.Sparse, default) { Tag = tag }
                );
            if (result.Error == RumError.None)
                return null;
            if (result.Error is not (RumError.SegmentBusy or RumError.AlreadyExists))
                throw new CallException(result.Error, result.Message);
            // What else a program could do with the segment is of no use to who starts one.
            if (result.Error == RumError.SegmentBusy && Environment.TickCount64 >= end)
                return result.Message.Split("; wait ")[0];
            Thread.Sleep(Pause);
        }
    }
}
