using System.Security.Cryptography;
using Rum.FastPath.Keys;

namespace Rum.Transport.Tests.Keys;

public sealed class AegisTests
{
    private static readonly int[] Lengths = [.. Enumerable.Range(0, 300), 4096];

    [Theory]
    [InlineData(16, "754fc3d8c973246dcc6d741412a4b236" + "3fe91994768b332ed7f570a19ec5896e")]
    [InlineData(0, "e3def978a0f054afd1e761d7553afba3")]
    public void It_gives_the_first_vectors_of_RFC_10032(int zeros, string expected)
    {
        using var cipher = Cipher.Aegis([0x10, 1, .. new byte[30]]);
        (byte[] text, byte[] tag) = cipher.Seal([0x10, 0, 2, .. new byte[9]], [], new byte[zeros]);
        Assert.Equal(expected, Convert.ToHexStringLower([.. text, .. tag]));
    }

    // The digest is of libsodium's crypto_aead_aegis256 for these inputs. The halves of its tag add up to ours.
    [Fact]
    public void It_encrypts_each_length_as_libsodium_does()
    {
        using var all = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (int n in Lengths)
        {
            using var cipher = Cipher.Aegis(Bytes(32, n));
            (byte[] text, byte[] tag) = cipher.Seal(Bytes(12, n + 1), Bytes(n % 131, 3), Bytes(n, 4));
            all.AppendData([.. text, .. tag]);
        }
        Assert.Equal(
            "6ec4650819ff7e2ff295bb987f08b3165d75c9015ceaece45336b72d33888a46",
            Convert.ToHexStringLower(all.GetCurrentHash())
        );
    }

    [Fact]
    public void It_decrypts_each_length_and_refuses_a_changed_bit()
    {
        var random = new Random(1);
        using var cipher = Cipher.Aegis(Bytes(32, 0));
        foreach (int n in Lengths)
        {
            (byte[] nonce, byte[] header) = (Bytes(12, n), Bytes(n % 131, 3));
            (byte[] text, byte[] tag) = cipher.Seal(nonce, header, Bytes(n, 4));
            Assert.Equal(Bytes(n, 4), cipher.Open(nonce, header, text, tag));
            foreach (byte[] part in new[] { nonce, header, text, tag }.Where(static it => it.Length > 0))
            {
                (int at, byte bit) = (random.Next(part.Length), (byte)(1 << random.Next(8)));
                part[at] ^= bit;
                Assert.Null(cipher.Open(nonce, header, text, tag));
                part[at] ^= bit;
            }
        }
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_handshake_ends_only_if_both_sides_chose_the_same_cipher(bool initiatorUses, bool responderUses)
    {
        using Noise initiator = new(Bytes(32, 0), []),
            responder = new(Bytes(32, 0), []);
        byte[] message = new byte[Noise.Overhead];
        initiator.WriteFirst(Bytes(32, 1), [], message);
        Assert.True(responder.ReadFirst(message, []));
        if (responderUses)
            responder.UseAegis();
        if (initiatorUses)
            initiator.UseAegis();
        Assert.True(responder.WriteSecond(Bytes(32, 2), [], message));
        Assert.Equal(initiatorUses == responderUses, initiator.ReadSecond(message, []));
    }

    private static byte[] Bytes(int count, int first) =>
        [.. Enumerable.Range(0, count).Select(i => (byte)(i * 7 + first))];
}
