using Rum.Silo.Snapshots.Files;

namespace Rum.Cluster.Tests.Snapshots;

/// <summary>Snapshots and exports hold every tenant's memory unencrypted.</summary>
public sealed class FileModeTests
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_the_owner_can_read_a_snapshot_file(bool replacesLeftover)
    {
        using var directory = new TemporaryDirectory();
        string path = directory.File("backup.rumsnap" + SnapshotFiles.Unfinished);
        if (replacesLeftover)
        {
            File.WriteAllText(path, "left by an interrupted export");
            File.SetUnixFileMode(path, OwnerOnly | UnixFileMode.OtherRead);
        }

        using (IFileWriter file = LocalDisk.Instance.Create(path))
            file.Append("pages"u8);

        Assert.Equal((OwnerOnly, "pages"), (File.GetUnixFileMode(path), File.ReadAllText(path)));
    }
}
