namespace Rum.Cluster.Tests.Recovery;

/// <summary>Silos with <c>--snapshot-on-stop</c> are stopped while a program writes and flushes.</summary>
public sealed class OrderlyStopTests : IDisposable
{
    private const string Paused = "named segments are paused";

    private readonly TemporaryDirectory _directory = new();
    private readonly TestCluster _cluster = new(3, "--plane", "static", "--snapshot-on-stop", "--lease", "2s")
    {
        Seats = true,
    };
    private Moments _moments = null!;
    private NativeProgram? _writer;

    private long Flushed => Moments.Steps(_writer!).LastOrDefault().Step;

    public void Dispose()
    {
        _writer?.Dispose();
        _cluster.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public Task A_stop_that_ends_the_quorum_loses_no_flushed_write() => A_shutdown_loses_no_flushed_write(3, "0 1 2");

    /// <summary>The silos in one word of the order stop together.</summary>
    [Theory]
    [Trait("kind", "long")]
    [SoakData(2, "0 1 2")]
    [SoakData(1, "2 1 0")]
    [InlineData(2, "012")]
    [InlineData(1, "01 2")]
    public async Task A_shutdown_loses_no_flushed_write(int copies, string order)
    {
        await StartAsync(copies);
        foreach (string together in order.Split(' '))
            await Task.WhenAll(together.Select(silo => StopAsync(silo - '0')));
        await _writer!.KillAsync();

        await _cluster.StartAllAsync();
        long moment = await _moments.VerifyAsync("orders");
        Assert.InRange(moment, Flushed, Flushed + 1);
        await _moments.WriteAsync("orders", 10);
        Assert.Equal(moment + 10, await _moments.VerifyAsync("orders"));
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task A_rolling_restart_pauses_no_writer()
    {
        await StartAsync(copies: 2);
        for (int silo = 0; silo < 3; silo++)
        {
            await _moments.RumAsync(0, "silo", "wait", _cluster.Address(silo).ToString());
            await StopAsync(silo);
            await WritesAsync();
            Assert.DoesNotContain(Paused, _cluster.Silo(silo).Said);
            _cluster.Start(silo, "--suspect", "30s");
            await _cluster.ReadyAsync(silo);
        }
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task Writes_resume_when_the_quorum_is_back()
    {
        await StartAsync(copies: 3);
        await StopAsync(0);
        await StopAsync(1);
        await _cluster.Silo(2).SaysAsync(Paused);

        _cluster.Start(0);
        await _cluster.Silo(2).SaysAsync("have resumed");
        await WritesAsync();
    }

    private async Task StartAsync(int copies)
    {
        _moments = new Moments(NativeProgram.CompileOwn("moments", _directory), _cluster);
        // On a busy machine, a silo that is suspected by mistake would change what a stop has to pause.
        for (int silo = 0; silo < 3; silo++)
            _cluster.Start(silo, "--suspect", "30s");
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_cluster.ReadyAsync));
        await Eventually.Async(
            async () => (await _cluster.StatusAsync()).Council.Count(static it => it.Role != "candidate") == 3,
            "three silos vote"
        );
        // For the writer's heap too.
        await _moments.RumAsync(0, "cluster", "copies", $"{copies}");
        await _moments.CreateAsync("orders", copies);
        _writer = _moments.Start("write", "orders");
        await WritesAsync();
    }

    private async Task StopAsync(int silo) =>
        Assert.True(await _cluster.Silo(silo).StopAsync() == 0, _cluster.Silo(silo).Said);

    private Task WritesAsync()
    {
        long before = Flushed;
        return Eventually.Async(() => Flushed > before + 20, "the writer goes on", () => _writer!.Output);
    }
}
