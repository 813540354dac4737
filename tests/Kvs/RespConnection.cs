using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Rum.Tests;

/// <summary>A connection to a Redis server that shows replies as they are.</summary>
internal sealed class RespConnection : IDisposable
{
    private readonly TcpClient _client = new() { NoDelay = true };
    private readonly Stream _stream;
    private readonly BufferedStream _input;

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

    /// <summary>Sends a command and returns its reply, one string for all of it.</summary>
    public string Ask(params ReadOnlySpan<string> command)
    {
        Send(command);
        return Read();
    }

    /// <summary>Sends a command whose reply is read later.</summary>
    public void Send(params ReadOnlySpan<string> command) => Write(Form(command));

    /// <summary>A command as it is sent.</summary>
    public static string Form(params ReadOnlySpan<string> command)
    {
        var text = new StringBuilder($"*{command.Length}\r\n");
        foreach (string one in command)
            text.Append($"${one.Length}\r\n").Append(one).Append("\r\n");
        return text.ToString();
    }

    /// <summary>Sends bytes, one a letter.</summary>
    public void Write(string bytes) => _stream.Write(Encoding.Latin1.GetBytes(bytes));

    /// <summary>Reads one reply, or "(closed)".</summary>
    public string Read()
    {
        try
        {
            var text = new StringBuilder();
            Read(text);
            return text.ToString();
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

    private void Read(StringBuilder to)
    {
        string line = Line();
        to.Append(line).Append('\n');
        int number = line[0] is '$' or '*' or '%' or '~' or '>' or '=' ? int.Parse(line.AsSpan(1)) : 0;
        switch (line[0])
        {
            case '$' or '=' when number >= 0:
                var bytes = new byte[number + 2];
                _input.ReadExactly(bytes);
                to.Append(Encoding.Latin1.GetString(bytes, 0, number)).Append('\n');
                break;
            case '*' or '%' or '~' or '>':
                for (int i = 0; i < (line[0] == '%' ? 2 * number : number); i++)
                    Read(to);
                break;
        }
    }

    private string Line()
    {
        var text = new StringBuilder();
        for (int letter = _input.ReadByte(); letter != '\n'; letter = _input.ReadByte())
        {
            if (letter < 0)
                throw new IOException("closed");
            text.Append((char)letter);
        }
        text.Length--;
        return text.ToString();
    }
}
