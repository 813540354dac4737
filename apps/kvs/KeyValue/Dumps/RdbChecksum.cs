using System.IO.Hashing;

namespace Rum.KeyValue.Dumps;

/// <summary>Redis's checksum: the Jones polynomial, reflected, starting from zero.</summary>
internal static class RdbChecksum
{
    public static Crc64ParameterSet Parameters { get; } = Crc64ParameterSet.Create(0xAD93D23594C935A9, 0, 0, true);
}
