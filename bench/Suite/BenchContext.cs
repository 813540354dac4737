using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;

namespace Rum.Bench;

/// <summary>
/// Where the programs are, how much to measure, and the servers that stand by. All but <see cref="Stop"/> is for one
/// thread.
/// </summary>
internal sealed class BenchContext(string outDirectory, bool quick) : IDisposable
{
    private readonly Dictionary<string, BenchServer> _servers = [];
    private readonly string _directory = Directory.CreateTempSubdirectory("rum-bench-").FullName;
    private readonly Lock _lock = new();
    private readonly List<Process> _running = [];
    private readonly Dictionary<string, BenchWire> _wires = [];
    private BenchCluster? _pair;
    private int _directories;
    private volatile bool _stopped;

    /// <summary>Whether a whole run must end within a minute.</summary>
    public bool Quick => quick;

    /// <summary>The directory of the build that <c>beside-swap</c> compares this one with, or null.</summary>
    public string? OtherBuild { get; init; }

    /// <summary>The variants that <c>beside-swap</c> runs.</summary>
    public IReadOnlyList<string> Variants { get; init; } = [];

    /// <summary>Whether a figure will be reported. A step may leave out the others.</summary>
    public Func<string, bool> Wants { get; init; } = static _ => true;

    /// <summary>What steps left out or did differently, to be printed once at the end.</summary>
    public SortedSet<string> Notes { get; } = new(StringComparer.Ordinal);

    /// <summary>Of the servers that stand by, for the accounting of foreign CPU time.</summary>
    public string ServerProcessIds =>
        string.Join(',', _servers.Values.Select(static it => it.ProcessId).DefaultIfEmpty());

    /// <summary>Whether the user wants no more.</summary>
    public bool Stopped => _stopped;

    /// <summary>
    /// MiB of remote memory that the fault patterns range over. Sizes are the same when <see cref="Quick"/>, so that
    /// figures compare.
    /// </summary>
    public int Mib => 64;

    /// <summary>The local cache, an eighth of it.</summary>
    public int CacheMib => Mib / 8;

    /// <summary>A program of the benchmark.</summary>
    public string Program(string name) => Path.Combine(outDirectory, "bin", "bench", name);

    /// <summary>One of the servers that are programs of their own.</summary>
    public string Server(string name) => Path.Combine(outDirectory, "bin", name);

    /// <summary>
    /// The server of this kind on this CPU, started at first use and kept until another one is wanted, but for one that
    /// is wanted <paramref name="beside"/> it. It is of this build unless <paramref name="build"/> names another.
    /// </summary>
    public BenchServer Server(string kind, BenchLayout layout, bool beside = false, string? build = null)
    {
        string key = kind + layout.ServerCpu() + build;
        // One at a time: an idle server still wakes up now and then, and some poll without end.
        if (!beside)
            StopServers(keeps: other => other == key);
        if (_servers.TryGetValue(key, out BenchServer? running))
            return running;
        BenchServer server = BenchServer.Start(
            kind,
            layout.ServerCpu(),
            build ?? outDirectory,
            BenchServer.NeedsWire(kind) ? WireOf(kind) : null
        );
        _servers.Add(key, server);
        return server;
    }

    /// <summary>A server of its own, for who started it to end; with what else its command line says.</summary>
    public BenchServer StartServer(string kind, params string[] arguments) =>
        BenchServer.Start(kind, null, outDirectory, null, arguments);

    /// <summary>
    /// Two network namespaces and the wire between them, made at first use. Each kind of server has its own: a packet
    /// socket sees what others send on its interface.
    /// </summary>
    public BenchWire WireOf(string kind)
    {
        if (!_wires.TryGetValue(kind, out BenchWire? wire))
            _wires.Add(kind, wire = new BenchWire(WireSettings.Of(kind)));
        return wire;
    }

    /// <summary>Two silos at the far end of a wire. They stay until the end.</summary>
    public BenchCluster PairAt(string kind) =>
        _pair ??= BenchCluster.Start(2, "udp", cpu: null, memory: "4G", wire: WireOf(kind));

    /// <summary>What a command begins with that runs where the program of a server of this kind does.</summary>
    public string[] At(string kind) => BenchServer.NeedsWire(kind) ? WireOf(kind).AtProgram : [];

    /// <summary>A new directory, gone at the end. Its name is short enough for sockets.</summary>
    public string NewDirectory() => Directory.CreateDirectory(Path.Combine(_directory, $"{++_directories}")).FullName;

    /// <summary>A file that all runs share; the first who asks for it writes its lines.</summary>
    public string SharedFile(string name, IEnumerable<string> lines)
    {
        string file = Path.Combine(_directory, name);
        if (!File.Exists(file))
            File.WriteAllLines(file, lines);
        return file;
    }

    /// <summary>Swap for one run; nothing else runs beside it.</summary>
    public SwapArea Swap()
    {
        StopServers();
        return new SwapArea(CacheMib, Mib + 64, _directory);
    }

    /// <summary>Runs <c>rum</c> itself, pinned as the layout says.</summary>
    public List<JsonElement> RunRum(
        BenchLayout layout,
        IEnumerable<string> arguments,
        params (string Name, string Value)[] environment
    ) => RunRum([], layout, arguments, environment);

    /// <summary>The same behind a command that says where, <see cref="At"/>.</summary>
    public List<JsonElement> RunRum(
        string[] at,
        BenchLayout layout,
        IEnumerable<string> arguments,
        params (string Name, string Value)[] environment
    ) => Run(Rum(at, layout, arguments, environment));

    /// <summary><c>rum</c> itself, pinned as the layout says, behind a command that says where.</summary>
    public BenchProgram Rum(
        string[] at,
        BenchLayout layout,
        IEnumerable<string> arguments,
        params (string Name, string Value)[] environment
    )
    {
        string[] pinned = layout.ProgramCpu() is int cpu
            ? ["taskset", "-c", cpu.ToString(CultureInfo.InvariantCulture)]
            : [];
        return new BenchProgram([.. at, .. pinned, .. CommandOf(arguments)], environment);
    }

    private string[] CommandOf(IEnumerable<string> arguments)
    {
        string[] words = [.. arguments];
        return words is ["bench", .. var rest] ? [Server("rum-bench"), .. rest] : [Server("rum"), .. words];
    }

    /// <summary>
    /// Runs a program of the benchmark to its end and returns the objects that it printed, one a line.
    /// </summary>
    public List<JsonElement> RunProgram(
        string program,
        IEnumerable<string> arguments,
        params (string Name, string Value)[] environment
    ) => Run(new BenchProgram([program, .. arguments], environment));

    /// <summary>The same of a command.</summary>
    public List<JsonElement> Run(BenchProgram program)
    {
        using Process process = Begin(program);
        using OrphanReaper reaper = OrphanReaper.Of(process);
        process.StandardInput.Close();
        Task<string> errors = process.StandardError.ReadToEndAsync();
        string output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Ended(process);
        program.CheckEnd(process.ExitCode, errors.Result);
        try
        {
            return [.. output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(ParseLine)];
        }
        catch (JsonException e)
        {
            throw new BenchException($"{program.Name} printed an invalid result: {e.Message}");
        }
    }

    /// <summary>The sample in an object that a program printed.</summary>
    public static Sample ToSample(JsonElement printed) =>
        new(
            Member(printed, "p50_us"),
            Member(printed, "p99_us"),
            Member(printed, "ops_per_s"),
            Member(printed, "steal_pct"),
            Member(printed, "foreign_pct")
        );

    /// <summary>Ends what runs now; nothing is begun any more. From any thread.</summary>
    public void Stop()
    {
        _stopped = true;
        lock (_lock)
        {
            foreach (Process running in _running)
            {
                try
                {
                    running.Kill(entireProcessTree: true);
                }
                catch (InvalidOperationException)
                {
                    // It ended by itself.
                }
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        StopServers();
        _pair?.Dispose();
        foreach (BenchWire wire in _wires.Values)
            wire.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>An object that a program printed.</summary>
    public static JsonElement ParseLine(string line)
    {
        using JsonDocument document = JsonDocument.Parse(line);
        return document.RootElement.Clone();
    }

    /// <summary>Starts a program; <see cref="Ended"/> must be told of its end.</summary>
    public Process Begin(BenchProgram program)
    {
        var start = new ProcessStartInfo(program.Command[0], program.Command[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach ((string name, string value) in program.Environment)
            start.Environment[name] = value;
        lock (_lock)
        {
            if (_stopped)
                throw new BenchException("stopped");
            try
            {
                Process process = Process.Start(start)!;
                _running.Add(process);
                return process;
            }
            catch (Win32Exception e)
            {
                throw new BenchException($"cannot start {start.FileName}: {e.Message}");
            }
        }
    }

    /// <summary>A program that was begun has ended.</summary>
    public void Ended(Process process)
    {
        lock (_lock)
            _running.Remove(process);
    }

    /// <summary>Ends the servers that stand by.</summary>
    public void StopServers() => StopServers(keeps: static _ => false);

    /// <summary>The same, but those of some kinds stay, of whichever build.</summary>
    public void StopServersOfOtherKinds(params string[] kinds) =>
        StopServers(keeps: key => kinds.Contains(_servers[key].Kind));

    /// <summary>Ends one of them.</summary>
    public void StopServer(BenchServer server) => StopServers(keeps: key => _servers[key] != server);

    private void StopServers(Func<string, bool> keeps)
    {
        foreach (string key in _servers.Keys.Where(key => !keeps(key)).ToArray())
        {
            _servers.Remove(key, out BenchServer? server);
            server!.Dispose();
        }
    }

    private static double Member(JsonElement printed, string name) =>
        printed.TryGetProperty(name, out JsonElement value) ? value.GetDouble() : 0;
}
