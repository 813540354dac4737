using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;

namespace Rum.Bench;

/// <summary>
/// Two network namespaces without names, joined by a pair of interfaces, each kept by a process that sleeps: nothing is
/// left of them when these end, also when this
/// process is killed. The silo is at the one end, the program at the other, so that the kernel doesn't take a short
/// cut. With a third namespace between them, whose bridge can limit the rate.
/// </summary>
internal sealed class BenchWire : IDisposable
{
    /// <summary>The silo's interface and the program's.</summary>
    public const string SiloFace = "rums0",
        ProgramFace = "rumc0";

    /// <summary>The silo's address.</summary>
    public const string SiloAddress = "10.77.0.1";

    private const string Bridge = "rumb0";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly Process _silo,
        _program;
    private readonly Process? _middle;
    private readonly List<OrphanReaper> _keepers = [];

    /// <summary>Makes them. Throws <see cref="BenchException"/>.</summary>
    public BenchWire(WireSettings? settings = null)
    {
        Settings = settings ?? new();
        _silo = Hold();
        _program = Hold();
        if (Settings.Middle != WireMiddle.Nothing)
        {
            _middle = Hold();
            Inside(_middle, "ip", "link", "add", Bridge, "mtu", Text(Settings.Mtu), "type", "bridge");
            Inside(_middle, "ip", "link", "set", Bridge, "up");
            string[] master = Settings.Middle == WireMiddle.Bridge ? ["master", Bridge] : [];
            foreach ((Process end, string face) in new[] { (_silo, SiloFace), (_program, ProgramFace) })
            {
                Join(end, face, _middle, InMiddle(face));
                Inside(_middle, ["ip", "link", "set", InMiddle(face), .. master, "up"]);
            }
        }
        else
        {
            Join(_silo, SiloFace, _program, ProgramFace);
        }
        foreach (
            (Process end, string face, string address) in new[]
            {
                (_silo, SiloFace, SiloAddress),
                (_program, ProgramFace, "10.77.0.2"),
            }
        )
        {
            Inside(end, "ip", "address", "add", address + "/24", "dev", face);
            Inside(end, "ip", "link", "set", "lo", "up");
            Inside(end, "ip", "link", "set", face, "up");
            if (!Settings.Offload)
                Inside(end, "ethtool", "-K", face, "tso", "off", "tx-udp-segmentation", "off");
            // The burst holds the longest packet, which tbf would otherwise segment.
            if (Settings.Rate is { } rate)
                Inside(
                    end,
                    "tc",
                    "qdisc",
                    "add",
                    "dev",
                    face,
                    "root",
                    "tbf",
                    "rate",
                    rate,
                    "burst",
                    "96k",
                    "limit",
                    "1m"
                );
        }
    }

    public WireSettings Settings { get; }

    /// <summary>The interfaces in the middle.</summary>
    public static string[] MiddleFaces => [InMiddle(SiloFace), InMiddle(ProgramFace)];

    /// <summary>What a command that runs in the middle begins with.</summary>
    public string[] AtMiddle => ["nsenter", "--net=" + Net(Middle), "--"];

    private Process Middle => _middle ?? throw new InvalidOperationException("The ends are joined directly.");

    /// <summary>The file of the silo's namespace.</summary>
    public string SiloNet => Net(_silo);

    /// <summary>What a command that runs at the silo's end begins with.</summary>
    public string[] AtSilo => ["nsenter", "--net=" + Net(_silo), "--"];

    /// <summary>What a command that runs at the program's end begins with.</summary>
    public string[] AtProgram => ["nsenter", "--net=" + Net(_program), "--"];

    /// <summary>Gives the bridge's port toward the program a rate, in tc's notation, and a queue.</summary>
    public void LimitToProgram(string rate, int queueBytes) =>
        Inside(
            Middle,
            [
                .. (string[])["tc", "qdisc", "replace", "dev", InMiddle(ProgramFace), "root", "tbf", "rate", rate],
                .. (string[])["burst", "16k", "limit", Text(queueBytes)],
            ]
        );

    /// <summary>Packets that this queue has sent or dropped.</summary>
    public long PacketsOfferedToProgram()
    {
        using var printed = JsonDocument.Parse(
            Inside(Middle, "tc", "-s", "-j", "qdisc", "show", "dev", MiddleFaces[1])
        );
        JsonElement queue = printed.RootElement[0];
        return queue.GetProperty("packets").GetInt64() + queue.GetProperty("drops").GetInt64();
    }

    /// <summary>Runs a command at the program's end, where the silos can be reached.</summary>
    public void RunAtProgram(params string[] command) => Inside(_program, command);

    /// <summary>Why there can't be one here, or null.</summary>
    public static string? Missing() =>
        !Environment.IsPrivilegedProcess ? "creating network namespaces needs root"
        : Array.Find(["ip", "unshare", "nsenter"], program => !StepTools.OnPath(program)) is string program
            ? $"{program} is not installed"
        : null;

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (Process? end in new[] { _silo, _program, _middle })
        {
            if (end is null)
                continue;
            end.Kill();
            end.WaitForExit();
            end.Dispose();
        }
        foreach (OrphanReaper reaper in _keepers)
            reaper.Dispose();
    }

    private static string InMiddle(string face) => face + "m";

    private void Join(Process one, string face, Process other, string otherFace) =>
        Run(
            "ip",
            "link",
            "add",
            face,
            "mtu",
            Text(Settings.Mtu),
            "netns",
            Text(one.Id),
            "type",
            "veth",
            "peer",
            "name",
            otherFace,
            "mtu",
            Text(Settings.Mtu),
            "netns",
            Text(other.Id)
        );

    private Process Hold()
    {
        Process holder = Start("unshare", "-n", "sleep", "infinity");
        _keepers.Add(OrphanReaper.Of(holder));
        // It is in its own namespace when it sleeps.
        string own = Link("/proc/self/ns/net");
        var waited = Stopwatch.StartNew();
        while (
            Link(Net(holder)) == own
            || !File.ReadAllText($"/proc/{holder.Id}/comm").StartsWith("sleep", StringComparison.Ordinal)
        )
        {
            if (holder.HasExited || waited.Elapsed > Patience)
                throw new BenchException("unshare -n cannot create a network namespace here");
            Thread.Sleep(1);
        }
        return holder;
    }

    private static string Net(Process of) => $"/proc/{of.Id}/ns/net";

    private static string Link(string path) => new FileInfo(path).LinkTarget ?? "";

    private static string Inside(Process end, params string[] command) =>
        Run("nsenter", ["--net=" + Net(end), "--", .. command]);

    private static string Run(string program, params string[] arguments)
    {
        using Process process = Start(program, arguments);
        Task<string> said = process.StandardError.ReadToEndAsync();
        string printed = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0
            ? printed
            : throw new BenchException($"{program} {string.Join(' ', arguments)}: {said.Result.Trim()}");
    }

    private static Process Start(string program, params string[] arguments)
    {
        try
        {
            return Process.Start(
                new ProcessStartInfo(program, arguments) { RedirectStandardError = true, RedirectStandardOutput = true }
            )!;
        }
        catch (Win32Exception e)
        {
            throw new BenchException($"cannot start {program}: {e.Message}");
        }
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
