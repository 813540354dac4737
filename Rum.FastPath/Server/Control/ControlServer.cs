using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server;

/// <summary>
/// Takes control requests at a port, and nothing else: for who carries commands out without being a silo. It has a
/// thread, which sleeps until something comes.
/// </summary>
public sealed unsafe class ControlServer : IDisposable
{
    private readonly Incarnation _incarnation;
    private readonly PageServerOptions _options = new();
    private readonly WakeEvent _wake = new();
    private readonly ServerPort _port;
    private readonly ControlMessages _control;
    private readonly Thread _thread;
    private PageServerCounters _counters;
    private volatile bool _stop;

    /// <summary>Starts the thread. Takes over the driver, which must be one that can be waited for.</summary>
    public ControlServer(Incarnation incarnation, IDriver driver, IControlSink sink)
    {
        Invariant.Check(driver.WaitDescriptor >= 0);
        _incarnation = incarnation;
        _port = new ServerPort(driver, 0);
        _control = new ControlMessages([_port], sink, incarnation, _wake, _options);
        _thread = new Thread(Run) { IsBackground = true, Name = "rum-commands" };
        _thread.Start();
    }

    /// <summary>As <see cref="PageServer.Answer(ControlRequest, RumError, ReadOnlySpan{byte})"/>. Any thread.</summary>
    public bool Answer(ControlRequest request, RumError error, ReadOnlySpan<byte> payload) =>
        _control.Answer(request, error, payload);

    /// <summary>Ends the thread, and disposes the driver.</summary>
    public void Dispose()
    {
        if (_stop)
            return;
        _stop = true;
        _wake.Set();
        _thread.Join();
        _control.Dispose();
        _port.Dispose();
        _port.Driver.Dispose();
        _wake.Dispose();
    }

    private void Run()
    {
        ReadOnlySpan<int> descriptors = [_wake.Descriptor, _port.Driver.WaitDescriptor];
        while (!_stop)
        {
            if (Poll(MonotonicClock.NowNs) > 0)
                continue;
            bool idle = _port.Driver.PrepareWait() && _port.IsEmpty && !_control.HasAnswers,
                woken = false;
            if (idle && !_stop)
                Polling.WaitReadable(descriptors, -1, out woken);
            if (woken)
                _wake.Clear();
            _port.Driver.FinishWait();
            // The driver pushes back.
            if (!idle)
                _ = Scheduling.sched_yield();
        }
    }

    private int Poll(long nowNs)
    {
        if (!_port.Flush() && !_port.GivesUp(nowNs, _options.BackPressureNsMax, ref _counters.AnswersDropped))
            return 0;
        _port.Driver.Release();
        int received = _port.Driver.Receive(_port.Rx);
        foreach (ref readonly RxFrame frame in _port.Rx.AsSpan(0, received))
        {
            FrameFault fault = _port.Open(frame, out FrameHeader* header);
            if (fault != FrameFault.None)
                _counters.Faults[(int)fault]++;
            if (fault == FrameFault.Version && header->Type < FrameType.ReadAnswer)
                _port.AnswerVersion(frame.Peer, _incarnation);
            if (fault == FrameFault.None && header->Type == FrameType.Control)
                _control.Handle(_port, frame, (ControlFrame*)header, nowNs, ref _counters);
        }
        return received + (_port.Flush() ? _control.Send(_port, generation: 0, nowNs, ref _counters) : 0);
    }
}
