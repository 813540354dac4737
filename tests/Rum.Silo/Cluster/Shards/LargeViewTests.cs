using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.FastPath.Frames;
using Rum.Silo.Council;

namespace Rum.Cluster.Tests.Processes;

/// <summary>
/// A real silo and a real program in a cluster whose view exceeds a control message: silos that offer nothing and are
/// nowhere, with as much to say of themselves as is allowed.
/// </summary>
public sealed class LargeViewTests
{
    private const int MadeUp = 300,
        WordsMax = 255;

    // Where nobody else is: silos talk to each other.
    private readonly int _nobody = Ports.Free();

    [Fact]
    [Trait("kind", "long")]
    [Trait("plane", "static")]
    public async Task AProgramOpensASessionAndHearsOfWhoJoinsLater()
    {
        using var directory = new TemporaryDirectory();
        string program = NativeProgram.CompileOwn("stranger", directory);
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        using RemoteCouncil council = cluster.Council();
        for (int i = 1; i <= MadeUp; i++)
            await JoinAsync(council, i);
        var answer = (ViewAnswer)await council.AskAsync(new GetView(0), default);
        Assert.Equal(MadeUp + 1, answer.View!.Members.Count);
        int bytes = AnswerCodec.Encode(new byte[AnswerCodec.BytesMax], answer);
        Assert.True(bytes > FrameCodec.ControlMessageBytesMax, $"the view has {bytes} bytes: nothing is shown");

        var environment = new Dictionary<string, string>
        {
            ["RUM_MACHINES"] = cluster.Machines,
            ["RUM_CACHE"] = "4M",
            ["RUM_START_TIMEOUT"] = "60s",
        };
        using NativeProgram first = NativeProgram.Start(program, environment, "A");
        await first.WaitForAsync("filled");
        // What is allocated is told only when the program has the view that it was allocated under.
        await JoinAsync(council, MadeUp + 1);
        first.Say("alloc");
        await first.WaitForAsync("says 0 nothing");
        first.Say("read");
        await first.WaitForAsync("read own 4096, foreign 0, gone 0");
        Assert.Equal(0, await first.EndAsync());

        // The status is long, too.
        Assert.Equal(MadeUp + 2, (await cluster.StatusAsync()).Silos.Count);
    }

    private async Task<Result> JoinAsync(RemoteCouncil council, int number)
    {
        string words = $"{number}-".PadRight(WordsMax, 'x');
        var silo = new Member(
            default,
            words,
            new Incarnation((ulong)number),
            $"127.0.{2 + (number / 250)}.{1 + (number % 250)}:{_nobody}",
            words,
            words,
            words,
            words,
            words,
            0,
            false
        );
        await council.AskAsync(
            new SiloHeartbeat(default, silo.Incarnation, 0) { Facts = SiloFacts.OfThisBuild },
            default
        );
        return await TestCluster.DecideAsync(council, default, new Join(silo));
    }
}
