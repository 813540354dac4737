using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.Cli.Snapshots;
using Rum.Silo.Snapshots.Files;

namespace Rum.Cli.Files;

/// <summary><c>rum file</c>.</summary>
internal static class FileCommands
{
    public static Command Build() =>
        new("file", "List, copy and delete files and SQLite databases on the silos")
        {
            BuildList(),
            BuildCopy(),
            BuildPrint(),
            BuildRemove(),
        };

    private static ExampleCommand BuildList()
    {
        var name = new Argument<string>("directory") { Description = "The directory on the silos" };
        var cluster = new ClusterOptions();
        var command = new ExampleCommand("ls", "List the files of a directory", "rum file ls app")
        {
            name,
            cluster.Machines,
            cluster.Json,
        };
        SetAction(command, cluster, async (parsed, client, _, stop) =>
        {
            string place = RemotePath.WithoutPrefix(parsed.GetRequiredValue(name));
            await using RumDirectory directory = await client.OpenDirectoryAsync(place, RumAccess.Read, null, stop);
            Print(directory.ListFiles(), parsed.GetValue(cluster.Json));
        });
        return command;
    }

    private static ExampleCommand BuildCopy()
    {
        var from = new Argument<string>("from")
        {
            Description = "A local file, - for stdin, rum:DIRECTORY/FILE, or rum://OWNER/DIRECTORY/FILE by a grant",
        };
        var to = new Argument<string>("to") { Description = "rum:DIRECTORY[/FILE], or a local file or directory" };
        var force = new Option<bool>("--force") { Description = "Replace the destination if it exists" };
        var recursive = new Option<bool>("--recursive", "-r")
        {
            Description = "Copy the contents of one directory into another",
        };
        Option<string?> directory = DirectoryOption();
        var cluster = new ClusterOptions();
        var command = new ExampleCommand(
            "cp",
            "Copy a file or a tree to or from the silos. A database takes its journal along; close it first",
            "rum file cp app.db rum:app",
            "rum file cp -r ./photos rum:archive/photos",
            "rum file cp rum:app/app.db backup.db"
        )
        {
            from,
            to,
            force,
            recursive,
            directory,
            cluster.Machines,
        };
        command.Validators.Add(parsed =>
        {
            if (parsed.GetValue(from) is { } one && parsed.GetValue(to) is { } other)
                if (RemotePath.IsRemote(one) == RemotePath.IsRemote(other))
                    parsed.AddError($"exactly one of the two files must start with {RemotePath.Prefix}");
        });
        SetAction(command, cluster, (parsed, client, progress, stop) =>
        {
            (string source, string target) = (parsed.GetRequiredValue(from), parsed.GetRequiredValue(to));
            var copier = new FileCopier(client, progress, parsed.GetValue(force), stop);
            string? place = parsed.GetValue(directory);
            if (parsed.GetValue(recursive))
                return RemotePath.IsRemote(target)
                    ? Task.Run(() => copier.CopyTreeIn(source, RemotePath.ParseFolder(target, place)), stop)
                    : Task.Run(() => copier.CopyTreeOut(RemotePath.ParseFolder(source, place), target), stop);
            if (RemotePath.IsRemote(target))
                return copier.CopyInAsync(
                    source,
                    RemotePath.Parse(target, place, source == "-" ? null : Path.GetFileName(source))
                );
            RemotePath remote = RemotePath.Parse(source, place);
            return target == "-" ? copier.PrintAsync(remote)
                : Directory.Exists(target)
                    ? copier.CopyOutAsync(remote, Path.Join(target, Path.GetFileName(remote.File)))
                : copier.CopyOutAsync(remote, target);
        });
        return command;
    }

    private static ExampleCommand BuildPrint()
    {
        var file = new Argument<string>("file") { Description = "DIRECTORY/FILE" };
        Option<string?> directory = DirectoryOption();
        var cluster = new ClusterOptions();
        var command = new ExampleCommand("cat", "Write a file to standard output", "rum file cat app/log | less")
        {
            file,
            directory,
            cluster.Machines,
        };
        SetAction(command, cluster, (parsed, client, progress, stop) =>
            new FileCopier(client, progress, replaces: false, stop).PrintAsync(
                RemotePath.Parse(parsed.GetRequiredValue(file), parsed.GetValue(directory))
            )
        );
        return command;
    }

    private static ExampleCommand BuildRemove()
    {
        var file = new Argument<string>("file") { Description = "DIRECTORY/FILE" };
        Option<string?> directory = DirectoryOption();
        var cluster = new ClusterOptions();
        var command = new ExampleCommand(
            "rm",
            "Delete a file, or a database with its journal. rum segment delete removes a whole directory",
            "rum file rm app/app.db"
        )
        {
            file,
            directory,
            cluster.Machines,
        };
        SetAction(command, cluster, async (parsed, client, _, stop) =>
        {
            RemotePath path = RemotePath.Parse(parsed.GetRequiredValue(file), parsed.GetValue(directory));
            // Opening it for writing would create it.
            await (await client.OpenDirectoryAsync(path.Directory, RumAccess.Read, null, stop)).DisposeAsync();
            await using RumDirectory open = await client.OpenDirectoryAsync(path.Directory, cancellationToken: stop);
            await using RumFile doomed = await open.OpenFileAsync(path.File, create: false, stop);
            foreach (string suffix in (await FileCopier.LogsOfAsync(doomed)).Prepend(""))
                await open.DeleteFileAsync(path.File + suffix, CancellationToken.None);
        });
        return command;
    }

    private static Option<string?> DirectoryOption() =>
        new("--directory")
        {
            Description = "The directory on the silos; the file's name may then contain slashes",
            HelpName = "name",
        };

    private static void SetAction(
        Command command,
        ClusterOptions cluster,
        Func<ParseResult, RumClient, ByteProgress, CancellationToken, Task> work
    ) =>
        command.SetAction(
            async (parsed, _) =>
            {
                using var stop = new StopSignals();
                var progress = new ByteProgress();
                await SnapshotWork.RunAsync(ConnectAndWorkAsync, progress, "stopped before it was complete");

                async Task ConnectAndWorkAsync()
                {
                    var options = new RumClientOptions
                    {
                        Machines = parsed.GetValue(cluster.Machines),
                        CacheBytes = RumClientOptions.MinCacheBytes,
                    };
                    try
                    {
                        await using RumClient client = await RumClient.ConnectAsync(options, stop.Token);
                        await work(parsed, client, progress, stop.Token);
                    }
                    catch (RumUnavailableException e)
                    {
                        throw new CommandFailedException(ExitCode.NoSilo, e.Message);
                    }
                    catch (Exception e) when (e is ArgumentException or RumConfigurationException)
                    {
                        throw new CommandFailedException(ExitCode.Usage, e.Message);
                    }
                }
            }
        );

    private static void Print(IReadOnlyList<RumFileInfo> files, bool json)
    {
        if (!json)
        {
            Report.Table(
                [">bytes", "created", "name"],
                files.Select(static file =>
                    (string[])
                        [
                            file.Length.ToString(CultureInfo.InvariantCulture),
                            Report.LocalTime(file.Created.ToUnixTimeMilliseconds()),
                            file.Name,
                        ]
                )
            );
            return;
        }
        using Stream output = Console.OpenStandardOutput();
        using var writer = new Utf8JsonWriter(output, new() { Indented = true });
        writer.WriteStartArray();
        foreach (RumFileInfo file in files)
        {
            writer.WriteStartObject();
            writer.WriteString("name", file.Name);
            writer.WriteNumber("size_bytes", file.Length);
            writer.WriteNumber("created_ms", file.Created.ToUnixTimeMilliseconds());
            writer.WriteEndObject();
        }
        writer.WriteEndArray();
        writer.Flush();
        output.WriteByte((byte)'\n');
    }
}
