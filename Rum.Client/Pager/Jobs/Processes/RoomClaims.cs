using Rum.Core;

namespace Rum.Pager.Jobs;

/// <summary>
/// Processes that wait until the cache has made room for memory that is not paged: a shared mapping, or the heap of a
/// process that is too small to join. They go on when there is room, or when <see cref="RoomWait"/> gives up.
/// </summary>
internal sealed class RoomClaims(JobEngine engine, JobBudget budget, RoomWait roomWait)
{
    private const long PatienceNs = 1_000_000_000;

    private readonly HashSet<JobSocket> _waiting = [];
    private long _sinceNs;

    internal void Add(JobSocket socket, ulong bytes, long nowNs)
    {
        budget.Claim((long)(bytes >> Layout.PageShift), nowNs);
        if (_waiting.Count == 0)
            _sinceNs = nowNs;
        _waiting.Add(socket);
    }

    internal void Remove(JobSocket socket) => _waiting.Remove(socket);

    internal void Answer(long nowNs)
    {
        if (_waiting.Count == 0)
            return;
        if (engine.Room.Free < 0 && !roomWait.GivesUp(_sinceNs, PatienceNs, nowNs))
        {
            budget.ExtendClaim(nowNs);
            return;
        }
        foreach (JobSocket socket in _waiting)
            socket.Reply(budget.IsHeldByStopped ? "stopped processes hold the cache" : null);
        _waiting.Clear();
    }
}
