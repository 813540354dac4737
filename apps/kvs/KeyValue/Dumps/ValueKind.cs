namespace Rum.KeyValue.Dumps;

/// <summary>The types of values, numbered as RDB numbers their plain encodings.</summary>
internal enum ValueKind : byte
{
    String = 0,
    List = 1,
    Set = 2,
    Hash = 4,
    SortedSet = 5,
    Stream = 15,
}
