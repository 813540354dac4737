namespace Rum.Core.Council;

/// <summary>A silo's clocks at one moment.</summary>
/// <param name="WallMs">Its machine's Unix time.</param>
/// <param name="ClusterMs">The cluster's Unix time as this silo keeps it; 0 until it has compared clocks.</param>
/// <param name="UptimeMs">How long it has been running.</param>
internal readonly record struct ClockReading(long WallMs, long ClusterMs, long UptimeMs);

/// <summary>Asks the receiving silo, whoever leads, for its clocks. Answered by <see cref="ClockAnswer"/>.</summary>
internal sealed record GetClock : CouncilRequest;

/// <summary>Answers <see cref="GetClock"/>.</summary>
internal sealed record ClockAnswer(ClockReading Reading) : CouncilAnswer(RumError.None, "", 0, 0);
