namespace Rum.Core.Configuration;

/// <summary>The limit that <c>rum run --memory</c> sets.</summary>
internal static class JobMemory
{
    public const string Variable = "RUM_RUN_MEMORY";
    public const long BytesMin = 16L << 20;
}
