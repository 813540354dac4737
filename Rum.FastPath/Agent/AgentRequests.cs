using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Drivers.Engines;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Drivers.Sharing;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Agent;

/// <summary>
/// Moves frames from the programs' rings to the port, taking the programs in turn. Nothing in a ring is trusted:
/// address, header and length are copied out once and then checked. The agent's thread.
/// </summary>
internal sealed unsafe class AgentRequests(AgentPrograms programs, AgentPort port) : IDisposable
{
    private const int BurstMax = 64,
        FramesPerTurn = 16;

    // A port that takes nothing for this long is down. Its frames are dropped, so that connections can be closed.
    private const long StallNs = 50_000_000;

    private readonly NativeRegion _memory = new(BurstMax * (Layout.PageSize + FrameHeader.Size));
    private readonly TxFrame[] _burst = new TxFrame[BurstMax];
    private readonly DriverTraits _traits = port.Driver.Traits;
    private readonly int _bytesMin = FrameCodec.PagePart(
        Math.Min(port.Driver.Traits.MaxPayload, FrameCodec.ShortPayload)
    );
    private int _count,
        _sent,
        _turn,
        _engines = 1;
    private long _takenNs;

    public long Forwarded { get; private set; }

    public long Invalid { get; private set; }

    /// <summary>Whether frames wait for the port. Their payloads are in the rings, which must stay mapped.</summary>
    public bool IsPending => _count > 0;

    /// <summary>Whether a program waits for its window to open.</summary>
    public bool AnyPaused { get; private set; }

    /// <summary>
    /// Forwards one burst. Frames for the silo that owns the port go to <paramref name="local"/>, where they stay valid
    /// until the next call; returns how many.
    /// </summary>
    public int Forward(long nowNs, Span<RxFrame> local)
    {
        int taken = 0,
            locals = 0;
        if (!IsPending && (taken = Gather(nowNs, local, out locals)) == 0)
            return 0;
        if (taken > 0)
            _takenNs = nowNs;
        int sent = IsPending ? port.Driver.Send(_burst.AsSpan(_sent.._count)) : 0;
        _sent += sent;
        Forwarded += sent + locals;
        if (_sent < _count && nowNs - _takenNs < StallNs)
            return locals;
        _sent = _count = 0;
        foreach (SharedMemoryConnection connection in programs.Connections.Active)
            connection.In.Release();
        return locals;
    }

    public void Dispose() => _memory.Dispose();

    /// <summary>Returns how many frames were taken from the rings.</summary>
    private int Gather(long nowNs, Span<RxFrame> local, out int locals)
    {
        ReadOnlySpan<SharedMemoryConnection> active = programs.Connections.Active;
        int taken = 0;
        bool paused = false;
        locals = 0;
        for (int visited = 0; visited < active.Length; visited++)
        {
            // The next burst begins with the program that did not fit into this one.
            if (taken + FramesPerTurn > BurstMax || (port.Silo is not null && locals + FramesPerTurn > local.Length))
            {
                paused |= AnyPaused;
                break;
            }
            if (++_turn >= active.Length)
                _turn = 0;
            SharedMemoryConnection connection = active[_turn];
            if (connection.In.HasMore && !connection.Broken)
                TakeTurn(programs.Of(connection), nowNs, ref taken, local, ref locals);
            else
                connection.Paused = false;
            paused |= connection.Paused;
        }
        AnyPaused = paused;
        return taken;
    }

    private void TakeTurn(AgentProgram program, long nowNs, ref int taken, Span<RxFrame> local, ref int locals)
    {
        SharedMemoryConnection connection = program.Connection;
        RxFrame frame = default;
        for (int end = taken + FramesPerTurn; taken < end; taken++)
        {
            if (connection.Paused = !program.MaySend(nowNs))
                return;
            byte* header = _memory.Start + (BurstMax * Layout.PageSize) + (taken * FrameHeader.Size);
            RingResult result = connection.In.Take(new Span<RxFrame>(ref frame), header, null, out _, out _);
            if (result == RingResult.Violated)
                programs.Connections.Violate(connection);
            if (result != RingResult.Done)
                return;
            if (!IsAllowed(frame))
            {
                Invalid++;
                continue;
            }
            program.Sent((FrameHeader*)header, _bytesMin, nowNs);
            Label(program, frame);
            if (port.IsSilo(frame.Peer))
                PassToSilo(frame, _memory.Start + (locals * Layout.PageSize), ref local[locals++]);
            else
                _burst[_count++] = new TxFrame
                {
                    Peer = port.FlowTo(frame.Peer, FlowOf(program, (FrameHeader*)header)),
                    Header = header,
                    Payload = frame.Payload,
                    PayloadLength = frame.PayloadLength,
                };
        }
    }

    private int FlowOf(AgentProgram program, FrameHeader* header)
    {
        int engine = SteeredDriver.EngineOf(header, EnginePlace.CountMax);
        _engines = Math.Max(_engines, engine + 1);
        return FlowSteering.FlowOf(program.Tag, engine, _engines);
    }

    // A receiver splits a packet by the headers' lengths, so a wrong one would turn a payload into further frames.
    // Replies are refused because another machine's agent would deliver them to its programs.
    private bool IsAllowed(in RxFrame frame)
    {
        var header = (FrameHeader*)frame.Header;
        return header->Magic == FrameHeader.MagicValue
            && header->Length == frame.PayloadLength
            && frame.PayloadLength <= _traits.MaxPayload
            && (header->Type & FrameType.Answer) == 0
            && port.IsUnicast(frame.Peer);
    }

    /// <summary>Ensures that what a silo replies to this frame finds its program.</summary>
    private void Label(AgentProgram program, in RxFrame frame)
    {
        var header = (FrameHeader*)frame.Header;
        if (header->Type == FrameType.Keys)
        {
            if (frame.PayloadLength == HandshakeFrames.InitiationBytes)
                program.ExpectNotice((uint)HandshakeFrames.EchoOf(new(frame.Payload, frame.PayloadLength)));
        }
        else if ((header->Flags & FrameFlags.Encrypted) != 0)
        {
            program.ExpectNotice(((EncryptedFrame*)header)->KeyId);
        }
        AgentTag.Label(header, frame.Payload, program.Tag, _traits.Checksummed);
    }

    // A copy: the silo reads a handshake more than once, and the program could change it in between.
    private void PassToSilo(in RxFrame frame, byte* copy, ref RxFrame to)
    {
        Buffer.MemoryCopy(frame.Payload, copy, Layout.PageSize, frame.PayloadLength);
        to.Peer = port.Silo!.Value;
        to.Header = frame.Header;
        to.Payload = frame.PayloadLength == 0 ? null : copy;
        to.PayloadLength = frame.PayloadLength;
    }
}
