using System.Net;
using Microsoft.Extensions.Logging;
using Rum.Cli;
using Rum.FastPath.Keys;
using Rum.S3.Http;
using Rum.S3.Operations;
using Rum.S3.Signing;
using Rum.S3.Store;
using Rum.Servers;

namespace Rum.S3;

/// <summary>Runs a server from its start to its end.</summary>
internal static class S3Program
{
    /// <summary>What it is called.</summary>
    public const string Name = "rum-s3";

    public static Task<int> RunAsync(S3Settings settings, CancellationToken stop) =>
        ServerProgram.RunAsync(Name, settings.Server, (start, token) => ServeAsync(settings, start, token), stop);

    private static async Task ServeAsync(S3Settings settings, ServerStart start, CancellationToken stop)
    {
        ILogger logger = start.Loggers.CreateLogger("Rum.S3");
        await using Pulse pulse = await Pulse.StartAsync(start.Directory, settings.Server.Lease, static why =>
            ServerDirectory.EndNow(Name, why)
        );
        await using ObjectStore store = await ObjectStore.OpenAsync(start.Directory, pulse, settings.FirstKey, logger);
        // Said once, and kept with the data: so before anything else can go wrong.
        if (store.FirstKey is { } made && settings.FirstKey is null)
            Console.WriteLine(Tell(made, settings.Server.Address));
        List<AccessKey> stays = [.. store.Metadata.Read(static tables => tables.AccessKeys()), .. settings.Keys];
        if (settings.FirstKey is { } said)
            stays.Add(said);
        var keys = new Keyring(stays, store.Metadata.Read(static tables => tables.Users()));
        await using var server = new S3Server(
            settings.Server.Address,
            start.Certificate,
            settings.Region,
            settings.Domains,
            store,
            keys,
            start.Loggers
        );
        try
        {
            await server.StartAsync(stop);
        }
        catch (IOException e)
        {
            throw new CommandFailedException(
                ExitCode.Failed,
                $"cannot listen on {settings.Server.Address}: {e.Message} Choose another with --port or --bind"
            );
        }
        ServerState State() => new(true, store.IsFresh, store.IsFresh ? "" : "the silos do not answer", pulse.StaleFor);
        await using var pages = new ServerPages(
            Name,
            settings.Server,
            State,
            () => Count(store),
            S3Metrics.All,
            start.Loggers
        );
        await pages.StartAsync(stop);
        await using var expiry = new Expiry(store, TimeProvider.System, logger);
        expiry.Start();
        S3Log.Serves(logger, settings.Server.Name, settings.Server.Address);
        await start.Ended;
        S3Log.Stops(logger);
    }

    // Output that is not a terminal may be a log or a journal.
    private static string Tell(AccessKey key, IPEndPoint address)
    {
        string text = $"access key {key.Id}\nsecret key {key.Secret}";
        return !Console.IsOutputRedirected ? text
            : NearbyKeys.TryOfferPassword(address, text) is { } file ? $"the new store's credentials are in {file}"
            : "the new store's credentials cannot be saved; restart with RUM_S3_ACCESS_KEY and RUM_S3_SECRET_KEY";
    }

    private static Dictionary<string, long> Count(ObjectStore store)
    {
        Dictionary<string, long> all = store.Counters.Read();
        List<Bucket> buckets = store.Metadata.Read(static tables => tables.Buckets());
        (all["buckets"], all["objects"], all["bytes"]) = (
            buckets.Count,
            buckets.Sum(static one => one.Objects),
            buckets.Sum(static one => one.Bytes)
        );
        return all;
    }
}
