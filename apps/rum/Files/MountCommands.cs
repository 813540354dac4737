using System.CommandLine;
using System.Diagnostics;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.Core;
using Rum.Mount;

namespace Rum.Cli.Files;

/// <summary><c>rum mount</c> and <c>rum umount</c>.</summary>
internal static class MountCommands
{
    public static Command BuildMount()
    {
        var name = new Argument<string>("name")
        {
            Description = "The directory on the silos, or with --follow a published name",
        };
        var path = new Argument<string>("path") { Description = "The local directory; it is created if needed" };
        var follow = new Option<bool>("--follow")
        {
            Description = "Mount the versions of a published name, read-only; PATH/current is the newest",
        };
        var foreground = new Option<bool>("--foreground")
        {
            Description = "Serve the mount in this process until it is unmounted, as for systemd",
        };
        Option<int?> copies = CopiesOption(
            "Copies of each page, 1 to 5; changes an existing directory too (default: as the cluster)"
        );
        var cluster = new ClusterOptions();
        var command = new ExampleCommand(
            "mount",
            "Mount a directory of the silos as a file system, and create it if needed",
            "rum mount scratch /mnt/scratch",
            "rum mount --follow model /mnt/model"
        )
        {
            name,
            path,
            follow,
            foreground,
            copies,
            cluster.Machines,
        };
        command.Validators.Add(parsed =>
        {
            if (parsed.GetValue(follow) && parsed.GetValue(copies) is not null)
                parsed.AddError("--follow and --copies cannot be combined; give --copies to rum publish");
        });
        command.SetAction(parsed =>
        {
            MountPoint point = PointAt(parsed.GetRequiredValue(path));
            Prepare(point);
            var request = new MountRequest(
                RemotePath.WithoutPrefix(parsed.GetRequiredValue(name)),
                point.Path,
                parsed.GetValue(follow),
                parsed.GetValue(copies) ?? 0,
                parsed.GetValue(cluster.Machines) is { } machines ? Path.GetFullPath(machines) : null
            );
            if (!parsed.GetValue(foreground))
                return StartServer(request);
            Explained(() => NamedMount.Serve(request, () => Console.Error.WriteLine($"rum: {point.Path} is mounted")));
            return ExitCode.Ok;
        });
        return command;
    }

    public static Command BuildUnmount()
    {
        var path = new Argument<string>("path") { Description = "Where it is mounted" };
        var command = new ExampleCommand(
            "umount",
            "Unmount what rum mount has mounted, and wait until all is stored",
            "rum umount /mnt/scratch"
        )
        {
            path,
        };
        command.SetAction(parsed =>
        {
            MountPoint point = PointAt(parsed.GetRequiredValue(path));
            if (point.Device is null)
                throw new CommandFailedException(
                    ExitCode.Failed,
                    $"{point.Path} is not mounted by rum mount; 'findmnt -t fuse.rum' lists what is"
                );
            Explained(point.UnmountAndWait);
        });
        return command;
    }

    public static Option<int?> CopiesOption(string description)
    {
        var copies = new Option<int?>("--copies") { Description = description, HelpName = "n" };
        copies.Validators.Add(static parsed =>
        {
            if (
                parsed.Tokens is [var token]
                && int.TryParse(token.Value, out int count)
                && count is < 1 or > SiloSet.Max
            )
                parsed.AddError($"--copies must be 1 to {SiloSet.Max}");
        });
        return copies;
    }

    /// <summary>Turns the library's failures into messages and exit codes.</summary>
    public static void Explained(Action work)
    {
        try
        {
            work();
        }
        catch (Exception failure) when (MountServer.Explain(failure) is { } explained)
        {
            throw explained;
        }
    }

    private static MountPoint PointAt(string path) =>
        path.Length > 0 ? new(path) : throw new CommandFailedException(ExitCode.Usage, "the path is empty");

    private static void Prepare(MountPoint point)
    {
        if (point.Device is not null && point.IsAbandoned)
            Explained(() => point.Unmount(lazily: true));
        if (point.Device is not null)
            throw new CommandFailedException(ExitCode.Failed, $"{point.Path} is already mounted; run rum umount first");
        if (File.Exists(point.Path))
            throw new CommandFailedException(ExitCode.Usage, $"{point.Path} is a file; give a directory");
    }

    // The server prints a line when it is mounted, and otherwise the cause to standard error.
    private static int StartServer(MountRequest request)
    {
        string[] command = [.. SiloProcess.Self, MountServer.Option, MountServer.Named, .. request.ToWords()];
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            InheritedHandles = [],
        };
        start.Environment["DOTNET_gcConcurrent"] = "0";
        start.Environment["DOTNET_GCgen0size"] = "400000";
        start.Environment["DOTNET_EnableDiagnostics"] = "0";
        // The server changes its directory, and reads these again.
        foreach (string variable in (string[])["RUM_MACHINES", "RUM_KEY_FILE"])
            if (Environment.GetEnvironmentVariable(variable) is { Length: > 0 } file)
                start.Environment[variable] = Path.GetFullPath(file);
        using Process server = Process.Start(start)!;
        if (server.StandardOutput.ReadLine() is not null)
            return ExitCode.Ok;
        server.WaitForExit();
        return server.ExitCode;
    }
}
