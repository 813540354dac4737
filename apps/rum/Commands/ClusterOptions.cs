using System.CommandLine;
using System.Net;
using Rum.Core.Configuration;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;

namespace Rum.Cli.Commands;

/// <summary>The options of every command that asks a cluster: which one, and how to print.</summary>
internal sealed class ClusterOptions
{
    private static readonly TimeSpan NamePatience = TimeSpan.FromSeconds(5);

    public Option<string?> Silo { get; } =
        new("--silo")
        {
            Description = "Connect to the silo at this address (default: 127.0.0.1:7400)",
            HelpName = "ip[:port]",
        };

    public Option<string?> Machines { get; } =
        new("--machines")
        {
            Description = "Connect to the silos in this machines file (default: RUM_MACHINES)",
            HelpName = "file",
        };

    public Option<bool> Json { get; } = new("--json") { Description = "Print JSON" };

    public ClusterOptions AddTo(Command command)
    {
        command.Options.Add(Silo);
        command.Options.Add(Machines);
        command.Options.Add(Json);
        return this;
    }

    /// <summary>The options that selected the cluster, as another command in a shell needs them.</summary>
    public string Repeat(ParseResult parsed) =>
        parsed.GetValue(Silo) is { } silo ? $"--silo {ShellWord(silo)}"
        : parsed.GetValue(Machines) is { } machines ? $"--machines {ShellWord(machines)}"
        : "";

    /// <summary>The addresses to ask, in their order.</summary>
    public SiloAddresses Addresses(ParseResult parsed)
    {
        MisspeltVariables.Warn();
        SiloAddresses addresses = Read(parsed);
        UseKeys(addresses.Current);
        return addresses;
    }

    private SiloAddresses Read(ParseResult parsed)
    {
        string? silo = parsed.GetValue(Silo);
        string? machines = parsed.GetValue(Machines);
        if (silo is not null && machines is not null)
            throw new CommandFailedException(ExitCode.Usage, "--silo and --machines cannot be combined");
        if (silo is not null)
        {
            if (silo == "localhost" || silo.StartsWith("localhost:", StringComparison.Ordinal))
                silo = $"{IPAddress.Loopback}{silo["localhost".Length..]}";
            if (Endpoint.TryParse(silo, Endpoint.DefaultPort, out IPEndPoint endpoint, out string error, out _))
                return new([endpoint]);
            throw new CommandFailedException(ExitCode.Usage, $"--silo: {error}");
        }
        machines ??= Environment.GetEnvironmentVariable("RUM_MACHINES");
        return string.IsNullOrEmpty(machines)
            ? new([new IPEndPoint(IPAddress.Loopback, Endpoint.DefaultPort)])
            : SiloAddresses.Of(ReadReachable(machines));
    }

    /// <summary>Who asks the cluster's council for this command.</summary>
    public CommandCouncil OpenCouncil(ParseResult parsed, CancellationToken cancellation) =>
        new(
            Addresses(parsed),
            parsed.GetValue(Silo) is not null
                ? null
                : parsed.GetValue(Machines) ?? Environment.GetEnvironmentVariable("RUM_MACHINES"),
            cancellation
        );

    private static string ShellWord(string text) =>
        text.All(static it => char.IsAsciiLetterOrDigit(it) || "_./:-".Contains(it))
            ? text
            : $"'{text.Replace("'", @"'\''")}'";

    private static void UseKeys(IReadOnlyList<IPEndPoint> silos)
    {
        try
        {
            ProcessKeys.Use(Environment.GetEnvironmentVariable(ProcessKeys.Variable), silos);
        }
        catch (KeyFileException e)
        {
            throw new CommandFailedException(ExitCode.Usage, $"{ProcessKeys.Variable}: {e.Message}");
        }
    }

    /// <summary>Reads a machines file for somebody who must know all of its silos.</summary>
    public static MachinesFile ReadMachines(string path)
    {
        MachinesFile file = Read(path);
        if (file.Unresolved.Count == 0)
            return file;
        throw new CommandFailedException(
            ExitCode.Usage,
            $"{HostNames.WithoutAddress(file)}, and this command needs all silos; list their addresses instead"
        );
    }

    private static MachinesFile ReadReachable(string path)
    {
        MachinesFile file = Read(path);
        return file.Machines.Count > 0
            ? file
            : throw new CommandFailedException(
                ExitCode.NoSilo,
                $"{HostNames.WithoutAddress(file)}; correct the name, or use an IP address"
            );
    }

    private static MachinesFile Read(string path)
    {
        try
        {
            MachinesFile? file = HostNames.Read(
                path,
                NamePatience,
                static waiting => Console.Error.WriteLine($"rum: {waiting}"),
                out string error
            );
            return file ?? throw new CommandFailedException(ExitCode.Usage, error);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException(ExitCode.Usage, $"cannot read the machines file {path}: {e.Message}");
        }
    }
}
