using System.Runtime.InteropServices;
using Rum.FastPath.Linux;

namespace Rum.Transport.Tests.Direct;

/// <summary>The descriptor that clients get leads to no other that can write.</summary>
public sealed partial class ReopenedWindowTests
{
    private const uint Nobody = 65534;

    [Fact]
    public void An_ordinary_user_who_has_the_window_cannot_open_it_for_writing()
    {
        using var silo = new DirectPool();
        int opened = 0,
            error = 0;
        // The file system's user is a thread's own, and root's rights over files go with it.
        var client = new Thread(() =>
        {
            _ = setfsuid(Nobody);
            opened = Files.open(
                $"/proc/self/fd/{silo.Pool.Window!.ReadOnlyDescriptor}",
                Descriptors.O_RDWR | Descriptors.O_CLOEXEC
            );
            error = Marshal.GetLastPInvokeError();
        });
        client.Start();
        client.Join();
        if (opened >= 0)
            _ = Descriptors.close(opened);
        Assert.Equal((-1, Errno.EACCES), (opened, error));
    }

    [LibraryImport("libc")]
    private static partial int setfsuid(uint user);
}
