using System.Buffers.Binary;
using System.IO.Hashing;

namespace Rum.KeyValue.Dumps;

/// <summary>What DUMP returns and RESTORE takes: a type, the value in RDB's form, a version and a checksum.</summary>
internal static class DumpPayload
{
    /// <summary>The version and the checksum.</summary>
    public const int FooterBytes = 10;

    public static byte[] Of(StoredValue value)
    {
        using var payload = new MemoryStream();
        var writer = new RdbWriter(payload);
        writer.Write((byte)value.Kind);
        writer.WriteValue(value);
        writer.Write(RdbWriter.Version, 0);
        writer.WriteChecksum();
        return payload.ToArray();
    }

    /// <summary>Whether the version is known and the checksum right.</summary>
    public static bool IsIntact(ReadOnlySpan<byte> payload) =>
        payload.Length >= FooterBytes
        && BinaryPrimitives.ReadUInt16LittleEndian(payload[^FooterBytes..]) <= RdbReader.VersionMax
        && BinaryPrimitives.ReadUInt64LittleEndian(payload[^8..])
            == Crc64.HashToUInt64(RdbChecksum.Parameters, payload[..^8]);

    /// <summary>The value of an intact payload. Throws <see cref="InvalidDataException"/>.</summary>
    public static StoredValue Read(byte[] payload)
    {
        using var input = new MemoryStream(payload, 0, payload.Length - FooterBytes);
        var reader = new RdbReader(input);
        StoredValue value = reader.ReadValue(reader.ReadByte());
        return value.Strings.Count > 0 ? value : throw new InvalidDataException("the collection is empty");
    }
}
