using System.CommandLine;
using Rum.Cli.Output;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;

namespace Rum.Cli.Commands;

internal static partial class SiloMemberCommands
{
    public static ExampleCommand BuildResize()
    {
        var command = new ExampleCommand(
            "resize",
            "Limit the memory that a running silo offers, until it restarts; the excess moves to other silos",
            "rum silo resize rack2-a 16G",
            "rum silo resize rack2-a max"
        );
        Argument<string> name = Name(command);
        var size = new Argument<string>("size") { Description = "A size up to the silo's --memory, 0, or max" };
        command.Arguments.Add(size);
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                long? wanted = ParseLimit(parsed.GetRequiredValue(size));
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                MemberStatus found = await FindAsync(council, parsed.GetRequiredValue(name));
                Member silo = found.Member;
                if (found.IsUnresponsive)
                    throw new CommandFailedException(
                        ExitCode.Failed,
                        $"silo {silo.Name} is unresponsive, and a restart ends any limit. Resize it when it is back"
                    );
                long bytes = wanted ?? silo.Capacity;
                await council.DecideAsync(new LimitSilo(silo.Id, bytes));
                PrintOutcome(
                    "resize",
                    $"silo {silo.Name} now offers up to {ByteSize.Format(bytes)} of {ByteSize.Format(silo.Capacity)}"
                        + (bytes < silo.Capacity ? "; rum status shows what it has yet to move" : ""),
                    parsed.GetValue(options.Json)
                );
            }
        );
        return command;
    }

    // A forgotten unit would empty the silo.
    private static long? ParseLimit(string text) =>
        text == "max" ? null
        : ByteSize.TryParse(text, out long bytes) && bytes is 0 or >= 1 << 20 ? bytes & -(long)Layout.PageSize
        : throw new CommandFailedException(
            ExitCode.Usage,
            $"size: '{text}' must be 0, max, or at least 1M, such as 16G"
        );
}
