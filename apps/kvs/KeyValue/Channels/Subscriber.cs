using Garnet.server;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Channels;

/// <summary>
/// A client's subscriptions. They change and are used under the lock of its sender, so no message comes before the
/// confirmation of its subscription or after that of its end.
/// </summary>
internal sealed class Subscriber(ReplySender sender, Broker broker, ReplyWriter replies) : IDisposable
{
    private readonly HashSet<byte[]>[] _names = [Names(), Names(), Names()];
    private readonly ReplyWriter _message = new();

    /// <summary>Whether it has a subscription.</summary>
    public bool IsSubscribed { get; private set; }

    /// <summary>Subscribes, and sends the confirmations behind the replies that were written before.</summary>
    public void Subscribe(ChannelKind kind, ReadOnlySpan<byte> command, byte[][] names)
    {
        using Turn turn = new(this);
        foreach (byte[] name in names)
        {
            if (_names[(int)kind].Add(name))
                broker.Add(kind, name, this);
            Confirm(kind, command, name);
        }
    }

    /// <summary>The same for the end of subscriptions; without names, of all of a kind.</summary>
    public void Unsubscribe(ChannelKind kind, ReadOnlySpan<byte> command, byte[][] names)
    {
        using Turn turn = new(this);
        if (names.Length == 0 && _names[(int)kind].Count == 0)
            Confirm(kind, command, null);
        foreach (byte[] name in names.Length > 0 ? names : [.. _names[(int)kind]])
        {
            if (_names[(int)kind].Remove(name))
                broker.Remove(kind, name, this);
            Confirm(kind, command, name);
        }
    }

    /// <summary>Sends a message. False: the subscription has just ended. Any thread.</summary>
    public bool Deliver(ChannelKind kind, byte[] name, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        sender.Enter();
        try
        {
            if (!_names[(int)kind].Contains(name))
                return false;
            _message.Clear();
            _message.IsResp3 = replies.IsResp3;
            _message.Push(kind == ChannelKind.Pattern ? 4 : 3);
            _message.Bulk(
                kind == ChannelKind.Channel ? "message"u8
                : kind == ChannelKind.Pattern ? "pmessage"u8
                : "smessage"u8
            );
            if (kind == ChannelKind.Pattern)
                _message.Bulk(name);
            _message.Bulk(channel);
            _message.BeginBulk(message.Length);
            sender.Push(_message.Written, message);
            return true;
        }
        finally
        {
            sender.Exit();
        }
    }

    /// <summary>Ends all subscriptions without a word.</summary>
    public void Dispose()
    {
        sender.Enter();
        foreach (ChannelKind kind in Enum.GetValues<ChannelKind>())
        {
            foreach (byte[] name in _names[(int)kind])
                broker.Remove(kind, name, this);
            _names[(int)kind].Clear();
        }
        IsSubscribed = false;
        sender.Exit();
    }

    private static HashSet<byte[]> Names() => new(ByteArrayComparer.Instance);

    private void Confirm(ChannelKind kind, ReadOnlySpan<byte> command, byte[]? name)
    {
        int shards = _names[(int)ChannelKind.Shard].Count,
            others = _names[(int)ChannelKind.Channel].Count + _names[(int)ChannelKind.Pattern].Count;
        IsSubscribed = shards + others > 0;
        replies.Push(3);
        replies.Bulk(command);
        if (name is null)
            replies.Null();
        else
            replies.Bulk(name);
        replies.Integer(kind == ChannelKind.Shard ? shards : others);
    }

    private void Lock() => sender.Enter();

    private void SendAndUnlock()
    {
        try
        {
            sender.Send(replies.Written);
            replies.Clear();
        }
        finally
        {
            sender.Exit();
        }
    }

    private readonly ref struct Turn
    {
        private readonly Subscriber _owner;

        public Turn(Subscriber owner) => (_owner = owner).Lock();

        public void Dispose() => _owner.SendAndUnlock();
    }
}
