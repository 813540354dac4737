using System.Runtime.InteropServices;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Frames;

namespace Rum.Transport.Tests.Dpdk;

/// <summary>Ports that lose their cable or are reset.</summary>
[Collection("dpdk")]
public sealed unsafe class FailoverTests
{
    [Theory]
    [InlineData(false, ""), InlineData(false, "--vlan 7 --ip 10.9.0."), InlineData(true, "")]
    public void Every_address_of_two_ports_survives_the_loss_of_either_cable(bool bonded, string framing)
    {
        DpdkBed.Need();
        (NetworkNamespace Space, string Nic, string Cable)[] wires =
        [
            DpdkBed.Wire(9000),
            DpdkBed.Wire(9000),
            DpdkBed.Wire(9000),
        ];
        NetworkNamespace space = wires[0].Space;
        void Ip(string arguments) => Assert.True(space.TryRun($"ip link {arguments}", out string said), said);
        DpdkOptions Options(int host) => DpdkOptions.Parse(framing.Length == 0 ? "" : $"-- {framing}{host}");
        Ip($"add {wires[0].Nic}s up type bridge");
        Array.ForEach(wires, wire => Ip($"set {wire.Cable} master {wires[0].Nic}s"));
        DpdkPort[] ports =
        [
            .. wires.Select(wire => space.Run(() => DpdkPort.Attach(DpdkPair.PacketSocket(DpdkBed.Next(), wire.Nic)))),
        ];
        try
        {
            var group = new PortGroup("both", bonded ? BondMode.ActiveBackup : BondMode.None, ports[..2]);
            using DpdkDriver silo = space.Run(() => DpdkDriver.Open(group, Options(1))),
                client = space.Run(() => DpdkDriver.Open(ports[2], Options(2)));
            foreach ((int port, bool up) in ((int, bool)[])[(0, true), (0, false), (0, true), (1, false)])
            {
                Ip($"set {wires[port].Cable} {(up ? "up" : "down")}");
                Assert.True(SpinWait.SpinUntil(() => silo.Link.Bond!.IsUsable(port) == up, 60_000), "link unseen");
                foreach (DpdkPort addressed in ports[..(bonded ? 1 : 2)])
                    Echo(client, silo, silo.Address with { Low = addressed.Mac });
            }
        }
        finally
        {
            Array.ForEach(ports, static port => port.Detach());
        }
    }

    [Fact]
    public void A_port_is_restarted_under_load_when_its_driver_asks_for_a_reset()
    {
        const int ResetEvent = 3;
        using DpdkPair pair = DpdkPair.Kernel(DpdkPair.PacketSocket, 1500);
        using var recovered = new SemaphoreSlim(0);
        pair.ServerDriver.Port.Recovered += () => recovered.Release();
        // What a virtual function's driver calls.
        nint library = NativeLibrary.Load("librte_ethdev.so");
        var find = (delegate* unmanaged<byte*, nint>)NativeLibrary.GetExport(library, "rte_eth_dev_allocated");
        var raise = (delegate* unmanaged<nint, int, nint, int>)
            NativeLibrary.GetExport(library, "rte_eth_dev_callback_process");
        NativePortInfo info = pair.ServerDriver.Port.Info;
        for (int i = 0; i < 20; i++)
        {
            raise(find(info.Name), ResetEvent, 0);
            Echo(pair.ClientDriver, pair.ServerDriver, pair.ServerAddress);
            Assert.True(recovered.Wait(60_000, TestContext.Current.CancellationToken), "The port was not restarted.");
            Echo(pair.ClientDriver, pair.ServerDriver, pair.ServerAddress);
        }
        Assert.DoesNotContain(DpdkMessages.Take(), static line => line.Contains("not ready", StringComparison.Ordinal));
    }

    // Repeats a frame until it returns from that address.
    private static void Echo(DpdkDriver client, DpdkDriver silo, PeerAddress address)
    {
        long mark = Random.Shared.NextInt64();
        var frames = new RxFrame[16];
        bool Returns()
        {
            long* header = stackalloc long[FrameHeader.Size / sizeof(long)];
            (header[0], header[1]) = (0, mark);
            client.Send([new TxFrame { Peer = address, Header = (byte*)header }]);
            foreach (RxFrame frame in frames[..silo.Receive(frames)])
                silo.Send([TxFrame.Of(frame, frame.Peer)]);
            silo.Release();
            bool back = frames[..client.Receive(frames)]
                .Any(one => one.Peer == address && ((long*)one.Header)[1] == mark);
            client.Release();
            return back;
        }
        Assert.True(SpinWait.SpinUntil(Returns, 60_000), $"{DpdkPeer.Format(address)} does not answer.");
    }
}
