using Rum.Core.Council;

namespace Rum.FastPath.Keys;

/// <summary>
/// By which keys a process speaks, and what it does with frames without a seal. Both may change while its drivers are
/// in use; they look here with each frame. Any thread.
/// </summary>
internal sealed class SealPolicy(ClusterKeys keys, SealRule rule)
{
    private const int MissEveryMs = 20;

    private volatile ClusterKeys _keys = keys;
    private volatile SealRule _rule = rule;
    private volatile TenantDirectory _tenants = TenantDirectory.ByHash;
    private volatile HashSet<GrantedRead> _reads = [];
    private long _refusedAtMs,
        _nextMissMs;

    /// <summary>Raised by the thread that has set keys or rule.</summary>
    public event Action? Changed;

    /// <summary>The keys. Frame keys that go back to a root key which is no longer among them are erased.</summary>
    public ClusterKeys Keys
    {
        get => _keys;
        set
        {
            _keys = value;
            Volatile.Write(ref _refusedAtMs, 0);
            Changed?.Invoke();
        }
    }

    /// <summary>What of frames that aren't sealed.</summary>
    public SealRule Rule
    {
        get => _rule;
        set
        {
            _rule = value;
            Changed?.Invoke();
        }
    }

    /// <summary>
    /// Of a silo: whose handshakes it accepts. Frame keys that the directory no longer confirms are erased.
    /// </summary>
    internal TenantDirectory Tenants
    {
        get => _tenants;
        set => _tenants = value;
    }

    /// <summary>Of a silo: called by a driver's thread when a tenant without a number has proved its key.</summary>
    internal Action<string>? TenantArrived { get; set; }

    /// <summary>Of a silo: called by a driver's thread for a read that it may be about to learn a grant for.</summary>
    internal Action? GrantMissed { get; set; }

    /// <summary>Of a silo: who has not moved to the newest root key yet.</summary>
    internal OldKeyUsers OldKeyUsers { get; } = new();

    /// <summary>Whether a silo has refused the current key in the last few seconds.</summary>
    internal bool IsRefused => Volatile.Read(ref _refusedAtMs) is > 0 and var at && Environment.TickCount64 - at < 5000;

    /// <summary>Whether the root key and the tenant key behind a frame key are still valid.</summary>
    internal bool Accepts(FrameKey key) =>
        !Keys.HasRetired(key.Root) && (key.Tenant is null || Tenants.Confirms(key.Tenant));

    /// <summary>Of a silo: whose reads it serves besides the owners'.</summary>
    internal void Allow(IEnumerable<GrantedRead> reads) => _reads = [.. reads];

    internal bool Allows(GrantedRead read)
    {
        if (_reads.Contains(read))
            return true;
        if (Environment.TickCount64 >= Volatile.Read(ref _nextMissMs))
        {
            Volatile.Write(ref _nextMissMs, Environment.TickCount64 + MissEveryMs);
            GrantMissed?.Invoke();
        }
        return false;
    }

    internal void NoteRefusal() => Volatile.Write(ref _refusedAtMs, Environment.TickCount64);
}
