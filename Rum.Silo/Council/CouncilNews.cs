namespace Rum.Silo.Council;

/// <summary>What is new at a seat.</summary>
internal enum CouncilNews
{
    /// <summary>Decrees that leave the view as it was: segments, sessions, drops.</summary>
    Decrees,

    /// <summary>Another view, or leadership has come or gone: silos should ask at once.</summary>
    View,
}
