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
            TryQueue(new OutgoingControl(request, answer, (int)control->PartOffset, BytesMax(port.Index)));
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
    public bool Answer(ControlRequest request, LongAnswer answer)
    {
        // Each may be megabytes that nobody else has.
        if (
            Interlocked.Increment(ref _longQueued) <= LongQueuedMax
            && TryQueue(new OutgoingControl(request, answer, 0, BytesMax(request.Origin.Driver)))
        )
            return true;
        Interlocked.Decrement(ref _longQueued);
        return false;
    }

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
            if (next.Answer != null && next.Offset == 0)
            {
                Interlocked.Decrement(ref _longQueued);
                if (next.Length < next.Answer.Length && !_held.TryHold(next.Answer, nowNs))
                {
                    counters.AnswersDropped++;
                    return 1;
                }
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
