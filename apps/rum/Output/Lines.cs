using System.CommandLine;
using System.Globalization;

namespace Rum.Cli.Output;

/// <summary>
/// How many lines of a long list are printed: on a terminal as many as a person looks at, elsewhere all.
/// </summary>
internal sealed class Lines
{
    /// <summary>On a terminal, unless asked otherwise.</summary>
    public const int Default = 40;

    private readonly Option<int?> _option = new("--lines")
    {
        Description = $"Print at most this many rows, 0 for all (default: {Default} on a terminal, else all)",
        HelpName = "n",
    };

    public Lines AddTo(Command command)
    {
        command.Options.Add(_option);
        return this;
    }

    /// <summary>How many to print at most. JSON is for programs: always all.</summary>
    public int Max(ParseResult parsed, bool json) =>
        json
            ? int.MaxValue
            : parsed.GetValue(_option) switch
            {
                null => Console.IsOutputRedirected ? int.MaxValue : Default,
                0 => int.MaxValue,
                > 0 and int lines => lines,
                int wrong => throw new CommandFailedException(ExitCode.Usage, $"--lines {wrong}: must not be negative"),
            };

    /// <summary>Prints a list for a person. How long all of it is, is asked only where it may have been cut.</summary>
    public async Task PrintAsync(
        ParseResult parsed,
        TextTable table,
        int rows,
        string none,
        string what,
        Func<Task<long>> countAll
    )
    {
        if (rows == 0)
        {
            Console.WriteLine(none);
            return;
        }
        Report.Table(table);
        if (rows == Max(parsed, json: false))
            SayRest(rows, await countAll(), what);
    }

    /// <summary>Says that there is more, if so.</summary>
    public static void SayRest(int printed, long all, string what)
    {
        if (printed < all)
            Console.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"... and {all - printed:N0} more {what}; --lines 0 prints all"
                )
            );
    }
}
