using System.Text;
using Rum.Silo.Configuration;

namespace Rum.Cluster.Tests.Configuration;

/// <summary>Settings files as editors and shells save them, and names that are nearly right.</summary>
public sealed class SavedSettingsTests
{
    private const string Text = "{ \"memory\": \"4G\", \"name\": \"Büro\" }\r\n";

    private static SettingSources Read(params ReadOnlySpan<byte> saved)
    {
        using var directory = new TemporaryDirectory();
        File.WriteAllBytes(directory.File("s.json"), saved);
        var sources = new SettingSources();
        sources.AddFile(directory.File("s.json"));
        return sources;
    }

    [Fact]
    public void TheEncodingIsSeen()
    {
        Encoding[] encodings =
        [
            new UTF8Encoding(false),
            new UTF8Encoding(true),
            new UnicodeEncoding(false, true),
            new UnicodeEncoding(true, true),
            new UnicodeEncoding(false, false),
        ];
        foreach (Encoding encoding in encodings)
        {
            SettingSources sources = Read([.. encoding.GetPreamble(), .. encoding.GetBytes(Text)]);
            Assert.Empty(sources.Errors);
            Assert.Equal("Büro", sources.Values["name"].Text);
        }
    }

    [Fact]
    public void LettersOfWhichNobodySaysWhatTheyAreAreNotGuessed()
    {
        SettingSources sources = Read(Encoding.Latin1.GetBytes(Text));
        Assert.Contains(
            "'name' contains characters in a legacy encoding, which may be read as 'Büro'; save the file as UTF-8",
            Assert.Single(sources.Errors)
        );
        Assert.Equal("4G", sources.Values["memory"].Text);
        // In what is only for people they do no harm.
        Assert.Empty(Read(Encoding.Latin1.GetBytes("{ /* Büro */ \"memory\": \"4G\" }")).Errors);
    }

    [Fact]
    public void NamesTheClosestSetting()
    {
        Assert.Contains(
            "'memroy' is not a setting of a silo; did you mean memory?",
            Assert.Single(Read("{ \"memroy\": \"4G\" }"u8).Errors)
        );
        var sources = new SettingSources();
        sources.AddEnvironment(new Dictionary<string, string> { ["RUM_SILO_MEMROY"] = "4G" });
        Assert.Contains(
            "RUM_SILO_MEMROY is not a setting of a silo; did you mean RUM_SILO_MEMORY?",
            Assert.Single(sources.Errors)
        );
    }
}
