using System.Diagnostics;
using Rum.Silo.Configuration;
using Rum.Silo.Storage;

namespace Rum.Cli.Commands;

/// <summary>
/// Settings on their way to a silo: refused with all that is wrong, or waited for while host names have no address yet.
/// </summary>
internal static class SiloSettingsCheck
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    // Whoever starts together has its addresses by then; who is away for good must not keep the others.
    private static readonly TimeSpan OthersPatience = TimeSpan.FromSeconds(10);

    /// <summary>The settings, or null when stopped before they were complete.</summary>
    public static async Task<SiloSettings?> ReadAsync(SettingSources sources, CancellationToken stop)
    {
        var waited = Stopwatch.StartNew();
        for (string said = ""; !stop.IsCancellationRequested; )
        {
            var reader = new SiloSettingsReader(sources.Values, new Surroundings());
            SiloSettings? settings = reader.Read();
            // What is missing may stand in a file that can't be read.
            List<string> errors =
            [
                .. sources.Errors,
                .. reader.Errors.Where(error =>
                    sources.Errors.Count == 0 || error != SiloSettingsReader.MachinesMissing
                ),
            ];
            if (errors.Count > 0)
                throw new CommandFailedException(ExitCode.Usage, string.Join("\nrum: ", errors));
            string waiting = WaitsFor(settings, reader.Unresolved, waited.Elapsed);
            if (waiting.Length == 0)
                return settings;
            if (waiting != said)
                await Console.Error.WriteLineAsync($"rum: {waiting}");
            said = waiting;
            await Task.Delay(Pause, stop).ContinueWith(static _ => { }, TaskScheduler.Default);
        }
        return null;
    }

    // A name may belong to a host that has no address before it runs. Only a silo with a cluster, or one that makes
    // one, can begin without the others; a council whose silos all have new addresses finds together by these names.
    private static string WaitsFor(SiloSettings? settings, string unresolved, TimeSpan waited)
    {
        if (settings is null)
            return $"waiting for this silo's own address, retrying every second: {unresolved}";
        if (!settings.HasNames)
            return "";
        if (settings.Init || (settings.DataDirectory is { } data && CouncilStore.Exists(data)))
            return unresolved.Length > 0 && waited < OthersPatience
                ? $"{unresolved}; this silo will start without them in {OthersPatience.TotalSeconds:0} s"
                : "";
        if (!settings.IsAlone)
            return "";
        string first = settings.DataDirectory is { } empty
            ? $". If this is the first silo of a new cluster: rum cluster init --data {empty}"
            : "";
        return $"only this silo's own name in {settings.MachinesPath} resolves ({settings.Self}), and it "
            + $"holds no cluster; retrying every second{first}";
    }
}
