using Rum.Core.Snapshots;
using Rum.Silo.Snapshots;
using Rum.Silo.Snapshots.Files;

namespace Rum.Cluster.Tests.Snapshots;

public sealed class SnapshotCatalogTests
{
    // Frames get another generation by a restore that replaces something, and by a recovery.
    [Fact]
    public void The_newest_is_the_last_of_its_cluster_though_the_clock_was_set_back_and_something_restored_meanwhile()
    {
        using var directory = new TemporaryDirectory();
        var cluster = Guid.NewGuid();
        Write(directory, new SnapshotHeader(cluster, 5, "before", 2000, 1, "silo", 64, [], [], [], Generation: 1));
        Write(directory, new SnapshotHeader(cluster, 6, "after", 1000, 2, "silo", 64, [], [], [], Generation: 2));

        CatalogEntry? found = new SnapshotCatalog([directory.Path], []).Find(null);

        Assert.Equal("after", found?.Header.Name);
    }

    private static void Write(TemporaryDirectory directory, SnapshotHeader header)
    {
        using var writer = new SnapshotWriter(
            LocalDisk.Instance,
            directory.File($"{header.Snapshot}{SnapshotFiles.Extension}"),
            header
        );
        writer.Finish();
    }
}
