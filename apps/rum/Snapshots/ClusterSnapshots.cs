using System.Net;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Snapshots.Files;

namespace Rum.Cli.Snapshots;

/// <summary>Reads a cluster's snapshots from its silos' disks, over the network.</summary>
internal sealed class ClusterSnapshots(CommandCouncil council) : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, RemoteCouncil> _silos = [];
    private CancellationTokenSource _reading = new();
    private Task _pins = Task.CompletedTask;

    /// <summary>The finished snapshots, newest first; only the one with a name or number, if that is given.</summary>
    public async Task<SnapshotInfo[]> ListAsync(string? name)
    {
        SnapshotInfo[] all =
        [
            .. (await council.AskAsync<SnapshotsAnswer>(new ListSnapshots()))
                .Snapshots.Where(static it => it.State == SnapshotState.Complete)
                .Reverse(),
        ];
        if (name is null && all.Length > 0)
            return all;
        return (all.FirstOrDefault(it => it.Name == name) ?? all.FirstOrDefault(it => $"{it.Id}" == name)) is { } named
            ? [named]
            : throw new CommandFailedException(
                ExitCode.Failed,
                name is null
                    ? "the cluster has no complete snapshot; rum snapshot create takes one"
                    : $"the cluster has no complete snapshot {name}; rum snapshot list shows those that it has"
            );
    }

    /// <summary>The one with a name or number, or else the newest that is complete, if any is.</summary>
    public async Task<SnapshotInfo> ChooseAsync(string? name)
    {
        SnapshotInfo[] all = await ListAsync(name);
        int whole = Math.Max(Array.FindIndex(all, static it => !it.IsIncomplete), 0);
        if (whole > 0)
            SnapshotWork.Warn($"using snapshot {all[whole].Name}, because the newer {all[0].Name} {all[0].Reason}");
        return all[whole];
    }

    /// <summary>
    /// Opens a snapshot. The silos keep its files until the next one is opened, even if it is deleted.
    /// </summary>
    public async Task<StoredSnapshot> OpenAsync(SnapshotInfo snapshot, CancellationToken stop)
    {
        if (snapshot.Parts.Count == 0)
        {
            throw new SnapshotFileException(
                $"snapshot {snapshot.Name} has no files, because no named segment had any pages left when it was taken"
            );
        }
        await StopPinsAsync();
        ClusterView view = (await council.AskAsync<ViewAnswer>(new GetView(0))).View!;
        List<(SavedPart Part, RemoteCouncil Silo)> parts = [];
        List<string> problems = [];
        foreach (SnapshotPart part in snapshot.Parts)
        {
            Member member = view.Members.First(it => it.Id == part.Silo);
            try
            {
                RemoteCouncil silo = Connect(member);
                parts.Add((await RemoteFile.OpenPartAsync(silo, member.Name, snapshot.Id, stop), silo));
            }
            catch (Exception e) when (e is SnapshotFileException or CouncilUnreachableException)
            {
                problems.Add(
                    e is SnapshotFileException ? e.Message : $"silo {member.Name} cannot be read: {e.Message}"
                );
            }
        }
        if (parts.Count == 0)
            throw new SnapshotFileException(string.Join("; ", problems));
        _pins = PinAsync(snapshot.Id, [.. parts.Select(static it => it.Silo)], _reading.Token);
        return new StoredSnapshot(parts[0].Part.Header, [.. parts.Select(static it => it.Part)], problems);
    }

    public async ValueTask DisposeAsync()
    {
        await StopPinsAsync();
        foreach (RemoteCouncil silo in _silos.Values)
            silo.Dispose();
    }

    private RemoteCouncil Connect(Member member)
    {
        if (member.State == MemberState.Left)
            throw new CouncilUnreachableException("it has left the cluster");
        if (!_silos.TryGetValue(member.Endpoint, out RemoteCouncil? silo))
            _silos[member.Endpoint] = silo = new RemoteCouncil(IPEndPoint.Parse(member.Endpoint), Patience);
        return silo;
    }

    // A silo whose part is read last, or a pipe that stalls, must not let the files go.
    private static async Task PinAsync(ulong snapshot, RemoteCouncil[] silos, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(SnapshotShelf.PinTime / 4);
        while (await timer.WaitForNextTickAsync(stop))
        {
            // A silo that does not answer is reported when it is read.
            Task asked = Task.WhenAll(
                silos.Select(it => it.AskAsync(new ReadSnapshotFile(snapshot, snapshot, 0, 0), stop))
            );
            await asked.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task StopPinsAsync()
    {
        await _reading.CancelAsync();
        await _pins.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _reading.Dispose();
        _reading = new CancellationTokenSource();
    }
}
