using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.Silo.Snapshots.Files;

namespace Rum.Cluster.Tests.Snapshots;

public sealed class SnapshotFilesTests
{
    private static readonly ClusterView Before = new(
        new Guid("0f1e2d3c-4b5a-6978-8796-a5b4c3d2e1f0"),
        1,
        100,
        [],
        [],
        0
    );

    [Fact]
    public void Files_of_deleted_and_failed_snapshots_are_leftovers()
    {
        using var directory = new TemporaryDirectory();
        string[] files = [.. new ulong[] { 1, 2, 3 }.Select(id => Write(directory, Before, id))];
        Write(directory, Before with { ClusterId = Guid.NewGuid() }, 1);

        Assert.Equal(
            [files[0], files[2]],
            Shelf(directory).Leftovers(Before, [Of(2, SnapshotState.Complete), Of(3, SnapshotState.Failed)]).Order()
        );
    }

    // The disk that it was recovered from lacked the decrees of the newest snapshot.
    [Fact]
    public void A_recovered_council_leaves_files_of_snapshots_that_it_doesnt_know()
    {
        using var directory = new TemporaryDirectory();
        string newest = Write(directory, Before, 7);
        ClusterView after = Before with { Generation = 2, Decree = 5000 };

        Assert.Empty(Shelf(directory).Leftovers(after, [Of(7, SnapshotState.Failed)]));
        Assert.NotEqual(newest, SnapshotFiles.PathOf(directory.Path, after, 7));
        Assert.Equal([Write(directory, after, 8)], Shelf(directory).Leftovers(after, []));
    }

    [Fact]
    public void What_a_full_disk_has_no_room_for_is_no_file()
    {
        using var directory = new TemporaryDirectory();
        string path = directory.File("1.rumsnap");

        Assert.Throws<IOException>(() =>
            new SnapshotWriter(
                new FullSnapshotDisk(),
                path,
                new SnapshotHeader(Guid.NewGuid(), 1, "full", 1, 1, "silo", 64, [], [], [])
            )
        );

        Assert.Empty(Directory.GetFileSystemEntries(directory.Path));
    }

    private static string Write(TemporaryDirectory directory, ClusterView view, ulong id)
    {
        string path = SnapshotFiles.PathOf(directory.Path, view, id);
        var header = new SnapshotHeader(view.ClusterId, id, $"s{id}", 1, id, "silo", 64, [], [], []);
        using var writer = new SnapshotWriter(LocalDisk.Instance, path, header);
        writer.Finish();
        return path;
    }

    private static SnapshotShelf Shelf(TemporaryDirectory directory) =>
        new(LocalDisk.Instance, directory.Path, TimeProvider.System);

    private static SnapshotInfo Of(ulong id, SnapshotState state) => new(id, $"s{id}", 0, state, "", 0, 0, 0, 0, []);
}
