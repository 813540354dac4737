using Garnet.server;
using Rum.KeyValue.Sessions;
using Tsavorite.core;

namespace Rum.KeyValue.Channels;

/// <summary>
/// The engine's only subscriber, which hands every message to the <see cref="Broker"/>. PUBLISH stays the engine's, so
/// that a transaction publishes while it holds its keys, and the servers of a cluster tell each other.
/// </summary>
internal sealed unsafe class Relay(Broker broker) : ServerSessionBase(new NoNetwork())
{
    // Of the messages that this thread's client published: how many got each. Null on the engine's own threads.
    [ThreadStatic]
    private static Queue<int>? t_receivers;

    /// <summary>Before the calling thread has the engine publish.</summary>
    public static void BeginCounting() => (t_receivers ??= []).Clear();

    /// <summary>How many clients got the next of the messages since then.</summary>
    public static int NextCount() => t_receivers!.Dequeue();

    /// <summary>Subscribes to all channels. No pattern matches the one with the empty name.</summary>
    public void Attach(SubscribeBroker engine)
    {
        fixed (byte* all = "?*"u8)
        {
            engine.PatternSubscribe(PinnedSpanByte.FromPinnedPointer(all, 2), this);
            engine.Subscribe(PinnedSpanByte.FromPinnedPointer(all, 0), this);
        }
    }

    /// <inheritdoc/>
    public override void Publish(PinnedSpanByte key, PinnedSpanByte value)
    {
        int receivers = broker.Publish(ChannelKind.Channel, key.ReadOnlySpan, value.ReadOnlySpan);
        t_receivers?.Enqueue(receivers);
    }

    /// <inheritdoc/>
    public override void PatternPublish(PinnedSpanByte pattern, PinnedSpanByte key, PinnedSpanByte value) =>
        Publish(key, value);

    /// <inheritdoc/>
    public override int TryConsumeMessages(byte* req_buf, int bytesRead) => throw new NotSupportedException();
}
