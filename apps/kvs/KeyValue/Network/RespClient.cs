using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Network;

/// <summary>A connection to another server, in RESP2. Its failures are <see cref="IOException"/>s.</summary>
internal sealed class RespClient : IDisposable
{
    private const int LineMax = 1 << 16,
        StringBytesMax = 1 << 30;

    private readonly TcpClient _client = new() { NoDelay = true };
    private readonly BufferedStream _input;
    private readonly CommandWriter _commands = new();

    /// <summary>Connects. No later send or receive waits longer than <paramref name="timeout"/> either.</summary>
    public RespClient(string host, int port, TimeSpan timeout)
    {
        try
        {
            using var limit = new CancellationTokenSource(timeout);
            _client.ConnectAsync(host, port, limit.Token).AsTask().GetAwaiter().GetResult();
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or ArgumentException)
        {
            _client.Dispose();
            throw new IOException($"cannot connect to {host}:{port}: {e.Message}", e);
        }
        _client.SendTimeout = _client.ReceiveTimeout = (int)timeout.TotalMilliseconds;
        _input = new BufferedStream(_client.GetStream());
    }

    /// <summary>Bytes of the commands that wait to be sent.</summary>
    public int QueuedBytes => _commands.Written.Length;

    /// <summary>Begins a command of so many strings. It is sent before the next reply is read.</summary>
    public CommandWriter Queue(int count) => _commands.Begin(count);

    /// <summary>
    /// The strings and numbers of the next reply, with its arrays flattened; none for a null. An error reply throws
    /// <see cref="InvalidOperationException"/>, and leaves the connection usable.
    /// </summary>
    public List<byte[]> Read()
    {
        _client.GetStream().Write(_commands.Written);
        _commands.Clear();
        List<byte[]> strings = [];
        for (long left = 1; left > 0; left--)
        {
            string line = ReadLine();
            if (line.StartsWith('-'))
                throw new InvalidOperationException(line[1..]);
            if (line is ['+' or ':', ..])
                strings.Add(Encoding.Latin1.GetBytes(line[1..]));
            else if (
                line is not ['*' or '$', ..]
                || !int.TryParse(line.AsSpan(1), CultureInfo.InvariantCulture, out int count)
                || count > StringBytesMax
            )
                throw new IOException("the server's reply is not RESP");
            else if (line[0] == '*')
                left += Math.Max(0, count);
            else if (count >= 0)
            {
                strings.Add(new byte[count]);
                _input.ReadExactly(strings[^1]);
                ReadLine();
            }
        }
        return strings;
    }

    public void Dispose()
    {
        _input.Dispose();
        _client.Dispose();
    }

    private string ReadLine()
    {
        var line = new StringBuilder();
        for (int letter; (letter = _input.ReadByte()) != '\n'; line.Append((char)letter))
            if (letter < 0 || line.Length > LineMax)
                throw new IOException("the server closed the connection, or does not speak RESP");
        return line.ToString().TrimEnd('\r');
    }
}
