namespace Rum.Core.Sessions;

/// <summary>
/// A silo's sign of life, sent every <see cref="ObservedClock.LookNs"/> by the thread that serves its pages: that
/// thread runs, and how far the rest of the process has got.
/// </summary>
/// <param name="Silo">Who.</param>
/// <param name="Incarnation">In which incarnation.</param>
/// <param name="Progress">Rises while the control plane of the process runs.</param>
internal readonly record struct SiloSign(SiloId Silo, Incarnation Incarnation, ulong Progress)
{
    /// <summary>Rises while the silo receives from other silos. Always 0 from 5ae6d45e and earlier.</summary>
    internal ulong Received { get; init; }

    internal SeatRole Role { get; init; }

    /// <summary>Its least <see cref="RoundTripDelay"/> to a voter; 0 before 0.4.</summary>
    internal ushort DelayMs { get; init; }
}
