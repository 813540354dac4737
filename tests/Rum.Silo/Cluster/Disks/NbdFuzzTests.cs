using System.Net.Sockets;
using static Rum.Cluster.Tests.Disks.NbdClient;

namespace Rum.Cluster.Tests.Disks;

[Trait("kind", "fuzz")]
[Trait("plane", "static")]
public sealed class NbdFuzzTests
{
    [Fact]
    public async Task Damaged_options_and_requests_end_only_their_own_connection()
    {
        Needs.Userfaultfd();
        using var rig = new DiskRig();
        await rig.Cluster.StartAllAsync();
        await rig.ServeAsync("--size", "1M");
        byte[] info = [.. Text("disk"u8), .. Number(1, 2), .. Number(3, 2)],
            context = [.. Text("disk"u8), .. Number(1, 4), .. Text("base:allocation"u8)];
        // LIST, INFO, STRUCTURED_REPLY, LIST_META_CONTEXT, SET_META_CONTEXT and GO; then each command, DISC last.
        byte[][] messages =
        [
            Option(3, []),
            Option(6, info),
            Option(8, []),
            Option(9, context),
            Option(10, context),
            Option(7, info),
            [.. Request(Write), .. Enumerable.Repeat((byte)7, 16)],
            .. new ushort[] { Read, Flush, Trim, 5, WriteZeroes, 7, 2 }.Select(Request),
        ];
        using NbdClient witness = Open(rig.Socket);
        Converse(rig, messages[..8]);
        Assert.Equal(0u, witness.Request(Read, 4090, 16, fill: 7));

        var random = new Random(Fuzz.Seed(1));
        for (int round = 0; round < 500; round++)
        {
            int damaged = random.Next(messages.Length);
            Converse(rig, messages.Select((it, index) => index == damaged ? Fuzz.Mutate(it, random) : it));
            Assert.False(rig.Server.HasExited, rig.Server.Said);
            Assert.Equal(0u, witness.Request(Write, 0, 8192, (byte)round));
            Assert.Equal(0u, witness.Request(Read, 0, 8192, (byte)round));
        }
    }

    private static void Converse(DiskRig rig, IEnumerable<byte[]> messages)
    {
        using var client = new NbdClient(rig.Socket);
        try
        {
            client.Send([.. messages.SelectMany(static it => it)]);
            client.Drain();
        }
        catch (IOException e)
            when (e.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionReset })
        {
            // The server left some of it unread.
        }
    }

    private static byte[] Text(ReadOnlySpan<byte> text) => [.. Number((ulong)text.Length, 4), .. text];

    private static byte[] Option(uint option, byte[] data) => [.. "IHAVEOPT"u8, .. Number(option, 4), .. Text(data)];

    private static byte[] Request(ushort command) =>
        [.. Number(0x25609513, 4), .. Number(command, 4), .. Number(command, 8), .. Number(4090, 8), .. Number(16, 4)];
}
