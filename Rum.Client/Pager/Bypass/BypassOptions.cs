namespace Rum.Pager.Bypass;

/// <summary>How <see cref="BypassRoutes"/> treats a path that fails.</summary>
internal sealed record BypassOptions
{
    /// <summary>Whether pages wait for their path instead of going over UDP.</summary>
    public bool Mandatory { get; init; }

    /// <summary>How long the first routes wait for the paths, where these are mandatory.</summary>
    public TimeSpan StartTimeout { get; init; } = TimeSpan.FromSeconds(8);

    /// <summary>Takes a line for the program's user.</summary>
    public Action<string> Warn { get; init; } = static _ => { };

    /// <summary>Asks for new routes. Called by any thread, also the pager's: must neither block nor allocate.</summary>
    public Action RoutesAreStale { get; init; } = static () => { };
}
