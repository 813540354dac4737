using System.CommandLine;
using System.Diagnostics;
using Rum.Cli.Output;
using Rum.Core.Council;
using Rum.Silo.Reporting;

namespace Rum.Cli.Commands;

/// <summary><c>rum cluster plane</c>.</summary>
internal static class PlaneCommand
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    public static ExampleCommand Build()
    {
        var plane = new Argument<string?>("plane")
        {
            Description = "orleans or static; omit it to show the present plane",
            Arity = ArgumentArity.ZeroOrOne,
        };
        plane.AcceptOnlyFromAmong([.. PlaneChoice.PlaneNames]);
        Option<string?> clustering = new PlaneOptions().Clustering;
        var command = new ExampleCommand(
            "plane",
            "Show or switch the control plane (no restart needed)",
            "rum cluster plane",
            "rum cluster plane orleans",
            "rum cluster plane orleans --clustering redis"
        )
        {
            plane,
            clustering,
        };
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                ClusterStatus status = await DescribeAsync(council);
                if (parsed.GetValue(plane) is not null || parsed.GetValue(clustering) is not null)
                {
                    // A cluster without a record stays static if only the provider is named.
                    PlaneChoice present = status.Details.Plane ?? PlaneChoice.Default with { Orleans = false };
                    PlaneChoice choice = present.With(parsed.GetValue(plane), parsed.GetValue(clustering));
                    RefuseUnprepared(status, choice);
                    await council.DecideAsync(new SetPlane(choice));
                    status = await WaitAsync(council, choice, cancellation);
                }
                Print(status, parsed.GetValue(options.Json));
            }
        );
        return command;
    }

    private static async Task<ClusterStatus> DescribeAsync(CommandCouncil council) =>
        (await council.AskAsync<StatusAnswer>(new Describe())).Status;

    private static IEnumerable<(string Name, PlaneFacts? Facts)> Silos(ClusterStatus status) =>
        status
            .Members.Where(static it => it is { Member.State: MemberState.Up or MemberState.Draining, SilentMs: 0 })
            .Select(it => (it.Member.Name, status.Details.Silos.GetValueOrDefault(it.Member.Id)?.Plane));

    private static void RefuseUnprepared(ClusterStatus status, PlaneChoice choice)
    {
        string[] names =
        [
            .. Silos(status)
                .Where(silo => silo.Facts is { HasConnection: false } facts && facts.Under(choice).NeedsConnection)
                .Select(static silo => silo.Name),
        ];
        if (names.Length == 0)
            return;
        throw new CommandFailedException(
            ExitCode.Failed,
            $"clustering {choice.ProviderName} needs --connection on every silo. Nothing was changed. Restart these "
                + $"with it first: {string.Join(", ", names)}"
        );
    }

    private static async Task<ClusterStatus> WaitAsync(
        CommandCouncil council,
        PlaneChoice choice,
        CancellationToken cancellation
    )
    {
        var waited = Stopwatch.StartNew();
        for (string said = ""; ; await Task.Delay(Pause, cancellation))
        {
            string[] waiting;
            string progress;
            try
            {
                ClusterStatus status = await DescribeAsync(council);
                waiting = [.. Waiting(status, choice)];
                if (waiting.Length == 0)
                    return status;
                progress = $"waiting for {waiting.Length} of {Silos(status).Count()} silos to switch";
            }
            catch (CommandFailedException e) when (e.ExitCode == ExitCode.NoSilo)
            {
                (waiting, progress) = ([e.Message], "the plane is recorded; waiting for the council to answer again");
            }
            if (waited.Elapsed > Patience)
            {
                throw new CommandFailedException(
                    ExitCode.Failed,
                    $"the plane is recorded, but after {Patience.TotalSeconds:0} s not every silo runs it. They keep "
                        + $"trying and serve programs meanwhile. {string.Join("; ", waiting.Take(3))}"
                );
            }
            if (progress != said)
                await Console.Error.WriteLineAsync(said = progress);
        }
    }

    // The silos that do not run yet what they will, each with the reason.
    private static IEnumerable<string> Waiting(ClusterStatus status, PlaneChoice choice)
    {
        (string Name, PlaneFacts? Facts)[] silos = [.. Silos(status)];
        foreach ((string name, PlaneFacts? facts) in silos)
        {
            if (facts is null || !facts.Running.RunsAs(facts.Under(choice)))
                yield return $"{name}: it has not begun to switch";
            else if (facts.Trouble.Length > 0)
                yield return $"{name}: {facts.Trouble}";
            else if (
                facts.Running.Orleans
                && facts.ActiveSilos < silos.Count(other => other.Facts?.Under(choice).RunsAs(facts.Running) == true)
            )
                yield return $"{name}: its Orleans cluster has only {facts.ActiveSilos} silos";
        }
    }

    private static void Print(ClusterStatus status, bool json)
    {
        ClusterReport cluster = ReportMapper.Report(status);
        if (json)
        {
            Report.Json(cluster.Plane!, ReportJson.Default.PlaneReport);
            return;
        }
        PlaneChoice? record = status.Details.Plane;
        Console.WriteLine(
            record is null ? "The cluster has no recorded plane, so silos run the static plane by default."
            : record.Orleans ? $"The cluster's plane is orleans, with clustering {record.ProviderName}."
            : "The cluster's plane is static."
        );
        Console.WriteLine($"Running now: {PlaneReports.Describe(cluster)}.");
        string[] own =
        [
            .. Silos(status)
                .Where(silo => record is not null && silo.Facts?.Under(record).RunsAs(record) == false)
                .Select(static silo => silo.Name),
        ];
        if (own.Length > 0)
            Console.WriteLine($"Their own --plane or --clustering overrides it on: {string.Join(", ", own)}.");
        foreach (string warning in PlaneReports.Warnings(cluster))
            Console.WriteLine($"Warning: {warning}.");
    }
}
