using System.Net;
using Rum.Cli.Commands;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.FastPath.Linux;
using Rum.KeyValue.Devices;
using Rum.Servers;
using Rum.Silo.Council;
using Rum.Silo.Reporting;

namespace Rum.Kvs;

/// <summary>
/// Asks each second what the silos have free, so that a server stops taking writes while it can still make room.
/// </summary>
internal sealed class RoomWatch : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1),
        ShortPause = TimeSpan.FromMilliseconds(250),
        Patience = TimeSpan.FromSeconds(2);

    // What is written one behind the other goes to one silo, an extent long.
    private const long Extent = 64L << 20;

    private readonly RemoteCouncil _council;
    private readonly Room _room;
    private readonly Func<long> _checkpointBytes;
    private readonly int _copies;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _watching;
    private long _freeBefore,
        _sumBefore;
    private bool _isNear;

    /// <summary>Watches for a server whose next checkpoint may write so many bytes.</summary>
    public RoomWatch(ServerSettings settings, Func<long> checkpointBytes, Room room)
    {
        _council = new RemoteCouncil(Addresses(settings.Machines), Patience);
        _room = room;
        _checkpointBytes = checkpointBytes;
        _copies = settings.Copies;
        _watching = Task.Run(WatchAsync);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _watching;
        _council.Dispose();
        _stop.Dispose();
    }

    private async Task WatchAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                if (await _council.AskAsync(new Describe(), _stop.Token) is StatusAnswer answer)
                    Look(SiloUse.AddTo(ReportMapper.Report(answer.Status)));
            }
            catch (Exception e) when (e is CouncilUnreachableException or OperationCanceledException)
            {
                // What was known holds on.
            }
            await Task.Delay(_isNear ? ShortPause : Pause, _stop.Token)
                .ContinueWith(static _ => { }, TaskScheduler.Default);
        }
    }

    private void Look(ClusterReport cluster)
    {
        long[] free =
        [
            .. from silo in cluster.Silos
            where silo is { State: "up", CapacityBytes: > 0, UsedBytes: not null }
            select silo.CapacityBytes - silo.UsedBytes!.Value,
        ];
        if (free.Length == 0)
            return;
        int copies = Math.Min(Math.Max(_copies, cluster.Copies), free.Length);
        long least = free.Min(),
            checkpoint = _checkpointBytes(),
            taken = Math.Max(0, _freeBefore - least);
        long needed =
            Math.Min(checkpoint, (checkpoint * copies / free.Length) + Extent) + (_isNear ? 4 * taken : taken);
        // A full silo passes shards on, so it is also enough if the silos together can take all that is written.
        long spare = Usable(free, copies),
            all = checkpoint + (Math.Max(0, _sumBefore - free.Sum()) / copies * (_isNear ? 4 : 1));
        (_freeBefore, _sumBefore) = (least, free.Sum());
        if (spare - all > least - needed)
            (least, needed) = (spare, all);
        _isNear = least < 4 * needed;
        _room.Look(least, needed);
    }

    // Copies need different silos, so the emptiest ones may have more than can be used.
    internal static long Usable(long[] free, int copies)
    {
        long[] sorted = [.. free.OrderDescending()];
        return Enumerable.Range(0, copies).Min(skipped => Fillable(sorted[skipped..]) / (copies - skipped));

        // Shards move whole: a write fails when its silo has nothing left, and each other less than an extent.
        static long Fillable(long[] silos) =>
            Math.Max(silos.Sum(static it => Math.Max(it - Extent, 0)), silos.Sum() - ((silos.Length - 1) * Extent));
    }

    // If the names have just stopped resolving, the loopback address stands in until they resolve again.
    private static SiloAddresses Addresses(string? machines)
    {
        IPEndPoint[] local = [new IPEndPoint(IPAddress.Loopback, Endpoint.DefaultPort)];
        if (ServerConnection.ReadMachines(machines) is not { } file)
            return new SiloAddresses(local);
        return SiloAddresses.Of(file, otherwise: local);
    }
}
