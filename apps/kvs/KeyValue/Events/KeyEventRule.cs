using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Events;

/// <summary>When a command has changed its key, by its reply.</summary>
internal enum KeyEventWhen
{
    /// <summary>Whenever it isn't refused.</summary>
    Always,

    /// <summary>When it replies with a number above 0.</summary>
    Positive,

    /// <summary>When it replies with something: no null, and no empty array.</summary>
    Found,

    /// <summary>As BITFIELD says it, which has a null for each write that failed.</summary>
    Fields,

    /// <summary>As SET says it, whose options decide what it replies.</summary>
    Set,

    /// <summary>When it replies with a number above 0. With 0 it has deleted the key, if there was one.</summary>
    Stored,
}

/// <summary>What is told of a command.</summary>
/// <param name="Class">Redis's letter for the kind of event.</param>
/// <param name="Name">The event. A digit stands for the first letter of that string of the command: LMOVE's LEFT makes
/// an lpop.</param>
/// <param name="When">When it is.</param>
/// <param name="Key">The key's place in the command; 0: the first element of the reply.</param>
internal sealed record KeyEventRule(char Class, string Name, KeyEventWhen When = KeyEventWhen.Always, int Key = 1)
{
    /// <summary>Whether all further keys are told of, too; so many strings stand from one to the next.</summary>
    public int Step { get; init; }

    /// <summary>Whether the key goes with its last element.</summary>
    public bool Empties { get; init; }

    /// <summary>Turns this rule into that for a command's arguments, or into null if they cause no event.</summary>
    public Func<KeyEventRule, CommandFrame, KeyEventRule?>? Form { get; init; }

    /// <summary>What finds out whether the event is due. Only for a rule without <see cref="Then"/>.</summary>
    public Probe? Probe { get; init; }

    /// <summary>What is told behind it.</summary>
    public KeyEventRule? Then { get; init; }
}
