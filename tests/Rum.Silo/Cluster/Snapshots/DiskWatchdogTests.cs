using Rum.Silo.Snapshots.Files;

namespace Rum.Cluster.Tests.Snapshots;

public sealed class DiskWatchdogTests
{
    [Fact]
    public async Task A_hung_disk_fails_its_work_and_gets_no_more_until_it_responds()
    {
        var watchdog = new DiskWatchdog(new InstantTime());
        var disk = new TaskCompletionSource<int>();
        await Assert.ThrowsAsync<IOException>(() => watchdog.RunAsync(() => disk.Task, default));
        await Assert.ThrowsAsync<IOException>(() => watchdog.RunAsync(() => Task.FromResult(1), default));
        Assert.True(watchdog.IsHung);

        disk.SetResult(0);
        await Eventually.Async(() => Task.FromResult(!watchdog.IsHung), "the disk is used again");
    }
}
