namespace Rum.KeyValue.Engine;

/// <summary>A half-open range of addresses in a database's append-only log. Its layout is stored.</summary>
internal readonly record struct LogRange(long Database, long From, long Until, long Reserved = 0);
