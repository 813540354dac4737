using System.Security.Cryptography;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;

namespace Rum.Transport.Tests.Keys;

public sealed class AegisTests
{
    private static readonly int[] Lengths = [.. Enumerable.Range(0, 300), 4096];

    public static MatrixTheoryData<int, int> PairsOfChoices => new([0, 1, 2, 4], [0, 1, 2, 4]);

    [Theory]
    [InlineData(16, "754fc3d8c973246dcc6d741412a4b236" + "3fe91994768b332ed7f570a19ec5896e")]
    [InlineData(0, "e3def978a0f054afd1e761d7553afba3")]
    public void It_gives_the_first_vectors_of_RFC_10032(int zeros, string expected)
    {
        using var cipher = Cipher.Aegis([0x10, 1, .. new byte[30]]);
        (byte[] text, byte[] tag) = cipher.Seal([0x10, 0, 2, .. new byte[9]], [], new byte[zeros]);
        Assert.Equal(expected, Convert.ToHexStringLower([.. text, .. tag]));
    }

    // RUM's nonces are shorter than that of these vectors.
    [Theory]
    [InlineData(2, 0, 0, "62cdbab084c83dacdb945bb446f049c8")]
    [InlineData(2, 8, 120, "1cba3b8f25910b42" + "635d391828520bf1512763f0c8f5cdbd")]
    [InlineData(4, 0, 0, "3b7fee6cee7bf17888ad11ed2397beb4")]
    [InlineData(4, 8, 120, "dd656465fed61f09" + "b63b611b13975e2f3dc3cb6c2397bfcd")]
    public void The_model_gives_the_vectors_of_RFC_10032(int lanes, int besideBytes, int bytes, string end)
    {
        byte[] counted = [.. Enumerable.Range(0, 48).Select(static i => (byte)i)],
            beside = [.. Enumerable.Range(0, besideBytes).Select(static i => (byte)(1 + (i % 4)))],
            text = [.. Enumerable.Range(0, bytes).Select(static i => (byte)(4 + (i % 4)))];
        Assert.EndsWith(
            end,
            Convert.ToHexStringLower(AegisModel.Seal(lanes, counted[..32], counted[16..], beside, text))
        );
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(4)]
    public void It_encrypts_random_inputs_as_the_model_does(int lanes)
    {
        var random = new Random(lanes);
        foreach (int n in Lengths)
        {
            (byte[] key, byte[] nonce, byte[] header, byte[] plain) = (Some(32), Some(12), Some(n % 131), Some(n));
            using var cipher = Cipher.Aegis(key, lanes);
            (byte[] text, byte[] tag) = cipher.Seal(nonce, header, plain);
            Assert.Equal(AegisModel.Seal(lanes, key, nonce, header, plain), text.Concat(tag));
        }

        byte[] Some(int count) => [.. Enumerable.Range(0, count).Select(_ => (byte)random.Next())];
    }

    // The first digest is of libsodium's crypto_aead_aegis256, where the halves of the tag add up to ours. The others
    // are of the specification's reference implementation.
    [Theory]
    [InlineData(1, "6ec4650819ff7e2ff295bb987f08b3165d75c9015ceaece45336b72d33888a46")]
    [InlineData(2, "a51fb70372394da39f75d2b21a41ed5aec78d7ef78827bba91d363e11146786b")]
    [InlineData(4, "1ac4da27291f741780939c03b66e6425cb6c041b11c49a1960ef8f90e6653770")]
    public void It_encrypts_each_length_as_another_implementation_does(int lanes, string digest)
    {
        using var all = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (int n in Lengths)
        {
            using var cipher = Cipher.Aegis(Bytes(32, n), lanes);
            (byte[] text, byte[] tag) = cipher.Seal(Bytes(12, n + 1), Bytes(n % 131, 3), Bytes(n, 4));
            all.AppendData([.. text, .. tag]);
        }
        Assert.Equal(digest, Convert.ToHexStringLower(all.GetCurrentHash()));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(4)]
    public void It_decrypts_each_length_and_refuses_a_changed_bit(int lanes)
    {
        var random = new Random(1);
        using var cipher = Cipher.Aegis(Bytes(32, 0), lanes);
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
    [MemberData(nameof(PairsOfChoices))]
    public void A_handshake_ends_only_if_both_sides_chose_the_same_cipher(int initiatorUses, int responderUses)
    {
        using Noise initiator = new(Bytes(32, 0), []),
            responder = new(Bytes(32, 0), []);
        byte[] message = new byte[Noise.Overhead];
        initiator.WriteFirst(Bytes(32, 1), [], message);
        Assert.True(responder.ReadFirst(message, []));
        responder.ChooseCipher(Cipher.UpTo(responderUses) | KeyFeatures.Pieces);
        initiator.ChooseCipher(Cipher.UpTo(initiatorUses));
        Assert.Equal(initiatorUses, (int)initiator.AegisLanes);
        Assert.True(responder.WriteSecond(Bytes(32, 2), [], message));
        Assert.Equal(initiatorUses == responderUses, initiator.ReadSecond(message, []));
    }

    private static byte[] Bytes(int count, int first) =>
        [.. Enumerable.Range(0, count).Select(i => (byte)(i * 7 + first))];
}
