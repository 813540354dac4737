using System.CommandLine;
using Microsoft.Extensions.Logging;
using Rum.Cli.Output;
using Rum.Cli.Planes;
using Rum.FastPath.Linux;
using Rum.Silo;
using Rum.Silo.Configuration;
using Rum.Silo.Council;
using Rum.Silo.Logging;
using Rum.Silo.Storage;

namespace Rum.Cli.Commands;

/// <summary><c>rum silo</c>.</summary>
internal static class SiloCommands
{
    public static Command Build() =>
        new("silo", "Run, drain and remove silos (memory servers)")
        {
            BuildRun(),
            SiloMemberCommands.BuildWait(),
            SiloMemberCommands.BuildDrain(),
            SiloMemberCommands.BuildResize(),
            SiloMemberCommands.BuildRemove(),
        };

    private static ExampleCommand BuildRun()
    {
        var command = new ExampleCommand(
            "run",
            "Run a silo until SIGINT or SIGTERM. Each option can also be set in the --config file "
                + "(without the dashes) or as a variable such as RUM_SILO_MEMORY. The command line "
                + "overrides the environment, which overrides the file.",
            "rum silo run --dev",
            "rum silo run --machines machines.csv --memory 4G",
            "rum silo run --machines machines.csv --self 10.0.0.1:7400 --memory 4G --data /var/lib/rum",
            "rum silo run --machines machines.csv --announce 203.0.113.7 --memory 4G    # "
                + "in a container whose UDP port 7400 that machine publishes",
            "RUM_SILO_MEMORY=8G rum silo run --config /etc/rum/silo.json"
        );
        var options = new SettingOptions(command, SiloSetting.Group);
        command.SetAction(
            async (parsed, _) =>
            {
                using var stop = new StopSignals();
                SettingSources sources = options.Read(parsed);
                MisspeltVariables.Warn(silo: true);
                return await SiloSettingsCheck.ReadAsync(sources, stop.Token) is { } settings
                    ? await RunAsync(settings, stop.Token)
                    : ExitCode.Ok;
            }
        );
        return command;
    }

    internal static async Task<int> RunAsync(SiloSettings settings, CancellationToken stop)
    {
        using var lines = new LineLoggerProvider(settings.LogLevel, settings.LogJson)
        {
            Colours =
                !Console.IsErrorRedirected && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("NO_COLOR")),
        };
        using ILoggerFactory loggers = LoggerFactory.Create(b => b.SetMinimumLevel(LogLevel.Trace).AddProvider(lines));
        try
        {
            try
            {
                await RunAsync(CheckPlane(settings), loggers, stop);
            }
            catch (SiloStartException e) when (e.InnerException is CouncilUnreachableException { WantsKey: true })
            {
                if (SiloNode.WithNearbyKey(settings) is not { } keyed)
                    throw;
                await RunAsync(keyed, loggers, stop);
            }
            return ExitCode.Ok;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Stopped before it had a place in the cluster.
            return ExitCode.Ok;
        }
        catch (Exception e) when (e is CouncilStoreException or SiloStartException)
        {
            throw new CommandFailedException(ExitCode.Failed, e.Message);
        }
    }

    private static SiloSettings CheckPlane(SiloSettings settings)
    {
        if (settings.Plane == SiloPlane.Orleans && PlaneRunner.Objection(settings) is { } why)
            throw new CommandFailedException(ExitCode.Usage, why);
        return settings;
    }

    private static async Task RunAsync(SiloSettings settings, ILoggerFactory loggers, CancellationToken stop)
    {
        await using SiloNode node = SiloNode.Create(settings, loggers);
        using var trimmer = new HeapTrimmer();
        await using var planes = new PlaneRunner(node, loggers);
        await node.StartAsync(loggers, stop);
        await RunAsync(node, planes, stop);
    }

    // The plane stops before the silo leaves, so that it can still write to a membership table on the council.
    private static async Task RunAsync(SiloNode node, PlaneRunner planes, CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task planesRun = node.LeavesAfter = planes.RunAsync(end.Token);
        Task running = node.RunAsync(() => PrintWelcome(node.Settings, node.Plane.Wanted.Orleans), end.Token);
        await Task.WhenAny(running, planesRun);
        await end.CancelAsync();
        await planesRun;
        await running;
    }

    private static void PrintWelcome(SiloSettings settings, bool orleans)
    {
        if (!settings.Dev)
            return;
        bool usual = settings.Self.Equals(
            new System.Net.IPEndPoint(System.Net.IPAddress.Loopback, Core.Configuration.Endpoint.DefaultPort)
        );
        string silo = usual ? "" : $" --silo {settings.Self}";
        using var text = new StringWriter();
        text.WriteLine(
            $"""
            The silo runs at {settings.Self} with {Core.Configuration.ByteSize.Format(
                settings.Memory
            )}; Ctrl-C stops it and discards its data.
            Paste into another terminal:

              {OwnName.Rum} status{silo}
            """
        );
        text.WriteLine(
            usual
                ? "\nIn a program, rum_init(NULL) finds this silo automatically."
                : $"  echo {settings.Self} > /tmp/machines.csv; export "
                    + $"RUM_MACHINES=/tmp/machines.csv\n\nIn a program, rum_init(NULL) finds this silo "
                    + $"through RUM_MACHINES."
        );
        if (settings.Http is not null)
            text.WriteLine($"\nStatus page:       {settings.HttpUrl}/rum");
        if (settings.Http is not null && orleans)
            text.WriteLine($"Orleans dashboard: {settings.HttpUrl}/dashboard/");
        _ = StandardStreams.TryWrite(StandardStreams.Output, text.ToString(), timeoutMs: 0);
    }
}
