using Rum.Cli.Commands;
using Rum.Core;

namespace Rum.Mount;

/// <summary>Serves a directory, or the versions of a name, until it is unmounted.</summary>
internal static class NamedMount
{
    private const int Buffers = 16;

    private static readonly FuseLimits s_limits = new(
        Threads: 16,
        Background: 12,
        RequestBytes: 1 << 20,
        Preallocates: false
    );

    // Longer than the lease of a server that was killed.
    private static readonly TimeSpan s_writerPatience = TimeSpan.FromSeconds(15),
        s_quietPatience = TimeSpan.FromSeconds(1),
        s_tick = TimeSpan.FromSeconds(1);

    /// <param name="mounted">Called once programs can use it.</param>
    public static void Serve(MountRequest request, Action mounted)
    {
        MountServer.BecomeFlusher();
        FuseSession.Require(opensDevice: true);
        var point = new MountPoint(request.Path);
        FileSession Connect() => FileSession.Start("mount", request.Machines, point.Path);
        if (request.Follows)
        {
            var versions = new FollowedName();
            using var follower = new NameFollower(request.Name, versions, Connect);
            follower.Start();
            Directory.CreateDirectory(point.Path);
            Run(versions, kernel => versions.Retire(kernel, point.IsWorkedIn));
            return;
        }
        using FileSession session = Connect();
        RefuseMistake(request.Name);
        Directory.CreateDirectory(point.Path);
        using FileTree directory = OpenDirectory(request);
        var tree = new WritableTree(directory, Buffers, MountServer.FaultTimeout);
        Run(tree, _ => tree.Store());
        tree.Store();

        // A signal only detaches the mount, so that no program loses what it has open. A second one ends the process.
        void Run(IFileSystem files, Action<FuseSession> eachSecond)
        {
            using var stop = new StopSignals();
            FuseSession kernel = FuseSession.Mount(
                files,
                $"rum:{UserText.Printable(request.Name)}",
                point.Path,
                s_limits
            );
            string? device = point.Device;
            Directory.SetCurrentDirectory("/");
            mounted();
            while (WaitHandle.WaitAny([kernel.Ended, stop.Token.WaitHandle], s_tick) == WaitHandle.WaitTimeout)
                eachSecond(kernel);
            if (stop.Token.IsCancellationRequested && point.Device == device)
                FileError.Try(() => point.Unmount(lazily: true));
            for (bool isFirst = true; !kernel.Ended.WaitOne(s_tick); isFirst = false)
            {
                if (isFirst)
                    MountLog.Warn(
                        $"{point.Path} is detached, and is served until programs have closed its files; signal "
                            + "again to stop now"
                    );
                eachSecond(kernel);
            }
        }
    }

    // Either would otherwise create an empty directory.
    private static void RefuseMistake(string name)
    {
        string? mistake =
            name.Split('/') is ["" or "." or "..", _, ..]
                ? "looks like a local path; give the name first, then the path"
            : IsPublished(name) ? "is published; add --follow, or choose another name for a new directory"
            : null;
        if (mistake is not null && !FileTree.Exists(name))
            throw new ArgumentException($"'{UserText.Printable(name)}' {mistake}");
    }

    private static bool IsPublished(string name)
    {
        try
        {
            using FileTree? version = FileTree.OpenVersion(name);
            return version is not null;
        }
        catch (RumException unusable) when (unusable is not RumUnavailableException)
        {
            return false;
        }
    }

    private static FileTree OpenDirectory(MountRequest request)
    {
        try
        {
            return FileTree.Open(request.Name, RumAccess.Write, request.Copies, s_quietPatience);
        }
        catch (SegmentBusyException busy)
        {
            MountLog.Warn(
                $"waiting up to {s_writerPatience.TotalSeconds} s, in case its writer was killed: {busy.Message}"
            );
            return FileTree.Open(request.Name, RumAccess.Write, request.Copies, s_writerPatience);
        }
    }
}
