using System.CommandLine;
using Rum.Cli.Output;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Reporting;

namespace Rum.Cli.Commands;

/// <summary><c>rum silo wait</c>, <c>drain</c> and <c>remove</c>: what an operator needs to stop a member.</summary>
internal static partial class SiloMemberCommands
{
    private const int StuckLooks = 5;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public static ExampleCommand BuildDrain()
    {
        var command = new ExampleCommand(
            "drain",
            "Move all pages off a silo while they are in use, and wait until it is safe to stop",
            "rum silo drain 10.0.0.2:7400",
            "rum silo drain rack2-a --undo"
        );
        Argument<string> name = Name(command);
        var undo = new Option<bool>("--undo") { Description = "Cancel the drain" };
        var now = new Option<bool>("--no-wait") { Description = "Return without waiting for the drain to finish" };
        var bypass = new Option<bool>("--now")
        {
            Description = "For a slow silo: stop using its copies first, and restore them from the others afterwards",
        };
        command.Options.Add(undo);
        command.Options.Add(bypass);
        command.Options.Add(now);
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                MemberStatus silo = await FindAsync(council, parsed.GetRequiredValue(name));
                bool on = !parsed.GetValue(undo),
                    waits = on && !parsed.GetValue(now),
                    json = parsed.GetValue(options.Json);
                bool bypasses = parsed.GetValue(bypass);
                if (bypasses && !on)
                    throw new CommandFailedException(ExitCode.Usage, "--now cannot be combined with --undo");
                ClusterStatus status = (await council.AskAsync<StatusAnswer>(new Describe())).Status;
                string warned = on ? WarnOfCopies(ReportMapper.Report(status), silo.Member, "") : "";
                if (bypasses && !new Survival(status).CanRepairWithout(Find(status, silo.Member.Name)))
                    Console.Error.WriteLine(
                        "rum: warning: the other silos probably lack the capacity to restore its copies, so some pages "
                            + "will have one copy fewer. Add a silo to restore them"
                    );
                // An empty silo leaves at once: where the answer was lost, it isn't there any more when it is asked for
                // again.
                bool mayHaveLeft = waits && silo.Member.State is MemberState.Up or MemberState.Draining;
                await council.DecideAsync(
                    new Drain(silo.Member.Id, on),
                    accepted: mayHaveLeft ? RumError.UnknownSilo : RumError.None
                );
                if (bypasses)
                    await council.DecideAsync(new BypassSilo(silo.Member.Id));
                if (waits && !json)
                    Console.WriteLine(
                        $"silo {silo.Member.Name} is draining; Ctrl-C stops waiting, and --undo cancels the drain"
                    );
                if (waits)
                    WarnOfCopies(await WaitAsync(council, silo.Member, json, cancellation), silo.Member, warned);
                string detail =
                    !on ? $"the drain of silo {silo.Member.Name} is cancelled"
                    : waits ? $"silo {silo.Member.Name} holds nothing and has left: it is safe to stop"
                    : $"silo {silo.Member.Name} is draining; rum status shows the progress";
                PrintOutcome("drain", detail, json);
            }
        );
        return command;
    }

    public static ExampleCommand BuildRemove()
    {
        var command = new ExampleCommand(
            "remove",
            "Mark a silo dead without waiting for failure detection",
            "rum silo remove 10.0.0.2:7400",
            "rum silo remove rack2-a --accept-loss"
        );
        var accept = new Option<bool>("--accept-loss")
        {
            Description = "Give up a dead silo's memory and disk, so that recovery stops waiting for them",
        };
        command.Options.Add(accept);
        Argument<string> name = Name(command);
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                MemberStatus silo = await FindAsync(council, parsed.GetRequiredValue(name));
                if (parsed.GetValue(accept))
                {
                    // The leader does not mark an unresponsive silo dead if that would change nothing.
                    if (silo is { SilentMs: > 0, Member.State: MemberState.Up or MemberState.Draining })
                        await council.DecideAsync(new Suspect(silo.Member.Id, silo.Member.Incarnation));
                    await council.DecideAsync(new GiveUpSilo(new SiloLife(silo.Member.Id, silo.Member.Incarnation)));
                    PrintOutcome(
                        "remove",
                        $"silo {silo.Member.Name} is given up; rum status shows what returns from the other disks",
                        parsed.GetValue(options.Json)
                    );
                    return;
                }
                await council.DecideAsync(new Suspect(silo.Member.Id, silo.Member.Incarnation));
                string alone =
                    silo.Alone == 0
                        ? ""
                        : $"; {silo.Alone} shards have their only copy there and wait for it. "
                            + SnapshotText.GiveUp(silo.Member.Name, silo.Member.Id.Value);
                PrintOutcome(
                    "remove",
                    $"silo {silo.Member.Name} is marked dead; if it responds again, it rejoins as a "
                        + $"new replica{alone}",
                    parsed.GetValue(options.Json)
                );
            }
        );
        return command;
    }

    public static void PrintOutcome(string done, string detail, bool json)
    {
        if (json)
            Report.Json(new DoneReport(done, detail), ReportJson.Default.DoneReport);
        else
            Console.WriteLine(detail);
    }

    private static Argument<string> Name(ExampleCommand command)
    {
        var name = new Argument<string>("name") { Description = "The silo's name or number, as rum status shows it" };
        command.Arguments.Add(name);
        return name;
    }

    private static async Task<MemberStatus> FindAsync(CommandCouncil council, string name) =>
        Find((await council.AskAsync<StatusAnswer>(new Describe())).Status, name);

    private static MemberStatus Find(ClusterStatus status, string name) =>
        status.Members.FirstOrDefault(m => m.Member.Name == name || $"{m.Member.Id.Value}" == name)
        ?? throw new CommandFailedException(
            ExitCode.Failed,
            $"there is no silo named {name}; the silos are: "
                + $"{string.Join(", ", status.Members.Select(m => m.Member.Name))}"
        );

    private static string WarnOfCopies(ClusterReport cluster, Member silo, string warned)
    {
        string warning = Problems.CopiesAfterDrain(cluster, silo.Id.Value);
        if (warning.Length > 0 && warning != warned)
            Console.Error.WriteLine($"rum: warning: {warning}");
        return warning;
    }

    // The decree that it has left is what counts, not that it looks empty.
    private static async Task<ClusterReport> WaitAsync(
        CommandCouncil council,
        Member silo,
        bool quiet,
        CancellationToken cancellation
    )
    {
        (string Problem, int InUse) said = ("", -1);
        int stuck = 0;
        while (true)
        {
            StatusAnswer answer = await council.AskProgressAsync<StatusAnswer>(new Describe());
            ClusterReport cluster = ReportMapper.Report(answer.Status);
            SiloReport? now = cluster.Silos.FirstOrDefault(one => one.Id == silo.Id.Value);
            if (now is null || now.State == "left")
                return cluster;
            if (now.State == "up")
                throw new CommandFailedException(ExitCode.Failed, $"silo {silo.Name} is no longer draining");
            string problem =
                now.State == "silent"
                    ? $"silo {silo.Name} is unresponsive: pages stored only there cannot be moved until it responds"
                    : Problems.Drain(cluster, now);
            // Between two steps nobody learns for a moment.
            stuck = problem.Length == 0 ? 0 : stuck + 1;
            if (stuck is 0 or >= StuckLooks && (problem, now.ShardsInUse) != said)
            {
                said = (problem, now.ShardsInUse);
                if (!quiet)
                    Console.WriteLine(
                        problem.Length > 0 ? problem
                        : now.ShardsInUse == 0 ? "the pages have moved; its parts of the snapshots are being copied"
                        : $"{now.ShardsInUse} shards in use remain, {cluster.Shards.Learning} are being copied"
                    );
            }
            await Task.Delay(Pause, cancellation);
        }
    }
}
