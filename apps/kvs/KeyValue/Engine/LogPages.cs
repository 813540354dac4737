namespace Rum.KeyValue.Engine;

/// <summary>Sizes of the pages that a store's logs are written by.</summary>
/// <param name="Store">Of keys and values.</param>
/// <param name="Append">Of the append-only log of database 0.</param>
internal readonly record struct LogPages(long Store, long Append);
