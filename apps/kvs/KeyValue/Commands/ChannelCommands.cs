using System.Text;
using Rum.KeyValue.Access;
using Rum.KeyValue.Channels;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>Publishing and subscribing.</summary>
internal static class ChannelCommands
{
    public static IEnumerable<CommandEntry> All =>
        [
            Subscription("subscribe", ChannelKind.Channel, "SUBSCRIBE"),
            Subscription("psubscribe", ChannelKind.Pattern, "PSUBSCRIBE"),
            Subscription("ssubscribe", ChannelKind.Shard, "SSUBSCRIBE"),
            Subscription("unsubscribe", ChannelKind.Channel, "UNSUBSCRIBE"),
            Subscription("punsubscribe", ChannelKind.Pattern, "PUNSUBSCRIBE"),
            Subscription("sunsubscribe", ChannelKind.Shard, "SSUBSCRIBE"),
            new("publish", 3, Publish) { After = WithReceivers },
            new("spublish", 3, PublishToShard),
            new("pubsub", -2, Describe),
        ];

    /// <summary>The error for a command that a subscriber may not send in RESP2, or null.</summary>
    public static string? RefusalToSubscriber(string name) =>
        name is "ping" or "quit" or "reset" || name.EndsWith("subscribe", StringComparison.Ordinal)
            ? null
            : $"ERR Can't execute '{name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed "
                + "in this context";

    private static CommandEntry Subscription(string name, ChannelKind kind, string right)
    {
        bool ends = name.Contains("unsub", StringComparison.Ordinal);
        (byte[] word, byte[] needed) = (Encoding.ASCII.GetBytes(name), Encoding.ASCII.GetBytes(right));
        return new(name, ends ? -1 : -2, Run) { NotInTransaction = true };

        void Run(ClientSession session, CommandFrame command, ReplyWriter reply)
        {
            byte[][] names = command.ToArrays()[1..];
            using Loan loan = session.Borrow();
            if (!session.MayRun(needed, reply) || (kind == ChannelKind.Shard && !ends && !loan.HasKeys(names, reply)))
                return;
            if (ends)
                session.Subscriber.Unsubscribe(kind, word, names);
            else
                session.Subscriber.Subscribe(kind, word, names);
            SessionState.IsSubscribed(session.Engine.Engine) = session.Subscriber.IsSubscribed;
        }
    }

    private static void Publish(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        Relay.BeginCounting();
        WithReceivers(session.Engine.Ask(command), reply);
    }

    private static void WithReceivers(Reply published, ReplyWriter reply)
    {
        if (published.IsError)
            reply.Raw(published.Bytes);
        else
            reply.Integer(Relay.NextCount());
    }

    private static void PublishToShard(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        using Loan loan = session.Borrow();
        if (session.MayRun(command[0], reply) && loan.HasKeys([command[1].ToArray()], reply))
            reply.Integer(session.Server.Broker.Publish(ChannelKind.Shard, command[1], command[2]));
    }

    private static void Describe(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        string asked = Encoding.UTF8.GetString(command[1]),
            what = asked.ToLowerInvariant();
        ChannelKind kind = what.StartsWith("shard", StringComparison.Ordinal) ? ChannelKind.Shard : ChannelKind.Channel;
        byte[][] names = command.ToArrays()[2..];
        Broker broker = session.Server.Broker;
        ReadOnlySpan<byte> right =
            what == "numpat" ? "NUMPAT"u8
            : what.EndsWith("numsub", StringComparison.Ordinal) ? "NUMSUB"u8
            : "CHANNELS"u8;
        if (!session.MayRun(command[0], reply, right))
            return;
        switch (what)
        {
            case "channels" or "shardchannels" when names.Length <= 1:
                byte[][] found = [.. broker.Names(kind).Where(one => names is [] || KeyRules.Matches(names[0], one))];
                reply.Array(found.Length);
                foreach (byte[] name in found)
                    reply.Bulk(name);
                break;
            case "numsub" or "shardnumsub":
                reply.Array(2 * names.Length);
                foreach (byte[] name in names)
                {
                    reply.Bulk(name);
                    reply.Integer(broker.SubscribersOf(kind, name).Length);
                }
                break;
            case "numpat" when names is []:
                reply.Integer(broker.Count(ChannelKind.Pattern));
                break;
            case "numpat":
                reply.Error("ERR wrong number of arguments for 'pubsub|numpat' command");
                break;
            case "channels" or "shardchannels":
                reply.Error($"ERR unknown subcommand or wrong number of arguments for '{asked}'. Try PUBSUB HELP.");
                break;
            default:
                reply.Error($"ERR unknown subcommand '{asked}'. Try PUBSUB HELP.");
                break;
        }
    }
}
