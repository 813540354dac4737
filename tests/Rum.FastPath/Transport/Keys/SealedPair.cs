using System.Diagnostics;
using System.Net;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;
using Rum.Tests.Simulated;
using Rum.Transport.Tests.Conformance;
using Rum.Transport.Tests.Simulated;
using Rum.Transport.Tests.Udp;

namespace Rum.Transport.Tests.Keys;

/// <summary>Any pair with seals on its frames; a key is there already.</summary>
internal sealed class SealedPair : DriverPair
{
    private readonly SealedDriver _client,
        _server;

    public SealedPair(DriverPair plain, bool aside, KeyFeatures ciphers = KeyFeatures.None, bool isReleased = false)
    {
        Plain = plain;
        // Their frames are of no type that a program may send.
        _client = new SealedDriver(plain.Client, TestKeys.Root, new SealedDriverOptions { Ciphers = ciphers });
        _server = new SealedDriver(
            isReleased ? new ReleasedDriver(plain.Server) : plain.Server,
            TestKeys.Root,
            new SealedDriverOptions { Answers = true, AnswersAside = aside }
        );
        var rx = new RxFrame[1];
        long start = Stopwatch.GetTimestamp();
        while (_client.Seals.Handshakes == 0)
        {
            _client.Initiate(plain.ServerAddress);
            foreach (SealedDriver end in new[] { _server, _client })
            {
                Flow();
                Assert.Equal(0, end.Receive(rx));
                end.Release();
            }
            Assert.True(Stopwatch.GetElapsedTime(start) < TimeSpan.FromMinutes(1), "No key was made within a minute.");
        }
    }

    public DriverPair Plain { get; }

    public override IDriver Client => _client;

    public override IDriver Server => _server;

    public override PeerAddress ServerAddress => Plain.ServerAddress;

    public override void Flow() => Plain.Flow();

    public override void KillServer() => _server.Dispose();

    public override void Dispose()
    {
        _client.Dispose();
        _server.Dispose();
        Plain.Dispose();
    }
}

public sealed class SealedUdpConformance : DatagramConformance
{
    private protected override DriverPair Create() => new SealedPair(new UdpPair(IPAddress.Loopback), aside: true);

    private protected override void InjectGarbage(DriverPair pair, int length) =>
        ((UdpPair)((SealedPair)pair).Plain).Inject(length);
}

public sealed class AegisUdpConformance : DatagramConformance
{
    private protected override DriverPair Create() =>
        new SealedPair(new UdpPair(IPAddress.Loopback), aside: true, KeyFeatures.Aegis);

    private protected override void InjectGarbage(DriverPair pair, int length) =>
        ((UdpPair)((SealedPair)pair).Plain).Inject(length);
}

public sealed class AegisX2UdpConformance : DatagramConformance
{
    private protected override DriverPair Create() =>
        new SealedPair(new UdpPair(IPAddress.Loopback), aside: true, Cipher.UpTo(2));

    private protected override void InjectGarbage(DriverPair pair, int length) =>
        ((UdpPair)((SealedPair)pair).Plain).Inject(length);
}

public sealed class WidestAegisUdpConformance : DatagramConformance
{
    private protected override DriverPair Create() =>
        new SealedPair(new UdpPair(IPAddress.Loopback), aside: true, Cipher.UpTo(4));

    private protected override void InjectGarbage(DriverPair pair, int length) =>
        ((UdpPair)((SealedPair)pair).Plain).Inject(length);
}

public sealed class SealedSimulatedConformance : DatagramConformance
{
    protected override bool IsPolled => true;

    private protected override DriverPair Create() =>
        new SealedPair(new SimulatedPair(new SimulatedNetworkOptions { MaxPayload = 1344 }), aside: false);

    private protected override void InjectGarbage(DriverPair pair, int length) =>
        ((SimulatedPair)((SealedPair)pair).Plain).Inject(length);
}
