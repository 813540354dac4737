using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;

namespace Rum.Tests.Unit.Core;

/// <summary>The messages of recovery, on the wire.</summary>
public sealed class RecoveryCodecTests
{
    private static readonly SiloLife Silo = new(new SiloId(3), new Incarnation(4));
    private static readonly SegmentId Segment = new(5);

    [Fact]
    public void Requests_come_back_as_they_were_sent_and_truncated_ones_are_refused()
    {
        CouncilRequest[] requests =
        [
            new CommandRequest(default, new ReportRecovery(1, Silo, 50, 2)),
            new CommandRequest(default, new FailRecovery(1, RecoveryVerdict.Unreadable, "why", [Segment])),
            new CommandRequest(default, new RollBack(Segment, 2)),
            new GetRecoveryDuty(Silo, Segment),
            new GetSnapshotExtras(1),
            new GetRetention(),
            new GetLastWriter(new SegmentId(7)),
            new GetUpkeep(Silo.Silo, 1),
            new CommandRequest(default, new BeginFullSnapshot("name", 1)),
            new CommandRequest(default, new HoldNamedSegments()),
            new CommandRequest(default, new FailSnapshotPart(1, Silo, "why")),
            new CommandRequest(default, new ReportSnapshotDisk(Silo, new("why", true))),
            new CommandRequest(default, new ReportSnapshotCopies(1, Silo, [new(2)], "why", 3)),
            new CommandRequest(default, new GiveUpSilo(Silo)),
            new ReadSnapshotFile(1, 2, 3, 4),
        ];
        byte[] buffer = new byte[RequestCodec.BytesMax];
        foreach (CouncilRequest request in requests)
        {
            byte[] bytes = buffer[..RequestCodec.Encode(buffer, request)];
            Assert.True(RequestCodec.TryDecode(bytes, out CouncilRequest? back), request.ToString());
            Assert.Equal(request.GetType(), back.GetType());
            Assert.Equal(bytes, buffer[..RequestCodec.Encode(buffer, back)]);
            for (int length = 0; length < bytes.Length; length++)
                Assert.False(RequestCodec.TryDecode(bytes.AsSpan(0, length), out _));
        }
    }

    [Fact]
    public void Answers_come_back_as_they_were_sent_and_truncated_ones_are_refused()
    {
        var saved = new SnapshotSegment(Segment, 6, 7, SegmentFlags.Sparse, 2, new ShardId(8));
        CouncilAnswer[] answers =
        [
            new RecoveryDutyAnswer(
                1,
                2,
                3,
                [new DutyShard(new ShardId(4), 5, true)],
                [new DutySource(6, new ShardId(7), default)],
                [new DutySegment(saved, 8, 9, [(0, 2)], [(2, 5)])],
                true
            ),
            new SnapshotExtrasAnswer(1, 2, [Segment], [3, 4]),
            new UpkeepAnswer(
                1,
                2,
                true,
                new("why", true),
                [new(3, [new(4)], [])],
                true,
                [new(5, new(6), Silo.Silo)],
                true
            ),
            new RetentionAnswer(1, 2, [3, 4], [4]),
            new SnapshotBytesAnswer("path", 1, [2, 3]),
        ];
        byte[] buffer = new byte[AnswerCodec.BytesMax];
        foreach (CouncilAnswer answer in answers)
        {
            byte[] bytes = buffer[..AnswerCodec.Encode(buffer, answer)];
            Assert.True(AnswerCodec.TryDecode(bytes, out CouncilAnswer? back), answer.ToString());
            Assert.Equal(answer.GetType(), back.GetType());
            Assert.Equal(bytes, buffer[..AnswerCodec.Encode(buffer, back)]);
            for (int length = 0; length < bytes.Length; length++)
                Assert.False(AnswerCodec.TryDecode(bytes.AsSpan(0, length), out _));
        }
    }
}
