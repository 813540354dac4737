using Rum.Core;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Drivers.Sharing;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Agent;

/// <summary>An agent's programs by connection and by tag, and which new ones it admits. The agent's thread.</summary>
internal sealed unsafe class AgentPrograms : IRingHost, IDisposable
{
    /// <summary>The limit on connections, of which one user gets at most half.</summary>
    public const int ConnectionsMax = 1024;

    private readonly AgentProgram?[] _byTag = new AgentProgram?[AgentTag.Count];
    private readonly AgentProgram?[] _byPlace;
    private readonly int _maxPayload;
    private uint _nextUser;

    // In turn, so that late replies to a program that has exited reach no other. Random at first, for the same reason
    // after a restart.
    private int _nextTag = Random.Shared.Next(AgentTag.Count);

    /// <summary>Takes over the listener.</summary>
    public AgentPrograms(SharedMemoryListener listener, int maxPayload, int connectionsMax)
    {
        _maxPayload = maxPayload;
        _byPlace = new AgentProgram?[connectionsMax];
        // A full window of replies, or most of one where a page takes several frames.
        int entries = AgentWindow.BytesMax / Layout.PageSize * (maxPayload < Layout.PageSize ? 2 : 1);
        Connections = new SharedMemoryConnections(
            listener,
            new SharedMemoryOptions { RingEntries = entries, ConnectionsMax = connectionsMax },
            this
        );
    }

    public SharedMemoryConnections Connections { get; }

    public AgentProgram Of(SharedMemoryConnection connection) => _byPlace[connection.Address.Low]!;

    public AgentProgram? WithTag(int tag) => _byTag[tag];

    /// <summary>A user must leave as many places free as it holds, so that no user can lock the others out.</summary>
    public bool Admits(int socket)
    {
        _nextUser = UnixSocket.PeerUser(socket);
        int held = 0;
        foreach (SharedMemoryConnection connection in Connections.Active)
            held += Of(connection).User == _nextUser ? 1 : 0;
        return held < _byPlace.Length - Connections.Active.Length;
    }

    public void Greet(byte* greeting)
    {
        do _nextTag = (_nextTag + 1) % AgentTag.Count;
        while (_byTag[_nextTag] is not null);
        *(AgentGreeting*)greeting = new AgentGreeting
        {
            Magic = AgentGreeting.MagicValue,
            Tag = _nextTag,
            MaxPayload = _maxPayload,
        };
    }

    public void Opened(SharedMemoryConnection connection) =>
        _byTag[_nextTag] = _byPlace[connection.Address.Low] = new AgentProgram(connection, _nextTag, _nextUser);

    public void Closed(SharedMemoryConnection connection)
    {
        _byTag[Of(connection).Tag] = null;
        _byPlace[connection.Address.Low] = null;
    }

    public void Dispose() => Connections.Dispose();
}
