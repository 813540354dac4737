using System.Runtime.InteropServices;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Keys;

/// <summary>Draws what a handshake needs: ephemeral keys, and numbers for frame keys. Any thread.</summary>
internal sealed class HandshakeRandom
{
    public HandshakeRandom(ClusterKeys keys, RandomBytes? source)
    {
        Fill = source ?? SystemRandom.Fill;
        Span<byte> secret = stackalloc byte[Sha256.Size];
        Sha256.Derive(keys.Secret, "rum numbers"u8, secret);
        Mark = new FrameMark(secret);
    }

    /// <summary>In all numbers drawn; the same after a restart, when peers still use their old ones.</summary>
    public FrameMark Mark { get; }

    public RandomBytes Fill { get; }

    public uint NextKeyNumber(IKeyNumberRange? range = null)
    {
        Span<byte> drawn = stackalloc byte[sizeof(uint)];
        Fill(drawn);
        uint number = Mark.PutInto(MemoryMarshal.Read<uint>(drawn));
        // This loses the mark, which only drivers that filter floods look for.
        return range?.Fit(number) ?? number;
    }
}
