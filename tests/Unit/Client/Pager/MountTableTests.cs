using Rum.Pager.Linux;

namespace Rum.Unit.Tests.Pager;

public sealed class MountTableTests
{
    [Theory]
    [InlineData("ext4 /dev/vda rw", false, false), InlineData("tmpfs  rw", false, false)]
    [InlineData("nfs4 server:/a\\040b rw,vers=4.2", true, false), InlineData("ext x rw", true, false)]
    [InlineData("fuse.sshfs host: rw", true, true), InlineData("virtiofs tag rw", true, true)]
    [InlineData("9p tag rw,trans=virtio", true, true), InlineData("9p tag rw,trans=fd", true, false)]
    [InlineData("9p tag rw,loose,trans=virtio", true, false), InlineData("9p tag cache=f,trans=virtio", true, false)]
    public void Only_known_file_systems_are_trusted(string mount, bool isUnpinned, bool isUncached)
    {
        var table = new MountTable(trustsFuse: false);
        table.Read(["", "6 1 0:4 / /proc rw - proc proc rw", $"7 1 0:5 / /- rw shared:1 master:2 - {mount}"]);
        Assert.Equal((isUnpinned, isUncached), (table.HasUnpinned, table.HasUncached));
        Assert.Equal((isUnpinned, MountKind.Unpinned), (table[7] != MountKind.Pins, table[8]));
    }

    [Fact]
    public void What_was_learned_lasts_until_another_mount_takes_the_id()
    {
        var table = new MountTable(trustsFuse: false);
        table.Read(["7 1 0:5 / /a rw - fuse a rw"]);
        table.Learn(7, hasPageCache: true);
        table.Read(["7 1 0:5 / /a rw - fuse a rw"]);
        Assert.False(table.HasUncached);
        table.Read(["7 1 0:6 / /a rw - fuse a rw"]);
        Assert.True(table.HasUncached);
    }
}
