using Rum.Core;
using Rum.Core.Council;
using static Rum.Tests.Unit.Core.VersionBench;

namespace Rum.Tests.Unit.Core;

/// <summary>
/// Random clients against a model in which a segment exists exactly while a name, a draft or a reader refers to it.
/// </summary>
public sealed class VersionRandomTests
{
    private readonly CouncilBench _council = new(ringShards: 4);
    private readonly Dictionary<UInt128, Named> _names = [];
    private readonly List<(PublishDraft Command, Named? Base)> _drafts = [];
    private readonly List<(SessionId Session, SegmentId Segment)> _open = [];
    private readonly List<PublishDraft> _published = [];
    private readonly HashSet<RumError> _outcomes = [];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Soak.Or(8, 200))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Names_and_memory_follow_the_model(int seed)
    {
        var random = new Random(seed);
        _council.Join("a", 1L << 40);
        _council.Say(new RaiseLevel(FeatureLevel.V04));
        SessionId[] sessions = [.. Enumerable.Range(0, 4).Select(_ => _council.SessionOf("web"))];
        for (int step = 0; step < 2000; step++)
        {
            ref SessionId session = ref sessions[random.Next(sessions.Length)];
            if (random.Next(30) == 0)
                session = Replace(session);
            else
                Step(random, session, $"name {random.Next(2)}");
            if (random.Next(20) == 0)
                _council.Reload();
            Compare(session);
        }

        Assert.Equal([RumError.None, RumError.SegmentBusy, RumError.SegmentChanged], _outcomes.Order());
        SessionId last = Array.ConvertAll(sessions, Replace)[0];
        Array.ForEach([.. _names.Keys], key => Delete(last, key));
        _council.DropAll();
        Assert.Equal(0, _council.Charged);
    }

    private void Step(Random random, SessionId session, string name)
    {
        Named? current = _names.GetValueOrDefault(KeyOf(name));
        switch (random.Next(14))
        {
            case < 3 when current is null or { Writer.Value: 0 }:
                _drafts.Add((_council.Draft(session, name, random.Next(1, 200 << 20)), current));
                break;
            case 3 when current is { IsPublished: true }:
                Open(session, name, OpenMode.Read, current);
                var clone = (SegmentResult)_council.Must(new BeginClone(session, current.Id, 0));
                _drafts.Add((new PublishDraft(session, clone.Segment, KeyOf(name), new(current.Id, 0)), current));
                break;
            case >= 4 and < 7 when _drafts.Count > 0:
                Publish(random.Next(_drafts.Count));
                break;
            case 7 or 8 when current is not null:
                Open(session, name, (OpenMode)random.Next(3), current);
                break;
            case 7 or 8:
                SegmentId made = _council.Allocate(session, 1, name).Segment;
                _names[KeyOf(name)] = new Named(made, false, session, 0);
                _open.Add((session, made));
                break;
            case 9 or 10 when _open.Count > 0:
                (SessionId user, SegmentId segment) = _open[random.Next(_open.Count)];
                _council.Must(new Close(user, segment));
                Forget(it => it == (user, segment));
                break;
            case 11 or 12 when current is not null:
                Delete(session, KeyOf(name));
                break;
            case 13 when _published.Count > 0:
                _council.Say(_published[^random.Next(1, Math.Min(4, _published.Count + 1))]);
                break;
        }
    }

    private void Publish(int index)
    {
        (PublishDraft publish, Named? expected) = _drafts[index];
        _drafts.RemoveAt(index);
        Named? current = _names.GetValueOrDefault(publish.Key);
        RumError outcome =
            current is { Writer.Value: not 0 } ? RumError.SegmentBusy
            : current != expected ? RumError.SegmentChanged
            : RumError.None;
        Assert.Equal(outcome, _council.Say(publish).Error);
        _council.Must(new DiscardDraft(publish.Session, publish.Draft));
        _outcomes.Add(outcome);
        if (outcome != RumError.None)
            return;
        _names[publish.Key] = new Named(publish.Draft, true, default, 0);
        _published.Add(publish);
    }

    private void Open(SessionId session, string name, OpenMode mode, Named current)
    {
        bool writes =
            mode != OpenMode.Read && !current.IsPublished && (current.Writer == default || current.Writer == session);
        Result result = _council.Open(session, name, mode);
        if (mode == OpenMode.Write && !writes)
        {
            Assert.Equal(current.IsPublished ? RumError.ReadOnly : RumError.SegmentBusy, result.Error);
            return;
        }

        var opened = Assert.IsType<SegmentResult>(result);
        Assert.Equal((current.Id, writes), (opened.Segment, opened.Token != 0));
        _open.Add((session, current.Id));
        if (writes)
            _names[KeyOf(name)] = current with { Writer = session, Writes = current.Writes + 1 };
    }

    private void Delete(SessionId session, UInt128 key)
    {
        var free = new Free(session, default, key);
        Named current = _names[key];
        bool isBusy = !current.IsPublished && _open.Exists(it => it.Segment == current.Id && it.Session != session);
        Assert.Equal(isBusy, _council.Machine.Objection(free) is not null);
        if (isBusy)
            return;
        _council.Must(free);
        _names.Remove(key);
        Forget(it => it.Segment == current.Id && !current.IsPublished);
    }

    private SessionId Replace(SessionId dead)
    {
        _council.Must(new Expire(dead, 0));
        _drafts.RemoveAll(it => it.Command.Session == dead);
        Forget(it => it.Session == dead);
        return _council.SessionOf("web");
    }

    private void Forget(Predicate<(SessionId Session, SegmentId Segment)> closed)
    {
        _open.RemoveAll(closed);
        foreach ((UInt128 key, Named named) in _names.Where(it => closed((it.Value.Writer, it.Value.Id))).ToArray())
            _names[key] = named with { Writer = default };
    }

    private void Compare(SessionId session)
    {
        _council.DropAll();
        SegmentId[] named = [.. _names.OrderBy(static it => it.Key).Select(static it => it.Value.Id)];
        HashSet<SegmentId> all =
        [
            .. named,
            .. _open.Select(static it => it.Segment),
            .. _drafts.Select(static it => it.Command.Draft),
        ];
        Assert.Equal(named, _council.Segments(new ListNames(session, 0)).Select(static it => it.Id));
        Assert.True(all.SetEquals(_council.Segments().Select(static it => it.Id)), $"after {_council.Log[^1]}");
    }

    private sealed record Named(SegmentId Id, bool IsPublished, SessionId Writer, int Writes);
}
