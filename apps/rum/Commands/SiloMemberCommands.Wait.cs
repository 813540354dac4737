using System.CommandLine;
using System.Diagnostics;
using Rum.Cli.Output;
using Rum.Core.Council;
using Rum.Silo.Reporting;

namespace Rum.Cli.Commands;

/// <content><c>rum silo wait</c>: what stands between the stops of a rolling upgrade.</content>
internal static partial class SiloMemberCommands
{
    private const string OwnName = "RUM_SILO_NAME";

    public static ExampleCommand BuildWait()
    {
        var command = new ExampleCommand(
            "wait",
            "Wait until a silo can be restarted without data loss: its pages have other copies, and "
                + "the council keeps its quorum. Other silos then wait for it; stop it within a minute",
            "rum silo wait 10.0.0.2:7400",
            "rum silo wait rack2-a --for 10m && systemctl restart rum"
        );
        var name = new Argument<string?>("name")
        {
            Description = $"The silo's name or number, as rum status shows it (default: {OwnName})",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Option<string> most = WaitLimit.NewOption();
        command.Arguments.Add(name);
        command.Options.Add(most);
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                string silo = parsed.GetValue(name)
                    ?? Environment.GetEnvironmentVariable(OwnName)
                    ?? throw new CommandFailedException(ExitCode.Usage, $"specify the silo's name, or set {OwnName}");
                TimeSpan limit = WaitLimit.Read(parsed, most);
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                await WaitUntilSpareAsync(council, silo, limit, parsed.GetValue(options.Json), cancellation);
                PrintOutcome("wait", $"silo {silo} can be stopped without loss", parsed.GetValue(options.Json));
            }
        );
        return command;
    }

    public static ExampleCommand BuildAllowStop()
    {
        var command = new ExampleCommand(
            "allow-stop",
            "Let all silos stop at once, to shut the cluster down: rum silo wait returns at once for five minutes. "
                + "Only what a snapshot holds survives",
            "rum cluster allow-stop && kubectl delete -k k8s/base"
        );
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                await council.DecideAsync(new PermitAllStops());
                PrintOutcome(
                    "allow-stop",
                    "every silo may stop in the next five minutes",
                    parsed.GetValue(options.Json)
                );
            }
        );
        return command;
    }

    /// <summary>Returns why the silo must not stop now; empty if it may.</summary>
    public static async Task<string> AskPermitAsync(CommandCouncil council, string name)
    {
        ClusterStatus status = (await council.AskAsync<StatusAnswer>(new Describe())).Status;
        MemberStatus silo = Find(status, name);
        var permit = new CommandRequest(default, new PermitStop(silo.Member.Id, silo.Member.Incarnation));
        return (await council.AskAsync<CommandAnswer>(permit)).Result.Message;
    }

    private static async Task WaitUntilSpareAsync(
        CommandCouncil council,
        string name,
        TimeSpan limit,
        bool quiet,
        CancellationToken cancellation
    )
    {
        string said = "";
        bool answered = false;
        for (var waited = Stopwatch.StartNew(); ; await Task.Delay(Pause, cancellation))
        {
            string cost;
            try
            {
                cost = await AskPermitAsync(council, name);
                answered = true;
            }
            catch (CommandFailedException e) when (answered && e.ExitCode == ExitCode.NoSilo)
            {
                cost = "the council does not answer";
            }
            if (cost.Length == 0)
                return;
            if (waited.Elapsed >= limit)
                throw new CommandFailedException(
                    ExitCode.Failed,
                    $"silo {name} cannot be stopped without loss: {cost}. With one copy of each page, "
                        + $"use rum silo drain {name}"
                );
            if (cost != said && !quiet)
                Console.WriteLine(said = cost);
        }
    }
}
