using System.Net.Sockets;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Sessions;

/// <summary>Commands that wait for an element, which must not be handed to a client that has gone.</summary>
internal sealed partial class ClientSession
{
    private readonly Socket? _socket;
    private Action? _cancelWait;
    private volatile bool _hungUp;

    /// <summary>Runs such a command. If the client disconnects, it takes nothing and the session ends.</summary>
    public Reply AskBlocking(CommandFrame command)
    {
        Reply answer;
        using (Server.HangUps.Watch(_socket!, _cancelWait ??= CancelWait))
            answer = Engine.Ask(command, waits: true);
        if (_hungUp && answer.IsNull)
            Close();
        return answer;
    }

    private void CancelWait()
    {
        _hungUp = true;
        SessionState.CancelWait(Server.Engine.Databases, Engine.Engine);
    }
}
