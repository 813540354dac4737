using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Rum.Cli.Output;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Reporting;

namespace Rum.Cli.Commands;

/// <summary><c>rum cluster copies</c>, <c>rum segment copies</c> and <c>rum map copies</c>.</summary>
internal static class CopiesCommands
{
    private const string FollowWord = "cluster";

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200),
        s_reportEvery = TimeSpan.FromSeconds(2),
        s_idlePatience = TimeSpan.FromSeconds(15);

    private delegate Task<string> Change(CommandCouncil council, ParseResult parsed, byte copies);

    public static ExampleCommand BuildForCluster()
    {
        var all = new Option<bool>("--all")
        {
            Description = "Also segments that asked for a number or are older than RUM 0.5; they follow from now on",
        };
        var command = new ExampleCommand(
            "copies",
            "Set the number of copies of all data that did not ask for a number, while programs run",
            "rum cluster copies 3",
            "rum cluster copies 2 --all"
        )
        {
            all,
        };
        return Bind(command, mayFollow: false, async (council, parsed, copies) =>
        {
            ClusterStatus status = (await council.AskAsync<StatusAnswer>(new Describe())).Status;
            if (ClusterSizeCommands.Offering(ReportMapper.Report(status)) is var silos && silos < copies)
                throw new CommandFailedException(
                    ExitCode.Failed,
                    $"{copies} copies need {copies} silos that offer memory; the cluster has {silos}. Add silos first"
                );
            await council.DecideAsync(new Configure(copies, status.AcrossRacks));
            if (parsed.GetValue(all))
                await council.DecideAsync(new SetCopies(default, 0, []));
            int others = (await SegmentCommands.ListAsync(council)).Count(it =>
                it.Copies != copies && !it.Flags.HasFlag(SegmentFlags.Pinned)
            );
            return $"the cluster keeps {Text(copies)}"
                + (others == 0 ? "" : $"; --all also changes the {Plural.Of(others, "segment")} with another number");
        });
    }

    public static ExampleCommand BuildForSegment(Argument<string> which)
    {
        var command = new ExampleCommand(
            "copies",
            "Set the number of copies of a segment, a store or a disk, while it is in use",
            "rum segment copies table-of-users 3",
            "rum segment copies kvs/kvs cluster"
        )
        {
            which,
        };
        return Bind(command, mayFollow: true, async (council, parsed, copies) =>
        {
            SegmentInfo segment = (await SegmentCommands.FindAsync(council, parsed.GetRequiredValue(which))).Info;
            await council.DecideAsync(new SetCopies(default, copies, [segment.Id]));
            return $"{segment.Tag?.Title ?? $"{segment.Id}"} keeps {Text(copies)}";
        });
    }

    public static ExampleCommand BuildForMap()
    {
        var name = new Argument<string>("map") { Description = "The map's name, or TENANT/NAME if several have it" };
        var command = new ExampleCommand(
            "copies",
            "Set the number of copies of a map, while it is in use",
            "rum map copies carts 3",
            "rum map copies web/carts cluster"
        )
        {
            name,
        };
        return Bind(command, mayFollow: true, async (council, parsed, copies) =>
        {
            string map = parsed.GetRequiredValue(name),
                shown = UserText.Printable(map);
            SegmentInfo[] partitions =
            [
                .. from it in await SegmentCommands.ListAsync(council)
                where
                    it.Tag is { Kind: SegmentKind.Map, DataName: var its }
                    && (map == its || map == $"{it.Tenant}/{its}")
                select it,
            ];
            int maps = partitions.DistinctBy(static it => it.Tenant).Count();
            if (maps != 1)
                throw new CommandFailedException(
                    ExitCode.Failed,
                    (maps == 0 ? $"there is no map '{shown}'" : $"several tenants have that map: write TENANT/{shown}")
                        + "; rum map list shows all maps"
                );
            await council.DecideAsync(new SetCopies(default, copies, [.. partitions.Select(static it => it.Id)]));
            return $"map '{shown}' keeps {Text(copies)}";
        });
    }

    private static ExampleCommand Bind(ExampleCommand command, bool mayFollow, Change change)
    {
        string range = $"1 to {SiloSet.Max}" + (mayFollow ? $", or '{FollowWord}' to follow the cluster's number" : "");
        var number = new Argument<string>("copies") { Description = range };
        var now = new Option<bool>("--no-wait") { Description = "Return without waiting for the new copies" };
        command.Arguments.Add(number);
        command.Options.Add(now);
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                string text = parsed.GetRequiredValue(number);
                if (
                    !(
                        byte.TryParse(text, CultureInfo.InvariantCulture, out byte copies)
                        && copies is > 0 and <= SiloSet.Max
                    ) && !(mayFollow && text == FollowWord)
                )
                    throw new CommandFailedException(ExitCode.Usage, $"{text} copies: must be {range}");
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                string outcome = await change(council, parsed, copies);
                if (!parsed.GetValue(now))
                    await WaitAsync(council, cancellation);
                SiloMemberCommands.PrintOutcome("copies", outcome, parsed.GetValue(options.Json));
            }
        );
        return command;
    }

    private static async Task WaitAsync(CommandCouncil council, CancellationToken cancellation)
    {
        Stopwatch idle = Stopwatch.StartNew(),
            quiet = Stopwatch.StartNew();
        for (; ; await Task.Delay(s_pause, cancellation))
        {
            ClusterStatus status = (await council.AskProgressAsync<StatusAnswer>(new Describe())).Status;
            if (status.Incomplete == 0)
                return;
            string left = $"{Plural.Of(status.Incomplete, "shard")} with too few copies";
            if (status.Learning > 0)
                idle.Restart();
            if (idle.Elapsed > s_idlePatience)
                throw new CommandFailedException(
                    ExitCode.Failed,
                    $"the number is set, but the cluster has {left}, and no silo is copying. rum status says why"
                );
            if (quiet.Elapsed < s_reportEvery)
                continue;
            await Console.Error.WriteLineAsync($"rum: copying: {left} left; Ctrl-C stops only the waiting");
            quiet.Restart();
        }
    }

    private static string Text(byte copies) =>
        copies switch
        {
            0 => "the cluster's number of copies",
            1 => "1 copy of each page",
            _ => $"{copies} copies of each page",
        };
}
