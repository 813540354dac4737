namespace Rum.FastPath.Keys;

/// <summary>
/// By which keys a process speaks, and what it does with frames without a seal. Both may change while its drivers are
/// in use; they look here with each frame. Any thread.
/// </summary>
public sealed class SealPolicy(ClusterKeys keys, SealRule rule)
{
    private volatile ClusterKeys _keys = keys;
    private volatile SealRule _rule = rule;

    /// <summary>Raised by the thread that has set keys or rule.</summary>
    public event Action? Changed;

    /// <summary>The keys. Frame keys that go back to a root key which is no longer among them are erased.</summary>
    public ClusterKeys Keys
    {
        get => _keys;
        set
        {
            _keys = value;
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
}
