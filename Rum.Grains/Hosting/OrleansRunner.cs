using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Rum.Silo;
using Rum.Silo.Configuration;
using Rum.Silo.Logging;

namespace Rum.Grains.Hosting;

/// <summary>
/// Keeps an Orleans host beside a silo of RUM: starts one, and when it can't start or can't go on stops it and starts
/// another, for as long as the silo runs.
/// </summary>
internal sealed partial class OrleansRunner(SiloNode node, GrainGateway gateway, ILoggerFactory loggers)
{
    // Orleans' default of a million allocates 18 MB of hash buckets. They become resident page by page as grains come
    // and go, and the garbage collector allows large garbage in proportion to them. A miss costs one directory lookup.
    private const int DirectoryCacheSize = 16_384;

    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StartPatience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan SlowStart = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(5);

    private readonly ILogger _log = loggers.CreateLogger("Rum.Grains");
    private readonly GrainCallCounters _counters = new();
    private readonly RepeatLimiter _repeats = new(TimeProvider.System);
    private readonly SiloGeneration _generation = new();
    private bool _published;
    private string _failure = "";

    /// <summary>How often a host was started.</summary>
    public int Starts { get; private set; }

    private IPEndPoint Listen => node.Settings.Listen;

    /// <summary>
    /// Runs until stopped. <paramref name="configure"/> adds clustering and whatever else, <paramref name="started"/>
    /// hears of each host's services.
    /// </summary>
    public async Task RunAsync(
        Action<HostApplicationBuilder> configure,
        Action<IServiceProvider?> started,
        CancellationToken stop
    )
    {
        if (!_published)
            _counters.PublishTo(node.Metrics);
        (_published, _failure, gateway.WhyClosed) = (true, "", "Orleans is starting");
        TimeSpan pause = TimeSpan.FromMilliseconds(250);
        while (!stop.IsCancellationRequested)
        {
            if (await TryRunAsync(configure, started, stop))
                pause = TimeSpan.FromMilliseconds(250);
            await Task.Delay(pause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            pause = pause * 2 > PauseMax ? PauseMax : pause * 2;
        }
        _repeats.Flush();
    }

    // False: the host did not start.
    private async Task<bool> TryRunAsync(
        Action<HostApplicationBuilder> configure,
        Action<IServiceProvider?> started,
        CancellationToken stop
    )
    {
        Starts++;
        OrleansHost? host = null;
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(stop);
        patience.CancelAfter(StartPatience);
        try
        {
            host = Build(configure);
            await StartAsync(host, patience.Token);
        }
        // Whatever keeps Orleans from starting, its clustering above all, the pages must be served on, and it is
        // tried again.
        catch (Exception e)
        {
            if (host is not null && _generation.LearnFrom(host.Services))
                LogClockSetBack();
            else if (!patience.IsCancellationRequested)
                Fail(Explain(e.GetBaseException()));
            await patience.CancelAsync();
            if (host is not null)
                await EndAsync(host, stop);
            return false;
        }
        patience.CancelAfter(Timeout.InfiniteTimeSpan);
        _generation.LearnFrom(host.Services);
        await ServeAsync(host, started, stop);
        await EndAsync(host, stop);
        node.Plane.ActiveSilos = _counters.ActiveSilos = 0;
        return true;
    }

    private async Task StartAsync(OrleansHost host, CancellationToken patience)
    {
        Task starting = host.StartAsync(patience);
        Task<Task> ended = Task.WhenAny(starting, host.Fatal);
        if (await Task.WhenAny(ended, Task.Delay(SlowStart, patience)) != ended && !patience.IsCancellationRequested)
            Fail(WhyNotJoined());
        if (await ended.WaitAsync(patience) != starting)
            throw new OrleansException(await host.Fatal);
        await starting;
    }

    private async Task ServeAsync(OrleansHost host, Action<IServiceProvider?> started, CancellationToken stop)
    {
        (_failure, gateway.WhyClosed) = ("", "Orleans is restarting");
        started(host.Services);
        LogJoined(node.Settings.Name);
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(
            stop,
            host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping
        );
        await ((Task)host.Fatal.WaitAsync(stopping.Token)).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding
        );
        started(null);
        if (stop.IsCancellationRequested)
            gateway.WhyClosed = "Orleans is stopping";
        gateway.Close();
    }

    // The next host needs this one's ports. A silo that stops does not wait long: the others will mark it dead.
    private async Task EndAsync(OrleansHost host, CancellationToken stop)
    {
        Task ending = host.EndAsync(host.Fatal.IsCompleted ? TimeSpan.Zero : StopPatience);
        await ending.WaitAsync(StartPatience, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            await ending.WaitAsync(StopPatience, CancellationToken.None);
        }
        catch (Exception e)
        {
            LogNotStopped(e.GetBaseException().Message);
        }
    }

    private string WhyNotJoined() =>
        $"it has not joined its cluster within {SlowStart.TotalSeconds:0} s. Check that the silos can reach their "
        + $"membership table, and each other's TCP port (this one's is {node.Settings.Self.Port})";

    private string Explain(Exception cause) =>
        cause is SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse }
            ? $"TCP port {Listen.Port} or {OrleansSettings.GatewayOf(Listen).Port} is in use"
            : cause.Message;

    // Logs each cause once.
    private void Fail(string reason)
    {
        gateway.WhyClosed = $"Orleans failed to start: {reason}";
        if (reason != _failure)
            LogNotStarted(reason);
        _failure = reason;
    }

    private OrleansHost Build(Action<HostApplicationBuilder> configure)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(
            new HostApplicationBuilderSettings { ApplicationName = "rum", DisableDefaults = true }
        );
        builder.Services.AddSingleton<ILoggerFactory>(new QuietLoggers(loggers, _repeats));
        // Signals are the silo's business.
        builder.Services.Replace(ServiceDescriptor.Singleton<IHostLifetime, NoLifetime>());
        RejoinOnFatalError handler = new(new Logger<RejoinOnFatalError>(loggers));
        builder.Services.AddSingleton<IFatalErrorHandler>(handler);
        builder.Services.AddSingleton(_counters);
        builder.Services.AddSingleton<TimeProvider, SteadyTime>();
        builder.UseOrleans(silo =>
            silo.AddRum(node, gateway)
                .Configure<ClusterOptions>(options => (options.ClusterId, options.ServiceId) = ("rum", "rum"))
                .Configure<SiloMessagingOptions>(options => options.ResponseTimeout = TimeSpan.FromSeconds(10))
                .Configure<GrainDirectoryOptions>(options => options.CacheSize = DirectoryCacheSize)
                .Configure<ClusterMembershipOptions>(ClockTolerance.Apply)
        );
        configure(builder);
        _generation.AddTo(builder.Services);
        return new OrleansHost(builder.Build(), handler.Fatal);
    }

    [LoggerMessage(340, LogLevel.Information, "Orleans has joined its cluster as {Name}")]
    private partial void LogJoined(string name);

    [LoggerMessage(
        341,
        LogLevel.Warning,
        "Orleans failed to start: {Reason}; retrying. Pages are still served, and commands go directly to the council"
    )]
    private partial void LogNotStarted(string reason);

    [LoggerMessage(342, LogLevel.Debug, "the Orleans host did not stop in time: {Reason}")]
    private partial void LogNotStopped(string reason);

    [LoggerMessage(
        349,
        LogLevel.Warning,
        "an earlier run of this silo had a later clock; joining Orleans again as its successor. Check: rum doctor"
    )]
    private partial void LogClockSetBack();

    private sealed class NoLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
