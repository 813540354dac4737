using Rum.FastPath.Drivers.Dpdk;
using Rum.Transport.Tests.Conformance;
using Rum.Transport.Tests.Keys;

namespace Rum.Transport.Tests.Dpdk;

/// <summary>
/// One DPDK in a process: the classes below take turns. No other test runs beside them, because DPDK closes some
/// descriptors of a virtio_user port twice, and another test may have got the same numbers in between.
/// </summary>
[CollectionDefinition("dpdk", DisableParallelization = true)]
public sealed class DpdkCollection;

public abstract class DpdkConformanceBase : DatagramConformance
{
    protected virtual int WireMtu => 9000;

    private protected override void InjectGarbage(DriverPair pair, int length)
    {
        var both = (DpdkPair)(pair is SealedPair keyed ? keyed.Plain : pair);
        Assert.SkipWhen(length > WireMtu, $"A wire with MTU {WireMtu} cannot carry {length} bytes.");
        RawFrames.Send(both.ClientDriver, both.ServerDriver.Port.Mac, DpdkOptions.DefaultEtherType, new byte[length]);
    }
}

[Collection("dpdk")]
public sealed class DpdkVhostConformance : DpdkConformanceBase
{
    private protected override DriverPair Create() => DpdkPair.Vhost();
}

[Collection("dpdk")]
public sealed class DpdkVhostBusyConformance : DpdkConformanceBase
{
    protected override bool IsPolled => true;

    private protected override DriverPair Create() => DpdkPair.Vhost("--wait busy --copy");
}

[Collection("dpdk")]
public sealed class DpdkVhostQueuesConformance : DpdkConformanceBase
{
    private protected override DriverPair Create()
    {
        DpdkPair pair = DpdkPair.Vhost("--queues 2", queues: 2);
        Assert.Equal((2, 2), (pair.ClientDriver.Port.Queues, pair.ServerDriver.Port.Queues));
        return pair;
    }
}

[Collection("dpdk")]
public sealed class DpdkPacketSocketConformance : DpdkConformanceBase
{
    private protected override DriverPair Create() => DpdkPair.Kernel(DpdkPair.PacketSocket, 9000);
}

[Collection("dpdk")]
public sealed class DpdkPacketSocketPlainConformance : DpdkConformanceBase
{
    protected override int WireMtu => 1500;

    private protected override DriverPair Create() => DpdkPair.Kernel(DpdkPair.PacketSocket, WireMtu);
}

[Collection("dpdk")]
public sealed class DpdkUdpEncapsulationConformance : DriverConformance
{
    private protected override DriverPair Create() =>
        DpdkPair.Kernel(DpdkPair.PacketSocket, 9000, "--ip 10.77.0.1/24", "--ip 10.77.0.2/24");
}

[Collection("dpdk")]
public sealed class DpdkXdpConformance : DpdkConformanceBase
{
    protected override int WireMtu => 3000;

    private protected override DriverPair Create() => DpdkPair.Kernel(DpdkPair.Xdp, WireMtu);
}

[Collection("dpdk")]
public sealed class SealedDpdkVhostConformance : DpdkConformanceBase
{
    private protected override DriverPair Create() => new SealedPair(DpdkPair.Vhost(), aside: true);
}

[Collection("dpdk")]
public sealed class SealedDpdkPacketSocketConformance : DpdkConformanceBase
{
    private protected override DriverPair Create() =>
        new SealedPair(DpdkPair.Kernel(DpdkPair.PacketSocket, 9000), aside: true);
}
