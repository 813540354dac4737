using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Rum.Core.Configuration;
using Rum.FastPath.Linux;

namespace Rum.Servers;

/// <summary>How a server finds the silos when it starts.</summary>
internal static partial class ServerConnection
{
    // Longer than a DNS cache holds an answer, and shorter than the manifests' startup probes wait.
    private static readonly TimeSpan NamedSilosPatience = TimeSpan.FromSeconds(100);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Connects. Silos with host names may be starting at the same time, and appear in DNS later still, so they are
    /// waited for longer than a program would, unless RUM_START_TIMEOUT is set.
    /// </summary>
    public static async Task<RumClient> OpenAsync(RumClientOptions options, ILogger logger, CancellationToken stop)
    {
        for (var waited = Stopwatch.StartNew(); ; await Task.Delay(Pause, stop))
        {
            try
            {
                return await RumClient.ConnectAsync(options, stop);
            }
            catch (RumUnavailableException e)
            {
                TimeSpan left = NamedSilosPatience - waited.Elapsed;
                if (
                    left <= TimeSpan.Zero
                    || Environment.GetEnvironmentVariable("RUM_START_TIMEOUT") is { Length: > 0 }
                    || ReadMachines(options.Machines) is not { HasNames: true }
                )
                    throw;
                LogWaits(logger, (int)left.TotalSeconds, e.Message);
            }
        }
    }

    /// <summary>The given machines file, or that of RUM_MACHINES; null if there is none that can be read.</summary>
    public static MachinesFile? ReadMachines(string? path)
    {
        path ??= Environment.GetEnvironmentVariable("RUM_MACHINES");
        try
        {
            return string.IsNullOrEmpty(path) ? null : HostNames.Read(path, TimeSpan.Zero, static _ => { }, out _);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    [LoggerMessage(860, LogLevel.Warning, "waiting up to {Seconds} s more for the silos: {Cause}")]
    private static partial void LogWaits(ILogger logger, int seconds, string cause);
}
