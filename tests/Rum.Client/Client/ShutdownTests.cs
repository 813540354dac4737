using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Rum.Native;

namespace Rum.Client.Tests;

/// <summary>A host that stops while a dictionary has changes and the silo does not answer.</summary>
public sealed class ShutdownTests(Silo silo)
{
    private readonly string _name = $"shutdown {Guid.NewGuid()}";

    [Theory]
    [InlineData("the host")]
    [InlineData("a service")]
    [InlineData("the container")]
    public async Task The_wait_ends_with_an_error_and_the_flush_completes_when_the_silo_returns(string disposer)
    {
        Needs.Userfaultfd();
        RumDictionary<int, int> table = null!;
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.Configure<HostOptions>(static options => options.ShutdownTimeout = TimeSpan.FromTicks(1));
        builder.Services.AddSingleton<TimeProvider, NoWaiting>();
        builder.Services.AddRumClient($"Machines={silo.Machines};Transport=udp;Lease=10m");
        if (disposer == "a service")
            builder.Services.AddHostedService(_ => new Stopper(() => table.DisposeAsync()));
        IHost host = builder.Build();
        await host.StartAsync();
        table = await RumDictionary<int, int>.OpenOrCreateAsync(host.Services.GetRequiredService<RumClient>(), _name);
        table[1] = 2;
        using (silo.Stall())
        {
            Task ending = disposer == "the container" ? DisposeAsync() : host.StopAsync();
            var late = await Assert.ThrowsAsync<RumUnavailableException>(() => ending.WaitAsync(Eventually.Patience));
            Assert.Contains("may be lost", late.Message);
            await DisposeAsync().WaitAsync(Eventually.Patience);
            await table.DisposeAsync().AsTask().WaitAsync(Eventually.Patience);
        }

        await Eventually.Async(static () => !NativeSession.Exists, "the session ends");
        await using RumClient client = await silo.ConnectAsync();
        await using var reopened = await RumDictionary<int, int>.OpenAsync(client, _name, RumAccess.Read);
        Assert.Equal(2, reopened[1]);

        Task DisposeAsync() => ((IAsyncDisposable)host).DisposeAsync().AsTask();
    }

    [Fact]
    public async Task A_flush_can_be_cancelled_while_a_writer_waits_for_the_silo()
    {
        await using RumClient client = await silo.ConnectAsync();
        await using RumSegment segment = await client.AllocateAsync(
            Collections.HashTable<int, int>.BytesFor(Collections.HashTable<int, int>.NewHeader(new(), 0))
        );
        var table = RumDictionary<int, int>.Open(segment);
        using var cancellation = new CancellationTokenSource();
        Task flush;
        // What such a writer holds.
        lock (((Collections.HashStore)segment.Content!).Lock)
        {
            flush = table.FlushAsync(cancellation.Token).AsTask();
            cancellation.Cancel();
        }
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => flush);
    }

    [Fact]
    public async Task The_process_says_that_its_exit_waits_and_ends_when_the_silo_is_back()
    {
        Needs.Userfaultfd();
        using var child = new Child(
            new Dictionary<string, string> { ["RUM_MACHINES"] = silo.Machines, ["RUM_TRANSPORT"] = "udp" },
            "host",
            _name
        );
        await child.SaysAsync("written");
        Task<int> exit;
        using (silo.Stall())
        {
            exit = child.StopAsync();
            await child.SaysAsync("the exit waits");
        }
        Assert.True(await exit == 3, child.Said);
        Assert.DoesNotContain("could not be flushed at exit", child.Said);
    }

    private sealed class NoWaiting : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, TimeSpan.Zero, period);
    }

    private sealed class Stopper(Func<ValueTask> stop) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => stop().AsTask();
    }
}
