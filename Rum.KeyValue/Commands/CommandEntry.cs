using Rum.KeyValue.Events;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>Carries out a command that the engine lacks or does otherwise than Redis, and writes its reply.</summary>
internal delegate void OwnCommand(ClientSession session, CommandFrame command, ReplyWriter reply);

/// <summary>Looks at a command before the engine gets it: what is wrong with it, as Redis says it, or null.</summary>
internal delegate string? CommandCheck(CommandFrame command);

/// <summary>A command that this server knows.</summary>
/// <param name="Name">In lower case, as error messages name it.</param>
/// <param name="Arity">Its strings, the name among them; negative: at least so many.</param>
/// <param name="Own">What carries it out; null: the engine does.</param>
/// <param name="Immediate">Whether it is carried out within MULTI, too, instead of being queued.</param>
/// <param name="NeedsRoom">Whether it makes the store larger, so that it is refused when there is no room.</param>
/// <param name="Check">For what the engine would take, and Redis refuses.</param>
internal sealed record CommandEntry(
    string Name,
    int Arity,
    OwnCommand? Own = null,
    bool Immediate = false,
    bool NeedsRoom = false,
    CommandCheck? Check = null
)
{
    /// <summary>Whether <see cref="Own"/> is needed only while some keys are cold: in the silos, or going.</summary>
    public bool OnlyCold { get; init; }

    /// <summary>Of which commands <see cref="Own"/> is needed; null: of all.</summary>
    public Predicate<CommandFrame>? OnlyIf { get; init; }

    /// <summary>
    /// With it the engine gets the command within MULTI, instead of <see cref="Own"/>: it writes one that goes before,
    /// and whose reply the client gets.
    /// </summary>
    public Action<CommandFrame, CommandWriter>? Before { get; init; }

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

    /// <summary>Where its keys begin.</summary>
    public int FirstKey { get; init; } = 1;

    /// <summary>
    /// Where they end; -1: with the command. 0: nobody asks, since the engine itself sees them, and sends clients that
    /// ask the wrong server of a cluster to the right one.
    /// </summary>
    public int LastKey { get; init; }

    /// <summary>Whether the engine takes it just as it is.</summary>
    public bool IsPlain { get; } = Own is null;

    /// <summary>Whether the engine can't take a command of this name, which has enough strings, as it is.</summary>
    public bool NeedsOwn(CommandFrame command, bool hasColdKeys) =>
        !IsPlain && (hasColdKeys || !OnlyCold) && OnlyIf?.Invoke(command) != false;

    /// <summary>What is wrong with a command of this name, or null.</summary>
    public string? FaultOf(CommandFrame command) =>
        Accepts(command.Count) ? Check?.Invoke(command) : $"ERR wrong number of arguments for '{Name}' command";

    /// <summary>Whether it may have so many strings.</summary>
    public bool Accepts(int count) => Arity >= 0 ? count == Arity : count >= -Arity;
}
