using Rum.Core;

namespace Rum.Silo.Council;

/// <summary>
/// Of a seat without a thread: its host gives it its turns (<see cref="CouncilLeader.Drive"/>), and its chances. For
/// simulators.
/// </summary>
/// <param name="Nonce">Drawn for this start.</param>
/// <param name="Random">A number from 0 to its argument, exclusive.</param>
internal sealed record SeatDrive(ulong Nonce, Func<int, int> Random)
{
    /// <summary>Told each decree as it is applied, before anybody is told what came of it.</summary>
    public Action<ulong, byte[]>? Applied { get; init; }

    /// <summary>A planted defect for RUM's own tests. It has no effect in a release, and reads as None.</summary>
    public SeatDefect Defect
    {
        get;
        init => field = PlantedDefects.InTests(value);
    }
}
