using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Drivers.Sharing;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Agent;

/// <summary>
/// Puts each frame from the port into the ring of the one program whose tag it has. It never waits: a program that does
/// not read loses its own replies. The agent's thread.
/// </summary>
internal sealed unsafe class AgentReplies(AgentPrograms programs, IDriver port)
{
    private readonly bool _checksummed = port.Traits.Checksummed;

    // Each program at most once. Invariant: empty whenever connections are closed.
    private readonly List<AgentProgram> _unpublished = new(AgentPrograms.ConnectionsMax);

    public long Delivered { get; private set; }

    public long Dropped { get; private set; }

    /// <summary>False: the frame is for the port's owner. <see cref="Publish"/> must follow.</summary>
    public bool TryDeliver(in RxFrame frame, long nowNs)
    {
        var header = (FrameHeader*)frame.Header;
        if (AgentTag.IsNotice(frame))
        {
            DeliverNotice(frame);
            return false;
        }
        int tag = AgentTag.OfReply(header);
        if (tag < 0)
            return false;
        if (programs.WithTag(tag) is { } program && AgentTag.TryUnlabel(frame, _checksummed))
        {
            program.Received(header, nowNs);
            // Programs probe their paths by Hello. Only for a silo that answers: the question starts MTU discovery.
            if (header->Type == FrameType.HelloAnswer)
                ((AgentGreeting*)program.Connection.Greeting)->SetPayloadTo(frame.Peer, port.MaxPayloadTo(frame.Peer));
            Put(program, frame);
        }
        else
        {
            Dropped++;
        }
        return true;
    }

    /// <summary>Shows the programs what was delivered, and wakes those that sleep.</summary>
    public void Publish()
    {
        foreach (AgentProgram program in _unpublished)
        {
            program.HasUnpublished = false;
            if (program.Connection.Out.Publish())
                program.Connection.Wake();
        }
        _unpublished.Clear();
    }

    // It repeats the key id of a frame, or the start of an initiation.
    private void DeliverNotice(in RxFrame frame)
    {
        var notice = (KeysFrame*)frame.Header;
        uint about = notice->RefusedEcho != 0 ? (uint)notice->RefusedEcho : notice->KeyId;
        foreach (SharedMemoryConnection connection in programs.Connections.Active)
        {
            if (programs.Of(connection) is var program && program.ExpectsNotice(about))
                Put(program, frame);
        }
    }

    private void Put(AgentProgram program, in RxFrame frame)
    {
        SharedMemoryConnection connection = program.Connection;
        var reply = new TxFrame
        {
            Peer = frame.Peer,
            Header = frame.Header,
            Payload = frame.Payload,
            PayloadLength = frame.PayloadLength,
        };
        RingResult result = connection.Broken ? RingResult.Unavailable : connection.Out.TryWrite(reply);
        if (result != RingResult.Done)
        {
            Dropped++;
            if (result == RingResult.Violated)
                programs.Connections.Violate(connection);
            return;
        }
        Delivered++;
        if (!program.HasUnpublished)
            _unpublished.Add(program);
        program.HasUnpublished = true;
    }
}
