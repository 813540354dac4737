using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Rum.KeyValue;
using Rum.KeyValue.Devices;
using Rum.KeyValue.Sessions;
using Rum.Servers;

namespace Rum.Kvs;

/// <summary>
/// Has a standby write and load a small scratch store. Half of a first load is the compilation of the engine, which
/// clients would otherwise wait for when it takes over.
/// </summary>
internal static class WarmUp
{
    private const int Keys = 256;

    // Full silos make the engine wait for capacity.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Never fails: a standby that is not warm only takes over more slowly. After <see cref="Timeout"/>, the warm-up
    /// continues in the background.
    /// </summary>
    public static async Task RunAsync(RumClient client, ServerSettings settings, ILogger logger, CancellationToken stop)
    {
        try
        {
            await Task.Run(() => RunAndLogAsync(client, settings, logger, stop), stop).WaitAsync(Timeout, stop);
        }
        catch (TimeoutException)
        {
            KvsLog.StillWarmingUp(logger);
        }
    }

    private static async Task RunAndLogAsync(
        RumClient client,
        ServerSettings settings,
        ILogger logger,
        CancellationToken stop
    )
    {
        try
        {
            await WriteAndLoadAsync(client, settings);
            KvsLog.Warm(logger);
        }
        catch (Exception e) when (!stop.IsCancellationRequested)
        {
            KvsLog.NotWarm(logger, e.Message);
        }
    }

    private static async Task WriteAndLoadAsync(RumClient client, ServerSettings settings)
    {
        // Outside "kvs/", so that no user's store has this name.
        string name = $"kvs-warm-up/{settings.Name}";
        // A standby that was killed may have left it.
        await client.DeleteDirectoryAsync(name);
        await ServeAsync(client, name, settings.Lease);
        await ServeAsync(client, name, settings.Lease);
        await client.DeleteDirectoryAsync(name);
    }

    private static async Task ServeAsync(RumClient client, string name, TimeSpan lease)
    {
        var options = new RumDirectoryOptions { Copies = 1, Wait = TimeSpan.Zero };
        await using RumDirectory directory = await client.OpenDirectoryAsync(name, RumAccess.Write, options);
        await using SiloStore store = await SiloStore.OpenAsync(directory, lease, NullLogger.Instance);
        await using var server = new KeyValueServer(
            new KeyValueServerOptions { Memory = KeyValueServerOptions.MemoryMin, Devices = store },
            NullLoggerFactory.Instance
        );
        server.Start();
        server.Run(ReadAndWrite);
    }

    private static bool ReadAndWrite(EngineSession session)
    {
        for (int key = 0; key < Keys; key++)
        {
            session.Ask(session.Question(2).Add("GET"u8).Add(key));
            session.Ask(session.Question(3).Add("SET"u8).Add(key).Add(key));
        }
        return true;
    }
}
