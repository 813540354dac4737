using System.Net;
using Rum.Silo.Council;

namespace Rum.Cluster.Tests.Processes;

/// <summary>Closed, full and stalled standard streams neither crash nor block anything.</summary>
public sealed class StandardStreamTests
{
    [Theory]
    // Only the launcher can start the runtime without a standard input.
    [InlineData("""shift 2; exec "LAUNCHER" "$@" <&- >&- 2>&-""")]
    [InlineData("""exec "$@" 2>/dev/full""")]
    [InlineData(
        """mkfifo PIPE; exec 7<>PIPE; dd if=/dev/zero of=PIPE oflag=nonblock 2>/dev/null; exec "$@" >PIPE 2>PIPE"""
    )]
    [Trait("kind", "long")]
    public async Task A_silo_serves_and_stops_whatever_becomes_of_its_log(string script)
    {
        using var directory = new TemporaryDirectory();
        int port = Ports.Free();
        string launcher = Path.Combine(Repository.Root, "out", "bin", "rum");
        Needs.Installed(!script.Contains("LAUNCHER") || File.Exists(launcher), "out/bin/rum (run make)");
        string command = script.Replace("PIPE", directory.File("pipe")).Replace("LAUNCHER", launcher);
        using ShellRum silo = ShellRum.Silo(command, directory, port);
        await silo.ReadyAsync(port);
        // The council's thread logs each new session.
        using (var council = new RemoteCouncil(new IPEndPoint(IPAddress.Loopback, port), Eventually.Patience))
            await TestCluster.OpenSessionAsync(council);
        string metrics = (await RumProcess.GetAsync(port, "/metrics")).Text;
        Assert.Matches(
            script.Contains("PIPE") ? @"\nrum_silo_log_dropped_total 0" : @"\nrum_silo_log_dropped_total [1-9]",
            metrics
        );
        Assert.Equal(0, await silo.StopAsync());
    }

    [Theory]
    [InlineData("--help >&-", 0, "")]
    [InlineData("--help >/dev/full", 1, "No space left on device")]
    [InlineData("--unknown 2>/dev/full", 2, "")]
    [InlineData("--unknown 2>&-", 2, "")]
    public async Task A_command_exits_with_a_code_and_without_a_stack_trace(string words, int code, string message)
    {
        using var command = new ShellRum($"""exec "$@" {words}""");
        Assert.Equal(code, await command.ExitAsync());
        Assert.Contains(message, command.Said);
        Assert.DoesNotContain("   at ", command.Said);
    }
}
