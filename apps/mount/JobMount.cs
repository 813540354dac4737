using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Linux;

namespace Rum.Mount;

/// <summary>
/// Serves the shared memory of a job under <c>rum run</c>, from an anonymous directory. The other end is
/// Rum.Client/Pager/Preload/shared_memory.c. The process is in the job's cgroup, and must go on writing when that is
/// full, so it takes its memory at the start.
/// </summary>
internal static unsafe class JobMount
{
    // A listening socket, or for /dev/shm the device.
    private const int Inherited = 3;

    // 01777.
    private const uint SharedPermissions = 0x3FF;
    private const long IdleNs = 500_000_000;

    private static readonly FuseLimits s_limits = new(
        Threads: 6,
        Background: 4,
        RequestBytes: 256 << 10,
        Preallocates: true
    );

    public static void Serve(bool isDevShm)
    {
        MountServer.BecomeFlusher();
        // The job may still use its memory while it handles these.
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, static it => it.Cancel = true);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, static it => it.Cancel = true);
        FuseSession.Require(opensDevice: !isDevShm);
        _ = int.TryParse(Environment.GetEnvironmentVariable("RUM_RUN_JOB")?.Split('-')[0], out int first);
        using FileSession session = FileSession.Start("shared memory", null, $"of the job of process {first}");
        using FileTree directory = FileTree.CreateAnonymous();
        directory.Root.Set(FileChanges.Mode | FileChanges.Lazily, new() { Mode = SharedPermissions });
        var tree = new WritableTree(directory, buffers: 0, MountServer.FaultTimeout);
        string path = isDevShm ? $"/dev/fd/{Inherited}" : Directory.CreateTempSubdirectory("rum-job-").FullName;
        MountPoint? point = isDevShm ? null : new(path);
        FuseSession kernel;
        int root = -1;
        try
        {
            kernel = FuseSession.Mount(tree, "rum", path, s_limits);
            if (!isDevShm)
            {
                // A mount without a place ends with its last file, however the job ends.
                root = Files.open(path, LibC.O_PATH | Descriptors.O_CLOEXEC);
                point!.Unmount(lazily: true);
            }
        }
        finally
        {
            if (!isDevShm)
                Directory.Delete(path);
        }
        Directory.SetCurrentDirectory("/");
        MountLog.Detach(first);
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        if (!isDevShm)
            HandOut(root, tree);
        kernel.Ended.WaitOne();
    }

    // Until no file is left. A process that comes later starts another server.
    private static void HandOut(int root, WritableTree tree)
    {
        while (true)
        {
            if (Polling.WaitReadable([Inherited], IdleNs) == 0)
            {
                if (tree.HasWriters)
                    continue;
                break;
            }
            int process = Sockets.accept4(Inherited, null, null, Descriptors.O_CLOEXEC);
            if (process >= 0 && UnixSocket.PeerUser(process) == Descriptors.geteuid())
                UnixSocket.TrySendDescriptor(process, [0], root);
            Descriptors.close(process);
        }
        Descriptors.close(Inherited);
        Descriptors.close(root);
    }
}
