using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>Who may send a message. Each value includes the senders before it.</summary>
internal enum Access
{
    /// <summary>The leader proposes it from what only it knows. It is never sent.</summary>
    Leader,

    Silo,
    Operator,

    /// <summary>The tenant that owns the message's session.</summary>
    Session,

    /// <summary>Any tenant, whose answer is limited by <see cref="CouncilRequest.Asker"/>.</summary>
    Own,

    Tenant,
}

/// <summary>Where a silo takes a request that it has received.</summary>
internal enum Route
{
    /// <summary>To its voter, if that leads. Otherwise the sender is referred to the leader.</summary>
    Council,

    /// <summary>As <see cref="Council"/>, but on the Orleans plane a silo without a voter forwards it.</summary>
    Forward,

    /// <summary>Through its grain to the council, or as <see cref="Council"/> while grains do not answer.</summary>
    Grain,

    /// <summary>The silo answers it for a session of its cluster.</summary>
    Subscription,

    /// <summary>The silo answers it for a sender of any cluster.</summary>
    Silo,
}

/// <summary>One kind of message: its number, its fields, who may send it and where it goes.</summary>
internal abstract class Row(byte kind, Type type, Access access)
{
    public byte Kind => kind;

    public Type Type => type;

    public Access Access => access;

    public Route Route { get; init; }

    /// <summary>Whether a message of this type has this kind.</summary>
    public abstract bool Describes(object message);

    public abstract object Transfer(ref Fields f, object? message);

    /// <summary>The session that <see cref="Access.Session"/> refers to; 0 for none.</summary>
    public abstract SessionId SessionOf(object message);

    public abstract bool IsOpenTo(KeyOwner tenant, object message);
}

internal sealed class Row<T>(byte kind, Access access, Shape<T> fields) : Row(kind, typeof(T), access)
    where T : class
{
    /// <summary>For an answer, which is only sent to the sender of its request.</summary>
    public Row(byte kind, Shape<T> fields)
        : this(kind, Access.Tenant, fields) { }

    /// <summary>Chooses between the kinds of one type.</summary>
    public Func<T, bool>? When { get; init; }

    /// <summary>By default, a command's <see cref="Command.Speaker"/>.</summary>
    public Func<T, SessionId>? Session { get; init; }

    /// <summary>Admits a tenant that <see cref="Row.Access"/> does not.</summary>
    public Func<KeyOwner, T, bool>? OpenTo { get; init; }

    public override bool Describes(object message) => When?.Invoke((T)message) ?? true;

    public override object Transfer(ref Fields f, object? message) => fields(ref f, (T?)message);

    public override SessionId SessionOf(object message) =>
        Session?.Invoke((T)message) ?? (message as Command)?.Speaker ?? default;

    public override bool IsOpenTo(KeyOwner tenant, object message) => OpenTo?.Invoke(tenant, (T)message) ?? false;
}

/// <summary>The kinds of one family of messages. A message is its kind's number, then its fields.</summary>
internal sealed class MessageTable
{
    private readonly Row?[] _byKind = new Row?[byte.MaxValue + 1];
    private readonly Dictionary<Type, Row[]> _byType = [];

    public MessageTable(params ReadOnlySpan<Row> rows)
    {
        foreach (Row row in rows)
        {
            Invariant.Check(_byKind[row.Kind] is null);
            _byKind[row.Kind] = row;
            _byType[row.Type] = _byType.TryGetValue(row.Type, out Row[]? others) ? [.. others, row] : [row];
        }
    }

    public IEnumerable<Row> Rows => _byKind.OfType<Row>();

    /// <summary>Null for an unknown kind.</summary>
    public Row? this[byte kind] => _byKind[kind];

    /// <summary>A type without a row has that of its base type.</summary>
    public Row RowOf(object message)
    {
        foreach (Row row in _byType.GetValueOrDefault(message.GetType()) ?? _byType[message.GetType().BaseType!])
        {
            if (row.Describes(message))
                return row;
        }
        throw new ArgumentException($"{message} has no encoding.", nameof(message));
    }

    /// <summary>Writes or reads the kind of a message. Null if it is unknown.</summary>
    public Row? TransferKind(ref Fields f, object? message)
    {
        Row? row = _byKind[f.Of(message is null ? null : RowOf(message).Kind)];
        f.Require(row is not null);
        return row;
    }

    /// <summary>Writes or reads the fields that follow a kind. Null if they are invalid.</summary>
    public static T? TransferFields<T>(ref Fields f, Row? row, T? message)
        where T : class
    {
        object? result = row?.Transfer(ref f, message);
        if (!f.IsReading)
            return message;
        return f.Require(result is not null && !f.From.Failed && row!.Describes(result)) ? (T?)result : null;
    }
}
