using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Silo.Usage;

/// <summary>
/// The latest events for viewers who may see names. Anonymous segments and resizes are routine and left out, and the
/// partitions of a map make one event. One thread.
/// </summary>
internal sealed class NamedEvents(TimeProvider time)
{
    private const int Max = 200;

    private readonly Queue<(UsageEvent Event, string? Map)> _events = new();
    private ulong _next = 1;

    // What the command that is being applied refers to. Afterwards it may be gone.
    private HeldSession? _session;
    private HeldSegment? _freed;

    /// <summary>Oldest first.</summary>
    public UsageEvent[] ToArray() => [.. _events.Select(static it => it.Event)];

    /// <summary>Call this before a command is applied.</summary>
    public void Prepare(CouncilMachine machine, Command command)
    {
        _session = machine.Holdings.Find(
            command switch
            {
                CloseSession it => it.Session,
                Expire it => it.Session,
                _ => command.Speaker,
            }
        );
        _freed = command is Free free ? machine.Holdings.FindNamed(free.Segment, free.Key, free.Speaker) : null;
    }

    /// <summary>Call this afterwards, unless the command was refused or a repetition.</summary>
    public void Decided(CouncilMachine machine, Command command, Result result)
    {
        switch (command, result)
        {
            case (OpenSession, SessionResult opened):
                Add("session", machine.Holdings.Find(opened.Session), "connected");
                break;
            case (CloseSession, _):
                Add("session", _session, "disconnected");
                break;
            case (Expire, _):
                Add("expired", _session, "lost its session: no heartbeat for its whole lease");
                break;
            case (Allocate, SegmentResult made):
                Add("segment", machine.Holdings.FindNamed(made.Segment, 0, default), "created");
                break;
            case (CommitClone clone, _):
                Add("segment", machine.Holdings.FindNamed(clone.Segment, 0, default), "created as a clone");
                break;
            case (PublishDraft publish, _):
                Add("segment", machine.Holdings.FindNamed(publish.Draft, 0, default), "published");
                break;
            case (Free, _):
                Add("freed", _freed, "deleted");
                break;
        }
    }

    public void Add(string kind, HeldSession? session, string what)
    {
        if (session is { ServesMaps: false } it)
            Add(kind, $"{NameOf(it)}{Of(it.Tenant)} {what}");
    }

    public void Add(string kind, string text) => Enqueue(kind, text, map: null);

    private static string Of(string tenant) => tenant.Length == 0 ? "" : $" of tenant {tenant}";

    private static string NameOf(HeldSession session) =>
        session.ClientName.Length > 0 ? session.ClientName : session.Id.ToString();

    private void Add(string kind, HeldSegment? segment, string what)
    {
        if (segment is { Tag: { Kind: SegmentKind.Map } tag } part)
        {
            string map = $"map '{tag.DataName}'{Of(part.Tenant)}";
            if (_events.LastOrDefault(it => it.Map == map).Event?.Kind != kind)
                Enqueue(kind, $"{map} {what}", map);
        }
        else if (segment is { } it)
        {
            string title = it.Tag?.Title ?? $"segment with key {new SegmentKey(it.Key)}";
            string actor = _session is { } session ? NameOf(session) : "a command";
            Add(kind, $"{title}{Of(it.Tenant)} ({ByteSize.Format(it.Size)}) {what} by {actor}");
        }
    }

    private void Enqueue(string kind, string text, string? map)
    {
        if (_events.Count == Max)
            _events.Dequeue();
        _events.Enqueue((new(_next++, time.GetUtcNow().ToUnixTimeMilliseconds(), kind, UserText.Printable(text)), map));
    }
}
