using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>A process's userfaultfd, as workers use it.</summary>
internal sealed unsafe class InstallTarget(Userfaultfd faults, RemoteMarkers markers) : IInstallTarget
{
    public int InstallQuietly(long page, byte* images, int count, int node)
    {
        if (node >= 0)
            MemoryPolicy.PreferForThread(node);
        bool isBlank = (ulong)(images - IProcessMemory.Zeros) < PageBlock.Pages * Layout.PageSize;
        if (!isBlank && (count = markers.CountMarked(page, count)) < 0)
            return count;
        long bytes = faults.CopyPages(AddressOf(page), images, (long)count << Layout.PageShift, wakes: false);
        return (int)(bytes < 0 ? bytes : bytes >> Layout.PageShift);
    }

    public void Wake(long page, int count) => faults.WakeRange(AddressOf(page), (long)count << Layout.PageShift);

    private static nint AddressOf(long page) => (nint)(page << Layout.PageShift);
}
