using System.Buffers;
using System.Text;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Rum.SharedMap.Wire;

/// <summary>The reply to <see cref="MapOperation.ListKeys"/>, little-endian: <c>(length:2 key)...</c></summary>
internal static class KeyList
{
    /// <summary>No more than a silo reserves for the reply to any request.</summary>
    public const int BytesMax = 8 << 10;

    public static void Append(ArrayBufferWriter<byte> list, ReadOnlySpan<byte> key)
    {
        WriteUInt16LittleEndian(list.GetSpan(sizeof(ushort)), (ushort)key.Length);
        list.Advance(sizeof(ushort));
        list.Write(key);
    }

    public static List<string> Read(ReadOnlySpan<byte> list)
    {
        List<string> keys = [];
        while (!list.IsEmpty)
        {
            int end = sizeof(ushort) + ReadUInt16LittleEndian(list);
            keys.Add(Encoding.UTF8.GetString(list[sizeof(ushort)..end]));
            list = list[end..];
        }
        return keys;
    }
}
