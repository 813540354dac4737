using System.Text.Json;
using Rum.Core;
using Rum.FastPath.Keys;

namespace Rum.Transport.Tests.Keys;

/// <summary>
/// The vectors of NIST's validation program and of Project Wycheproof, out of the packages that eng/install.sh brings.
/// Of AES-GCM those with keys of 256 bits and nonces of 96, which is all that the library offers.
/// </summary>
public sealed class PublishedVectorTests
{
    private const string Nist = "/usr/lib/python3/dist-packages/cryptography_vectors/ciphers/AES/GCM/",
        WycheproofX25519 = "/usr/share/gocode/src/github.com/cloudflare/circl/dh/x25519/testdata/wycheproof_kat.json",
        WycheproofGcm =
            "../../../pycryptodome/lib/python3.9/site-packages/Crypto/SelfTest/Cipher/test_vectors/wycheproof/"
            + "aes_gcm_test.json";

    [Fact]
    public void NIST_seals_alike()
    {
        Dictionary<string, byte[]>[] all = [.. ReadNist("gcmEncryptExtIV256.rsp")];
        Assert.Equal(2625, all.Length);
        Assert.All(all, static one => Seals(one["Key"], one["IV"], one["AAD"], one["PT"], one["CT"], one["Tag"]));
    }

    [Fact]
    public void NIST_opens_and_refuses_alike()
    {
        Dictionary<string, byte[]>[] all =
        [
            .. ReadNist("gcmDecrypt256.rsp").Where(static one => one["Tag"].Length == 16),
        ];
        Assert.Equal(375, all.Length);
        Assert.Contains(all, static one => !one.ContainsKey("PT"));
        Assert.All(all, static one =>
            Opens(one["Key"], one["IV"], one["AAD"], one.GetValueOrDefault("PT"), one["CT"], one["Tag"])
        );
    }

    [Fact]
    public void Wycheproof_seals_opens_and_refuses_alike()
    {
        using JsonDocument file = JsonDocument.Parse(
            File.ReadAllBytes(Find(WycheproofGcm, "conda-forge's pycryptodome 3.9.9, by micromamba"))
        );
        JsonElement[] all =
        [
            .. from some in file.RootElement.GetProperty("testGroups").EnumerateArray()
            from one in some.GetProperty("tests").EnumerateArray()
            where Bytes(one, "key").Length == 32 && Bytes(one, "iv").Length == 12
            select one,
        ];
        Assert.Equal(48, all.Length);
        Assert.All(all, static one =>
        {
            (byte[] key, byte[] nonce, byte[] beside) = (Bytes(one, "key"), Bytes(one, "iv"), Bytes(one, "aad"));
            byte[]? text = one.GetProperty("result").ValueEquals("valid") ? Bytes(one, "msg") : null;
            Opens(key, nonce, beside, text, Bytes(one, "ct"), Bytes(one, "tag"));
            if (text is not null)
                Seals(key, nonce, beside, text, Bytes(one, "ct"), Bytes(one, "tag"));
        });
    }

    [Fact]
    public unsafe void Wycheproof_multiplies_points_alike()
    {
        using JsonDocument file = JsonDocument.Parse(
            File.ReadAllBytes(Find(WycheproofX25519, "Debian's golang-github-cloudflare-circl-dev"))
        );
        Assert.InRange(file.RootElement.GetArrayLength(), 87, int.MaxValue);
        Assert.All(file.RootElement.EnumerateArray(), static one =>
        {
            byte[] shared = new byte[32],
                expected = Bytes(one, "shared");
            fixed (
                byte* to = shared,
                    own = Bytes(one, "private"),
                    theirs = Bytes(one, "public")
            )
                Assert.Equal(expected.Any(static b => b != 0), SealLibrary.rum_seal_agree(to, own, theirs) != 0);
            Assert.Equal(expected, shared);
        });
    }

    // A tag may be cut short. Nearly all vectors are too short for the wide paths, so each also begins a page.
    private static void Seals(byte[] key, byte[] nonce, byte[] beside, byte[] text, byte[] expected, byte[] tag)
    {
        byte[] page = new byte[Layout.PageSize];
        text.CopyTo(page, 0);
        byte[]? narrowTag = null;
        foreach ((uint, bool) path in Cipher.Paths)
        {
            using var cipher = new Cipher(key, path);
            (byte[] sealed_, byte[] sum) = cipher.Seal(nonce, beside, text);
            Assert.True(sealed_.SequenceEqual(expected) && sum.StartsWith(tag), $"sealed by {path}");
            (sealed_, sum) = cipher.Seal(nonce, beside, page);
            Assert.True(sealed_.StartsWith(expected) && sum.SequenceEqual(narrowTag ??= sum), $"a page by {path}");
            Assert.True(page.SequenceEqual(cipher.Open(nonce, beside, sealed_, sum)), $"a page opened by {path}");
        }
    }

    // Without a text it must be refused.
    private static void Opens(byte[] key, byte[] nonce, byte[] beside, byte[]? text, byte[] sealed_, byte[] tag)
    {
        foreach ((uint, bool) path in Cipher.Paths)
        {
            using var cipher = new Cipher(key, path);
            Assert.Equal(text, cipher.Open(nonce, beside, sealed_, tag));
        }
    }

    // A case is a paragraph of lines "Name = hex"; one that must fail has no PT.
    private static IEnumerable<Dictionary<string, byte[]>> ReadNist(string name) =>
        from paragraph in File.ReadAllText(Find(Nist + name, "Debian's python3-cryptography-vectors"))
            .ReplaceLineEndings("\n")
            .Split("\n\n")
        where paragraph.StartsWith("Count", StringComparison.Ordinal)
        let one = paragraph
            .Split('\n')
            .Skip(1)
            .Select(static line => line.Split('=', StringSplitOptions.TrimEntries))
            .Where(static words => words.Length == 2)
            .ToDictionary(static words => words[0], static words => Convert.FromHexString(words[1]))
        where one["IV"].Length == 12
        select one;

    private static byte[] Bytes(JsonElement one, string name) =>
        Convert.FromHexString(one.GetProperty(name).GetString()!);

    private static string Find(string file, string package)
    {
        string path = Path.GetFullPath(file, AppContext.BaseDirectory);
        Needs.Installed(File.Exists(path), package);
        return path;
    }
}
