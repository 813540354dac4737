using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Rum.Bench;

/// <summary>A redis-server with 1 GiB of values, and a client that reads the oldest tenth of them at random.</summary>
internal sealed class ColdRedis(BenchContext context, string[] launcher) : IDisposable
{
    private const int Keys = 1 << 20,
        ValueBytes = 1000,
        Pipeline = 32,
        LapMs = 1000,
        TimeoutMs = 120_000;

    private static readonly string Heading = $"${ValueBytes}\r\n";

    private readonly Socket _socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified)
    {
        ReceiveTimeout = TimeoutMs,
    };
    private readonly byte[] _replies = new byte[Pipeline * (Heading.Length + ValueBytes + 2)];
    private readonly Random _random = new(1);
    private BenchLoad? _server;

    public double ResidentMib =>
        double.Parse(File.ReadAllText($"/proc/{_server!.ProcessId}/statm").Split(' ')[1], CultureInfo.InvariantCulture)
        * Environment.SystemPageSize
        / (1 << 20);

    /// <summary>Starts the server, and stores the values.</summary>
    public void Fill()
    {
        string folder = context.NewDirectory(),
            path = Path.Combine(folder, "redis");
        _server = BenchLoad.Start(
            "env",
            [.. launcher, "redis-server", "--port", "0", "--unixsocket", path, "--dir", folder, "--save", ""]
        );
        if (!SpinWait.SpinUntil(() => TryConnect(path), TimeoutMs))
            throw new BenchException("redis-server accepts no connection");
        for (int first = 0; first < Keys; first += Pipeline)
            Exchange(
                Enumerable
                    .Range(first, Pipeline)
                    .Select(static key =>
                        $"*3\r\n$3\r\nSET\r\n$7\r\n{key:D7}\r\n{Heading}{new string(LetterOf(key), ValueBytes)}\r\n"
                    ),
                Pipeline * "+OK\r\n".Length
            );
    }

    /// <summary>One lap.</summary>
    public Sample Read()
    {
        int[] keys = new int[Pipeline];
        long reads = 0;
        var clock = Stopwatch.StartNew();
        for (; clock.ElapsedMilliseconds < LapMs; reads += Pipeline)
        {
            for (int i = 0; i < Pipeline; i++)
                keys[i] = _random.Next(Keys / 10);
            Exchange(keys.Select(static key => $"*2\r\n$3\r\nGET\r\n$7\r\n{key:D7}\r\n"), _replies.Length);
            for (int i = 0; i < Pipeline; i++)
            {
                Span<byte> value = _replies.AsSpan(_replies.Length / Pipeline * i + Heading.Length, ValueBytes);
                if (value.ContainsAnyExcept((byte)LetterOf(keys[i])))
                    throw new BenchException($"redis-server returned a wrong value for the key {keys[i]}");
            }
        }
        return new() { OpsPerSecond = reads / clock.Elapsed.TotalSeconds };
    }

    public void Dispose()
    {
        _socket.Dispose();
        _server?.Dispose();
    }

    private static char LetterOf(int key) => (char)('a' + key % 26);

    private bool TryConnect(string path)
    {
        _server!.CheckRuns();
        try
        {
            _socket.Connect(new UnixDomainSocketEndPoint(path));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private void Exchange(IEnumerable<string> commands, int replyBytes)
    {
        if (context.Stopped)
            throw new BenchException("stopped");
        try
        {
            using var stream = new NetworkStream(_socket);
            stream.Write(Encoding.ASCII.GetBytes(string.Concat(commands)));
            stream.ReadExactly(_replies, 0, replyBytes);
        }
        catch (IOException e)
        {
            _server!.CheckRuns();
            throw new BenchException($"redis-server did not answer: {e.Message}");
        }
    }
}
