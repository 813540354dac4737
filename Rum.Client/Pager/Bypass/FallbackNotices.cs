using System.Net;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;

namespace Rum.Pager.Bypass;

/// <summary>
/// Notifies silos over UDP that this program cannot reach them over DPDK, so that <c>rum status</c> and their metrics
/// show it. A silo forgets a notice that is not repeated. One thread.
/// </summary>
internal sealed unsafe class FallbackNotices : IDisposable
{
    private const long HandshakeNs = 50_000_000;

    private readonly uint _program = (uint)Random.Shared.Next(1, int.MaxValue);
    private IPEndPoint[] _silos = [];
    private IDriver? _driver;
    private long _dueNs;

    /// <summary>Sends a notice to each of them, if one is due.</summary>
    public void Send(IPEndPoint[] silos)
    {
        if (!silos.SequenceEqual(_silos))
        {
            Dispose();
            (_silos, _dueNs) = (silos, 0);
        }
        if (silos.Length == 0 || MonotonicClock.NowNs < _dueNs)
            return;
        _dueNs = MonotonicClock.NowNs + (ProbeFrames.NoticeEveryNs / 2);
        try
        {
            _driver ??= ProcessKeys.Seal(UdpDriver.Toward(silos));
        }
        catch (IOException)
        {
            // Out of descriptors, or no route: the program has reported the fallback itself, and tries again.
            return;
        }
        using var link = new FrameLink(_driver);
        foreach (IPEndPoint silo in silos)
        {
            var notice = (ProbeRequest*)link.Begin(FrameType.Hello);
            (notice->Notice, notice->ProgramId) = (ProbeFrames.FallbackNotice, _program);
            link.Add(UdpPeer.From(silo), ProbeFrames.Pad(&notice->Header, 0));
            link.Flush();
            link.Clear();
        }
        // With keys, a first notice leaves when the handshake's response is read.
        SiloDiscovery.Wait(_driver, HandshakeNs);
        var answers = new RxFrame[16];
        while (_driver.Receive(answers) > 0)
            _driver.Release();
    }

    public void Dispose()
    {
        _driver?.Dispose();
        _driver = null;
    }
}
