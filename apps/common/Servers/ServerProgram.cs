using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Rum.Cli;
using Rum.Silo;
using Rum.Silo.Logging;

namespace Rum.Servers;

/// <summary>
/// Runs a server from its start to its end: its log, its session with the silos, its files there, and its refusals.
/// </summary>
internal static class ServerProgram
{
    /// <summary>Returns the exit code.</summary>
    /// <param name="program">What it is called: "rum-kvs". What stands behind the dash is the name of its files'
    /// directory.</param>
    /// <param name="settings">Its settings.</param>
    /// <param name="serve">Serves until <see cref="ServerStart.Ended"/>.</param>
    /// <param name="stop">Ends it.</param>
    /// <param name="warmUp">Prepares a standby for a quick takeover, before it reports that it stands by.</param>
    public static async Task<int> RunAsync(
        string program,
        ServerSettings settings,
        Func<ServerStart, CancellationToken, Task> serve,
        CancellationToken stop,
        Func<RumClient, ILogger, Task>? warmUp = null
    )
    {
        using var lines = new LineLoggerProvider(settings.LogLevel, settings.LogJson);
        // Libraries tell much that only their developers need.
        using ILoggerFactory loggers = LoggerFactory.Create(b =>
            b.SetMinimumLevel(LogLevel.Trace)
                .AddProvider(lines)
                .AddFilter(
                    (category, level) =>
                        level >= LogLevel.Warning
                        || settings.LogLevel == LogLevel.Debug
                        || category!.StartsWith("Rum.", StringComparison.Ordinal)
                )
        );
        ILogger logger = loggers.CreateLogger("Rum.Servers");
        using X509Certificate2? certificate = ServerCertificate.Load(settings.TlsCertificate, settings.TlsKey);
        try
        {
            RumClientOptions options = ServerDirectory.Client(settings.Machines, settings.Lease, settings.Otlp);
            options.FaultTimeout = settings.Patience;
            await using RumClient client = await ServerConnection.OpenAsync(options, logger, stop);
            using CancellationTokenRegistration gone = client.SessionLost.Register(() =>
                ServerDirectory.EndNow(program)
            );
            await using StandbyPages? standby = settings.Standby ? new StandbyPages(settings, loggers) : null;
            async Task StandByAsync()
            {
                if (warmUp is not null)
                    await warmUp(client, logger);
                await standby!.StartAsync(stop);
            }
            await using RumDirectory directory = await ServerDirectory.OpenAsync(
                client,
                program[(program.IndexOf('-') + 1)..],
                settings.Name,
                settings.Copies,
                settings.Lease,
                standby is null ? null : StandByAsync,
                logger,
                stop
            );
            if (standby is not null)
                await standby.DisposeAsync();
            ListenAddress.Check(settings.Address);
            var start = new ServerStart(directory, certificate, loggers);
            await using (stop.Register(start.End))
                await serve(start, stop);
            return ExitCode.Ok;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return ExitCode.Ok;
        }
        catch (SiloStartException e)
        {
            // What /health and the like are served by is a silo's.
            throw new CommandFailedException(ExitCode.Failed, e.Message);
        }
        catch (RumException e)
        {
            throw new CommandFailedException(
                e is RumUnavailableException ? ExitCode.NoSilo : ExitCode.Failed,
                e.Message
            );
        }
    }
}

/// <summary>What a server begins with.</summary>
/// <param name="Directory">Its files, which no other server has.</param>
/// <param name="Certificate">What it shows its clients; null: connections are in clear.</param>
/// <param name="Loggers">Where it tells what happens.</param>
internal sealed record ServerStart(RumDirectory Directory, X509Certificate2? Certificate, ILoggerFactory Loggers)
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completed when it is to end.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Says that it is to end.</summary>
    public void End() => _ended.TrySetResult();
}
