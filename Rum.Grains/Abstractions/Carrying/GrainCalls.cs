using System.Collections.Concurrent;
using Rum.Core;
using Rum.Core.Council;
using Rum.Grains.Watching;

namespace Rum.Grains.Carrying;

/// <summary>
/// Makes each command one typed call of its grain: the session's for sessions and anonymous allocations, and otherwise
/// the segment's. A retry has the same request id, so the council decides it once. Any thread.
/// </summary>
internal sealed class GrainCalls(IGrainFactory grains, TimeSpan timeout)
{
    /// <summary>In a call's request context: place its grain without asking the council, and let it migrate.</summary>
    public const string PlaceByHashKey = "rum.creates";

    private const int NamesMax = 65_536;

    // Programs refer to an open segment by its number, which is never reused, but a named segment's grain has its key.
    // If that is not known here, the command passes a short-lived grain with the number.
    private readonly ConcurrentDictionary<SegmentId, UInt128> _names = new();
    private readonly GrainRetry _retry = new(timeout);

    public IGrainFactory Grains => grains;

    /// <exception cref="GrainsUnreachableException">No grain answered in time.</exception>
    public async Task<CommandAnswer> DecideAsync(RequestId id, Command command, CancellationToken cancellation)
    {
        // The command's session has been authorized, whereas grains act for the id's.
        if (command.Speaker != id.Session)
        {
            string why = $"{command.GetType().Name} is for {command.Speaker}, but its request id names {id.Session}.";
            return AnswerOf(new GrainReply((ushort)RumError.InvalidArgument, why, 0, 0));
        }
        RequestContext.Set(PlaceByHashKey, true);
        var mark = new RequestMark(id.Session.Value, id.Slot, id.Counter);
        return command switch
        {
            OpenSession open => AnswerOf(
                await _retry.CallAsync(() => OpenAsync(open), static it => it.Reply, cancellation)
            ),
            CloseSession close => AnswerOf(
                await _retry.CallAsync(Session(close.Session).CloseAsync, static it => it, cancellation)
            ),
            _ => AnswerOf(
                command,
                await _retry.CallAsync(() => CallAsync(mark, command), static it => it.Reply, cancellation)
            ),
        };
    }

    private static CreateSegment Creation(RequestMark mark, Allocate it) =>
        new(mark, it.Size, it.Copies, (ushort)it.Flags, it.Silos.First.Value)
        {
            Others =
                it.Silos.Count > 1 ? [.. Enumerable.Range(1, it.Silos.Count - 1).Select(i => it.Silos[i].Value)] : null,
            Name = it.Tag?.Name,
            Kind = KindOf(it),
        };

    private static byte KindOf(Command command) => (byte)(command.Tag?.Kind ?? default);

    private static CommandAnswer AnswerOf(GrainReply reply, Result? result = null) =>
        new(
            RumError.None,
            "",
            reply.Decree,
            reply.ViewDecree,
            (result ?? new(0, "", 0)) with
            {
                Error = (RumError)reply.Error,
                Message = reply.Message,
                Decree = reply.Decree,
            }
        );

    private static CommandAnswer AnswerOf(SessionReply it) =>
        AnswerOf(it.Reply, new SessionResult(0, "", 0, new SessionId(it.Session), it.LeaseMs));

    private CommandAnswer AnswerOf(Command command, SegmentReply it)
    {
        if (it.Segment == 0 || command is Close or ChargeExtents or Free)
            return AnswerOf(it.Reply);
        var segment = new SegmentId(it.Segment);
        bool isOwnName = it.Key != UInt128.Zero && KeyOwner.Of(command.Speaker.Value).MayUse(segment);
        if (isOwnName && _names.TryAdd(segment, it.Key) && _names.Count > NamesMax)
            _names.Clear();
        return AnswerOf(
            it.Reply,
            new SegmentResult(0, "", 0, segment, it.Key, it.Size, it.Token, new(it.FirstShard), (SegmentFlags)it.Flags)
        );
    }

    private Task<SessionReply> OpenAsync(OpenSession it) =>
        Grains
            .GetGrain<ISessionGrain>(GrainKeys.OfDoor(it.Nonce))
            .OpenAsync(new(it.Nonce, it.Tenant, it.ClientName, it.LeaseMs) { Owner = it.Owner.Value });

    private Task<SegmentReply> CallAsync(RequestMark mark, Command command) =>
        command switch
        {
            Allocate it when it.Key == UInt128.Zero => Session(it.Session).AllocateAsync(Creation(mark, it)),
            Allocate it => Named(it.Key).CreateAsync(Creation(mark, it)),
            Open it => Named(it.Key).OpenAsync(new(mark, (byte)it.Mode) { Name = it.Tag?.Name, Kind = KindOf(it) }),
            Close it => Numbered(it.Segment).CloseAsync(new(mark, it.Segment.Value)),
            Resize it => Numbered(it.Segment).ResizeAsync(new(mark, it.Segment.Value, it.Size)),
            ChargeExtents it => Numbered(it.Segment)
                .ChargeAsync(new(mark, it.Segment.Value, it.FirstExtent, it.Count, it.Charged)),
            Free it => (it.Segment.Value == 0 ? Named(it.Key) : Numbered(it.Segment)).FreeAsync(
                new(mark, it.Segment.Value)
            ),
            PublishDraft it => Grains
                .GetGrain<IPublishedSegment>(GrainKeys.OfSegment(new(it.Key), default))
                .PublishAsync(
                    new(mark, it.Draft.Value, it.Base.Segment.Value, it.Base.Token, it.Tag?.Name, KindOf(it))
                ),
            _ => throw new ArgumentException($"{command.GetType().Name} has no grain.", nameof(command)),
        };

    private ISessionGrain Session(SessionId session) =>
        Grains.GetGrain<ISessionGrain>(GrainKeys.OfSession(session.Value));

    private ISegmentGrain Named(UInt128 key) => Grains.GetGrain<ISegmentGrain>(GrainKeys.OfSegment(new(key), default));

    private ISegmentGrain Numbered(SegmentId segment) =>
        Grains.GetGrain<ISegmentGrain>(GrainKeys.OfSegment(new(_names.GetValueOrDefault(segment)), segment));
}
