using Rum.Core;

namespace Rum.Transport.Tests.Keys;

/// <summary>
/// The vectors of NIST's validation program, out of a package that eng/install.sh brings.
/// Of AES-GCM those with keys of 256 bits and nonces of 96, which is all that the library offers.
/// </summary>
[Trait("kind", "long")]
public sealed class PublishedVectorTests
{
    private const string Nist = "/usr/lib/python3/dist-packages/cryptography_vectors/ciphers/AES/GCM/";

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

    // A tag may be cut short. Nearly all vectors are too short for the wide paths, so each also begins a page.
    private static void Seals(byte[] key, byte[] nonce, byte[] beside, byte[] text, byte[] expected, byte[] tag)
    {
        using var cipher = new Cipher(key);
        (byte[] sealed_, byte[] sum) = cipher.Seal(nonce, beside, text);
        Assert.True(sealed_.SequenceEqual(expected) && sum.StartsWith(tag));
    }

    // Without a text it must be refused.
    private static void Opens(byte[] key, byte[] nonce, byte[] beside, byte[]? text, byte[] sealed_, byte[] tag)
    {
        using var cipher = new Cipher(key);
        Assert.Equal(text, cipher.Open(nonce, beside, sealed_, tag));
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

    private static string Find(string path, string package)
    {
        Needs.Installed(File.Exists(path), package);
        return path;
    }
}
