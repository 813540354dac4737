using System.Collections.Concurrent;
using Rum.FastPath.Memory;
using Rum.KeyValue.Engine;

namespace Rum.KeyValue.Network;

/// <summary>
/// The connections whose replies wait for a commit. They take no thread, and nothing is read from them meanwhile.
/// Any thread.
/// </summary>
internal sealed class HeldConnections : IDisposable
{
    private readonly Commits _commits;
    private readonly ConcurrentQueue<ClientConnection> _ready;
    private readonly WakeEvent _wake = new();
    private readonly Lock _gate = new();
    private readonly List<ClientConnection> _held = [];
    private volatile int _count;

    // The last commit whose connections were released.
    private long _released;

    /// <summary>Released connections go to <paramref name="ready"/>.</summary>
    public HeldConnections(Commits commits, ConcurrentQueue<ClientConnection> ready)
    {
        (_commits, _ready) = (commits, ready);
        commits.Changed += Wake;
    }

    /// <summary>Signalled when a thread should <see cref="Release"/>; it is never cleared.</summary>
    public int Descriptor => _wake.Descriptor;

    /// <summary>After <see cref="Release"/>: whether they wait for a commit that has not begun.</summary>
    public bool NeedCommit => _count > 0 && _commits.IsIdle;

    /// <summary>The caller goes on to <see cref="Release"/> or <see cref="Wake"/> before it sleeps.</summary>
    public void Add(ClientConnection connection)
    {
        lock (_gate)
        {
            if (connection.MayReply)
                _ready.Enqueue(connection);
            else
                _held.Add(connection);
            _count = _held.Count;
        }
    }

    /// <summary>Makes those ready whose commit is stored.</summary>
    public void Release()
    {
        if (_count == 0 || (_commits.Stored == Volatile.Read(ref _released) && !_commits.IsStalled))
            return;
        lock (_gate)
        {
            Volatile.Write(ref _released, _commits.Stored);
            int kept = 0;
            for (int i = 0; i < _held.Count; i++)
            {
                if (_held[i].MayReply)
                    _ready.Enqueue(_held[i]);
                else
                    _held[kept++] = _held[i];
            }
            _held.RemoveRange(kept, _held.Count - kept);
            _count = kept;
        }
    }

    /// <summary>Has a thread look at them.</summary>
    public void Wake()
    {
        if (_count > 0)
            _wake.Set();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _commits.Changed -= Wake;
        _wake.Dispose();
    }
}
