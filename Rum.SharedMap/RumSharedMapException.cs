namespace Rum;

/// <summary>An operation on a <see cref="RumSharedMap"/> failed.</summary>
/// <param name="error">The kind of failure.</param>
/// <param name="message">The cause and the next step.</param>
public sealed class RumSharedMapException(RumSharedMapError error, string message) : Exception(message)
{
    /// <summary>The kind of failure.</summary>
    public RumSharedMapError Error { get; } = error;
}
