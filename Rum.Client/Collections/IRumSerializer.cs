namespace Rum;

/// <summary>Turns objects into bytes and back. Several threads may call it at once.</summary>
public interface IRumSerializer
{
    /// <summary>The stored form of an object that is not null.</summary>
    byte[] Serialize<T>(T value);

    /// <summary>The object of a stored form.</summary>
    T Deserialize<T>(ReadOnlySpan<byte> bytes);
}
