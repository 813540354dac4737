namespace Rum.Simulation.Congestion;

/// <summary>Programs that read or write as fast as they can, through one switch port that all pages pass.</summary>
internal sealed record GridCell(int Megabits, int QueueKiB, int Programs, int Silos, bool Reads)
{
    /// <summary>The share of packets that are lost at random, in each direction.</summary>
    public double Loss { get; init; }

    /// <summary>Whether the silos lose their CPUs for 90 ms in every 100.</summary>
    public bool SlowSilos { get; init; }

    public int Copies { get; init; } = 1;

    /// <summary>Every combination of speed, queue and size; the smaller sizes also with each complication.</summary>
    public static IEnumerable<GridCell> All =>
        from megabits in (int[])[20, 1_000, 100_000]
        from queue in (int[])[64, 1_024, 16_384]
        from size in ((int Programs, int Silos)[])[(1, 1), (1, 100), (4, 1), (24, 3), (100, 100), (1_000, 3)]
        from reads in (bool[])[false, true]
        from cell in new GridCell(megabits, queue, size.Programs, size.Silos, reads).Variants()
        select cell;

    public override string ToString() =>
        $"{Megabits, 6} | {QueueKiB, 5} | {Programs, 4} | {Silos, 3} | {(Reads ? "read" : "write"), -5} | {Note, -8}";

    private string Note =>
        Loss > 0 ? $"{Loss * 100}% loss"
        : SlowSilos ? "slow"
        : Copies > 1 ? $"{Copies} copies"
        : "";

    private GridCell[] Variants() =>
        Programs == 24
            ? [this, this with { Loss = 0.01 }, this with { SlowSilos = true }, this with { Copies = 3 }]
            : [this];
}
