using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;
using Rum.Simulation.Pages;

namespace Rum.Simulation.Cluster;

/// <summary>
/// The lives of sessions and segments: a number is given once, and ends once, by what ends it. Each silo that held it
/// then is told so once, and of nobody who lives.
/// </summary>
internal sealed class Lifetimes(CouncilMachine machine)
{
    private readonly Dictionary<SegmentId, HashSet<Incarnation>> _ended = [];
    private readonly Dictionary<(Incarnation Life, SegmentId Segment), ulong> _told = [];
    private HashSet<SessionId> _sessions = [];
    private ClusterView _view = machine.View;
    private Dictionary<SegmentId, SegmentInfo> _segments = [];
    private ulong _lastSession,
        _lastSegment;

    /// <summary>Sessions and segments that have ended.</summary>
    public (long Sessions, long Segments) Ended { get; private set; }

    /// <summary>A command was carried out.</summary>
    public void Follow(Command command)
    {
        HashSet<SessionId> sessions = [.. machine.Sessions];
        var segments = (
            (SegmentsAnswer)machine.Query(new ListSegments(default, CouncilMachine.ListMax))
        ).Segments.ToDictionary(static segment => segment.Id);
        Begun(
            sessions.Where(session => !_sessions.Contains(session)).Select(static session => session.Value),
            ref _lastSession,
            "session"
        );
        Begun(
            segments.Keys.Where(segment => !_segments.ContainsKey(segment)).Select(static segment => segment.Value),
            ref _lastSegment,
            "segment"
        );
        SessionId over = command switch
        {
            CloseSession close => close.Session,
            Expire expire => expire.Session,
            _ => default,
        };
        foreach (SessionId session in _sessions.Where(session => !sessions.Contains(session)))
        {
            if (session != over && command is not BeginRecovery)
                throw new SimulationException($"{session} is ended by {command}");
            Ended = (Ended.Sessions + 1, Ended.Segments);
        }
        foreach (SegmentInfo segment in _segments.Values.Where(segment => !segments.ContainsKey(segment.Id)))
        {
            bool freed =
                command is Free free
                && (free.Segment == segment.Id || (free.Segment == default && free.Key == segment.Key));
            if (!freed && (over == default || segment.Owner != over))
                throw new SimulationException($"{segment.Id} is freed by {command}");
            ShardView shard = _view.Shards[segment.FirstShard.Value];
            _ended.Add(
                segment.Id,
                [.. from it in shard.Replicas where shard.State == ShardState.Served select it.Incarnation]
            );
            Ended = (Ended.Sessions, Ended.Segments + 1);
        }
        foreach (SegmentInfo segment in segments.Values)
            if (segment.Owner != default && !sessions.Contains(segment.Owner))
                throw new SimulationException($"{segment.Id} has outlived {segment.Owner}, whose it is");
        (_sessions, _segments, _view) = (sessions, segments, machine.View);
    }

    /// <summary>A life of a silo is told what to drop.</summary>
    public void NoteDrops(Incarnation life, IEnumerable<Drop> drops)
    {
        foreach (Drop drop in drops)
        {
            if (!drop.Freed || drop.IsShard)
                continue;
            if (!_ended.ContainsKey(drop.Segment))
                throw new SimulationException($"{life} is told to drop {drop.Segment}, which lives");
            // The same drop is told until it is confirmed; what an audit finds has no number. A new replica may be
            // told again, but gets no capacity back for it.
            if (
                drop.Sequence != 0
                && !_told.TryAdd((life, drop.Segment), drop.Sequence)
                && _told[(life, drop.Segment)] != drop.Sequence
                && drop.Bytes > 0
            )
                throw new SimulationException(
                    $"{life} is told twice to drop {drop.Segment}: "
                        + $"by drops {_told[(life, drop.Segment)]} and {drop.Sequence}"
                );
        }
    }

    /// <summary>What some life that held a segment when it was freed hasn't been told yet; null: nothing.</summary>
    public string? Untold(IReadOnlyCollection<Incarnation> living)
    {
        foreach ((SegmentId segment, HashSet<Incarnation> lives) in _ended)
        foreach (Incarnation life in lives)
            if (living.Contains(life) && !_told.ContainsKey((life, segment)))
                return $"{life} was never told to drop {segment}";
        return null;
    }

    // Numbers rise; several may be given by one command.
    private static void Begun(IEnumerable<ulong> numbers, ref ulong last, string what)
    {
        foreach (ulong number in numbers.Select(KeyOwner.Counted).Order())
        {
            if (number <= last)
                throw new SimulationException($"{what} {number} is given out again; the last one was {last}");
            last = number;
        }
    }
}
