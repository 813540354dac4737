namespace Rum.FastPath.Keys;

/// <summary>Names a handshake: the first 8 bytes of its initiator's ephemeral key.</summary>
internal readonly record struct InitiationId(ulong Value)
{
    // Seeded, since peers choose the value.
    public override int GetHashCode() => HashCode.Combine((uint)Value, (uint)(Value >> 32));
}
