namespace Rum;

/// <summary>An operation on a <see cref="RumSharedMap"/> failed.</summary>
public sealed class RumSharedMapException : Exception
{
    // Orleans carries Data to a grain's caller, but no fields.
    private const string ErrorKey = "Rum.SharedMapError";

    /// <summary>Makes an exception for a kind of failure.</summary>
    /// <param name="error">The kind of failure.</param>
    /// <param name="message">The cause and the next step.</param>
    public RumSharedMapException(RumSharedMapError error, string message)
        : base(message) => Data[ErrorKey] = (int)error;

    /// <summary>The kind of failure.</summary>
    public RumSharedMapError Error => Data[ErrorKey] is int error ? (RumSharedMapError)error : default;

    /// <inheritdoc cref="SharedMap.Wire.MapReply.LacksClusterMemory"/>
    internal bool LacksClusterMemory { get; init; }
}
