using System.CommandLine;
using System.Text;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.Core.Configuration;
using Rum.Silo.Http;

namespace Rum.Cli.Top;

/// <summary><c>rum top</c>.</summary>
internal static class TopCommand
{
    private const int RowsOnce = 10,
        LinesBesides = 18,
        Tables = 5,
        RowsMin = 3;
    private static readonly TimeSpan s_keys = TimeSpan.FromMilliseconds(100),
        s_patience = TimeSpan.FromSeconds(3),
        s_once = TimeSpan.FromSeconds(1);

    public static Command Build()
    {
        var command = new ExampleCommand(
            "top",
            "Show who holds the memory, why programs are slow, and the busiest silos, live; q quits. Silos do not "
                + "count direct reads from their memory.",
            "rum top",
            "rum top --once --machines machines.csv"
        );
        ClusterOptions options = new();
        var once = new Option<bool>("--once") { Description = "Print one screen and exit" };
        var every = new Option<string>("--every") { Description = "Refresh interval (default 2s)", HelpName = "time" };
        command.Options.Add(options.Silo);
        command.Options.Add(options.Machines);
        command.Options.Add(once);
        command.Options.Add(every);
        command.SetAction(
            async (parsed, _) =>
            {
                TimeSpan pause = TimeSpan.FromSeconds(2);
                if (parsed.GetValue(every) is { } text && !TimeSpanText.TryParse(text, out pause))
                    throw new CommandFailedException(
                        ExitCode.Usage,
                        $"--every: '{text}' is invalid; expected {TimeSpanText.Expected}"
                    );
                using var stop = new StopSignals();
                using CommandCouncil council = options.OpenCouncil(parsed, stop.Token);
                using var pages = new SiloPages(
                    Environment.GetEnvironmentVariable("RUM_SILO_HTTP_TOKEN") ?? "",
                    s_patience
                );
                try
                {
                    TopSample first = await TopSample.TakeAsync(council, pages, stop.Token);
                    if (!parsed.GetValue(once) && !Console.IsOutputRedirected)
                        return await WatchAsync(council, pages, first, pause, stop.Token);
                    await Task.Delay(s_once, stop.Token);
                    Report.Write(
                        TopText.Lines(
                            first,
                            await TopSample.TakeAsync(council, pages, stop.Token),
                            Report.Width,
                            RowsOnce
                        )
                    );
                    return ExitCode.Ok;
                }
                catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
                {
                    return ExitCode.Ok;
                }
            }
        );
        return command;
    }

    private static async Task<int> WatchAsync(
        CommandCouncil council,
        SiloPages pages,
        TopSample before,
        TimeSpan pause,
        CancellationToken stop
    )
    {
        // A screen of its own, without a cursor; afterwards the terminal is as it was.
        Console.Write("\e[?1049h\e[?25l");
        try
        {
            for (TimeSpan wait = s_once; await WaitAsync(wait, stop); wait = pause)
            {
                IReadOnlyList<string> lines;
                try
                {
                    TopSample now = await TopSample.TakeAsync(council, pages, stop);
                    lines = TopText.Lines(
                        before,
                        now,
                        Report.Width,
                        Math.Max(RowsMin, (Console.WindowHeight - LinesBesides) / Tables)
                    );
                    before = now;
                }
                catch (CommandFailedException e)
                {
                    lines = e.Message.Split('\n');
                }
                var frame = new StringBuilder("\e[H");
                foreach (string line in lines.Take(Math.Max(1, Console.WindowHeight - 1)))
                    frame.Append(line).Append("\e[K\n");
                Console.Write(frame.Append("\e[J"));
            }
        }
        finally
        {
            Console.Write("\e[?25h\e[?1049l");
        }
        return ExitCode.Ok;
    }

    /// <summary>False when somebody wants it to end.</summary>
    private static async Task<bool> WaitAsync(TimeSpan pause, CancellationToken stop)
    {
        for (TimeSpan waited = TimeSpan.Zero; waited < pause; waited += s_keys)
        {
            if (
                !Console.IsInputRedirected
                && Console.KeyAvailable
                && Console.ReadKey(intercept: true).KeyChar is 'q' or 'Q'
            )
                return false;
            await Task.Delay(s_keys, stop);
        }
        return true;
    }
}
