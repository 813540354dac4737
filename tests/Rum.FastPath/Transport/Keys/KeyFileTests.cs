using System.Text;
using Rum.FastPath.Keys;

namespace Rum.Transport.Tests.Keys;

/// <summary>Key files as people save them.</summary>
public sealed class KeyFileTests
{
    /// <summary>UTF-8 and UTF-16, with and without a byte-order mark.</summary>
    public static TheoryData<Encoding> Encodings() =>
        [
            new UTF8Encoding(true),
            new UnicodeEncoding(false, true),
            new UnicodeEncoding(true, true),
            new UnicodeEncoding(false, false),
            new UnicodeEncoding(true, false),
        ];

    [Theory]
    [MemberData(nameof(Encodings))]
    public void A_key_is_the_same_however_its_file_was_saved(Encoding encoding)
    {
        string text = $"# ключ\r\n{TestKeys.Root.OfTenantNamed("web").ReplaceLineEndings("\r\n")}";
        ClusterKeys keys = TestKeys.Read(text, encoding);
        Assert.Equal("web", keys.Tenant);
        Assert.Equal(TestKeys.Tenant.Secret, keys.Secret);
    }

    [Theory]
    [InlineData("root KEY0", 1)]
    [InlineData("# comment\n\nroot", 3)]
    [InlineData("tenant a/b 0123456789abcdef KEY", 1)]
    [InlineData("tenant 0123456789abcdef KEY", 1)]
    [InlineData("operator 0123456789abcdeg KEY", 1)]
    [InlineData("operator 0123456789abcdef KEY more", 1)]
    [InlineData("root KEY\noperator 0123456789abcdef KEY", 2)]
    public void The_line_that_is_not_a_key_is_named(string text, int line)
    {
        string file = text.Replace("KEY", new string('a', 64));
        KeyFileException refusal = Assert.Throws<KeyFileException>(() => TestKeys.Read(file, Encoding.UTF8));
        Assert.Contains($"line {line} is not a key", refusal.Message);
    }
}
