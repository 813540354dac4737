using Rum.KeyValue.Events;
using Rum.KeyValue.Lookups;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;
using Rum.KeyValue.Syntax;

namespace Rum.KeyValue.Commands;

/// <summary>Carries out a command that the engine lacks or does otherwise than Redis, and writes its reply.</summary>
internal delegate void OwnCommand(ClientSession session, CommandFrame command, ReplyWriter reply);

/// <summary>A command that this server knows.</summary>
/// <param name="Name">In lower case, as error messages name it.</param>
/// <param name="Arity">Its strings, the name among them; negative: at least so many.</param>
/// <param name="Own">What carries it out; null: the engine does.</param>
/// <param name="Immediate">Whether it is carried out within MULTI, too, instead of being queued.</param>
/// <param name="NeedsRoom">Whether it makes the store larger, so that it is refused when there is no room.</param>
internal sealed record CommandEntry(
    string Name,
    int Arity,
    OwnCommand? Own = null,
    bool Immediate = false,
    bool NeedsRoom = false
)
{
    /// <summary>What checks its arguments before it is carried out; null: nothing does.</summary>
    public Signature? Signature { get; init; }

    /// <summary>Its subcommands by their own names; null: it has none.</summary>
    public IReadOnlyDictionary<string, CommandEntry>? Subcommands { get; init; }

    /// <summary>What carries it out within MULTI, instead of <see cref="Own"/>.</summary>
    public Planner? Planner { get; init; }

    /// <summary>The batches that it may be part of. In one of scores it needs no <see cref="Own"/>.</summary>
    public BatchKind Batch { get; init; }

    /// <summary>Whether it is GET, whose keys are read ahead.</summary>
    public bool IsGet { get; } = Name == "get";

    /// <summary>Whether it is one of the <see cref="Counters"/>.</summary>
    public bool Counts => Batch == BatchKind.Counters;

    /// <summary>Whether <see cref="Own"/> is needed only for clients that speak RESP3.</summary>
    public bool OnlyResp3 { get; init; }

    /// <summary>Whether <see cref="Own"/> is needed only while some keys are cold: in the silos, or going.</summary>
    public bool OnlyCold { get; init; }

    /// <summary>Of which commands <see cref="Own"/> is needed; null: of all.</summary>
    public Predicate<CommandFrame>? OnlyIf { get; init; }

    /// <summary>
    /// With it the engine gets the command within MULTI, instead of <see cref="Own"/>: it writes one that goes before,
    /// and whose reply the client gets.
    /// </summary>
    public Action<CommandFrame, Changes>? Before { get; init; }

    /// <summary>
    /// With it, too, the engine gets the command within MULTI: it turns that reply into the client's.
    /// </summary>
    public Action<Reply, ReplyWriter>? After { get; init; }

    /// <summary>For which commands <see cref="After"/> is not enough, so that they need <see cref="Own"/>.</summary>
    public Predicate<CommandFrame>? NotAfterIf { get; init; }

    /// <inheritdoc cref="BlockingCommands.FedKeyOf"/>
    public int FedKey { get; init; }

    /// <summary>Whether it may wait for other clients, or for the silos.</summary>
    public bool Waits { get; init; }

    /// <summary>Whether it changes keys.</summary>
    public bool Writes { get; init; }

    /// <summary>Whether MULTI refuses it.</summary>
    public bool NotInTransaction { get; init; }

    /// <summary>Whether scripts are refused it.</summary>
    public bool NotInScripts { get; init; }

    /// <summary>Whether it deletes those of its keys that there are.</summary>
    public bool Deletes { get; init; }

    /// <summary>What subscribers of keys' events are told of it; null: nothing.</summary>
    public KeyEventRule? Event { get; init; }

    /// <summary>Which of its keys count as hits or misses; null: none.</summary>
    public LookupRule? Lookup { get; } = LookupRule.Of(Name);

    /// <summary>Where its keys begin.</summary>
    public int FirstKey { get; init; } = 1;

    /// <summary>
    /// Where they end; -1: with the command. 0: nobody asks, since the engine itself sees them, and sends clients that
    /// ask the wrong server of a cluster to the right one.
    /// </summary>
    public int LastKey { get; init; }

    /// <summary>Whether the engine takes it just as it is.</summary>
    public bool IsPlain => Own is null;

    /// <summary>A command of the engine whose reply is changed.</summary>
    public static CommandEntry Amended(string name, int arity, Action<Reply, ReplyWriter> after) =>
        new(name, arity, (session, command, reply) => after(session.Engine.Ask(command), reply)) { After = after };

    /// <summary>Whether the engine can't take a command of this name, which has enough strings, as it is.</summary>
    public bool NeedsOwn(CommandFrame command, bool hasColdKeys, bool isResp3) =>
        !IsPlain && (hasColdKeys || !OnlyCold) && (isResp3 || !OnlyResp3) && OnlyIf?.Invoke(command) != false;

    /// <summary>The name of a command that has no fault, with that of its subcommand.</summary>
    public string NameOf(CommandFrame command) =>
        Subcommands is null || command.Count == 1 ? Name : Subcommands[command[1].Shown()].Name;

    /// <summary>Whether its arguments are valid, and in a form that the engine takes.</summary>
    public bool IsUsual(CommandFrame command) => Signature?.IsUsual(command) != false;

    /// <summary>
    /// The error for a wrong number of strings or an unknown subcommand, which abort a transaction; or null.
    /// </summary>
    public string? FaultOf(CommandFrame command)
    {
        const int NameBytesMax = 128;
        if (!Accepts(command.Count) || (Signature is { IsArity: true } && !IsUsual(command)))
            return ErrorTexts.WrongCount(Name);
        if (Subcommands is null || command.Count == 1)
            return null;
        string word = command[1].Shown(NameBytesMax);
        return Subcommands.TryGetValue(word, out CommandEntry? subcommand) && word.Length == command[1].Length
            ? subcommand.FaultOf(command)
            : $"ERR unknown subcommand '{word}'. Try {Name.ToUpperInvariant()} HELP.";
    }

    /// <summary>Whether it may have so many strings.</summary>
    public bool Accepts(int count) => Arity >= 0 ? count == Arity : count >= -Arity;
}
