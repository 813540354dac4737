using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Rum.Cli;
using Rum.Core.Configuration;
using Rum.KeyValue;
using Rum.KeyValue.Devices;
using Rum.Servers;

namespace Rum.Kvs;

/// <summary>Runs a server from its start to its end.</summary>
internal static class KvsProgram
{
    /// <summary>What it is called.</summary>
    public const string Name = "rum-kvs";

    private static readonly TimeSpan Progress = TimeSpan.FromSeconds(2);

    public static Task<int> RunAsync(KvsSettings settings, CancellationToken stop) =>
        ServerProgram.RunAsync(
            Name,
            settings.Server,
            (start, token) => ServeAsync(settings, start, token),
            stop,
            (client, logger) => WarmUp.RunAsync(client, settings.Server, logger, stop)
        );

    private static async Task ServeAsync(KvsSettings settings, ServerStart start, CancellationToken stop)
    {
        ILogger logger = start.Loggers.CreateLogger("Rum.Kvs");
        await using SiloStore store = await SiloStore.OpenAsync(start.Directory, settings.Server.Lease, logger);
        using CancellationTokenRegistration lost = store.Lost.Register(() =>
            ServerDirectory.EndNow(Name, store.LostBecause)
        );
        var options = new KeyValueServerOptions
        {
            Addresses = [settings.Server.Address],
            ClusterAddress = settings.Cluster,
            Memory = settings.Memory,
            Commit = settings.Commit,
            Checkpoint = settings.Checkpoint,
            RedisVersion = settings.RedisVersion,
            Password = settings.Password,
            AclFile = settings.Acl,
            Certificate = start.Certificate,
            Stop = start.End,
            Devices = store,
        };
        await using var pages = new KvsPages(settings.Server, store, start.Loggers);
        await pages.StartAsync(stop);
        await using var server = new KeyValueServer(options, start.Loggers);
        long begun = Environment.TickCount64;
        try
        {
            await RecoverAsync(server, store, logger);
        }
        catch (SocketException e)
        {
            throw new CommandFailedException(
                ExitCode.Failed,
                $"cannot listen on {settings.Server.Address}: {e.Message}. Choose another with --port or --bind"
            );
        }
        await using var room = new RoomWatch(
            settings.Server,
            () => options.CheckpointBytes(server.UnsavedBytes),
            store.Room
        );
        pages.Ready(server);
        KvsLog.Serves(
            logger,
            settings.Server.Name,
            settings.Server.Address,
            ByteSize.Format(settings.Memory),
            (Environment.TickCount64 - begun) / 1000.0
        );
        await start.Ended;
        KvsLog.Stops(logger);
    }

    // Garnet can't be stopped meanwhile, but killed at any moment.
    private static async Task RecoverAsync(KeyValueServer server, SiloStore store, ILogger logger)
    {
        Task starting = Task.Run(server.Start, CancellationToken.None);
        while (await Task.WhenAny(starting, Task.Delay(Progress)) != starting)
            KvsLog.Recovers(logger, store.Counters.BytesRead >> 20);
        await starting;
    }
}
