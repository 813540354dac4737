namespace Rum.KeyValue.Commands;

/// <summary>What the replies need of commands that go to the engine in one piece. A batch has one kind.</summary>
internal enum BatchKind : byte
{
    /// <summary>Nothing: the engine replies to the client.</summary>
    Plain,

    /// <summary><see cref="Commands.Counters.Answer"/>.</summary>
    Counters,

    /// <summary><see cref="ScoreCommands.OfScores"/>.</summary>
    Scores,
}
