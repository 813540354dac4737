using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Reporting;

namespace Rum.Tests;

/// <summary>Silos from a machines file, as real processes on the loopback.</summary>
internal sealed class TestCluster : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly RumProcess?[] _silos;
    private readonly int[] _ports;
    private readonly string[] _more;
    private readonly bool[] _starting;
    private readonly bool[] _awaitsPlane;

    public TestCluster(int silos, params string[] more)
    {
        _silos = new RumProcess?[silos];
        _starting = new bool[silos];
        _awaitsPlane = new bool[silos];
        _ports = [.. Enumerable.Range(0, silos).Select(_ => Ports.Free())];
        _more = more;
        File.WriteAllLines(Machines, _ports.Select(p => $"127.0.0.1:{p}"));
    }

    public string Machines => _directory.File("machines.csv");

    public string Data => DataOf(0);

    /// <summary>
    /// Whether it is as safe as a user's cluster. Otherwise it has one copy, and no handover, snapshot or key unless a
    /// test asks for them, so that the test decides what a failure costs.
    /// </summary>
    public bool HasDefaults { get; init; }

    /// <summary>Whether every silo has a disk for the council, not the first alone.</summary>
    public bool Seats { get; init; }

    /// <summary>So many of the first silos decide and store nothing; the others store pages and have no disk.</summary>
    public int Witnesses { get; init; }

    /// <summary>
    /// How large the disk is that the first silo has for its data directory alone, empty at each start; null: it has
    /// none of its own.
    /// </summary>
    public string? Disk { get; init; }

    /// <summary>The file with the cluster's root key, without which nobody is served; null: everybody is.</summary>
    public string? KeyFile { get; init; }

    public string DataOf(int silo) => _directory.File(silo == 0 ? "data" : $"data-{silo}");

    public IPEndPoint Address(int silo) => new(IPAddress.Loopback, _ports[silo]);

    public RumProcess Silo(int silo) => _silos[silo]!;

    /// <summary>
    /// How programs reach the silos; a test that wants messages, or that stalls silos, is better off without shared
    /// memory.
    /// </summary>
    public string Transport { get; init; } = "udp";

    /// <summary>What the silo with the council offers.</summary>
    public string CouncilMemory { get; init; } = "256M";

    /// <summary>What each of the others offers.</summary>
    public string Memory { get; init; } = "256M";

    /// <summary>What each silo offers, if they all differ.</summary>
    public string[]? Sizes { get; init; }

    /// <summary>Variables for the silos that start from now on, each in a new process.</summary>
    public IReadOnlyDictionary<string, string>? Environment { get; set; }

    /// <summary>Another release's rum.dll, for the silos that start from now on. It needs the defaults.</summary>
    public string? Program { get; set; }

    /// <summary>Whether so many silos are up, with all copies and a council that can spare one of them.</summary>
    public static bool IsWhole(ClusterReport cluster, int silos) =>
        cluster.Shards is { Incomplete: 0, Learning: 0, Lost: 0 }
        && cluster.Silos.Count(static silo => silo.State == "up") == silos
        && cluster.Council.Count(static it => it is { Role: not "candidate", AnsweredMs: < 1000, Behind: 0 }) == 3;

    public void Start(int silo, params string[] own)
    {
        string memory =
            silo < Witnesses ? "0"
            : silo == 0 ? CouncilMemory
            : Memory;
        memory = Sizes?[silo] ?? memory;
        string[] arguments =
        [
            "silo",
            "run",
            "--machines",
            Machines,
            "--self",
            Address(silo).ToString(),
            "--memory",
            memory,
            "--transport",
            Transport,
            .. _more,
            .. own,
        ];
        // Large silos stay mostly unwritten, and the machine need not have that much to spare.
        if (ByteSize.TryParse(memory, out long bytes) && bytes > 1L << 30)
            arguments = [.. arguments, "--overcommit", "on"];
        if (KeyFile is not null)
            arguments = [.. arguments, "--key-file", KeyFile];
        if (silo == 0)
            arguments = [.. arguments, "--data", Data, .. (string[])(Directory.Exists(Data) ? [] : ["--init"])];
        else if (Seats || silo < Witnesses)
            arguments = [.. arguments, "--data", DataOf(silo)];
        if (!HasDefaults)
            arguments = WithoutSafety(arguments);
        bool isRestart = _silos[silo] is not null;
        _awaitsPlane[silo] = !isRestart && TestPlane.NamedIn(own) is null;
        _silos[silo]?.Dispose();
        _starting[silo] = true;
        if (silo == 0 && Disk is not null)
            Directory.CreateDirectory(Data);
        _silos[silo] =
            silo == 0 && Disk is not null ? RumProcess.StartOnDisk(Data, Disk, arguments)
            : Program is not null ? RumProcess.StartRelease(Program, arguments)
            : Environment is not null ? RumProcess.Start(Environment, arguments)
            : RumProcess.StartSilo(isRestart, arguments);
    }

    public async Task StartAllAsync()
    {
        for (int i = 0; i < _silos.Length; i++)
            Start(i);
        for (int i = 0; i < _silos.Length; i++)
            await ReadyAsync(i);
    }

    /// <summary>
    /// Waits until a silo is ready. At its first start that includes its plane. After a restart it does not, so tests
    /// also cover the time in which Orleans rejoins. Later calls, and clusters with --plane, ask /health/ready.
    /// </summary>
    public Task ReadyAsync(int silo)
    {
        bool starting = _starting[silo] && TestPlane.NamedIn(_more) is null;
        _starting[silo] = false;
        if (!starting)
            return Silo(silo).ReadyAsync(_ports[silo]);
        return _awaitsPlane[silo] ? Silo(silo).StartsPlaneAsync() : Silo(silo).JoinsAsync();
    }

    public Task<(HttpStatusCode Status, string Text)> GetAsync(int silo, string path) =>
        RumProcess.GetAsync(_ports[silo], path);

    /// <summary>Kills a silo and starts it again: it has forgotten its pages.</summary>
    public async Task RestartAsync(int silo, params string[] own)
    {
        await Silo(silo).KillAsync();
        Start(silo, own);
        await ReadyAsync(silo);
    }

    /// <summary>What <c>rum status</c> says. Without keys, it lacks what silos use of their memory.</summary>
    public async Task<ClusterReport> StatusAsync()
    {
        // This process has no keys of its own.
        if (KeyFile is not null)
            return await AskAsync(ReportJson.Default.ClusterReport, "status");
        using RemoteCouncil council = Council();
        CouncilAnswer answer = await council.AskAsync(new Describe(), default);
        Assert.True(answer.Error == RumError.None, answer.Message);
        return ReportMapper.Report(((StatusAnswer)answer).Status);
    }

    /// <summary>As <see cref="StatusAsync"/>; null between two leaders.</summary>
    public async Task<ClusterReport?> TryStatusAsync() =>
        await this.RumAsync("status", "--json") is { Exit: 0 } status
            ? JsonSerializer.Deserialize(status.Output, ReportJson.Default.ClusterReport)
            : null;

    /// <summary>The JSON output of a command of <c>rum</c>, which must succeed.</summary>
    public async Task<T> AskAsync<T>(JsonTypeInfo<T> type, params string[] command) =>
        JsonSerializer.Deserialize((await this.RumAsync([.. command, "--json"])).Succeeded(), type)!;

    /// <summary>Whether a silo has pages of a named segment. Placement varies with the silos' ports.</summary>
    public async Task<bool> HoldsAsync(int silo, string segment)
    {
        using RemoteCouncil council = Council();
        var status = (StatusAnswer)await council.AskAsync(new Describe(), default);
        SiloId id = status.Status.Members.Single(it => it.Member.Endpoint == $"{Address(silo)}").Member.Id;
        var show = new ShowSegment(SegmentKey.FromName(segment).Value, default);
        return ((SegmentAnswer)await council.AskAsync(show, default)).Details!.Places.Any(it => it.Silo == id);
    }

    public RemoteCouncil Council() => new([.. _ports.Select((_, silo) => Address(silo))], Eventually.Patience);

    public static async Task<SessionId> OpenSessionAsync(RemoteCouncil council, int leaseMs = 0)
    {
        Result result = await DecideAsync(
            council,
            default,
            new OpenSession((UInt128)Random.Shared.NextInt64() << 64 | 1, "", "test", leaseMs)
        );
        return Assert.IsType<SessionResult>(result).Session;
    }

    public static async Task<Result> DecideAsync(RemoteCouncil council, RequestId id, Command command)
    {
        CommandAnswer answer = null!;
        // As a client does, it asks again while the council waits for silos.
        await Eventually.Async(
            async () =>
            {
                answer = (CommandAnswer)await council.AskAsync(new CommandRequest(id, command), default);
                return answer.Result.Error != RumError.Pending;
            },
            "the command is decided"
        );
        Assert.True(answer.Result.Error == RumError.None, answer.Result.Message);
        return answer.Result;
    }

    public static string[] WithoutSafety(string[] arguments) =>
        [
            .. arguments,
            .. Unless(arguments, "--hand-over", "0s"),
            .. Unless(arguments, "--snapshot-every", "0s"),
            .. Unless(arguments, "--snapshot-on-stop", "false"),
            .. arguments.Contains("--init") ? Unless(arguments, "--copies", "1") : [],
            .. arguments.Contains("--key-file") ? [] : Unless(arguments, "--security", "none"),
        ];

    private static string[] Unless(string[] arguments, string option, string value) =>
        arguments.Contains(option) ? [] : [option, value];

    public void Dispose()
    {
        // The first silo stops last, because the others need the council to leave.
        Task.WaitAll(_silos.Skip(1).Select(static silo => silo?.RecycleAsync() ?? Task.CompletedTask));
        _silos[0]?.RecycleAsync().Wait();
        _directory.Dispose();
    }
}
