using System.Collections.Concurrent;
using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server;

/// <summary>
/// The control messages of a server's ports: whole requests go to a sink, answers come from any thread and leave in
/// fragments. Of the server's thread, but for what says otherwise.
/// </summary>
internal sealed unsafe class ControlMessages : IDisposable
{
    // Between two looks at the data; also what keeps a large answer from overrunning a receiver's socket buffer.
    private const int FragmentsPerStep = 16;

    private const int LongQueuedMax = 64;

    private readonly ServerPort[] _ports;
    private readonly IControlSink? _sink;
    private readonly Incarnation _incarnation;
    private readonly WakeEvent _wake;
    private readonly int _queueMax;
    private readonly ControlAssemblies _requests = new();
    private readonly HeldAnswers _held;
    private readonly ConcurrentQueue<OutgoingControl>[] _answers;

    // For each part of a long answer that is in a queue: what is sent in its place. Its lock also guards _longQueued.
    private readonly Dictionary<(ControlOrigin Origin, ulong Session, int Offset), OutgoingControl> _newestParts = [];
    private int _queued,
        _longQueued;
    private bool _disposed;

    /// <summary>The ports and <paramref name="wake"/>, set where an answer waits, stay the server's.</summary>
    public ControlMessages(
        ServerPort[] ports,
        IControlSink? sink,
        Incarnation incarnation,
        WakeEvent wake,
        PageServerOptions options
    )
    {
        _ports = ports;
        _sink = sink;
        _incarnation = incarnation;
        _wake = wake;
        _queueMax = options.QueueMax;
        _held = new HeldAnswers(options.AssemblyAgeNsMax);
        _answers = [.. ports.Select(static _ => new ConcurrentQueue<OutgoingControl>())];
    }

    /// <summary>Whether answers wait to be sent. Any thread.</summary>
    public bool HasAnswers => Volatile.Read(ref _queued) != 0;

    /// <summary>When <see cref="AgeOut"/> is due.</summary>
    public long DueNs => _held.DueNs;

    /// <summary>Its queues.</summary>
    public IEnumerable<QueueLength> Queues =>
        [
            new("control answers", Volatile.Read(ref _queued), _queueMax),
            new("long answers", Volatile.Read(ref _longQueued), LongQueuedMax),
        ];

    /// <summary>A control frame has come.</summary>
    public void Handle(
        ServerPort port,
        in RxFrame frame,
        ControlFrame* control,
        long nowNs,
        ref PageServerCounters counters
    )
    {
        byte[]? message = _requests.Add(frame, nowNs, ref counters.AssembliesDropped);
        if (message == null)
            return;
        var request = new ControlRequest(
            new ControlOrigin(port.Index, frame.Peer),
            control->Header.Session,
            control->RequestSlot,
            control->RequestCounter,
            message
        )
        {
            Generation = control->Header.Generation,
            Owner = frame.Owner,
        };
        // Who asks for the rest of an answer that is forgotten is answered anew: its request is in the message.
        LongAnswer? answer = control->LongReplyId == 0 ? null : _held.Find(control->LongReplyId, nowNs);
        if (answer != null && control->PartOffset < (ulong)answer.Length)
            TryQueuePart(new OutgoingControl(request, answer, (int)control->PartOffset, BytesMax(port.Index)));
        else if (_sink != null && _sink.TryAccept(request))
            counters.ControlRequests++;
        else
            counters.ControlRequestsDropped++;
    }

    /// <summary>Takes an answer of one message. False: too many wait, it is dropped. Any thread.</summary>
    public bool Answer(ControlRequest request, RumError error, ReadOnlySpan<byte> payload)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(payload.Length, BytesMax(request.Origin.Driver));
        return TryQueue(new OutgoingControl(request, error, payload));
    }

    /// <summary>The same with one of any length. Any thread.</summary>
    public bool Answer(ControlRequest request, LongAnswer answer) =>
        TryQueuePart(new OutgoingControl(request, answer, 0, BytesMax(request.Origin.Driver)));

    /// <summary>
    /// Sends a part of a port's answers. Called with an empty burst only. Returns how much there was.
    /// </summary>
    public int Send(ServerPort port, uint generation, long nowNs, ref PageServerCounters counters)
    {
        if (port.Control == null)
        {
            if (!_answers[port.Index].TryDequeue(out OutgoingControl? next))
                return 0;
            Interlocked.Decrement(ref _queued);
            if (next.Answer != null)
                next = TakeNewestPart(next);
            if (next is { Answer: { } whole, Offset: 0 } && next.Length < whole.Length && !_held.TryHold(whole, nowNs))
            {
                counters.AnswersDropped++;
                return 1;
            }
            port.Control = next;
        }
        OutgoingControl answer = port.Control;
        ControlFrame reply = default;
        FrameCodec.Start(&reply.Header, FrameType.ControlAnswer);
        reply.Header.Generation = generation;
        reply.Header.Incarnation = _incarnation.Value;
        reply.Header.Session = answer.Request.Session;
        reply.RequestSlot = answer.Request.Slot;
        reply.RequestCounter = answer.Request.Counter;
        reply.LongReplyId = answer.Answer?.Name ?? 0;
        reply.PartOffset = (ulong)answer.Offset;
        reply.MessageCrc = answer.Sum;
        reply.Error = answer.Error;
        // The payload is the answer's memory: it goes only when everything that points to it has gone.
        if (port.SendControl(reply.Header, FragmentsPerStep))
        {
            answer.Dispose();
            counters.ControlAnswers++;
        }
        return 1;
    }

    /// <summary>Forgets long answers that nobody fetches any more.</summary>
    public void AgeOut(long nowNs) => _held.AgeOut(nowNs);

    /// <summary>No more answers are taken. Those being sent are their ports'.</summary>
    public void Dispose()
    {
        Volatile.Write(ref _disposed, true);
        foreach (ConcurrentQueue<OutgoingControl> queue in _answers)
            while (queue.TryDequeue(out OutgoingControl? answer))
                answer.Dispose();
    }

    private int BytesMax(int port) =>
        Math.Min(FrameCodec.ControlMessageBytesMax, FrameCodec.FragmentsMax * _ports[port].Traits.MaxPayload);

    // An asker has one request at a time, so its newest answer takes the place of one that waits. Otherwise the answers
    // to its resends would make the queue so slow that each one arrives after its request has been given up.
    private bool TryQueuePart(OutgoingControl part)
    {
        (ControlOrigin, ulong, int) key = (part.Request.Origin, part.Request.Session, part.Offset);
        lock (_newestParts)
        {
            if (!_newestParts.ContainsKey(key))
            {
                // Each first part may hold megabytes that nobody else has.
                if (part.Offset == 0 && _longQueued == LongQueuedMax || !TryQueue(part))
                    return false;
                _longQueued += part.Offset == 0 ? 1 : 0;
            }
            _newestParts[key] = part;
            return true;
        }
    }

    private OutgoingControl TakeNewestPart(OutgoingControl queued)
    {
        lock (_newestParts)
        {
            _longQueued -= queued.Offset == 0 ? 1 : 0;
            _newestParts.Remove((queued.Request.Origin, queued.Request.Session, queued.Offset), out queued!);
            return queued;
        }
    }

    private bool TryQueue(OutgoingControl answer)
    {
        if (Volatile.Read(ref _disposed) || Interlocked.Increment(ref _queued) > _queueMax)
        {
            Interlocked.Decrement(ref _queued);
            answer.Dispose();
            return false;
        }
        _answers[answer.Request.Origin.Driver].Enqueue(answer);
        _wake.Set();
        return true;
    }
}
