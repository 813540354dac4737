using System.Buffers.Binary;

namespace Rum.Core.Keys;

/// <summary>
/// The bytes that say which key a handshake uses: the root key's id (8), the kind of owner (1), and a tenant's name
/// after its length (1).
/// </summary>
internal static class KeyCard
{
    public const int Bytes = 8 + 1 + 1 + KeyOwner.NameMax;

    public const byte OfSilos = 0,
        OfTenant = 1,
        OfOperators = 2;

    /// <summary>HKDF's info for a root key's id, which is the first eight bytes of the result.</summary>
    public static ReadOnlySpan<byte> RootIdInfo => "rum root id"u8;

    /// <summary>HKDF's info for an owner's key. A tenant's name follows it.</summary>
    public static ReadOnlySpan<byte> InfoOf(byte owner) =>
        owner switch
        {
            OfSilos => "rum silos"u8,
            OfOperators => "rum operators"u8,
            _ => "rum tenant "u8,
        };

    public static bool IsName(ReadOnlySpan<byte> name) =>
        name.Length is > 0 and <= KeyOwner.NameMax
        && name.IndexOfAnyExcept("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."u8) < 0;

    public static void Write(Span<byte> card, ulong root, byte owner, ReadOnlySpan<byte> name)
    {
        card.Clear();
        BinaryPrimitives.WriteUInt64LittleEndian(card, root);
        (card[8], card[9]) = (owner, (byte)name.Length);
        name.CopyTo(card[10..]);
    }
}
