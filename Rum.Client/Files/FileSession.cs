using Rum.Core;
using Rum.Core.Council;
using Rum.Native;
using static Rum.RumErrors;

namespace Rum;

/// <summary>
/// The process's session, where it uses only <see cref="FileTree"/>. It needs no userfaultfd. All calls block.
/// </summary>
internal sealed class FileSession : IDisposable
{
    private FileSession() { }

    /// <param name="program">What the cluster calls it, before this machine's name and the process id.</param>
    /// <param name="machines">Null for RUM_MACHINES.</param>
    /// <param name="label">For the dashboard, unless RUM_LABEL is set.</param>
    public static FileSession Start(string program, string? machines, string label)
    {
        ThrowOnFailure(LibRum.rum_client_configure("RUM_MACHINES", machines));
        label = Environment.GetEnvironmentVariable("RUM_LABEL") ?? ProgramIdentity.Fit(label);
        ThrowOnFailure(LibRum.rum_client_configure("RUM_LABEL", label));
        ThrowOnFailure(LibRum.rum_client_files_start($"{program}@{Environment.MachineName}:{Environment.ProcessId}"));
        return new();
    }

    /// <summary>Waits until a name is in another state; null if it was cancelled.</summary>
    public static RumSegmentState? Watch(string name, RumSegmentState known, CancellationToken cancellation)
    {
        // The library reads it while it waits.
        int[] cancelled = GC.AllocateArray<int>(1, pinned: true);
        using CancellationTokenRegistration registration = cancellation.Register(() =>
            Volatile.Write(ref cancelled[0], 1)
        );
        return Calls.Watch(SegmentKey.FromName(name).Value, known, ref cancelled[0]);
    }

    public void Dispose() => ThrowOnFailure(LibRum.rum_client_files_end());
}
