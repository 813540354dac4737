using Rum.Core;
using Rum.Core.Council;

namespace Rum.Tests.Unit.Core;

public sealed class SessionlessTests
{
    // Decided and on every seat's disk, such a command would end each council that applies it.
    [Fact]
    public void Commands_of_sessions_are_refused_without_one()
    {
        var council = new CouncilBench();
        council.Join("a", 1L << 30);
        foreach (
            Command command in (Command[])
                [
                    new Allocate(default, 5, 4096, 1, default, default),
                    new Open(default, 5, OpenMode.Write),
                    new Close(default, new SegmentId(1)),
                    new Resize(default, new SegmentId(1), 1),
                    new ChargeExtents(default, new SegmentId(1), 0, 1, true),
                    new OpenRestore(default, "before", 5, true),
                    new RestoreSegment(new Allocate(default, 5, 4096, 1, default, default)),
                    new ReportRestore(default, 1),
                    new CommitRestore(default),
                ]
        )
        {
            Assert.Equal(RumError.InvalidArgument, council.Say(command).Error);
        }
    }
}
