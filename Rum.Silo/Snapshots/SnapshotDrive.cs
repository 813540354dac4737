using Rum.FastPath.Client;
using Rum.FastPath.Drivers;

namespace Rum.Silo.Snapshots;

/// <summary>
/// Of a keeper without threads: its host has the time, the chances and the way to the silos. For simulators.
/// </summary>
/// <param name="Time">Its clocks.</param>
/// <param name="Draw">Draws the name of a cut.</param>
/// <param name="Driver">By which silos are led to a cut.</param>
/// <param name="EndAsync">Ends with a step that was begun: null, or why it came to nothing.</param>
internal sealed record SnapshotDrive(
    TimeProvider Time,
    Func<ulong> Draw,
    IDriver Driver,
    Func<CutCaller, Task<string?>> EndAsync
)
{
    internal Files.ISnapshotDisk Disk { get; init; } = Files.LocalDisk.Instance;
}
