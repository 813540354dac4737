using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Linux;
using Rum.Pager.Paging;

namespace Rum.Pager.Telemetry;

/// <summary>
/// RUM_OTLP: sends the program's counters, some of its page faults and its commands to a collector of OpenTelemetry,
/// at once, every <see cref="Pause"/> and at the end. What isn't taken is lost.
/// </summary>
internal sealed class OtlpReporter : IDisposable
{
    /// <summary>Between two messages.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(15);

    // The program's end waits for the last message.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);

    // A program that allocates all the time isn't told of with each call.
    private const int CommandsMax = 256;

    private readonly Collector _to;
    private readonly Action<string> _say;
    private readonly OtlpText _text;
    private readonly DateTimeOffset _begun = DateTimeOffset.UtcNow;
    private readonly ManualResetEventSlim _end = new();
    private readonly List<TraceSpan> _commands = [];
    private Func<IEnumerable<ClientMetric>> _measure = static () => [];
    private Func<SegmentHandle, long, string> _silosOf = static (_, _) => "";
    private Thread? _thread;
    private string _said = "";

    /// <summary>One that notes what it is told, and sends from <see cref="Start"/> on.</summary>
    public OtlpReporter(Collector to, Action<string> say)
    {
        (_to, _say) = (to, say);
        string service = Environment.GetEnvironmentVariable("OTEL_SERVICE_NAME") ?? Program();
        _text = new OtlpText(service, $"{Environment.MachineName}:{Environment.ProcessId}");
    }

    /// <summary>Where the pager notes faults.</summary>
    public FaultSamples Faults { get; } = new();

    /// <summary>Begins to send.</summary>
    /// <param name="measure">Gives the counters.</param>
    /// <param name="silosOf">Which silos have a page.</param>
    public void Start(Func<IEnumerable<ClientMetric>> measure, Func<SegmentHandle, long, string> silosOf)
    {
        (_measure, _silosOf) = (measure, silosOf);
        _thread = new Thread(Run) { IsBackground = true, Name = "rum-otlp" };
        _thread.Start();
    }

    /// <summary>Notes a command that the council has answered, or hasn't. Any thread.</summary>
    public void Add(Command command, long beganNs, RumError error)
    {
        string trouble = error == RumError.None ? "" : error.ToString();
        var span = new TraceSpan(CommandName.Of(command), beganNs, MonotonicClock.NowNs, trouble);
        lock (_commands)
        {
            if (_commands.Count < CommandsMax)
                _commands.Add(span);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _end.Set();
        if (_thread is { IsAlive: true })
            _thread.Join();
        _end.Dispose();
    }

    // Of a .NET program that dotnet runs the assembly says more.
    private static string Program()
    {
        string program = Path.GetFileName(Environment.ProcessPath) ?? "?";
        if (program != "dotnet")
            return program;
        string[] words = File.ReadAllText("/proc/self/cmdline").Split('\0');
        string? assembly = words.FirstOrDefault(static word => word.EndsWith(".dll", StringComparison.Ordinal));
        return assembly is null ? program : Path.GetFileNameWithoutExtension(assembly);
    }

    private void Run()
    {
        do Send();
        while (!_end.Wait(Pause));
        Send();
    }

    private void Send()
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        long epochNs = OtlpText.Nanoseconds(now) - MonotonicClock.NowNs;
        string trouble = HttpPost.TrySend(_to, "metrics", _text.Metrics(_measure(), _begun, now), s_patience);
        List<TraceSpan> spans = TakeSpans();
        if (trouble.Length == 0 && spans.Count > 0)
            trouble = HttpPost.TrySend(_to, "traces", _text.Traces(spans, epochNs), s_patience);
        if (trouble != _said && trouble.Length > 0)
            _say($"rum: RUM_OTLP: export to {_to} failed: {trouble}");
        _said = trouble;
    }

    private TraceSpan SpanOf(in FaultSample fault) =>
        new(
            "rum.fault",
            fault.BeganNs,
            fault.EndedNs,
            "",
            ("rum.segment", $"{fault.Segment.Segment.Value}"),
            ("rum.page", $"{fault.Page}"),
            ("rum.silos", _silosOf(fault.Segment, fault.Page))
        );

    private List<TraceSpan> TakeSpans()
    {
        List<TraceSpan> spans;
        lock (_commands)
        {
            spans = [.. _commands];
            _commands.Clear();
        }
        while (spans.Count < CommandsMax + FaultSamples.Room && Faults.TryTake(out FaultSample fault))
            spans.Add(SpanOf(fault));
        return spans;
    }
}
