using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Text;
using Rum.SharedMap.Wire;

namespace Rum.SharedMap.Connections;

/// <summary>Opens an authenticated connection to any of a map's endpoints. One call at a time, which blocks.</summary>
internal sealed class MapDialer
{
    private const int DefaultPort = 7400 + MapLimits.PortOffset;
    private const int PatienceMs = 4000;

    private readonly DnsEndPoint[] _endpoints;
    private readonly string _map;
    private readonly string? _keyFile;
    private readonly Func<Socket, Stream, IPEndPoint, MapConnection> _wrap;
    private IPEndPoint? _last;

    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public MapDialer(RumSharedMapOptions options, Func<Socket, Stream, IPEndPoint, MapConnection> wrap)
    {
        if (!MapLimits.IsName(options.Name ?? ""))
            throw new ArgumentException(
                $"'{options.Name}' is not a valid map name: use 1 to {MapLimits.NameLengthMax} letters, digits, "
                    + "'-', '_' and '.'.",
                nameof(options)
            );
        (_map, _keyFile, _wrap) = (options.Name!, options.KeyFile, wrap);
        _endpoints = [.. (options.Endpoints ?? "").Split(',', StringSplitOptions.TrimEntries).Select(Parse)];
    }

    /// <summary>Tries each address once.</summary>
    /// <exception cref="IOException">None is available now.</exception>
    /// <exception cref="RumSharedMapException">The silos that answered all refuse this client.</exception>
    public MapConnection Connect()
    {
        var failures = new List<string>();
        IPEndPoint[] addresses = Resolve(failures);
        Random.Shared.Shuffle(addresses);
        RumSharedMapException? refusal = null;
        // The silo of the connection that has just failed comes last.
        foreach (IPEndPoint address in addresses.OrderBy(address => address.Equals(_last)).ToArray())
        {
            try
            {
                MapConnection connection = Connect(address);
                _last = address;
                return connection;
            }
            catch (RumSharedMapException e)
            {
                refusal = e;
            }
            catch (Exception e) when (Explain(e) is { } why)
            {
                failures.Add($"{address}: {why}{PortHint(address.Port)}");
            }
        }
        throw (Exception?)refusal ?? new IOException(string.Join("; ", failures));
    }

    private static string? Explain(Exception failure) =>
        failure switch
        {
            SocketException { SocketErrorCode: SocketError.ConnectionRefused } =>
                "connection refused. A silo serves maps at its port + 60 (--map), and only on the Orleans plane "
                    + "(rum cluster plane orleans)",
            SocketException { SocketErrorCode: SocketError.TimedOut }
            or { InnerException: SocketException { SocketErrorCode: SocketError.TimedOut } } =>
                $"no answer within {PatienceMs / 1000} s",
            SocketException or IOException or AuthenticationException or InvalidDataException =>
                failure.Message.TrimEnd('.'),
            _ => null,
        };

    // Depending on its plane, a silo's own port refuses the connection, or accepts it and speaks another protocol.
    private static string PortHint(int port) =>
        port == DefaultPort || port + MapLimits.PortOffset > IPEndPoint.MaxPort
            ? ""
            : $". If {port} is the silo's own port, use the map's port, by default {port + MapLimits.PortOffset}";

    // Socket.Connect has no timeout.
    private static void Open(Socket socket, IPEndPoint address)
    {
        socket.Blocking = false;
        try
        {
            socket.Connect(address);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            List<Socket> writable = [socket],
                failed = [socket];
            Socket.Select(null, writable, failed, TimeSpan.FromMilliseconds(PatienceMs));
            int error = (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
            if (error != 0 || writable.Count == 0 || !socket.Connected)
                throw new SocketException(error != 0 ? error : (int)SocketError.TimedOut);
        }
        socket.Blocking = true;
        socket.ReceiveTimeout = socket.SendTimeout = PatienceMs;
    }

    private static DnsEndPoint Parse(string text)
    {
        if (IPEndPoint.TryParse(text, out IPEndPoint? address))
            return new(address.Address.ToString(), address.Port == 0 ? DefaultPort : address.Port);
        string[] parts = text.Split(':');
        ushort port = DefaultPort;
        bool valid =
            Uri.CheckHostName(parts[0]) == UriHostNameType.Dns
            && (
                parts.Length == 1
                || (parts.Length == 2 && ushort.TryParse(parts[1], CultureInfo.InvariantCulture, out port))
            );
        return valid
            ? new(parts[0], port)
            : throw new ArgumentException($"'{text}' is not a valid endpoint: use host or host:port.", "options");
    }

    private IPEndPoint[] Resolve(List<string> failures)
    {
        var addresses = new List<IPEndPoint>();
        foreach (DnsEndPoint endpoint in _endpoints)
        {
            try
            {
                IPAddress[] found = Dns.GetHostAddresses(endpoint.Host);
                addresses.AddRange(found.Select(address => new IPEndPoint(address, endpoint.Port)));
            }
            catch (Exception e) when (e is SocketException or ArgumentException)
            {
                failures.Add($"{endpoint.Host}: {e.Message}");
            }
        }
        return [.. addresses];
    }

    private MapConnection Connect(IPEndPoint address)
    {
        // Read each time, so that a replaced key file takes effect.
        MapKey? key = MapKey.Find(_keyFile, address);
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        SslStream? tls = null;
        try
        {
            Open(socket, address);
            tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = "rum",
                AllowTlsResume = false,
                CertificateChainPolicy = MapHandshake.NoChain,
                // The silo proves with the key that this certificate is its own.
                RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null,
            };
            tls.AuthenticateAsClient(options);
            return Prove(tls, key, address).Version >= MapReply.Protocol2
                ? _wrap(socket, tls, address)
                : throw new IOException(Core.Council.FeatureLevel.UpgradeStep);
        }
        catch
        {
            tls?.Dispose();
            socket.Dispose();
            throw;
        }
    }

    private MapReply Prove(SslStream tls, MapKey? key, IPEndPoint address)
    {
        byte[] greeting = new byte[MapHandshake.GreetingBytes];
        tls.ReadExactly(greeting);
        if (!greeting.AsSpan().StartsWith(MapHandshake.Magic))
            throw new IOException("it is not a map endpoint of this version of RUM");
        byte[] hello = MapHandshake.Begin(MapHandshake.HelloBytes);
        key?.Card.CopyTo(hello, MapHandshake.CardAt);
        Encoding.ASCII.GetBytes(_map, hello.AsSpan(MapHandshake.NameAt));
        (byte[] own, byte[] expected) = MapHandshake.Proofs(key?.Secret, tls.RemoteCertificate!, greeting, hello);
        own.CopyTo(hello, MapHandshake.ProofAt);
        tls.Write(hello);
        // Only heartbeats can follow the verdict before the first request, and each is a write of its own.
        ReadOnlyMemory<byte> frames = new FrameReader(tls).Read();
        MapReply verdict = MapReply.Take(ref frames);
        if (verdict.Status == MapStatus.Unavailable)
            throw new IOException(verdict.Reason);
        if (verdict.Status != MapStatus.Ok)
            throw new RumSharedMapException(RumSharedMapError.Forbidden, $"Silo {address} refused: {verdict.Reason}");
        if (!CryptographicOperations.FixedTimeEquals(verdict.Payload.Span, expected))
            throw new AuthenticationException("it could not prove that it belongs to the key's cluster");
        return verdict;
    }
}
