namespace Rum.KeyValue.Dumps;

/// <summary>A key's value, outside of the engine.</summary>
/// <param name="Kind">Its type.</param>
/// <param name="Strings">
/// The string, the elements, fields and values by turns, members and scores by turns, or a stream's stored form.
/// </param>
internal sealed record StoredValue(ValueKind Kind, List<byte[]> Strings)
{
    /// <summary>How many strings make one element.</summary>
    public int Width => WidthOf(Kind);

    public static int WidthOf(ValueKind kind) => kind is ValueKind.Hash or ValueKind.SortedSet ? 2 : 1;
}
