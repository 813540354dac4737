using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>
/// The last views, so that who has one of them is told what has changed since. Not part of the state: a council that
/// has none tells all.
/// </summary>
internal sealed class PastViews
{
    /// <summary>Views that are remembered. They share what is the same in them.</summary>
    public const int Max = 16;

    private readonly Queue<ClusterView> _views = new();
    private readonly Dictionary<ulong, ViewChange?> _changes = [];

    /// <summary>The last one, null for none.</summary>
    public ClusterView? Newest { get; private set; }

    /// <summary>A view is in force no more.</summary>
    public void Add(ClusterView view)
    {
        _changes.Clear();
        if (_views.Count == Max)
            _views.Dequeue();
        _views.Enqueue(view);
        Newest = view;
    }

    /// <summary>
    /// What has changed since a view, worked out once for all who had it; null: too long ago, or too much.
    /// </summary>
    public ViewChange? Since(ulong decree, ClusterView now)
    {
        if (_changes.TryGetValue(decree, out ViewChange? known))
            return known;
        // Several commands of one decree may each have made a view; who was told of one was told of the last.
        ClusterView? before = _views.LastOrDefault(view => view.Decree == decree);
        if (before is null)
            return null;
        return _changes[decree] = ViewChange.Between(before, now);
    }
}
