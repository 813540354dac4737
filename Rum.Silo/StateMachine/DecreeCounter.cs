using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>How far the log is applied. Every result and answer is stamped with that.</summary>
internal sealed class DecreeCounter
{
    /// <summary>The last decree applied.</summary>
    public ulong Current { get; private set; }

    /// <summary>The last decree that changed a member or a shard.</summary>
    public ulong ViewDecree { get; private set; }

    /// <summary>Rises with each change of a member or a shard, also within one decree. Not part of the state.</summary>
    public long ViewChanges { get; private set; }

    /// <summary>What happens from now on happens in this decree.</summary>
    public void Advance(ulong decree)
    {
        Invariant.Check(decree >= Current);
        Current = decree;
    }

    /// <summary>A member or a shard has changed.</summary>
    public void ViewChanged()
    {
        ViewDecree = Current;
        ViewChanges++;
    }

    public Result Done() => new(RumError.None, "", Current);

    public Result Refuse(RumError error, string message) => new(error, message, Current);

    public Result Refuse(Refusal why) => Refuse(why.Error, why.Message);

    public CouncilAnswer Answer(RumError error, string message) => new(error, message, Current, ViewDecree);

    public void Write(ref SpanWriter to)
    {
        to.U64(Current);
        to.U64(ViewDecree);
    }

    public void Read(ref SpanReader from) => (Current, ViewDecree) = (from.U64(), from.U64());
}
