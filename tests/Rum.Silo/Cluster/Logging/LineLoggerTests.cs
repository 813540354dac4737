using Microsoft.Extensions.Logging;
using Rum.Silo.Logging;

namespace Rum.Cluster.Tests.Logging;

public sealed class LineLoggerTests
{
    // Stderr may be a file: what has no room there must not end whoever said it.
    [Fact]
    public void WarningsAreRedOnATerminal()
    {
        var text = new StringWriter();
        using var lines = new LineLoggerProvider(text, LogLevel.Information, json: false, TimeProvider.System)
        {
            Colours = true,
        };
        foreach (LogLevel level in new[] { LogLevel.Information, LogLevel.Warning })
            lines.CreateLogger("Rum").Log(level, default, "no keys", null, static (message, _) => message);
        Assert.Matches(@"^[\d:.]+ info  no keys\n\e\[31m[\d:.]+ warn  no keys\e\[0m\n$", text.ToString());
    }

    [Fact]
    public void A_full_disk_costs_the_line_alone()
    {
        using var full = new StreamWriter(
            new FileStream("/dev/full", FileMode.Open, FileAccess.Write, FileShare.ReadWrite, 0)
        );
        using var lines = new LineLoggerProvider(full, LogLevel.Information, json: false, TimeProvider.System);

        Exception? thrown = Record.Exception(() =>
            lines.CreateLogger("").Log(LogLevel.Error, default, "a line", null, static (line, _) => line)
        );

        Assert.Null(thrown);
    }
}
