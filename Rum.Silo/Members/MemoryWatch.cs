using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.FastPath.Linux;
using Rum.FastPath.Server;
using Rum.Silo.Configuration;

namespace Rum.Silo.Control;

/// <summary>
/// Measures the free memory of the silo's machine and cgroups. When it is short, the silo returns its unused memory,
/// which needs no council, and lowers its offer.
/// </summary>
internal sealed partial class MemoryWatch(SiloSettings settings, PageServer server, Membership membership, ILogger log)
{
    private const long PauseMsMin = 250,
        TrimPauseMsMax = 1000,
        PauseMsMax = 10_000;

    /// <summary>It has measured once when this returns its task.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        if (settings.Memory == 0)
            return;
        using var machine = new FreeMemory();
        machine.Measure();
        bool exceeds = settings.Memory > machine.Limit,
            overcommits = settings.Overcommit ?? (exceeds || settings.Dev);
        if (overcommits && settings.Memory > machine.Limit - Environment.WorkingSet)
            LogTooMuch(log, ByteSize.Format(settings.Memory), ByteSize.Format(machine.Limit));
        var spare = new SpareMemory(settings.Memory);
        while (!stop.IsCancellationRequested)
        {
            long pauseMs = overcommits ? PauseMsMax : Measure(machine, spare),
                offered = membership.Offer.Bytes;
            bool trims = spare.Slack < 0 || (offered < settings.Memory && offered < server.PageMemoryBytes);
            if (trims)
                server.ForgetKept();
            server.TrimMemory(trims);
            pauseMs = Math.Clamp(pauseMs, PauseMsMin, trims ? TrimPauseMsMax : PauseMsMax);
            await Task.Delay((int)pauseMs, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Returns the milliseconds in which memory could become short.
    private long Measure(FreeMemory machine, SpareMemory spare)
    {
        long before = spare.Bytes,
            held = server.PageMemoryBytes;
        machine.MappedSharedBytes = server.SharesPageMemory ? held : 0;
        long free = machine.Measure();
        // Pages that came or went during the measurement must not look like another program's.
        spare.Observe(Environment.TickCount64, machine.Limit, free, Math.Max(held, server.PageMemoryBytes));
        if (spare.Bytes != before)
        {
            membership.Offer.SetSpare(spare.Bytes);
            membership.News();
        }
        return machine.SafePauseNs(spare.Slack >> Layout.PageShift) / 1_000_000;
    }

    [LoggerMessage(
        15,
        LogLevel.Warning,
        "it offers {Memory}, but this machine allows it only {Machine}, including its own needs: once that is "
            + "used up, the kernel ends the silo and its pages are lost. Lower --memory, or set --overcommit off"
    )]
    private static partial void LogTooMuch(ILogger log, string memory, string machine);
}
