namespace Rum.KeyValue.Dumps;

/// <summary>A key of an RDB file. It expires in milliseconds since 1970.</summary>
internal sealed record RdbEntry(long Database, byte[] Key, StoredValue Value, long ExpiresMs)
{
    /// <summary>As RESTORE takes it.</summary>
    public const long Never = 0;
}
