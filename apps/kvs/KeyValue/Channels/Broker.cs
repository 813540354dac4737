using System.Collections.Concurrent;
using Garnet.server;
using Rum.KeyValue.Access;

namespace Rum.KeyValue.Channels;

/// <summary>
/// Who has subscribed to what. The engine's own table keeps every channel for good, and shows clients those of others.
/// Any thread.
/// </summary>
internal sealed class Broker
{
    private readonly Lock _changing = new();

    // The arrays are replaced and never changed, so publishers take no lock.
    private readonly ConcurrentDictionary<byte[], Subscriber[]>[] _tables = [Table(), Table(), Table()];
    private readonly int[] _counts = new int[3];

    public void Add(ChannelKind kind, byte[] name, Subscriber subscriber)
    {
        lock (_changing)
        {
            Subscriber[] before = SubscribersOf(kind, name);
            _tables[(int)kind][name] = [.. before, subscriber];
            if (before.Length == 0)
                _counts[(int)kind]++;
        }
    }

    public void Remove(ChannelKind kind, byte[] name, Subscriber subscriber)
    {
        lock (_changing)
        {
            Subscriber[] left = Array.FindAll(SubscribersOf(kind, name), one => one != subscriber);
            if (left.Length > 0)
                _tables[(int)kind][name] = left;
            else if (_tables[(int)kind].TryRemove(name, out _))
                _counts[(int)kind]--;
        }
    }

    /// <summary>How many names of a kind have subscribers.</summary>
    public int Count(ChannelKind kind) => Volatile.Read(ref _counts[(int)kind]);

    /// <summary>Those names.</summary>
    public IEnumerable<byte[]> Names(ChannelKind kind) => _tables[(int)kind].Keys;

    public Subscriber[] SubscribersOf(ChannelKind kind, byte[] name) => _tables[(int)kind].GetValueOrDefault(name, []);

    /// <summary>Sends a message to the subscribers of a channel or of a shard, and says how many got it.</summary>
    public int Publish(ChannelKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        int receivers = 0;
        var table = _tables[(int)kind].GetAlternateLookup<ReadOnlySpan<byte>>();
        if (table.TryGetValue(channel, out byte[]? name, out Subscriber[]? subscribers))
            receivers += Deliver(subscribers, kind, name, channel, message);
        if (kind == ChannelKind.Shard || Count(ChannelKind.Pattern) == 0)
            return receivers;
        foreach ((byte[] pattern, Subscriber[] listeners) in _tables[(int)ChannelKind.Pattern])
        {
            if (!channel.IsEmpty && KeyRules.Matches(pattern, channel))
                receivers += Deliver(listeners, ChannelKind.Pattern, pattern, channel, message);
        }
        return receivers;
    }

    private static ConcurrentDictionary<byte[], Subscriber[]> Table() => new(ByteArrayComparer.Instance);

    private static int Deliver(
        Subscriber[] subscribers,
        ChannelKind kind,
        byte[] name,
        ReadOnlySpan<byte> channel,
        ReadOnlySpan<byte> message
    )
    {
        int receivers = 0;
        foreach (Subscriber subscriber in subscribers)
            receivers += subscriber.Deliver(kind, name, channel, message) ? 1 : 0;
        return receivers;
    }
}
