using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>
/// What silos still know of decrees that a recovered council lacks: who they are, and which shards each of them holds.
/// </summary>
internal static class RecoveredPlaces
{
    /// <summary>
    /// This state with silos and shards as a later view of the same generation has them. Shards that moved since would
    /// be looked for where they were, and found empty there. Null: the view is not a later one, or what is known of
    /// segments here doesn't fit into it.
    /// </summary>
    public static CouncilMachine? WithPlacesOf(this CouncilMachine machine, ClusterView later)
    {
        if (
            later.FrameGeneration != machine.FrameGeneration
            || later.RingShards != machine.RingShards
            || later.Decree <= machine.ViewDecree
        )
            return null;
        // A copy: the ledger follows from the places, and is computed again when the state is read.
        if (!CouncilSnapshot.TryDecode(CouncilSnapshot.Encode(machine), out CouncilMachine? placed))
            return null;
        placed.TakePlaces(later);
        if (!CouncilSnapshot.TryDecode(CouncilSnapshot.Encode(placed), out placed))
            return null;
        placed.MembersChanged();
        return placed;
    }
}
