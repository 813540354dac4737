using Microsoft.Extensions.Logging;
using Rum.Core.Council;
using Rum.Silo.Configuration;
using Rum.Silo.Usage;

namespace Rum.Silo.Control;

/// <summary>
/// The control plane of a silo: the one that its cluster has recorded, the one that it runs, and whether commands
/// bypass the grains now. Any thread.
/// </summary>
internal sealed partial class PlaneState
{
    // With --plane orleans, a silo that is ready has a gateway, unless Orleans takes longer than this to start.
    private const long ReadinessWaitMs = 30_000;

    // A carrier hands back what takes too long, but it needs the thread pool for that, and the static plane does not.
    private const long StallMs = 1500;

    private readonly PlaneSettings _settings;
    private readonly bool _hasConnection;
    private readonly ILogger _log;
    private readonly AsyncSignal _recorded = new(TimeProvider.System);
    private readonly long _createdMs = Environment.TickCount64;
    private volatile PlaneChoice? _record;
    private volatile Running _running;
    private volatile bool _delaysReadiness;
    private ISessionGrains? _sessionGrains;
    private int _bypassing;
    private long _bypassed;
    private int _carrying;
    private long _progressMs;

    /// <summary>A silo that is given a carrier is embedded in an Orleans silo, and ignores the record.</summary>
    public PlaneState(SiloSettings? settings, IRequestCarrier? carrier, ILogger log)
    {
        _log = log;
        _hasConnection = settings is { Orleans.Connection.Length: > 0 };
        if (carrier is not null)
        {
            _settings = new PlaneSettings("orleans", null);
            _running = new Running(new PlaneChoice(Orleans: true, MembershipProvider.Application), carrier, "");
        }
        else
        {
            _settings = settings?.PlaneSettings ?? new PlaneSettings("static", null);
            _running = new Running(Wanted with { Orleans = false }, null, "");
        }
        _delaysReadiness = carrier is not null || _settings.Plane == "orleans";
    }

    /// <summary>What the settings and the cluster's record ask for.</summary>
    public PlaneChoice Wanted => _settings.Over(_record);

    /// <summary>Active silos in its Orleans cluster; 0 while its Orleans host is not running.</summary>
    public int ActiveSilos { get; set; }

    /// <summary>Why commands cannot go through grains although the silo runs Orleans; otherwise empty.</summary>
    public string Trouble => TroubleOf(_running);

    /// <summary>What forwards commands to the grains now; null: they go directly to the council.</summary>
    public IRequestCarrier? Carrier =>
        _running is var running && TroubleOf(running).Length == 0 ? running.Carrier : null;

    /// <summary>Null unless this silo's Orleans host runs.</summary>
    public ISessionGrains? SessionGrains => Volatile.Read(ref _sessionGrains);

    /// <summary>Commands that went directly to the council although the silo runs Orleans.</summary>
    public long Bypassed => Interlocked.Read(ref _bypassed);

    /// <summary>Why the silo is not ready yet; otherwise empty.</summary>
    public string ReadinessTrouble
    {
        get
        {
            if (_delaysReadiness && (Carrier is not null || Environment.TickCount64 - _createdMs > ReadinessWaitMs))
                _delaysReadiness = false;
            return _delaysReadiness ? "Orleans has not joined its cluster yet" : "";
        }
    }

    public PlaneFacts Facts
    {
        get
        {
            PlaneChoice running = _running.Choice;
            string trouble = Trouble;
            return new PlaneFacts(running)
            {
                PlaneIsFixed = _settings.Plane is not null,
                ProviderIsFixed =
                    _settings.Clustering is not null || running.Provider == MembershipProvider.Application,
                HasConnection = _hasConnection,
                ActiveSilos = running.Orleans ? ActiveSilos : 0,
                Trouble = trouble[..Math.Min(trouble.Length, PlaneFacts.TroubleMax)],
            };
        }
    }

    /// <summary>The council has reported its record.</summary>
    public void Learn(PlaneChoice? record)
    {
        if (record == _record)
            return;
        _record = record;
        _recorded.Set();
    }

    /// <summary>Waits until the silo should run something else than <paramref name="present"/>. One caller.</summary>
    public async Task WaitForChangeAsync(PlaneChoice present, CancellationToken stop)
    {
        while (Wanted == present)
            await _recorded.WaitAsync(Timeout.InfiniteTimeSpan, stop);
    }

    /// <summary>The silo runs this plane from now on, with the carrier of Orleans' grains if that is Orleans.</summary>
    public void Run(PlaneChoice choice, IRequestCarrier? carrier) => _running = new Running(choice, carrier, "");

    /// <summary>The silo should run Orleans and cannot.</summary>
    public void Fail(PlaneChoice choice, string why) => _running = new Running(choice, null, why);

    public void Offer(ISessionGrains grains) => Volatile.Write(ref _sessionGrains, grains);

    /// <summary>A host that stops late does not withdraw its successor's grains.</summary>
    public void Withdraw(ISessionGrains grains) => Interlocked.CompareExchange(ref _sessionGrains, null, grains);

    /// <summary>A request is given to the carrier. One thread.</summary>
    public void BeginCarrying()
    {
        if (Volatile.Read(ref _carrying) == 0)
            Volatile.Write(ref _progressMs, Environment.TickCount64);
        Interlocked.Increment(ref _carrying);
    }

    /// <summary>The carrier has answered it, or handed it back.</summary>
    public void EndCarrying(CouncilAnswer? answer)
    {
        Volatile.Write(ref _progressMs, Environment.TickCount64);
        Interlocked.Decrement(ref _carrying);
        if (
            answer is CommandAnswer
            && Volatile.Read(ref _bypassing) == 1
            && Interlocked.Exchange(ref _bypassing, 0) == 1
        )
            LogCarried();
    }

    /// <summary>A command goes directly to the council.</summary>
    public void NoteDirect()
    {
        if (!_running.Choice.Orleans)
            return;
        Interlocked.Increment(ref _bypassed);
        if (Trouble is { Length: > 0 } trouble && Interlocked.Exchange(ref _bypassing, 1) == 0)
            LogBypassing(trouble);
    }

    private string TroubleOf(Running running) =>
        running.Carrier is null ? running.Why
        : running.Carrier.Trouble is { Length: > 0 } trouble ? trouble
        : Volatile.Read(ref _carrying) > 0 && Environment.TickCount64 - Volatile.Read(ref _progressMs) > StallMs
            ? "the Orleans host makes no progress"
        : "";

    [LoggerMessage(800, LogLevel.Information, "commands bypass the grains and go directly to the council: {Reason}")]
    private partial void LogBypassing(string reason);

    [LoggerMessage(801, LogLevel.Information, "commands go through the grains again")]
    private partial void LogCarried();

    private sealed record Running(PlaneChoice Choice, IRequestCarrier? Carrier, string Why);
}
