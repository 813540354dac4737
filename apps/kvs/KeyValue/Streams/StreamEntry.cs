namespace Rum.KeyValue.Streams;

/// <summary>An entry of a stream.</summary>
/// <param name="Id">See <see cref="StreamId"/>.</param>
/// <param name="Strings">Fields and values by turns.</param>
internal sealed record StreamEntry(UInt128 Id, byte[][] Strings)
{
    /// <summary>The length of all its strings.</summary>
    public long Bytes => Strings.Sum(static text => (long)text.Length);
}
