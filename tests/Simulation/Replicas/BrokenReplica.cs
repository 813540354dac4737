namespace Rum.Simulation.Replicas;

/// <summary>What is broken in a run: each must be caught.</summary>
[Flags]
internal enum BrokenReplica
{
    None = 0,
    RestartKeepsIdentity = 1,
    LearnerNotAsked = 2,
    TrimForgets = 4,
    FencesOneSilo = 8,
    LevelsNothing = 16,
    TakesLowerEpoch = 32,
    LearnerTakesNoToken = 64,
    RelayAnswersItself = 128,
    OldPagesLie = 256,
}
