using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Sessions;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Linux;

namespace Rum.Pager.Session;

/// <summary>
/// The lines by which application threads ask the council, each a socket and a request slot: who asks has one for
/// itself and waits on it for its answer, so that commands of several threads are under way side by side and the
/// council decides them together. Lines are opened when more threads ask at a time than ever before.
/// </summary>
internal sealed class CommandLines : IDisposable
{
    /// <summary>Commands under way at a time; further threads wait for a line.</summary>
    public const int Max = 16;

    private static readonly TimeSpan IdlePatience = TimeSpan.FromSeconds(1);

    private readonly Func<ControlClient> _open;

    // Sockets are theirs, not the asking thread's.
    private readonly Workers? _workers = Workers.Current;
    private readonly RequestSlots _slots = new(Max);
    private readonly Line?[] _lines = new Line?[Max];
    private readonly object _lock = new();

    // Who answered last: a line that was not used for long needn't find out by itself where the leader is now.
    private PeerAddress? _answered;
    private bool _closed;

    /// <summary>Lines that <paramref name="open"/> opens.</summary>
    public CommandLines(Func<ControlClient> open) => _open = open;

    /// <summary>Says, before the first is taken, who answers.</summary>
    public void TurnTo(PeerAddress address) => _answered = address;

    /// <summary>
    /// Waits for a line, for ever without <paramref name="patience"/>. See <see cref="RequestSlots.TryTake"/>; null:
    /// they are closed, or none came in time.
    /// </summary>
    public Line? Take(SessionId session, TimeSpan? patience, out RequestId id, out bool settles)
    {
        long end = patience is { } most ? MonotonicClock.NowNs + (long)most.TotalNanoseconds : long.MaxValue;
        PeerAddress? ask;
        lock (_lock)
        {
            while (true)
            {
                (id, settles) = (default, false);
                if (_closed)
                    return null;
                if (_slots.TryTake(session, out id, out settles))
                    break;
                long left = end - MonotonicClock.NowNs;
                if (left <= 0)
                    return null;
                Monitor.Wait(
                    _lock,
                    patience is null ? Timeout.InfiniteTimeSpan : TimeSpan.FromMicroseconds(left / 1000)
                );
            }
            ask = _answered;
        }
        try
        {
            Line line = _lines[id.Slot] ??= new Line(_workers is null ? _open() : _workers.Run(_open), _workers);
            if (ask is { } address)
                line.Client.TurnTo(address);
            return line;
        }
        catch
        {
            // Nothing was asked, so what was settled is and what was not is not.
            Give(id, answered: !settles);
            throw;
        }
    }

    /// <summary>Gives a line back; not <paramref name="answered"/>: its request may still be decided.</summary>
    public void Give(RequestId id, bool answered)
    {
        lock (_lock)
        {
            if (answered && _lines[id.Slot] is { } line && line.Client.Current != _answered)
                _answered = line.Client.Current;
            _slots.Give(id.Slot, answered);
            Monitor.PulseAll(_lock);
        }
    }

    /// <summary>Gives out no line any more, also to those who wait for one.</summary>
    public void Close()
    {
        lock (_lock)
        {
            _closed = true;
            Monitor.PulseAll(_lock);
        }
    }

    /// <summary>
    /// Closes, and closes the sockets when nobody has a line any more; one that is held for longer is left to the end
    /// of the process.
    /// </summary>
    public void Dispose()
    {
        Close();
        lock (_lock)
        {
            long end = MonotonicClock.NowNs + (long)IdlePatience.TotalNanoseconds;
            for (long left; !_slots.Idle; Monitor.Wait(_lock, TimeSpan.FromMicroseconds(left / 1000)))
            {
                left = end - MonotonicClock.NowNs;
                if (left <= 0)
                    return;
            }
        }
        foreach (Line? line in _lines)
            line?.Client.Dispose();
        Array.Clear(_lines);
    }

    /// <summary>A line, of the thread that has taken it. With workers, its calls run on one of them.</summary>
    internal sealed record Line(ControlClient Client, Workers? Workers = null)
    {
        public byte[] Request { get; } = new byte[RequestCodec.BytesMax];
    }
}
