using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Rum.FastPath.Keys;
using Rum.Silo.Council;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Processes;

/// <summary>A silo with many sessions under a flood of <see cref="Strangers"/>, in a network of its own.</summary>
[Collection(nameof(FloodTests))]
[CollectionDefinition(nameof(FloodTests), DisableParallelization = true)]
public sealed class FloodTests : IDisposable
{
    private const double RateMin = 0.8;
    private const int WindowMs = 300,
        Turns = 25;

    private readonly TemporaryDirectory _directory = new();

    private string Root => _directory.File("cluster.key");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Programs_start_and_work_in_a_flood_and_forgeries_cost_no_key_agreement()
    {
        const int Sessions = 50;
        if (!await EnterAsync())
            return;
        using TestCluster cluster = await StartAsync();
        Strangers strangers = NewStrangers(handshakesOnly: false);
        using var end = new CancellationTokenSource();
        Task flood = strangers.FloodAsync(cluster.Address(0), end.Token);
        await Eventually.Async(
            async () => await CountAsync(cluster, "refused.flood") > 0,
            "the kernel drops strangers"
        );
        await OpenSessionsAsync(cluster, Sessions);
        using NativeProgram program = await StartProgramAsync(cluster);
        await LoadsAsync(program);
        await Eventually.Async(
            async () =>
                await CountAsync(cluster, "refused.replayed") > 1000
                && await CountAsync(cluster, "refused.wrong.key") > 1000,
            "a thousand replays and a thousand forgeries are refused"
        );
        await end.CancelAsync();
        await flood;
        // An honest client that a busy machine keeps waiting begins anew.
        long honest = await CountAsync(cluster, "handshakes");
        Assert.InRange(await CountAsync(cluster, "agreements"), Sessions, (2 * honest) + strangers.HalfOpen);
        Assert.Equal(Sessions + 1, (await cluster.StatusAsync()).Sessions);
    }

    /// <summary>The median of a fixed number of paired turns.</summary>
    [Fact]
    [Trait("plane", "static")]
    public async Task Programs_keep_their_rate_beside_a_thousand_sessions()
    {
        const int Sessions = 1000;
        Assert.SkipUnless(Soak.Runs, "A measurement, for a quiet machine: RUM_SOAK=1.");
        if (!await EnterAsync())
            return;
        using TestCluster cluster = await StartAsync();
        await OpenSessionsAsync(cluster, Sessions);
        using NativeProgram program = await StartProgramAsync(cluster);
        double[] rates =
        [
            await MeasureAsync(cluster, program, handshakesOnly: false),
            await MeasureAsync(cluster, program, handshakesOnly: true),
        ];
        Assert.All(rates, static rate => Assert.True(rate >= RateMin));
        Assert.Equal(Sessions + 1, (await cluster.StatusAsync()).Sessions);
    }

    private async Task<double> MeasureAsync(TestCluster cluster, NativeProgram program, bool handshakesOnly)
    {
        // The flood's sender needs a processor, too. So it is compared with the same sent where nobody reads.
        using var nobody = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        nobody.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        Strangers strangers = NewStrangers(handshakesOnly);
        var rates = new List<double>();
        // The turns before 0 are the just-in-time compiler's.
        for (int turn = -3; turn < Turns; turn++)
        {
            bool floodedFirst = turn % 2 == 0;
            double ratio = await WindowAsync(floodedFirst) / await WindowAsync(!floodedFirst);
            if (turn >= 0)
                rates.Add(floodedFirst ? ratio : 1 / ratio);
        }
        rates.Sort();
        (double low, double median, double high) = (rates[Turns / 4], rates[Turns / 2], rates[3 * Turns / 4]);
        string kind = handshakesOnly ? "handshakes" : "mixed frames";
        TestContext.Current.TestOutputHelper?.WriteLine(
            FormattableString.Invariant(
                $"flood of {kind}: {median:0.00}x of the rate, quartiles {low:0.00} and {high:0.00} of {Turns} turns"
            )
        );
        return median;

        async Task<double> WindowAsync(bool flooded)
        {
            using var end = new CancellationTokenSource();
            Task flood = strangers.FloodAsync(
                flooded ? cluster.Address(0) : (IPEndPoint)nobody.LocalEndPoint!,
                end.Token
            );
            long loads = await LoadsAsync(program);
            await end.CancelAsync();
            await flood;
            return loads;
        }
    }

    private static Task<bool> EnterAsync([CallerMemberName] string test = "") =>
        OwnNetwork.EnterAsync($"{typeof(FloodTests).FullName}.{test}");

    private async Task<TestCluster> StartAsync()
    {
        ClusterKeys.Create(Root);
        ProcessKeys.Use(Root);
        var cluster = new TestCluster(1, "--lease", "10m") { KeyFile = Root };
        await cluster.StartAllAsync();
        return cluster;
    }

    private Strangers NewStrangers(bool handshakesOnly)
    {
        File.WriteAllText(_directory.File("noisy.key"), ClusterKeys.Read(Root).OfTenantNamed("noisy"));
        return new Strangers(ClusterKeys.Read(_directory.File("noisy.key")), handshakesOnly);
    }

    // Each with a socket, and so a handshake, of its own.
    private static async Task OpenSessionsAsync(TestCluster cluster, int sessions)
    {
        for (int session = 0; session < sessions; session++)
        {
            using RemoteCouncil council = cluster.Council();
            await TestCluster.OpenSessionAsync(council);
        }
    }

    private async Task<NativeProgram> StartProgramAsync(TestCluster cluster)
    {
        NativeProgram program = NativeProgram.Start(
            NativeProgram.CompileOwn("rate", _directory),
            new()
            {
                ["RUM_MACHINES"] = cluster.Machines,
                ["RUM_CACHE"] = "4M",
                ["RUM_KEY_FILE"] = Root,
                ["RUM_TRANSPORT"] = "udp",
            }
        );
        await program.WaitForAsync("filled");
        return program;
    }

    private static async Task<long> CountAsync(TestCluster cluster, string counter)
    {
        (HttpStatusCode Status, string Text) page = (default, "");
        await Eventually.Async(
            async () => (page = await cluster.GetAsync(0, "/stats")).Status == HttpStatusCode.OK,
            "/stats answers"
        );
        return JsonSerializer.Deserialize(page.Text, ReportJson.Default.StatsReport)!.Counters[
            $"rum.silo.seal.{counter}"
        ];
    }

    /// <summary>How many pages the program loads in a window; all must be right.</summary>
    private static async Task<long> LoadsAsync(NativeProgram program)
    {
        string[] Said() => [.. program.Lines.Where(static line => line.StartsWith("loads", StringComparison.Ordinal))];
        int before = Said().Length;
        program.Say($"{WindowMs}");
        await Eventually.Async(() => Said().Length > before, "a turn ends", () => program.Output);
        string[] words = Said()[^1].Split(' ');
        Assert.Equal("0", words[3]);
        long loads = long.Parse(words[1], CultureInfo.InvariantCulture);
        Assert.True(loads > 0, program.Output);
        return loads;
    }
}
