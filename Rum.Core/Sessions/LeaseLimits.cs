namespace Rum.Core.Sessions;

/// <summary>The range of a lease. A session that asks for one outside it gets the nearest.</summary>
internal static class LeaseLimits
{
    public const int MsMin = 100;

    /// <summary>A batch scheduler may suspend a job for hours.</summary>
    public const int MsMax = 24 * 3_600_000;
}
