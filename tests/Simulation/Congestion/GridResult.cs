namespace Rum.Simulation.Congestion;

/// <summary>What a <see cref="GridCell"/> reaches once it has settled.</summary>
/// <param name="Busy">The share of the port's capacity that was used.</param>
/// <param name="Useful">The share of the port's bytes that were new pages. Headers allow 89%.</param>
/// <param name="LeastShare">The pages of the slowest program, relative to the mean.</param>
internal sealed record GridResult(double Busy, double Useful, double LeastShare)
{
    public override string ToString() => $"{Busy * 100, 3:0}% | {Useful * 100, 3:0}% | {LeastShare:0.00}";
}
