using System.Net;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Linux;

namespace Rum.Silo.Council;

/// <summary>
/// The council as a silo reaches it: the seat in this process while it leads, else whoever leads, found through the
/// machines file, what was seen of members, and the answers of those that don't lead. Thread-safe.
/// </summary>
internal sealed class CouncilRouter : ICouncil, IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly RemoteCouncil _remote;
    private readonly CouncilPool _pool;
    private CouncilLeader? _here;

    /// <summary>Asks these silos first; a request may take as long as <paramref name="patience"/>.</summary>
    public CouncilRouter(IReadOnlyList<IPEndPoint> silos, TimeSpan patience)
        : this(new SiloAddresses(silos), patience) { }

    internal CouncilRouter(SiloAddresses silos, TimeSpan patience)
    {
        _remote = new RemoteCouncil(silos, patience);
        _pool = new CouncilPool(() => new RemoteCouncil(silos, patience), TimeProvider.System);
    }

    /// <summary>This process's seat, once there is one.</summary>
    public CouncilLeader? Here
    {
        get => Volatile.Read(ref _here);
        set => Volatile.Write(ref _here, value);
    }

    /// <summary>Who answered last, or is asked next where nobody does.</summary>
    public IPEndPoint Leader => _remote.Address;

    /// <summary>
    /// Who answered last, for those that ask this silo though it has no seat; empty: nobody, and a guess would only
    /// send them round in circles.
    /// </summary>
    internal string KnownLeader => _remote.Leader?.ToString() ?? "";

    /// <summary>
    /// Silos come and go: these are asked from now on, and those of the machines file only when none of them answers.
    /// </summary>
    public void Follow(ClusterView view, SiloId self)
    {
        Member[] others = [.. view.Members.Where(member => member.Id != self)];
        _remote.Follow(others);
        _pool.Follow(others);
    }

    /// <inheritdoc/>
    public bool LeadsHere => Here?.LeadsHere ?? false;

    /// <inheritdoc/>
    public Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation) =>
        // A report may wait for grains. Silos without a seat forward reports, and could pass one back and forth.
        AskAsync(request, pooled: request is GetUsage && Here is not null, cancellation);

    /// <summary>The same for grains, whose many requests must not queue in front of the silo's heartbeats.</summary>
    internal Task<CouncilAnswer> AskForGrainAsync(CouncilRequest request, CancellationToken cancellation) =>
        AskAsync(request, pooled: true, cancellation);

    /// <inheritdoc/>
    public void Dispose()
    {
        _pool.Dispose();
        _remote.Dispose();
    }

    private async Task<CouncilAnswer> AskAsync(CouncilRequest request, bool pooled, CancellationToken cancellation)
    {
        if (Here is { LeadsHere: true } here)
        {
            CouncilAnswer answer = await here.AskAsync(request, cancellation).ConfigureAwait(false);
            if (answer.Error != RumError.NotLeader)
                return answer;
            // It has just ceased to lead. Its successor, if there is one yet, is found like any other.
            await Task.Delay(Pause, cancellation).ConfigureAwait(false);
        }
        return await (
            pooled ? _pool.AskAsync(request, cancellation) : _remote.AskAsync(request, cancellation)
        ).ConfigureAwait(false);
    }
}
