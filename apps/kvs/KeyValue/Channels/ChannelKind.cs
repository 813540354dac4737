namespace Rum.KeyValue.Channels;

/// <summary>What a client subscribes to. Each kind has its own names.</summary>
internal enum ChannelKind
{
    Channel,
    Pattern,
    Shard,
}
