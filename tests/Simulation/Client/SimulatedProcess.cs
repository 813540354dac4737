using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.Pager.Paging;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Client;

/// <summary>
/// A client process: threads, the real engine over simulated memory, the real page client, and its way to the council.
/// The engine is woken only by what would wake its thread: fault messages, frames, its own deadlines.
/// </summary>
internal sealed class SimulatedProcess : IPagerEvents, IDisposable
{
    private const int MessageBatch = 16;
    private const long SpinNs = 50_000;

    private readonly Surroundings _scenario;
    private readonly SimulatedDriver _endpoint;
    private readonly List<(PagerCommand Command, VirtualThread Thread)> _commands = [];
    private readonly Dictionary<PagerCommand, VirtualThread> _asking = [];
    private readonly Queue<Action> _answers = new();
    private readonly List<(nint Page, bool Protect, VirtualThread Thread)> _batch = [];
    private long _pagerReadyNs,
        _spinUntilNs;
    private bool _preempting;

    public SimulatedProcess(World world, Surroundings scenario, string name, Broken broken)
    {
        World = world;
        _scenario = scenario;
        Name = name;
        _endpoint = world.Network.CreateEndpoint();
        Driver = broken.Client?.Invoke(_endpoint) ?? world.Seals(_endpoint, false);
        Memory = new SimulatedMemory(world, name, scenario.CachePages, scenario.Moves, scenario.MovesZeroPages)
        {
            BusyRate = scenario.BusyRate,
            CopiesFaster = scenario.CopiesFaster,
        };
        Pages = new PageClient(
            new PageClientOptions
            {
                Requests = scenario.Requests,
                AssembliesMax = 24,
                LearnsWritePages = true,
                ResendNsMin = 300_000,
                ClockNs = () => world.NowNs,
                ViewIsStale = () => Control!.ViewIsStale(),
            }
        );
        (IPageMapper mapper, IPageChannel channel) = broken.Pager?.Invoke(this)
            ?? (Memory, new TracedChannel(world, name, Pages));
        Engine = new PagerEngine(
            mapper,
            channel,
            this,
            new PagerEngineOptions
            {
                CachePages = scenario.CachePages,
                EvictionBatch = scenario.EvictionBatch,
                WindowPages = scenario.WindowPages,
                FaultTimeoutNs = scenario.FaultTimeoutNs,
                HashKey = (ulong)world.Seed,
                Defect = broken.Defect,
            }
        );
        Memory.Preempted = Preempt;
        Control = scenario.Connect(this);
    }

    public World World { get; }

    public string Name { get; }

    public IDriver Driver { get; }

    public int Number => _endpoint.Number;

    public SimulatedMemory Memory { get; }

    public PageClient Pages { get; }

    public PagerEngine Engine { get; }

    /// <summary>Its way to the council.</summary>
    public ClientControl Control { get; }

    public SessionId Session { get; set; }

    /// <summary>Of the view that its pager has.</summary>
    public ulong ViewDecree { get; private set; }

    public List<VirtualThread> Threads { get; } = [];

    /// <summary>When it last unmapped a segment of which silos had forgotten a part.</summary>
    public long LeftLost { get; set; } = -1;

    public List<Attachment> Attachments { get; } = [];

    /// <summary>Operations that its threads still begin.</summary>
    public int Budget { get; set; }

    /// <summary>Nothing of it runs until then.</summary>
    public long PausedUntilNs { get; set; }

    /// <summary>Its session ended before it did.</summary>
    public bool Revoked { get; private set; }

    /// <summary>It ended its session itself.</summary>
    public bool Closed { get; set; }

    public bool Ended => Threads.TrueForAll(t => t.Ended);

    public long NextNs
    {
        get
        {
            long next = _answers.Count > 0 ? World.NowNs : Control.NextNs;
            foreach (VirtualThread thread in Threads)
                next = Math.Min(next, thread.NextNs);
            return Math.Max(Math.Min(next, PagerNextNs), PausedUntilNs);
        }
    }

    private long PagerNextNs
    {
        get
        {
            if (Memory.Faults.Count > 0 || _commands.Count > 0)
                return _pagerReadyNs;
            if (!Engine.NeedsSteps)
                return long.MaxValue;
            if (!_endpoint.PrepareWait() || (Engine.Urgent && World.NowNs < _spinUntilNs))
                return _pagerReadyNs;
            return Math.Max(Engine.NextDeadlineNs, _pagerReadyNs);
        }
    }

    public override string ToString() =>
        $"{Name}: {Pages.Outstanding} requests outstanding, {_asking.Count} commands, "
        + $"{Engine.Statistics(0).FaultsWaiting} faults waited for, pager "
        + $"{(Engine.Urgent ? "urgent" : Engine.NeedsSteps ? "at work" : "idle")} until {Engine.NextDeadlineNs}";

    /// <summary>A value for a store: mostly never stored before.</summary>
    public ulong NextValue(long moment) => (ulong)moment << 8 | (uint)Number;

    public void Tick()
    {
        if (World.NowNs < PausedUntilNs)
            return;
        Control.Tick();
        while (_answers.TryDequeue(out Action? answer))
            answer();
        for (int i = 0; i < Threads.Count; i++)
            if (Threads[i].NextNs <= World.NowNs)
                Threads[i].Step();
        if (PagerNextNs <= World.NowNs)
            RunPager();
    }

    public void Send(PagerCommand command, VirtualThread thread)
    {
        _asking.Add(command, thread);
        _commands.Add((command, thread));
    }

    /// <summary>Something that is done as soon as the process runs.</summary>
    public void Post(Action action) => _answers.Enqueue(action);

    /// <summary>
    /// It hears that its session is over; the thread is woken when the pager has taken its memory away.
    /// </summary>
    public void Revoke(VirtualThread thread)
    {
        World.Note(Name, "is told that its session expired");
        Revoked = true;
        thread.Ask(new PagerCommand { Kind = PagerCommandKind.Revoke, Why = RumError.SessionExpired });
    }

    /// <summary>A view has come; an older one changes nothing.</summary>
    public void Adopt(ClusterView view)
    {
        if (view.Decree <= ViewDecree)
            return;
        ViewDecree = view.Decree;
        World.Note(Name, "has the view of decree {0}", (long)view.Decree);
        Pages.SetRoutes(_scenario.Routes(view, Driver));
    }

    public void Completed(PagerCommand command)
    {
        _asking.Remove(command, out VirtualThread? thread);
        World.Note(Name, "pager ends a command: kind {0}, error {1}", (long)command.Kind, (long)command.Result);
        thread!.Result = command.Result;
        thread.Woken();
    }

    public void Waiting(in PageTrouble trouble) =>
        World.Note(Name, "pager waits for page {0}: status {1}", trouble.Page, (long)trouble.Status);

    public void GaveUp(in PageTrouble trouble)
    {
        World.Note(Name, "pager gives up page {0}: status {1}", trouble.Page, (long)trouble.Status);
        _scenario.CheckGivenUp(this, trouble);
    }

    /// <summary>After the end: nothing outstanding, no frame astray.</summary>
    public void CheckEnd()
    {
        Engine.CheckIdle();
        Pages.CheckInvariants();
        if (Pages.Outstanding > 0 || _asking.Count > 0)
            throw World.Wrong(
                $"{Name} ended with {Pages.Outstanding} requests and {_asking.Count} commands outstanding"
            );
        Memory.CheckFrames(empty: true);
    }

    public void Dispose()
    {
        Engine.Dispose();
        Pages.Dispose();
        Memory.Dispose();
    }

    private void RunPager()
    {
        long now = World.NowNs;
        if (Memory.Faults.Count > 0 || _commands.Count > 0)
        {
            int faults = Math.Min(Memory.Faults.Count, 1 + World.Random.Next(MessageBatch));
            _batch.Clear();
            _batch.AddRange(Memory.Faults.GetRange(0, faults));
            Memory.Faults.RemoveRange(0, faults);
            foreach ((nint page, bool protect, VirtualThread _) in _batch)
                Engine.OnFault(page, protect, now);
            if (_commands.Count > 0)
            {
                PagerCommand command = _commands[0].Command;
                _commands.RemoveAt(0);
                Engine.OnCommand(command);
            }
            _spinUntilNs = now + SpinNs;
        }
        if (Engine.Step(now))
            _spinUntilNs = now + SpinNs;
        Engine.CheckInvariants();
        Memory.CheckFrames();
        _pagerReadyNs = now + World.Random.Next(500, 5_000);
    }

    private void Preempt()
    {
        if (_preempting || Threads.Count == 0 || World.Random.Next(24) != 0)
            return;
        VirtualThread thread = Threads[World.Random.Next(Threads.Count)];
        if (thread.NextNs == long.MaxValue || thread.Ended)
            return;
        _preempting = true;
        thread.Step();
        _preempting = false;
    }
}
