using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.FastPath.Client;
using Rum.FastPath.Frames;
using Rum.Tests.Simulated;

namespace Rum.Unit.FastPath;

// Answers that exceed one control message.
public sealed partial class ControlClientTests
{
    private static readonly SimulatedNetworkOptions Frames = new() { MaxPayload = 4096 };

    private static byte[] Noise(int bytes, int seed)
    {
        byte[] noise = new byte[bytes];
        new Random(seed).NextBytes(noise);
        return noise;
    }

    [Theory]
    [InlineData(FrameCodec.ControlMessageBytesMax + 1, 0.0, 1344)]
    [InlineData(1_600_000, 0.0, 4096)]
    [InlineData(900_000, 0.02, 4096)]
    [InlineData(AnswerCodec.BytesMax, 0.0, 4096)]
    public void A_long_answer_comes_in_parts_of_which_the_council_hears_nothing(int bytes, double loss, int maxPayload)
    {
        byte[] answer = Noise(bytes, bytes);
        var echo = new Echo { Reply = _ => (RumError.None, answer) };
        var link = new LinkSettings
        {
            Loss = loss,
            Duplication = loss,
            Reordering = loss,
            Corruption = loss,
        };
        using var cluster = new Cluster(
            network: new SimulatedNetworkOptions { MaxPayload = maxPayload, Link = link },
            sink: echo
        );
        using ControlClient client = Client(cluster, echo);
        ControlReply reply = client.Call(new SessionId(4), [1, 2, 3], TimeSpan.FromSeconds(100));
        Assert.Equal(RumError.None, reply.Error);
        Assert.True(answer.AsSpan().SequenceEqual(reply.Payload));
        // Once, and again where the first part was lost.
        if (loss == 0)
            Assert.Equal(1, echo.Seen);
        // The next question has nothing to do with it.
        echo.Reply = request => (RumError.None, request.Payload);
        Assert.Equal([7], client.Call(new SessionId(4), [7], TimeSpan.FromSeconds(100)).Payload);
    }

    [Fact]
    public void Of_the_long_answers_that_wait_for_one_asker_only_the_newest_is_sent()
    {
        const int Calls = 20,
            Bytes = FrameCodec.ControlMessageBytesMax + 1;
        var echo = new Echo { Reply = request => (RumError.None, Noise(Bytes, request.Payload[0])) };
        using var cluster = new Cluster(network: Frames, sink: echo);
        using ControlClient client = Client(cluster, echo);
        for (byte call = 1; call <= Calls; call++)
        {
            client.Begin(new SessionId(4), [call], TimeSpan.FromSeconds(100));
            cluster.Network.AdvanceTo(cluster.Network.NextArrivalNs);
            cluster.Servers[0].Poll(cluster.Network.NowNs);
        }
        Assert.Equal(Calls, echo.Seen);

        ControlReply reply;
        while (!client.TryEnd([Calls], out reply))
            client.Wait(1_000_000);
        Assert.Equal(Noise(Bytes, Calls), reply.Payload);
        // Its two parts.
        Assert.Equal(2, cluster.Servers[0].Counters.ControlAnswers);
    }

    /// <summary>
    /// A slow wire, or a silo that everybody asks: what came in one call needn't come again, whatever was asked
    /// between.
    /// </summary>
    [Fact]
    public void Calls_that_are_too_short_for_a_long_answer_get_it_together()
    {
        byte[] answer = Noise(2_000_000, 1);
        var echo = new Echo { Reply = request => (RumError.None, request.Payload[0] == 1 ? answer : request.Payload) };
        using var cluster = new Cluster(network: Frames, sink: echo);
        using ControlClient client = Client(cluster, echo);
        cluster.Network.SetLink(2, 1, new LinkSettings { DelayNsMin = 60_000_000, DelayNsMax = 60_000_000 });
        int calls = 0;
        ControlReply reply;
        do
        {
            Assert.True(++calls < 20, "never whole");
            reply = client.Call(default, [1], TimeSpan.FromMilliseconds(200));
            Assert.Equal([2], client.Call(default, [2], TimeSpan.FromSeconds(1)).Payload);
        } while (reply.Error == RumError.Unavailable);
        Assert.True(answer.AsSpan().SequenceEqual(reply.Payload));
        Assert.True(calls > 2, "it came at once: nothing is shown");
    }

    [Fact]
    public void An_answer_that_the_silo_has_forgotten_begins_anew()
    {
        int answers = 0;
        var echo = new Echo { Reply = _ => (RumError.None, Noise(600_000, ++answers)) };
        using var cluster = new Cluster(network: Frames, sink: echo);
        using ControlClient client = Client(cluster, echo);
        cluster.Network.SetLink(2, 1, new LinkSettings { DelayNsMin = 60_000_000, DelayNsMax = 60_000_000 });
        Assert.Equal(RumError.Unavailable, client.Call(default, [1], TimeSpan.FromMilliseconds(100)).Error);
        // What is still on its way asks for more of it.
        for (long end = cluster.Network.NowNs + 200_000_000; cluster.Network.NowNs < end; )
            cluster.Step();
        int before = answers;
        cluster.Network.AdvanceTo(cluster.Network.NowNs + 10_000_000_000);
        cluster.Step();
        ControlReply reply = client.Call(default, [1], TimeSpan.FromSeconds(100));
        Assert.Equal(RumError.None, reply.Error);
        Assert.True(answers > before, "the silo had it still");
        Assert.Contains(Enumerable.Range(before + 1, answers - before), answer =>
            Noise(600_000, answer).AsSpan().SequenceEqual(reply.Payload)
        );
    }

    /// <summary>
    /// Who knows nothing of parts takes the first for all, and it can't be read: both sides of the code that says
    /// Incompatible.
    /// </summary>
    [Fact]
    public void The_first_part_of_an_answer_is_no_answer()
    {
        Member[] members =
        [
            .. Enumerable
                .Range(1, 3000)
                .Select(i => new Member(
                    new SiloId((ushort)i),
                    $"10.0.{i >> 8}.{i & 255}:7400",
                    new Incarnation((ulong)i),
                    $"10.0.{i >> 8}.{i & 255}:7400",
                    "",
                    "",
                    new string('h', 36),
                    "",
                    "rack",
                    1L << 30,
                    false
                )),
        ];
        ShardView[] shards =
        [
            .. members.Select(member => new ShardView(
                1,
                ShardState.Served,
                [new Replica(member.Id, member.Incarnation, ReplicaState.InSync)]
            )),
        ];
        byte[] buffer = new byte[AnswerCodec.BytesMax];
        int length = AnswerCodec.Encode(
            buffer,
            new ViewAnswer(RumError.None, "", 9, 9, new ClusterView(Guid.Empty, 1, 9, members, shards, shards.Length))
        );
        Assert.True(length > FrameCodec.ControlMessageBytesMax);
        Assert.True(AnswerCodec.TryDecode(buffer.AsSpan(0, length), out _));
        Assert.False(AnswerCodec.TryDecode(buffer.AsSpan(0, FrameCodec.ControlMessageBytesMax), out _));
        for (int part = 1; part < length; part += 997)
            Assert.False(AnswerCodec.TryDecode(buffer.AsSpan(0, part), out _));
    }
}
