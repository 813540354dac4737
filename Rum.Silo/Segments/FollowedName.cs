using Rum.Core.Council;

namespace Rum.Silo.Control;

/// <summary>The newest state that is known of a name, in whatever order notices arrive. Any thread.</summary>
/// <param name="changed">Called after the first state and each different one, outside any lock.</param>
internal sealed class FollowedName(WatchedName name, Action changed)
{
    private readonly Lock _gate = new();
    private volatile NameNotice? _notice;

    public WatchedName Name => name;

    public NameNotice? Notice => _notice;

    public bool IsKnownAt(ulong decree) => _notice?.Decree >= decree;

    public void Learn(NameNotice notice)
    {
        NameNotice? before;
        lock (_gate)
        {
            if (IsKnownAt(notice.Decree))
                return;
            (before, _notice) = (_notice, notice);
        }
        if (before?.State != notice.State)
            changed();
    }
}
