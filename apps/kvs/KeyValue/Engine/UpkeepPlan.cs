namespace Rum.KeyValue.Engine;

/// <summary>
/// Checkpoints come so often, and whenever more than <paramref name="AppendedMax"/> bytes would have to be read again.
/// </summary>
internal sealed record UpkeepPlan(TimeSpan Every, long AppendedMax, Func<bool> SilosAreFull)
{
    /// <summary>Bytes of objects in one page of the log: then a checkpoint ends it.</summary>
    public long ObjectsMax => AppendedMax / 2;
}
