using System.Net.Sockets;
using Rum.KeyValue.Blocking;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Network;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Sessions;

/// <summary>Waiting for an element, and serving the clients that wait for one.</summary>
internal sealed unsafe partial class ClientSession
{
    private readonly Socket? _socket;

    /// <summary>Waits and replies; a timeout of 0 is no limit. A client that disconnects takes nothing.</summary>
    public void Block(Pop pop, long timeoutMs, ReplyWriter reply)
    {
        var waiter = new Waiter(SessionState.IdOf(Engine.Engine), Database, pop, reply, HasHungUp);
        using (Server.HangUps.Watch(_socket!, waiter.Wake))
        {
            if (Server.Waiters.Wait(waiter, timeoutMs))
                return;
            reply.NullArray();
            if (HasHungUp())
                Close();
        }
    }

    /// <summary>Serves the clients that wait for what was added, unless a transaction or a script still runs.</summary>
    public void ServeWaiters()
    {
        if (Server.Waiters.Count > 0 && !Server.Gate.IsAlone)
            Server.Waiters.Serve();
    }

    private bool HasHungUp() => HangUpWatch.HasHungUp(_socket!);

    // Whether a client waits for what a command may add.
    private bool IsAwaited(CommandEntry entry, CommandFrame command) =>
        entry.FedKey != 0
        && Server.Waiters.Count > 0
        && (entry.FedKey < 0 || Server.Waiters.Await(command[entry.FedKey]));

    /// <summary>Notes the keys that a command may have given elements, after it was carried out.</summary>
    public void Signal(CommandEntry entry, CommandFrame command)
    {
        if (!IsAwaited(entry, command))
            return;
        if (entry.FedKey > 0)
            Server.Waiters.Signal(command[entry.FedKey]);
        else
            foreach (ReadOnlySpan<byte> word in command)
                Server.Waiters.Signal(word);
    }

    // For commands that went to the engine in one piece: a client may have begun to wait since they were read.
    private void ServeLateWaiters(byte* commands, int length)
    {
        FrameReader reader = default;
        for (int at = 0; at < length && Server.Waiters.Count > 0; )
        {
            reader.Read(commands + at, length - at, out int size);
            var command = new CommandFrame(new ReadOnlySpan<byte>(commands + at, size), reader.Count);
            Signal(Server.Table.Find(command[0])!, command);
            at += size;
        }
        ServeWaiters();
    }
}
