using System.Diagnostics;
using System.Globalization;

namespace Rum.Cluster.Tests.Processes;

/// <summary>
/// A network namespace in which a test may cut links, where the machine permits one. eng/chaos.sh makes it for <c>make
/// chaos</c>; other tests run themselves again inside one by <see cref="EnterAsync"/>.
/// </summary>
internal static class OwnNetwork
{
    /// <summary>The chain for rules that cut links.</summary>
    public const string Chain = "inet chaos input";

    private const string Variable = "RUM_CHAOS_NETWORK";

    /// <summary>Whether this process is in a network of its own.</summary>
    public static bool Inside { get; } = Environment.GetEnvironmentVariable(Variable) == "own";

    /// <summary>
    /// True: this process is inside, and the test goes on. False: the test ran in another process, inside, and passed.
    /// Skips the test where the machine has no network to give.
    /// </summary>
    public static async Task<bool> EnterAsync(string test)
    {
        if (Inside)
            return true;
        Needs.Program("nft");
        if (!Works("unshare", "-n", "nft", "list", "ruleset"))
            Assert.Skip("this machine does not permit a network namespace with nftables");
        using var inner = new Inner(
            "ip link set lo up && nft add table inet chaos && nft add chain inet chaos input "
                + "'{ type filter hook input priority 0; }' && exec \"$@\"",
            "dotnet",
            Path.Combine(AppContext.BaseDirectory, "Rum.Cluster.Tests.dll"),
            "-showLiveOutput",
            "-method",
            test
        );
        int exit = await inner.ExitAsync(secondsMax: 300);
        Assert.True(exit == 0 && inner.Said.Contains("Total: 1,"), inner.Said);
        // The test's own probes decide this, inside the namespace. Their reason follows the line with [SKIP].
        if (inner.Said.Split('\n').SkipWhile(static line => !line.Contains("[SKIP]")).ToArray() is [_, string why, ..])
            Assert.Skip(why.Trim());
        Assert.Contains("Skipped: 0,", inner.Said);
        TestContext.Current.TestOutputHelper?.WriteLine(inner.Said);
        return false;
    }

    /// <summary>
    /// Nothing comes through any more, either way, between the sockets that a process has now and a port.
    /// </summary>
    public static void Cut(int process, int port)
    {
        string ports = string.Join(", ", PortsOf(process));
        Nft($"add rule {Chain} udp sport {{ {ports} }} udp dport {port} drop");
        Nft($"add rule {Chain} udp sport {port} udp dport {{ {ports} }} drop");
    }

    /// <summary>Drops all that arrives at the sockets that a process has now, or all that they send.</summary>
    public static void CutOneWay(int process, bool inbound) =>
        Nft($"add rule {Chain} udp {(inbound ? "dport" : "sport")} {{ {string.Join(", ", PortsOf(process))} }} drop");

    /// <summary>All links are as they were.</summary>
    public static void Mend() => Nft($"flush chain {Chain}");

    public static void Nft(string command)
    {
        using Process nft = Process.Start(
            new ProcessStartInfo("nft", command.Split(' ')) { RedirectStandardError = true }
        )!;
        string errors = nft.StandardError.ReadToEnd();
        nft.WaitForExit();
        Assert.True(nft.ExitCode == 0, $"nft {command}: {errors}");
    }

    private static int[] PortsOf(int process)
    {
        var sockets = new HashSet<string>();
        // Threads of the library have descriptors of their own.
        foreach (
            string descriptor in Directory
                .EnumerateDirectories($"/proc/{process}/task")
                .SelectMany(static thread => Directory.EnumerateFiles($"{thread}/fd"))
        )
            if (
                new FileInfo(descriptor).LinkTarget is { } target
                && target.StartsWith("socket:[", StringComparison.Ordinal)
            )
                sockets.Add(target[8..^1]);
        // sl local_address rem_address st tx:rx tr:when retrnsmt uid timeout inode ...; an address is hexadecimal, its
        // port behind the colon.
        return
        [
            .. new[] { "udp", "udp6" }
                .SelectMany(kind => File.ReadLines($"/proc/{process}/net/{kind}").Skip(1))
                .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                .Where(fields => sockets.Contains(fields[9]))
                .Select(static fields =>
                    int.Parse(fields[1].Split(':')[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture)
                )
                .Distinct(),
        ];
    }

    public static bool Works(string program, params string[] arguments)
    {
        try
        {
            using Process process = Process.Start(
                new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true }
            )!;
            process.StandardOutput.ReadToEnd();
            process.WaitForExit();
            return process.ExitCode == 0;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return false;
        }
    }

    private sealed class Inner(string script, params string[] command)
        : TestProcess(
            "unshare",
            ["-n", "bash", "-c", script, "bash", .. command],
            new Dictionary<string, string> { [Variable] = "own" }
        );
}
