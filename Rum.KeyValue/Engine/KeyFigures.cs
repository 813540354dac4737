namespace Rum.KeyValue.Engine;

/// <summary>The keys of a database, those among them that expire, and their mean time to live.</summary>
internal readonly record struct KeyFigures(long Keys, long Expiring, long MeanTtlMs);
