using System.Buffers;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Rum.Tests;

/// <summary>A connection to a Redis server that shows replies as they are.</summary>
internal sealed class RespConnection : IDisposable
{
    private const int Batch = 32;

    private readonly TcpClient _client = new() { NoDelay = true };
    private readonly Stream _stream;
    private readonly BufferedStream _input;
    private readonly ArrayBufferWriter<byte> _reply = new();

    public RespConnection(int port, X509Certificate2? trusted = null)
    {
        _client.Connect(IPAddress.Loopback, port);
        _stream = _client.GetStream();
        _stream.ReadTimeout = (int)Eventually.Patience.TotalMilliseconds;
        if (trusted is not null)
        {
            var tls = new SslStream(_stream, false, (_, shown, _, _) => trusted.Equals(shown));
            tls.AuthenticateAsClient("localhost");
            _stream = tls;
        }
        _input = new BufferedStream(_stream, 1 << 16);
    }

    /// <summary>Whether bytes have arrived that no read has begun with.</summary>
    public bool HasReply => _client.Available > 0;

    /// <summary>Sends a command and returns its reply, one string for all of it.</summary>
    public string Ask(params ReadOnlySpan<string> command)
    {
        Send(command);
        return Read();
    }

    /// <summary>
    /// The replies to many commands, which are sent in batches to save round trips. Either the commands or the replies
    /// of a batch must fit into the socket's buffers.
    /// </summary>
    public IEnumerable<string> AskAll(IEnumerable<string[]> commands)
    {
        foreach (string[][] batch in commands.Chunk(Batch))
        {
            Write(string.Concat(batch.Select(static command => Form(command))));
            foreach (string reply in Array.ConvertAll(batch, _ => Read()))
                yield return reply;
        }
    }

    /// <summary>Sends a command whose reply is read later.</summary>
    public void Send(params ReadOnlySpan<string> command) => Write(Form(command));

    /// <summary>A command as it is sent.</summary>
    public static string Form(params ReadOnlySpan<string> command)
    {
        // With its pooled buffer, a large value is not copied into garbage first.
        var text = new DefaultInterpolatedStringHandler(0, 0);
        AppendLength(ref text, "*", command.Length);
        foreach (string one in command)
        {
            AppendLength(ref text, "$", one.Length);
            text.AppendLiteral(one);
            text.AppendLiteral("\r\n");
        }
        return text.ToStringAndClear();
    }

    /// <summary>Sends bytes, one a letter.</summary>
    public void Write(string bytes)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(bytes.Length);
        _stream.Write(buffer, 0, Encoding.Latin1.GetBytes(bytes, buffer));
        ArrayPool<byte>.Shared.Return(buffer);
    }

    /// <summary>Reads one reply, or "(closed)".</summary>
    public string Read()
    {
        try
        {
            _reply.ResetWrittenCount();
            AppendReply();
            return Encoding.Latin1.GetString(_reply.WrittenSpan);
        }
        catch (IOException e)
        {
            return
                e.InnerException
                    is SocketException
                    {
                        SocketErrorCode: SocketError.TimedOut or SocketError.TryAgain or SocketError.WouldBlock
                    }
                ? "(no reply)"
                : "(closed)";
        }
    }

    public void Dispose()
    {
        _stream.Dispose();
        _client.Dispose();
    }

    private static void AppendLength(ref DefaultInterpolatedStringHandler text, string kind, int length)
    {
        text.AppendLiteral(kind);
        text.AppendFormatted(length);
        text.AppendLiteral("\r\n");
    }

    private void AppendReply()
    {
        ReadOnlySpan<byte> line = AppendLine();
        char kind = (char)line[0];
        int number = kind is '$' or '*' or '%' or '~' or '>' or '=' ? int.Parse(line[1..]) : 0;
        switch (kind)
        {
            case '$' or '=' when number >= 0:
                Span<byte> value = _reply.GetSpan(number + 2)[..(number + 2)];
                _input.ReadExactly(value);
                value[number] = (byte)'\n';
                _reply.Advance(number + 1);
                break;
            case '*' or '%' or '~' or '>':
                for (int i = 0; i < (kind == '%' ? 2 * number : number); i++)
                    AppendReply();
                break;
        }
    }

    // Appends it with \n in place of \r\n, and returns it without either.
    private ReadOnlySpan<byte> AppendLine()
    {
        int start = _reply.WrittenCount;
        for (int letter = ReadByte(), next; (next = ReadByte()) != '\n'; letter = next)
            Append(letter);
        Append('\n');
        return _reply.WrittenSpan[start..^1];
    }

    private void Append(int letter)
    {
        _reply.GetSpan(1)[0] = (byte)letter;
        _reply.Advance(1);
    }

    private int ReadByte() => _input.ReadByte() is >= 0 and var letter ? letter : throw new IOException("closed");
}
