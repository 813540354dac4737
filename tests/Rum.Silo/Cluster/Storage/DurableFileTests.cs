using Rum.FastPath.Linux;

namespace Rum.Cluster.Tests.Storage;

public sealed class DurableFileTests
{
    [Theory]
    [InlineData(false, "old")]
    [InlineData(true, "new")]
    public void Only_a_commit_replaces_the_file_and_nothing_else_is_left(bool commits, string expected)
    {
        using var directory = new TemporaryDirectory();
        string path = directory.File("file");
        File.WriteAllText(path, "old");
        File.SetUnixFileMode(path, PrivateFile.Mode | UnixFileMode.OtherRead);
        using (DurableFile file = DurableFile.Begin(path))
        {
            file.Stream.Write("new"u8);
            Assert.Equal("old", File.ReadAllText(path));
            if (commits)
                file.Commit();
        }

        Assert.Equal(expected, File.ReadAllText(Assert.Single(Directory.GetFiles(directory.Path))));
        Assert.Equal(commits, File.GetUnixFileMode(path) == PrivateFile.Mode);
    }
}
