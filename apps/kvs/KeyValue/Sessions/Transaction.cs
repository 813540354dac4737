using Rum.KeyValue.Commands;
using Rum.KeyValue.Events;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Syntax;

namespace Rum.KeyValue.Sessions;

/// <summary>
/// What was queued since MULTI. The engine gets it whole at EXEC: it would count what it refuses on the way, and then
/// be one reply ahead for good.
/// </summary>
internal sealed class Transaction(Changes changes, ReplyWriter planned)
{
    private readonly List<(CommandEntry Entry, int From, int Length, int Count, Review? Review)> _commands = [];
    private readonly CommandWriter _bytes = new();
    private int _changesBefore,
        _plannedBefore;

    /// <summary>Whether a command was refused, so that EXEC carries out nothing.</summary>
    public bool IsSpoiled { get; private set; }

    /// <summary>Whether a command may need a plan.</summary>
    public bool HasPlanner { get; private set; }

    /// <summary>How many commands wait.</summary>
    public int Count => _commands.Count;

    /// <summary>What the engine gets for the part that is being carried out.</summary>
    public Changes Changes => changes;

    /// <summary>The replies of that part that do not come from the engine.</summary>
    public ReplyWriter Planned => planned;

    /// <summary>For each command of that part: its number of changes, its planned reply and its event.</summary>
    public List<(int Changes, Range Planned, PendingEvent? Event)> Steps { get; } = [];

    /// <summary>The command at a place.</summary>
    public CommandEntry Entry(int index) => _commands[index].Entry;

    /// <summary>The command at a place, as it came.</summary>
    public CommandFrame Command(int index) =>
        new(_bytes.Written.Slice(_commands[index].From, _commands[index].Length), _commands[index].Count);

    /// <summary>What is or may be wrong with its arguments; null: nothing.</summary>
    public Review? Review(int index) => _commands[index].Review;

    public void Spoil() => IsSpoiled = true;

    public void Add(CommandEntry entry, CommandFrame command, Review? review)
    {
        HasPlanner |=
            entry.Planner is not null && review is null && entry.NeedsOwn(command, hasColdKeys: true, isResp3: true);
        _commands.Add((entry, _bytes.Written.Length, command.Bytes.Length, command.Count, review));
        _bytes.Append(command.Bytes);
    }

    public void BeginPart(bool isResp3)
    {
        changes.Clear();
        planned.Clear();
        Steps.Clear();
        (planned.IsResp3, _changesBefore, _plannedBefore) = (isResp3, 0, 0);
    }

    /// <summary>The changes and the planned reply since the last step belong to one command.</summary>
    public void EndStep(PendingEvent? pending)
    {
        Steps.Add((changes.Count - _changesBefore, _plannedBefore..planned.Written.Length, pending));
        (_changesBefore, _plannedBefore) = (changes.Count, planned.Written.Length);
    }
}
