namespace Rum.KeyValue.Engine;

/// <summary>Addresses of a database's append-only log, without <paramref name="Until"/>. It is stored as it is.</summary>
internal readonly record struct LogRange(long Database, long From, long Until, long Reserved = 0);
