namespace Rum.Session;

/// <summary>What a <see cref="ClientSession"/> closes before it ends.</summary>
internal interface ISessionHandle
{
    /// <summary>Disposes it, and waits for that regardless of a <see cref="ShutdownDeadline"/>.</summary>
    ValueTask EndAsync();

    /// <summary>Closes it because its session is lost, which its owner is yet to learn.</summary>
    ValueTask ExpireAsync();
}
