using Rum.FastPath.Drivers;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Agent;

/// <summary>The data plane of <c>rum agent</c>: an agent whose port has no other user. Takes over both.</summary>
internal sealed class AgentServer(PortAgent agent) : IPollable
{
    private const int Burst = 64;

    private readonly RxFrame[] _frames = new RxFrame[Burst];
    private readonly WakeEvent _wake = new();

    public long PageFrames => agent.Forwarded;

    public long ClientFrames => agent.Forwarded;

    public int Poll(long nowNs)
    {
        long before = agent.Forwarded;
        // What is for no program, such as a client's broadcast, is dropped.
        int foreign = agent.Poll(nowNs, _frames);
        if (foreign > 0)
            agent.Port.Driver.Release();
        return foreign + (int)(agent.Forwarded - before);
    }

    public int WaitDescriptors(Span<int> descriptors)
    {
        descriptors[0] = _wake.Descriptor;
        descriptors[1] = agent.WaitDescriptor;
        descriptors[2] = agent.Port.Driver.WaitDescriptor;
        return descriptors[2] < 0 ? -1 : 3;
    }

    public long WaitNs(long nowNs) => agent.NeedsTimer ? AgentWindow.QuietNs : long.MaxValue;

    public bool PrepareWait() => agent.PrepareWait();

    public void FinishWait(bool woken)
    {
        if (woken)
            _wake.Clear();
        agent.FinishWait();
    }

    public void WakeUp() => _wake.Set();

    public void Dispose()
    {
        agent.Dispose();
        agent.Port.Driver.Dispose();
        _wake.Dispose();
    }
}
