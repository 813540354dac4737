using System.Diagnostics;
using System.Net;

namespace Rum.Tests;

/// <summary>The real <c>rum</c> as a process of its own.</summary>
internal sealed class RumProcess : TestProcess
{
    // Of what a silo says when it has joined, the part that the council's leader doesn't say of others, too.
    private const string Joined = " under the name ";

    // A silo that needs longer, as it does without a council, is killed.
    private static readonly TimeSpan s_stopPatience = TimeSpan.FromSeconds(3);

    // A process that has run the static plane has not loaded Orleans.
    private static readonly WarmProcesses s_orleansSilos = new(),
        s_staticSilos = new();

    private WarmProcesses? _pool;

    private RumProcess(WarmProcesses pool, Process rum, string[] arguments)
        : base(rum, ["dotnet", Program, .. arguments])
    {
        _pool = pool;
        WarmProcesses.Send(rum, arguments, machines: null, key: null, TestPlane.Setting);
    }

    private RumProcess(IEnumerable<string> arguments, IEnumerable<KeyValuePair<string, string>> environment)
        : base("dotnet", [Program, .. arguments], environment) { }

    private RumProcess(string program, string[] arguments)
        : base("dotnet", [program, .. arguments], []) { }

    private RumProcess(string directory, string size, IEnumerable<string> arguments)
        : base(
            "unshare",
            [
                "-m",
                "sh",
                "-c",
                $"mount -t tmpfs -o size={size} rum \"$0\" && exec \"$@\"",
                directory,
                "dotnet",
                Program,
                .. arguments,
            ],
            []
        ) { }

    public static string Program { get; } = Path.Combine(AppContext.BaseDirectory, "rum.dll");

    public string Output => StandardOutput;

    public string Errors => StandardError;

    public static RumProcess StartBench(params string[] arguments) =>
        new(Path.Combine(AppContext.BaseDirectory, "rum-bench.dll"), arguments);

    public static RumProcess StartRelease(string program, string[] arguments) => new(program, arguments);

    public static RumProcess Start(params string[] arguments) => Start(new Dictionary<string, string>(), arguments);

    public static RumProcess Start(IReadOnlyDictionary<string, string> environment, params string[] arguments) =>
        new(arguments, environment);

    /// <summary>
    /// Starts a silo whose process <see cref="RecycleAsync"/> can keep for a later test. Signals, a kill and the exit
    /// code work as with <see cref="Start(string[])"/>, which is used instead in make soak, and for a test with
    /// <c>[Trait("processes", "new")]</c>.
    /// </summary>
    /// <param name="isRestart">A restart gets a new process, because the other silos go by its start time.</param>
    /// <param name="arguments">The command.</param>
    public static RumProcess StartSilo(bool isRestart, string[] arguments)
    {
        if (Soak.Runs || TestContext.Current.Test?.Traits.ContainsKey("processes") == true)
            return Start(arguments);
        string? plane = TestPlane.NamedIn(arguments) ?? TestPlane.Setting;
        return StartSilo(plane == "static" ? s_staticSilos : s_orleansSilos, isRestart, arguments);
    }

    /// <summary>Starts a silo in a process of this pool.</summary>
    public static RumProcess StartSilo(WarmProcesses pool, bool isRestart, string[] arguments) =>
        new(pool, (isRestart ? null : pool.Take()) ?? WarmProcesses.Start(), arguments);

    /// <summary>
    /// With a disk of its own of some size at a directory, which others reach below /proc/ID/root. It takes the
    /// permission to mount.
    /// </summary>
    public static RumProcess StartOnDisk(string directory, string size, params string[] arguments) =>
        new(directory, size, arguments);

    /// <summary>Runs to the end: exit code, stdout, stderr.</summary>
    public static async Task<(int Exit, string Output, string Errors)> RunAsync(params string[] arguments)
    {
        using RumProcess process = Start(arguments);
        return (await process.ExitAsync(), process.Output, process.Errors);
    }

    /// <summary>
    /// Waits until a silo that starts says that it is a member and serves. Its web server, a third of the processor
    /// time of its start, needn't come up for that.
    /// </summary>
    public Task JoinsAsync() =>
        Eventually.Async(
            () => HasExited ? throw new InvalidOperationException($"it ended:\n{Said}") : Errors.Contains(Joined),
            "the silo has joined",
            () => Said
        );

    /// <summary>
    /// Waits until a silo of a new cluster has started the test's plane. It serves before Orleans has started, so a
    /// short test that did not wait would bypass the grains.
    /// </summary>
    public async Task StartsPlaneAsync()
    {
        await JoinsAsync();
        if (TestPlane.Setting != "static")
            await SaysAsync("Orleans has joined its cluster");
    }

    /// <summary>
    /// Waits until a silo is ready whose port is <paramref name="port"/>, as its web pages 80 above say.
    /// </summary>
    public Task ReadyAsync(int port) =>
        Eventually.Async(
            async () =>
                HasExited
                    ? throw new InvalidOperationException($"it ended:\n{Said}")
                    : await GetAsync(port, "/health/ready") == (HttpStatusCode.OK, "ready\n"),
            $"the silo at port {port} is ready",
            () => Said
        );

    /// <summary>What a silo's web page says; ServiceUnavailable: nothing, now.</summary>
    public static async Task<(HttpStatusCode Status, string Text)> GetAsync(int port, string path)
    {
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(20) };
        try
        {
            using HttpResponseMessage answer = await http.GetAsync($"http://127.0.0.1:{port + 80}{path}");
            return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return (HttpStatusCode.ServiceUnavailable, "");
        }
    }

    /// <summary>Disposes it. A silo from a pool is stopped instead, and its process is kept.</summary>
    public async Task RecycleAsync(TimeSpan? patience = null)
    {
        // Only once, because another test may have the process afterwards.
        if (
            Interlocked.Exchange(ref _pool, null) is { } pool
            && await TryStopAsync(patience ?? s_stopPatience).ConfigureAwait(false)
        )
            pool.Give(Release());
        else
            Dispose();
    }

    public Task WaitForErrorAsync(string text) =>
        Eventually.Async(() => Errors.Contains(text), $"'{text}' on stderr", () => Errors);

    private async Task<bool> TryStopAsync(TimeSpan patience)
    {
        var stopped = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        int openStreams = 2;
        LineRead += line =>
        {
            int? exit = line is null ? -1 : WarmProcesses.Parse(line).Exit;
            if (exit is not null && (exit != 0 || Interlocked.Decrement(ref openStreams) == 0))
                stopped.TrySetResult(exit == 0);
        };
        if (HasExited)
            return false;
        try
        {
            Say("stop");
            return await stopped.Task.WaitAsync(patience).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or TimeoutException)
        {
            return false;
        }
    }
}
