namespace Rum.Simulation.Sessions;

/// <summary>Virtual time, and links between nodes that pause and are partitioned.</summary>
internal sealed class SessionNetwork(Random random)
{
    public const long Millisecond = 1_000_000,
        Second = 1000 * Millisecond;

    /// <summary>Silos are the nodes below this one.</summary>
    public const int Programs = 5;

    private readonly PriorityQueue<(int Node, Action Action), (long AtNs, long Order)> _events = new();
    private readonly long[] _pausedUntilNs = new long[Programs + 1];
    private readonly Dictionary<(int From, int To), long> _cutUntilNs = [];
    private long _order;

    public long NowNs { get; private set; } = Second;

    /// <summary>Whether messages are dropped, duplicated and delayed for seconds.</summary>
    public bool IsLossy { get; set; }

    /// <summary>No two nodes' clocks agree.</summary>
    public long ClockOf(int node) => NowNs + (node * 1000 * Second);

    public void After(long delayNs, int node, Action action) =>
        _events.Enqueue((node, action), (NowNs + Math.Max(0, delayNs), _order++));

    public void Send(int from, int to, Action deliver)
    {
        int fate = IsLossy ? random.Next(100) : int.MaxValue;
        if (fate < 2 || NowNs < _cutUntilNs.GetValueOrDefault((from, to)))
            return;
        if (fate < 5)
            After(random.NextInt64(3 * Second), to, deliver);
        if (fate > 3)
            After(random.NextInt64(5 * Millisecond), to, deliver);
    }

    public void Pause(int node, long forNs) => _pausedUntilNs[node] = NowNs + forNs;

    public void Cut(int from, int to, long forNs) => _cutUntilNs[(from, to)] = NowNs + forNs;

    public void Heal()
    {
        IsLossy = false;
        _cutUntilNs.Clear();
    }

    public void Run(long forNs)
    {
        long endNs = NowNs + forNs;
        while (_events.TryPeek(out var next, out var when) && when.AtNs <= endNs)
        {
            _events.Dequeue();
            NowNs = when.AtNs;
            if (NowNs < _pausedUntilNs[next.Node])
                After(_pausedUntilNs[next.Node] - NowNs, next.Node, next.Action);
            else
                next.Action();
        }
        NowNs = endNs;
    }
}
