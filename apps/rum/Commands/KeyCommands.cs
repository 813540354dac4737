using System.CommandLine;
using Rum.Cli.Output;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;

namespace Rum.Cli.Commands;

/// <summary><c>rum key</c>.</summary>
internal static class KeyCommands
{
    public static Command Build() =>
        new("key", "Generate the keys that silos, programs and operators authenticate with")
        {
            BuildInit(),
            BuildTenant(),
            BuildOperator(),
        };

    /// <summary>Draws a root key into a new file.</summary>
    public static void Create(string path) =>
        Try(() =>
        {
            ClusterKeys.Create(path);
            return "";
        });

    /// <summary>The same for a cluster that is born in a directory, which may not be there yet.</summary>
    public static void CreateIn(string data, string path)
    {
        try
        {
            if (Path.GetDirectoryName(Path.GetFullPath(path)) == Path.GetFullPath(data).TrimEnd('/'))
                Directory.CreateDirectory(
                    data,
                    UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
                );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException(ExitCode.Failed, $"cannot create {data}: {e.Message}");
        }
        Create(path);
    }

    /// <summary>What to do with a root key that was just drawn.</summary>
    public static string NextSteps(string path) =>
        $"{path} is the cluster's root key. Copy it to every silo's host, readable only by the silo's user, "
        + $"and keep a backup.\nSilos load it with --key-file {path}; "
        + $"rum key tenant NAME --key-file {path} prints a key for programs.";

    private static ExampleCommand BuildInit()
    {
        var file = new Argument<string>("file") { Description = "The new file; only its owner may read it" };
        var command = new ExampleCommand(
            "init",
            "Generate a cluster's root key, for its silos",
            "rum key init /etc/rum/cluster.key"
        )
        {
            file,
        };
        command.SetAction(parsed =>
        {
            string path = parsed.GetRequiredValue(file);
            Create(path);
            Console.WriteLine(NextSteps(path));
        });
        return command;
    }

    private static ExampleCommand BuildTenant()
    {
        var name = new Argument<string>("name")
        {
            Description = "The tenant's name: letters, digits, '-', '_' and '.'",
        };
        var generation = new Option<uint>("--generation")
        {
            Description = "The key generation: 0 until the tenant's key is revoked (rum tenant list shows it)",
            HelpName = "n",
        };
        Option<string?> root = RootFile();
        var command = new ExampleCommand(
            "tenant",
            $"Print a tenant's key. Its programs load the file that {ProcessKeys.Variable} names",
            "rum key tenant web --key-file /etc/rum/cluster.key > web.key"
        )
        {
            name,
            generation,
            root,
        };
        command.SetAction(parsed =>
            Print(() =>
                ReadRoot(parsed.GetValue(root))
                    .OfTenantNamed(parsed.GetRequiredValue(name), parsed.GetValue(generation))
            )
        );
        return command;
    }

    private static ExampleCommand BuildOperator()
    {
        Option<string?> root = RootFile();
        var command = new ExampleCommand(
            "operator",
            $"Print the operator key, which permits everything but running a silo; rum loads {ProcessKeys.Variable}",
            "rum key operator --key-file /etc/rum/cluster.key > operator.key"
        )
        {
            root,
        };
        command.SetAction(parsed => Print(() => ReadRoot(parsed.GetValue(root)).OfOperatorsFile()));
        return command;
    }

    private static Option<string?> RootFile() =>
        new("--key-file")
        {
            Description = $"The file with the root key (default: {ProcessKeys.Variable})",
            HelpName = "file",
        };

    private static ClusterKeys ReadRoot(string? named)
    {
        string path = named ?? Environment.GetEnvironmentVariable(ProcessKeys.Variable) ?? "";
        return path.Length > 0
            ? ClusterKeys.Read(path)
            : throw new CommandFailedException(ExitCode.Usage, "specify the cluster's root key with --key-file FILE");
    }

    private static void Print(Func<string> makeKey)
    {
        string key = Try(makeKey);
        PrivateFile.RestrictOutput();
        Console.Write(key);
    }

    private static string Try(Func<string> make)
    {
        try
        {
            return make();
        }
        catch (KeyFileException e)
        {
            throw new CommandFailedException(ExitCode.Usage, e.Message);
        }
    }
}
