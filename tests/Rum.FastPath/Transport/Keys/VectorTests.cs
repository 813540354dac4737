using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Rum.FastPath.Keys;

namespace Rum.Transport.Tests.Keys;

/// <summary>The ciphers do what their standards say, and what OpenSSL does.</summary>
public sealed unsafe class VectorTests
{
    private const string Key = "feffe9928665731c6d6a8f9467308308feffe9928665731c6d6a8f9467308308",
        Nonce = "cafebabefacedbaddecaf888";

    private const string Text =
        "d9313225f88406e5a55909c5aff5269a86a7a9531534f7da2e4c303d8a318a721c3c0c9595680"
        + "9532fcf0e2449a6b525b16aedf5aa0de657ba637b391aafd255";

    private const string Sealed =
        "522dc1f099567d07f47f37a32a84427d643a8cdcbfe5c0c97598a2bd2555d1aa8cb08e48590db"
        + "b3da7b08b1056828838c5f61e6393ba7a0abcc9f662898015ad";

    /// <summary>Test cases 13 to 16 of the GCM specification.</summary>
    [Theory]
    [InlineData("", "", "", "", "", "530f8afbc74536b9a963b4f1c4cb738b")]
    [InlineData(
        "",
        "",
        "",
        "00000000000000000000000000000000",
        "cea7403d4d606b6e074ec5d3baf39d18",
        "d0d1c8a799996bf0265b98b5d48ab919"
    )]
    [InlineData(Key, Nonce, "", Text, Sealed, "b094dac5d93471bdec1a502270e3cc6c")]
    [InlineData(
        Key,
        Nonce,
        "feedfacedeadbeeffeedfacedeadbeefabaddad2",
        Text,
        Sealed,
        "76fc6ece0f4e1768cddf8853bb2d551b"
    )]
    public void Pages_are_sealed_as_the_standard_says(
        string key,
        string nonce,
        string beside,
        string text,
        string expected,
        string tag
    )
    {
        byte[] secret = key.Length == 0 ? new byte[32] : Convert.FromHexString(key),
            number = nonce.Length == 0 ? new byte[12] : Convert.FromHexString(nonce);
        byte[] plain = Convert.FromHexString(text),
            whole = Convert.FromHexString(expected);
        // The last case has the first 60 bytes.
        if (beside.Length > 0)
            (plain, whole) = (plain[..60], whole[..60]);
        using var cipher = new Cipher(secret);
        (byte[] sealed_, byte[] sum) = cipher.Seal(number, Convert.FromHexString(beside), plain);
        Assert.Equal(
            (Convert.ToHexStringLower(whole), tag),
            (Convert.ToHexStringLower(sealed_), Convert.ToHexStringLower(sum))
        );
    }

    [Fact]
    [Trait("kind", "fuzz")]
    public void OpenSSL_seals_frames_of_every_length_alike()
    {
        var random = new Random(Fuzz.Seed(1));
        for (
            int length = 0;
            length <= 4096;
            length += length < 600 ? 1 : Math.Min(random.Next(1, 97), 256 - (length % 256))
        )
        {
            byte[] secret = new byte[32],
                nonce = new byte[12],
                beside = new byte[random.Next(3) == 0 ? random.Next(200) : 112],
                text = new byte[length],
                expected = new byte[length],
                tag = new byte[16];
            foreach (byte[] drawn in new[] { secret, nonce, beside, text })
                random.NextBytes(drawn);
            using var theirs = new AesGcm(secret, 16);
            theirs.Encrypt(nonce, text, expected, tag, beside);
            using var ours = new Cipher(secret);
            (byte[] sealed_, byte[] sum) = ours.Seal(nonce, beside, text);
            Assert.True(
                sealed_.AsSpan().SequenceEqual(expected) && sum.AsSpan().SequenceEqual(tag),
                $"{length} bytes beside {beside.Length}"
            );
            Assert.Equal(text, ours.Open(nonce, beside, sealed_, sum));
            foreach (byte[] part in new[] { nonce, beside, sealed_, sum }.Where(static part => part.Length > 0))
            {
                (int at, byte bit) = (random.Next(part.Length), (byte)(1 << random.Next(8)));
                part[at] ^= bit;
                Assert.Null(ours.Open(nonce, beside, sealed_, sum));
                part[at] ^= bit;
            }
        }
    }

    /// <summary>A look-up also searches the libraries that this one needs.</summary>
    [Fact]
    public void Libsodium_is_neither_loaded_nor_shown()
    {
        nint library = NativeLibrary.Load("librum_seal", typeof(SealLibrary).Assembly, null);
        Assert.True(NativeLibrary.TryGetExport(library, "rum_seal_agree", out _));
        Assert.False(NativeLibrary.TryGetExport(library, "sodium_init", out _));
    }

    /// <summary>RFC 7748, sections 5.2 and 6.1.</summary>
    [Theory]
    [InlineData(
        "a546e36bf0527c9d3b16154b82465edd62144c0ac1fc5a18506a2244ba449ac4",
        "e6db6867583030db3594c1a424b15f7c726624ec26b3353b10a903a6d0ab1c4c",
        "c3da55379de9c6908e94ea4df28d084f32eccf03491c71f754b4075577a28552"
    )]
    [InlineData(
        "4b66e9d4d1b4673c5ad22691957d6af5c11b6421e0ea01d42ca4169e7918ba0d",
        "e5210f12786811d3f4b7959d0538ae2c31dbe7106fc03c3efc4cd549c715a493",
        "95cbde9476e8907d7aade45cb4b873f88b595a68799fa152e6f8f7647aac7957"
    )]
    [InlineData(
        "77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a",
        "de9edb7d7b7dc1b4d35b61c2ece435373f8343c85b78674dadfc7e146f882b4f",
        "4a5d9d5ba4ce2de1728e3bf480350f25e07e21c947d19e3376f09b3c1e161742"
    )]
    [InlineData(
        "77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a",
        "0900000000000000000000000000000000000000000000000000000000000000",
        "8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a"
    )]
    public void Points_are_multiplied_as_the_standard_says(string secret, string point, string expected) =>
        Assert.Equal(expected, Agree(secret, point).Shared);

    /// <summary>The points of small order that the RFC warns of give all zeros, and are refused.</summary>
    [Theory]
    [InlineData("0000000000000000000000000000000000000000000000000000000000000000")]
    [InlineData("0100000000000000000000000000000000000000000000000000000000000000")]
    [InlineData("e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800")]
    [InlineData("5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157")]
    [InlineData("ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f")]
    [InlineData("edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f")]
    public void Points_of_small_order_are_refused(string point) => Assert.False(Agree(Key, point).Good);

    [Fact]
    public void Sums_and_what_is_derived_are_those_of_the_standards()
    {
        var random = new Random(2);
        for (int length = 0; length < 200; length++)
        {
            byte[] data = new byte[length],
                key = new byte[random.Next(100)],
                sum = new byte[32];
            random.NextBytes(data);
            random.NextBytes(key);
            Sha256.Hash(data.AsSpan(0, length / 3), data.AsSpan(length / 3), sum);
            Assert.Equal(SHA256.HashData(data), sum);
            Sha256.Hmac(key, data, default, sum);
            Assert.Equal(HMACSHA256.HashData(key, data), sum);
            Sha256.Derive(key, data, sum);
            Assert.Equal(HKDF.DeriveKey(HashAlgorithmName.SHA256, key, 32, info: data), sum);
        }
    }

    /// <summary>
    /// A published handshake (cacophony's vectors), and the first two messages under the keys that come of it.
    /// </summary>
    [Fact]
    public void Handshakes_are_those_of_the_Noise_framework()
    {
        byte[] secret = "This is my Austrian perspective!"u8.ToArray(),
            prologue = "John Galt"u8.ToArray();
        using Noise asks = new(secret, prologue),
            answers = new(secret, prologue);
        byte[] first = new byte[16 + Noise.Overhead],
            second = new byte[15 + Noise.Overhead],
            said = new byte[16],
            replied = new byte[15];
        asks.WriteFirst(
            Convert.FromHexString("893e28b9dc6ca8d611ab664754b8ceb7bac5117349a4439a6b0569da977c464a"),
            "Ludwig von Mises"u8,
            first
        );
        Assert.Equal(
            "ca35def5ae56cec33dc2036731ab14896bc4c75dbb07a61f879f8e3afa4c79447c37a89fc17"
                + "813788d30df2d59501d6066f5f8aecc3406bbd9829f2d24a531b1",
            Convert.ToHexStringLower(first)
        );
        Assert.True(answers.ReadFirst(first, said));
        Assert.True(
            answers.WriteSecond(
                Convert.FromHexString("bbdb4cdbd309f1a1f2e1456967fe288cadd6f712d65dc7b7793d5e63da6b375b"),
                "Murray Rothbard"u8,
                second
            )
        );
        Assert.Equal(
            "95ebc60d2b1fa672c1f46a8aa265ef51bfe38e7ccb39ec5be34069f1448088432f29d79368e"
                + "f9de4e1ae7a362fb05bf0ad668e026bf5714554497b3a720461",
            Convert.ToHexStringLower(second)
        );
        Assert.True(asks.ReadSecond(second, replied));
        Assert.Equal(
            ("Ludwig von Mises", "Murray Rothbard"),
            (System.Text.Encoding.ASCII.GetString(said), System.Text.Encoding.ASCII.GetString(replied))
        );
        using var keys = new Keys();
        asks.Split(keys.First, keys.Second);
        Assert.Equal("7c01e898a6201f36aecee532e29cd0b7f8ffa29d3366ad0dce39a6", Keys.Seal(keys.First, "F. A. Hayek"u8));
        answers.Split(keys.First, keys.Second);
        Assert.Equal("a9ff535aace3db6a1da1a7fb00fe2de2622bb373abad9fb42c00e0", Keys.Seal(keys.Second, "Carl Menger"u8));
    }

    [Fact]
    public void A_handshake_ends_where_the_secrets_differ()
    {
        using Noise asks = new(new byte[32], default),
            answers = new(Convert.FromHexString(Key), default);
        byte[] first = new byte[Noise.Overhead];
        asks.WriteFirst(Convert.FromHexString(Key), default, first);
        Assert.False(answers.ReadFirst(first, default));
    }

    private static (bool Good, string Shared) Agree(string secret, string point)
    {
        byte[] shared = new byte[32];
        fixed (
            byte* to = shared,
                own = Convert.FromHexString(secret),
                theirs = Convert.FromHexString(point)
        )
            return (SealLibrary.rum_seal_agree(to, own, theirs) != 0, Convert.ToHexStringLower(shared));
    }

    private sealed class Keys : IDisposable
    {
        private readonly byte* _memory = KeyMemory.Rent();

        public byte* First => _memory;

        public byte* Second => _memory + SealLibrary.KeyBytes;

        public static string Seal(byte* key, ReadOnlySpan<byte> text)
        {
            byte[] nonce = new byte[12],
                to = new byte[text.Length + 16];
            fixed (
                byte* number = nonce,
                    from = text,
                    start = to
            )
                SealLibrary.rum_seal(key, number, null, 0, from, start, (nuint)text.Length, start + text.Length);
            return Convert.ToHexStringLower(to);
        }

        public void Dispose() => KeyMemory.Return(_memory);
    }
}
