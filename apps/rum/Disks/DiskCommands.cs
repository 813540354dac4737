using System.CommandLine;
using System.Net;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.Core.Configuration;
using Rum.Silo;

namespace Rum.Cli.Disks;

/// <summary><c>rum disk</c>: a named segment as a block device.</summary>
internal static class DiskCommands
{
    private const int NameLengthMax = 64;
    private const ushort NbdPort = 10809;

    public static Command Build() =>
        new("disk", "Export remote memory as a block device over NBD") { BuildServe(), BuildAccept() };

    private static ExampleCommand BuildServe()
    {
        var name = new Argument<string>("name") { Description = "The name of the disk and of its segment" };
        var size = new Option<string?>("--size")
        {
            Description = "Create the disk with this size, unless it exists",
            HelpName = "size",
        };
        var copies = new Option<int?>("--copies")
        {
            Description = "Copies of each page, 1 to 5; changes an existing disk too (default: as the cluster)",
            HelpName = "n",
        };
        var reserve = new Option<bool>("--reserve")
        {
            Description = "Reserve the capacity of a new disk, so that writes never find the silos full",
        };
        var socket = new Option<string?>("--socket")
        {
            Description = "The Unix socket (default: rum-disk-NAME.sock in /run for root, else in XDG_RUNTIME_DIR)",
            HelpName = "path",
        };
        var listen = new Option<string?>("--listen")
        {
            Description = "Listen on TCP instead, without authentication or encryption (default port: 10809)",
            HelpName = "ip[:port]",
        };
        var cluster = new ClusterOptions();
        var command = new ExampleCommand(
            "serve",
            "Serve a disk until SIGINT or SIGTERM",
            "rum disk serve scratch --size 64G",
            "rum disk serve vm1 --size 20G --copies 2 --reserve --socket vm1.sock"
        )
        {
            name,
            size,
            copies,
            reserve,
            socket,
            listen,
            cluster.Machines,
        };
        command.SetAction(parsed =>
        {
            string disk = Checked(parsed.GetRequiredValue(name));
            NbdServer.Become(
                [
                    "serve",
                    disk,
                    NbdServer.Text(NbdServer.Bytes(parsed, size)),
                    NbdServer.Flags(NbdServer.Copies(parsed, copies) ?? 0, sparse: !parsed.GetValue(reserve)),
                    .. Address(disk, parsed.GetValue(socket), parsed.GetValue(listen)),
                ],
                parsed.GetValue(cluster.Machines)
            );
        });
        return command;
    }

    private static ExampleCommand BuildAccept()
    {
        var name = new Argument<string>("name") { Description = "The disk, whose server must be stopped" };
        var cluster = new ClusterOptions();
        var command = new ExampleCommand(
            "accept",
            "Accept that a disk went back to a snapshot, which ends its I/O errors",
            "rum disk accept scratch"
        )
        {
            name,
            cluster.Machines,
        };
        command.SetAction(parsed =>
            NbdServer.Become(["accept", Checked(parsed.GetRequiredValue(name))], parsed.GetValue(cluster.Machines))
        );
        return command;
    }

    // The name becomes part of a path and of a URI, and rum segment reads a number as a segment's id.
    private static string Checked(string name) =>
        name.Length is > 0 and <= NameLengthMax
        && char.IsAsciiLetter(name[0])
        && name.All(static it => char.IsAsciiLetterOrDigit(it) || it is '.' or '_' or '-')
            ? name
            : throw new CommandFailedException(
                ExitCode.Usage,
                $"the name '{name}' is invalid; start with a letter, and use up to {NameLengthMax} letters, digits, "
                    + "'.', '_' and '-'"
            );

    private static string[] Address(string disk, string? socket, string? listen)
    {
        if (socket is "")
            throw new CommandFailedException(ExitCode.Usage, "--socket is empty; give a path");
        if (listen is null)
            return [Path.GetFullPath(socket ?? Path.Combine(RuntimeDirectory(), $"rum-disk-{disk}.sock"))];
        if (socket is not null)
            throw new CommandFailedException(ExitCode.Usage, "--socket and --listen cannot be combined");
        if (!Endpoint.TryParse(listen, NbdPort, out IPEndPoint endpoint, out string error, out _))
            throw new CommandFailedException(ExitCode.Usage, $"--listen: {error}");
        Console.Error.WriteLine($"rum: warning: every client that can reach {endpoint} can read and write the disk");
        return [endpoint.Address.ToString(), NbdServer.Text(endpoint.Port)];
    }

    private static string RuntimeDirectory() =>
        HostIdentity.UserId == 0 ? "/run"
        : Environment.GetEnvironmentVariable("XDG_RUNTIME_DIR") is { Length: > 0 } directory ? directory
        : throw new CommandFailedException(ExitCode.Usage, "XDG_RUNTIME_DIR is not set; give a path with --socket");
}
