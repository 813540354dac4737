using System.CommandLine;
using System.Text;
using Rum.Cli;
using Rum.Cli.Output;
using Rum.KeyValue.Network;

namespace Rum.Kvs;

/// <summary><c>rum-kvs import</c> and <c>rum-kvs export</c>, which are clients of a running server.</summary>
internal static class TransferCommands
{
    private const string PasswordVariable = "RUM_KVS_PASSWORD";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    public static IEnumerable<Command> All()
    {
        var replace = new Option<bool>("--replace")
        {
            Description = "Allow a server that has keys, and overwrite them",
        };
        Command import = Build(
            new("import", "Load an RDB file into a running server", "rum-kvs import dump.rdb --port 6380") { replace },
            (parsed, path, server) => new RdbImport(path, server).Run(parsed.GetValue(replace))
        );
        Command export = Build(
            new("export", "Save the keys of a running server as an RDB file", "rum-kvs export dump.rdb"),
            static (_, path, server) => new RdbExport(server).Run(path)
        );
        return [import, export];
    }

    private static ExampleCommand Build(ExampleCommand command, Action<ParseResult, string, RespClient> work)
    {
        var file = new Argument<string>("file") { Description = "The RDB file" };
        var host = new Option<string>("--host") { Description = "The server", DefaultValueFactory = _ => "127.0.0.1" };
        var port = new Option<int>("--port") { Description = "Its port", DefaultValueFactory = _ => 6379 };
        var user = new Option<string>("--user")
        {
            Description = $"The user whose password is in {PasswordVariable}",
            DefaultValueFactory = _ => "default",
        };
        command.Arguments.Add(file);
        foreach (Option option in (Option[])[host, port, user])
            command.Options.Add(option);
        command.SetAction(parsed =>
        {
            try
            {
                using var server = new RespClient(parsed.GetValue(host)!, parsed.GetValue(port), Timeout);
                if (Environment.GetEnvironmentVariable(PasswordVariable) is { Length: > 0 } password)
                {
                    byte[] name = Encoding.UTF8.GetBytes(parsed.GetValue(user)!);
                    server.Queue(3).Add("AUTH"u8).Add(name).Add(Encoding.UTF8.GetBytes(password));
                    server.Read();
                }
                work(parsed, parsed.GetRequiredValue(file), server);
            }
            catch (InvalidOperationException e)
            {
                string hint = e.Message.StartsWith("NOAUTH", StringComparison.Ordinal)
                    ? $" Set {PasswordVariable}"
                    : "";
                throw new CommandFailedException(ExitCode.Failed, $"the server refused: {e.Message}{hint}");
            }
        });
        return command;
    }
}
