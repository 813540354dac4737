namespace Rum.Silo.Council;

/// <summary>
/// An <see cref="ICouncilLink"/> whose first message to a silo waits for a handshake. It has no thread, so it sees the
/// response only at its next Send or <see cref="Look"/>.
/// </summary>
internal interface IKeyedLink
{
    /// <summary>Whether a message has had to wait since the last call.</summary>
    bool TakeHeld();

    /// <summary>Sends the messages whose keys have come.</summary>
    void Look();
}
