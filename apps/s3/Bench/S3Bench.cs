using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Rum.Cli;
using Rum.S3.Signing;
using Rum.S3.Store;
using Rum.Servers;

namespace Rum.S3.Bench;

/// <summary>
/// Measures a server on a cluster, and by turns the plain one beside it: a line of JSON for each figure, as rum-bench
/// reads them.
/// </summary>
internal static class S3Bench
{
    private const int Keys = 1_000_000,
        KeysAtOnce = 2000;
    private const string Name = "bench";

    /// <summary>What all sign with.</summary>
    public static readonly AccessKey Key = new("bench", "benchbench");

    public static async Task RunAsync(string machines, string directory)
    {
        await FillAsync(machines);
        (int port, int plainPort) = (FreePort(), FreePort());
        using Process server = Start("--machines", machines, "--name", Name, "--port", $"{port}", "--http", "off");
        using Process plain = Start("bench", "--plain", $"{plainPort}", "--directory", directory);
        try
        {
            await Task.WhenAll(SaysAsync(server.StandardError, "serves"), SaysAsync(plain.StandardOutput, "serves"));
            using SignedClient client = new(new Uri($"http://127.0.0.1:{port}"), Key),
                beside = new(new Uri($"http://127.0.0.1:{plainPort}"), Key);
            await PairAsync("4k", 4096, 4000, 16, client, beside);
            await PairAsync("1m", 1 << 20, 60, 1, client, beside);
            await PairAsync("64m", 64 << 20, 4, 1, client, beside);
            Print(
                "s3.list",
                await MeasureAsync(60, 1, i =>
                    client.GetAsync("/names", $"list-type=2&start-after={i * (Keys / 60):d9}")
                )
            );
        }
        finally
        {
            server.Kill();
            plain.Kill();
            await Task.WhenAll(server.WaitForExitAsync(), plain.WaitForExitAsync());
        }
    }

    // Each turn of one is followed by one of the other, so that both have the same machine.
    private static async Task PairAsync(
        string size,
        int bytes,
        int operations,
        int connections,
        SignedClient client,
        SignedClient beside
    )
    {
        byte[] body = RandomNumberGenerator.GetBytes(bytes);
        string hash = Convert.ToHexStringLower(SHA256.HashData(body));
        List<double>[] times =
        [
            [],
            [],
            [],
            [],
        ];
        double[] seconds = new double[4];
        // The first turn warms up.
        for (int turn = 0; turn < 4; turn++)
        {
            for (int kind = 0; kind < 4; kind++)
            {
                SignedClient one = kind % 2 == 0 ? client : beside;
                (List<double> taken, double all) = await MeasureAsync(operations, connections, i =>
                    kind < 2
                        ? one.PutAsync($"/sizes/{size}-{i % 64}", body, hash)
                        : one.GetAsync($"/sizes/{size}-{i % Math.Min(operations, 64)}")
                );
                if (turn == 0)
                    continue;
                times[kind].AddRange(taken);
                seconds[kind] += all;
            }
        }
        string many = connections > 1 ? $".{connections}" : "";
        string[] names =
        [
            $"s3.put.{size}{many}",
            $"s3.plain.put.{size}{many}",
            $"s3.get.{size}{many}",
            $"s3.plain.get.{size}{many}",
        ];
        // What a figure is compared with comes before it.
        foreach (int kind in (int[])[1, 0, 3, 2])
            Print(names[kind], (times[kind], seconds[kind]));
    }

    private static async Task<(List<double> TimesUs, double Seconds)> MeasureAsync(
        int operations,
        int connections,
        Func<int, Task<long>> operation
    )
    {
        var times = new List<double>();
        int next = 0;
        var all = Stopwatch.StartNew();
        await Task.WhenAll(
            Enumerable
                .Range(0, connections)
                .Select(async _ =>
                {
                    for (int i; (i = Interlocked.Increment(ref next) - 1) < operations; )
                    {
                        long begun = Stopwatch.GetTimestamp();
                        await operation(i);
                        double time = Stopwatch.GetElapsedTime(begun).TotalMicroseconds;
                        lock (times)
                            times.Add(time);
                    }
                })
        );
        return (times, all.Elapsed.TotalSeconds);
    }

    private static void Print(string name, (List<double> TimesUs, double Seconds) measured)
    {
        measured.TimesUs.Sort();
        double At(double part) => measured.TimesUs[(int)((measured.TimesUs.Count - 1) * part)];
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $$"""{"name":"{{name}}","p50_us":{{At(0.5):0.#}},"p99_us":{{At(0.99):0.#}},"ops_per_s":{{measured.TimesUs.Count / measured.Seconds:0.##}}}"""
            )
        );
    }

    // A million names, which no client could put in so little time.
    private static async Task FillAsync(string machines)
    {
        await using RumClient client = await RumClient.ConnectAsync(
            ServerDirectory.Client(machines, TimeSpan.FromSeconds(10))
        );
        await using RumDirectory files = await client.OpenDirectoryAsync("s3/" + Name);
        await using Pulse pulse = await Pulse.StartAsync(files, TimeSpan.FromSeconds(10), static _ => { });
        await using ObjectStore store = await ObjectStore.OpenAsync(files, pulse, Key, NullLogger.Instance);
        DateTimeOffset now = DateTimeOffset.UtcNow;
        await store.CommitAsync(change =>
            (change.CreateBucket("names", Key.Id, now), change.CreateBucket("sizes", Key.Id, now))
        );
        for (int i = 0; i < Keys; i += KeysAtOnce)
        {
            await store.CommitAsync(change =>
            {
                Bucket bucket = change.Bucket("names");
                for (int key = i; key < i + KeysAtOnce; key++)
                    change.Put(
                        bucket,
                        new StoredObject
                        {
                            Key = Encoding.ASCII.GetBytes($"{key:d9}"),
                            Created = now,
                            ETag = "d41d8cd98f00b204e9800998ecf8427e",
                        }
                    );
                return true;
            });
        }
    }

    private static Process Start(params string[] arguments)
    {
        var start = new ProcessStartInfo(Environment.ProcessPath!)
        {
            KillOnParentExit = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["RUM_S3_ACCESS_KEY"] = Key.Id, ["RUM_S3_SECRET_KEY"] = Key.Secret },
        };
        start.ArgumentList.Add(System.Reflection.Assembly.GetExecutingAssembly().Location);
        foreach (string argument in arguments)
            start.ArgumentList.Add(argument);
        return Process.Start(start)!;
    }

    private static async Task SaysAsync(StreamReader stream, string word)
    {
        while (await stream.ReadLineAsync() is { } line)
            if (line.Contains(word, StringComparison.Ordinal))
                return;
        throw new InvalidOperationException("the server exited before it was ready");
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
