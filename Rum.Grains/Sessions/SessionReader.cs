using System.Collections.Concurrent;
using Orleans.Runtime.Services;
using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Grains.Placement;
using Rum.Silo.Usage;

namespace Rum.Grains.Sessions;

/// <summary>Reads statistics from the session grains when a report is requested. Any thread.</summary>
internal sealed class SessionReader(IServiceProvider services, IGrainFactory grains, SessionHomes homes)
    : GrainServiceClient<ISessionCensus>(services),
        ISessionGrains
{
    // A reading stays in reports for this long, so a program keeps its row while its grain migrates.
    private const long KeepNs = 10_000_000_000;

    // Bounds the rate of calls in a large cluster, however many viewers there are.
    private const long RestNsPerSilo = 5_000_000;

    // Together less than the 2 s that callers wait for a report.
    private static readonly TimeSpan CensusPatience = TimeSpan.FromMilliseconds(800),
        HistoryPatience = TimeSpan.FromMilliseconds(400);

    private readonly ConcurrentDictionary<SessionId, (WatchedProgram Program, long ReadNs)> _readings = new();

    // A silo that has not answered the last call is not called again, so it delays only one report.
    private readonly ConcurrentDictionary<SiloAddress, bool> _called = new();
    private long _restUntilNs;

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<SessionId, WatchedProgram>> ReadAsync()
    {
        long nowNs = MonotonicClock.NowNs;
        if (nowNs >= Volatile.Read(ref _restUntilNs))
        {
            Task[] calls = [.. homes.All.Select(ReadSiloAsync)];
            Volatile.Write(ref _restUntilNs, nowNs + (calls.Length * RestNsPerSilo));
            await WaitAsync(Task.WhenAll(calls), CensusPatience).ConfigureAwait(false);
            foreach (var old in _readings.Where(it => it.Value.ReadNs < nowNs - KeepNs))
                _readings.TryRemove(old);
        }
        return _readings.ToArray().ToDictionary(static it => it.Key, static it => it.Value.Program);
    }

    /// <inheritdoc/>
    public async Task<PagingPoint[]> ReadHistoryAsync(SessionId session)
    {
        Task<ProgramTrack?> call = ReadGrainAsync(session);
        await WaitAsync(call, HistoryPatience).ConfigureAwait(false);
        return (call.IsCompletedSuccessfully ? await call.ConfigureAwait(false) : null)?.History ?? [];
    }

    private static async Task WaitAsync(Task call, TimeSpan patience)
    {
        call.Ignore();
        await call.WaitAsync(patience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ReadSiloAsync(SessionHomes.Home silo)
    {
        if (!_called.TryAdd(silo.Address, true))
            return;
        try
        {
            Dictionary<ulong, byte[]> tracks = await GetGrainService(silo.Address).ReadAsync().ConfigureAwait(false);
            long nowNs = MonotonicClock.NowNs;
            foreach ((ulong session, byte[] track) in tracks)
                _readings[new(session)] = (new(silo.Member.Name, SessionPayloads.DecodeTrack(track, nowNs)), nowNs);
        }
        finally
        {
            _called.TryRemove(silo.Address, out _);
        }
    }

    private async Task<ProgramTrack?> ReadGrainAsync(SessionId session)
    {
        var grain = grains.GetGrain<ISessionLifecycle>(GrainKeys.OfSession(session.Value));
        return SessionPayloads.DecodeTrack(await grain.HistoryAsync().ConfigureAwait(false), MonotonicClock.NowNs);
    }
}
