namespace Rum.KeyValue.Engine;

/// <summary>What a database holds.</summary>
/// <param name="Keys">Its keys.</param>
/// <param name="Expiring">Those among them that expire.</param>
/// <param name="MeanTtlMs">Their mean time to live.</param>
/// <param name="Bytes">The size of the keys with their values.</param>
/// <param name="Expired">How many keys were found to have expired since the start or CONFIG RESETSTAT.</param>
internal readonly record struct KeyFigures(long Keys, long Expiring, long MeanTtlMs, long Bytes, long Expired);
