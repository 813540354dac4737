using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.StateMachine;

namespace Rum.Cluster.Tests.Documents;

/// <summary>
/// The events that /rum shows: what happened once is told once, and a segment that grows is told with the size that it
/// has.
/// </summary>
public sealed class JournalTests
{
    private readonly CouncilMachine _machine = new(Guid.NewGuid());
    private readonly CouncilJournal _journal = new(TimeProvider.System);
    private ulong _decree;

    [Fact]
    public void WhatIsAskedForAgainIsNoNews()
    {
        Decide(
            default,
            new Join(new Member(default, "a", new Incarnation(1), "127.0.0.1:1", "", "", "", "", "", 1L << 30, false))
        );
        var open = new OpenSession(9, "", "worker", 0);
        SessionId session = ((SessionResult)Decide(default, open)).Session;
        for (int i = 0; i < 3; i++)
            Decide(default, open);
        var allocate = new Allocate(session, 0, 4 << 20, 1, SegmentFlags.None, default);
        SegmentId segment = ((SegmentResult)Decide(new RequestId(session, 0, 1), allocate)).Segment;
        Decide(new RequestId(session, 0, 1), allocate);
        for (uint i = 2; i <= 50; i++)
            Decide(new RequestId(session, 0, i), new Resize(session, segment, i * (4L << 20)));
        Decide(new RequestId(session, 0, 50), new Resize(session, segment, 50 * (4L << 20)));
        for (int i = 0; i < 2; i++)
            Decide(default, new CloseSession(session));

        Assert.Equal(
            [
                $"silo a joined as silo 1, incarnation {new Incarnation(1)}",
                "session 1 opened by worker",
                "segment 1 of 4 MiB allocated by session 1",
                "segment 1 resized to 200 MiB by session 1",
                "session 1 closed",
            ],
            _journal.Entries.Select(static entry => entry.Text)
        );
    }

    private Result Decide(RequestId request, Command command)
    {
        (long changes, (int, int) there) = (_machine.ViewChanges, _machine.Counts);
        Result result = _machine.Apply(++_decree, request, command);
        Assert.Equal(RumError.None, result.Error);
        _journal.Decided(_decree, command, result, _machine.ViewChanges != changes, _machine.Counts != there);
        return result;
    }
}
