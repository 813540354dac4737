using System.CommandLine;
using Rum.Cli.Commands;
using Rum.Core.Configuration;
using Rum.Silo.Control;
using Rum.Silo.Council;
using Rum.Silo.Snapshots;
using Rum.Silo.Snapshots.Files;

namespace Rum.Cli.Snapshots;

/// <summary>
/// What the commands that read snapshots share: progress on stderr, errors as exit codes, and options.
/// </summary>
internal static class SnapshotWork
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);

    public static Option<string[]> FromOption(string description) =>
        new("--from")
        {
            Description = description,
            HelpName = "directory...",
            AllowMultipleArgumentsPerToken = true,
        };

    public static void Warn(string line) => Console.Error.WriteLine($"rum: {line}");

    /// <summary>Runs work to its end, also after a cancellation, so that it can clean up.</summary>
    public static async Task RunAsync(Func<Task> work, ByteProgress progress, string whenStopped)
    {
        Task running = Task.Run(work);
        try
        {
            while (await Task.WhenAny(running, Task.Delay(ProgressInterval)) != running)
            {
                string total = progress.Total > 0 ? $" of {ByteSize.Format(progress.Total)}" : "";
                Console.Error.WriteLine($"{progress.Step} {ByteSize.Format(progress.Done)}{total}");
            }
            await running;
        }
        catch (OperationCanceledException)
        {
            throw new CommandFailedException(ExitCode.Failed, whenStopped);
        }
        catch (CouncilUnreachableException e)
        {
            throw new CommandFailedException(ExitCode.NoSilo, e.Message);
        }
        catch (Exception e) when (e is CouncilRefusedException or IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException(ExitCode.Failed, e.Message);
        }
    }

    /// <summary>Opens an export on standard input (-) or in a pipe; null if the path is anything else.</summary>
    public static StreamRestoreSource? OpenPipe(string path)
    {
        if (path == "-" && !Console.IsInputRedirected)
            throw new CommandFailedException(ExitCode.Usage, "- reads the export from standard input; redirect it");
        if (path == "-")
            return new StreamRestoreSource(Console.OpenStandardInput(), "standard input");
        FileStream? file = File.Exists(path) ? File.OpenRead(path) : null;
        if (file is { CanSeek: false })
            return new StreamRestoreSource(file, path);
        file?.Dispose();
        return null;
    }

    /// <summary>A snapshot among files, by name or the newest.</summary>
    public static CatalogEntry Find(SnapshotCatalog catalog, string? name) =>
        catalog.Find(name)
        ?? throw new CommandFailedException(
            ExitCode.Failed,
            name is null
                ? "no snapshot was found there"
                : $"no snapshot named {name} was found there; rum snapshot list --from lists those that are"
        );
}
