namespace Rum.Cli.Kubernetes;

/// <summary>What another pod answered just now.</summary>
internal enum PodAnswer
{
    /// <summary>It does not answer, or its silo is not ready. Its volume may hold the cluster.</summary>
    Unknown,

    /// <summary>Its volume holds no cluster, and it waits for one.</summary>
    Empty,

    /// <summary>Its silo is a member of a cluster that has a quorum.</summary>
    Ready,
}

/// <summary>What a pod with an empty volume does next.</summary>
internal enum CreationStep
{
    Wait,
    Join,
    Create,
}

/// <summary>
/// Decides when a cluster is created. Only the first pod creates one, and only when every volume of the StatefulSet is
/// known to be empty. Silence proves nothing, so there is no timeout.
/// </summary>
internal static class CreationRule
{
    /// <param name="answers">Of the other pods, by ordinal.</param>
    /// <param name="claims">All volume claims of the StatefulSet.</param>
    /// <returns>The step, and for <see cref="CreationStep.Wait"/> what is awaited.</returns>
    public static (CreationStep Step, string Why) Decide(
        string set,
        int own,
        ReplicaRange range,
        IReadOnlyDictionary<int, PodAnswer> answers,
        IReadOnlyList<(int Ordinal, string Claim)> claims
    )
    {
        if (answers.Values.Contains(PodAnswer.Ready))
            return (CreationStep.Join, "");
        if (own != range.First || !range.Contains(own))
            return (CreationStep.Wait, $"waiting until a silo is ready; only {set}-{range.First} creates a cluster");
        string[] unused = [.. claims.Where(it => !range.Contains(it.Ordinal)).Select(static it => it.Claim)];
        if (unused.Length > 0)
            return (
                CreationStep.Wait,
                $"not creating a cluster, because {string.Join(", ", unused)} may hold one. Scale {set} up until "
                    + "its pods use those volume claims, or delete the claims"
            );
        string[] unknown =
        [
            .. from ordinal in range.Ordinals
            where ordinal != own && answers.GetValueOrDefault(ordinal) != PodAnswer.Empty
            select $"{set}-{ordinal}",
        ];
        return unknown.Length == 0
            ? (CreationStep.Create, "")
            : (
                CreationStep.Wait,
                $"waiting until {string.Join(", ", unknown)} report an empty volume or become ready. If they run "
                    + "and have lost the council's quorum for good, see rum recover --help"
            );
    }
}
