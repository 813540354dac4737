using System.Buffers.Binary;
using System.Globalization;

namespace Rum.KeyValue.Dumps;

/// <summary>An RDB file as a whole.</summary>
internal static class RdbFile
{
    private const byte SlotInfo = 0xF4,
        Function = 0xF5,
        ModuleData = 0xF7,
        IdleTime = 0xF8,
        Frequency = 0xF9,
        Property = 0xFA,
        TableSizes = 0xFB,
        ExpiryMs = 0xFC,
        ExpirySeconds = 0xFD,
        Database = 0xFE,
        End = 0xFF;

    private const int FirstVersionWithChecksum = 5;

    /// <summary>
    /// The keys of a file. Its checksum is verified after the last. Throws <see cref="InvalidDataException"/>; the
    /// reader's offset then says where.
    /// </summary>
    public static IEnumerable<RdbEntry> Read(RdbReader reader)
    {
        int version = ReadVersion(reader);
        long database = 0,
            expiresMs = RdbEntry.Never;
        for (byte code; (code = reader.ReadByte()) != End; )
        {
            if (code == Database)
                database = reader.ReadLength();
            else if (code == ExpiryMs)
                expiresMs = Math.Max(1, PackedStrings.Signed(reader.ReadWord(8)));
            else if (code == ExpirySeconds)
                expiresMs = Math.Max(1, 1000 * PackedStrings.Signed(reader.ReadWord(4)));
            else if (!TrySkip(reader, code))
            {
                var entry = new RdbEntry(database, reader.ReadString(), reader.ReadValue(code), expiresMs);
                expiresMs = RdbEntry.Never;
                if (entry.Value.Strings.Count > 0)
                    yield return entry;
            }
        }
        ulong actual = reader.Checksum,
            stored = version < FirstVersionWithChecksum
                ? 0
                : BinaryPrimitives.ReadUInt64LittleEndian(reader.ReadWord(8));
        // Zero: written with rdbchecksum off.
        if (stored != 0 && stored != actual)
            throw new InvalidDataException("the checksum does not match the bytes before it");
    }

    /// <summary>Writes keys, those of one database together.</summary>
    public static void Write(Stream output, IEnumerable<RdbEntry> entries)
    {
        var writer = new RdbWriter(output);
        writer.Write("REDIS000"u8);
        writer.Write('0' + RdbWriter.Version);
        long database = -1;
        foreach (RdbEntry entry in entries)
        {
            if (entry.Database != database)
            {
                writer.Write(Database);
                writer.WriteLength((int)(database = entry.Database));
            }
            if (entry.ExpiresMs != RdbEntry.Never)
            {
                writer.Write(ExpiryMs);
                writer.WriteInt64(entry.ExpiresMs);
            }
            writer.Write((byte)entry.Value.Kind);
            writer.WriteString(entry.Key);
            writer.WriteValue(entry.Value);
        }
        writer.Write(End);
        writer.WriteChecksum();
    }

    private static int ReadVersion(RdbReader reader)
    {
        if (
            !reader.ReadWord(5).SequenceEqual("REDIS"u8)
            || !int.TryParse(reader.ReadWord(4), NumberStyles.None, CultureInfo.InvariantCulture, out int version)
        )
            throw new InvalidDataException("it does not start as an RDB file does; decompress it if it is compressed");
        return version <= RdbReader.VersionMax
            ? version
            : throw new InvalidDataException(
                $"its version is {version}, and at most {RdbReader.VersionMax} is supported"
            );
    }

    private static bool TrySkip(RdbReader reader, byte code)
    {
        _ = code switch
        {
            Property => reader.ReadString().Length + reader.ReadString().Length,
            Frequency => reader.ReadByte(),
            IdleTime => reader.ReadLength(),
            TableSizes => reader.ReadLength() + reader.ReadLength(),
            SlotInfo => reader.ReadLength() + reader.ReadLength() + reader.ReadLength(),
            >= Function and <= ModuleData => throw new InvalidDataException("functions and modules are not supported"),
            _ => 0,
        };
        return code >= SlotInfo;
    }
}
