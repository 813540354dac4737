using Rum.FastPath.Keys;
using Rum.FastPath.Linux;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

// The control thread reloads the key file, and ends the session if the silos keep refusing its key.
internal sealed partial class CouncilSession
{
    // However long the lease is, the key file is checked this often; each second while a silo refuses the key.
    private const long KeyCheckNs = 10_000_000_000,
        RefusedKeyCheckNs = 1_000_000_000;

    private long _refusedSinceNs;

    private static long KeyWaitNs =>
        ProcessKeys.Watch is not { } watch ? long.MaxValue
        : watch.Policy.IsRefused ? RefusedKeyCheckNs
        : KeyCheckNs;

    // Time for an operator to put the new key in place.
    private long RefusalGraceNs => Math.Clamp(_leaseMs, 10_000, 30_000) * 1_000_000L;

    /// <summary>
    /// True if a heartbeat should go at once: to start using a new key, or to see whether a refusal lasts.
    /// </summary>
    private bool CheckKey()
    {
        if (ProcessKeys.Watch is not { } watch)
            return false;
        if (watch.TryReload(out string? error))
        {
            _refusedSinceNs = 0;
            return true;
        }
        // A file that was removed after the start is no error while the key works.
        if (error is not null && (watch.IsPresent || watch.Policy.IsRefused))
            Host.Say($"rum: key reload failed; keeping the previous key: {error}");
        return watch.Policy.IsRefused;
    }

    /// <summary>
    /// A refusal is not authenticated, so it counts only while no silo at all gives an authenticated answer.
    /// </summary>
    private void JudgeRefusal(bool answered)
    {
        if (answered || _client.FoundCluster)
        {
            _refusedSinceNs = 0;
            return;
        }
        if (ProcessKeys.Refusal is not { } refusal)
            return;
        if (_refusedSinceNs == 0)
        {
            _refusedSinceNs = MonotonicClock.NowNs;
            Host.Say(
                $"rum: {refusal} The session ends in {RefusalGraceNs / 1_000_000_000} s unless the file is replaced"
            );
        }
        else if (MonotonicClock.NowNs - _refusedSinceNs >= RefusalGraceNs)
            Expire(refusal);
    }
}
