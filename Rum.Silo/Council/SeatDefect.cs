namespace Rum.Silo.Council;

/// <summary>Rules that a driven seat doesn't keep, so that a simulator's checkers can show that they see it.</summary>
internal enum SeatDefect
{
    /// <summary>None.</summary>
    None,

    /// <summary>A new leader takes everybody for late whom it hasn't heard itself.</summary>
    ForgetsLeases,

    /// <summary>It keeps every decree for members who are behind.</summary>
    KeepsAllDecrees,

    /// <summary>It ends sessions that have what others ask for, though they aren't silent.</summary>
    TakesFromTheLiving,

    /// <summary>It does not check the expiries that session grains propose.</summary>
    TrustsGrains,
}
