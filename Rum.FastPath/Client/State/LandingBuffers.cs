using Rum.Core;
using Rum.FastPath.Drivers;

namespace Rum.FastPath.Client;

/// <summary>
/// Buffers lent to receive pages into, for drivers that don't bring their own memory. One is here, or in a port's
/// frames, or its owner's again with a completion.
/// </summary>
internal sealed unsafe class LandingBuffers
{
    // Each is a page less for the owner's cache. A burst has more frames, but most are fragments or have a place.
    private const int PerPort = 32;

    private readonly nint[] _buffers = new nint[1024];

    /// <summary>Those that are here.</summary>
    public int Count { get; private set; }

    /// <summary>As many as there may be.</summary>
    public int Capacity => _buffers.Length;

    /// <summary>How many are wanted in all.</summary>
    public int Wanted { get; private set; }

    public void Add(byte* buffer)
    {
        Invariant.Check(Count < _buffers.Length);
        _buffers[Count++] = (nint)buffer;
    }

    /// <summary>Other ports are there to be received from.</summary>
    public void SetPorts(ClientPort[] ports) =>
        Wanted = Math.Min(ports.Count(static port => port.UsesLanding) * PerPort, _buffers.Length);

    /// <summary>Gives so many frames of a port a buffer each, as far as there are any.</summary>
    public void Fill(ClientPort port, int frames)
    {
        for (int i = 0; i < frames && Count > 0; i++)
            if (port.Rx[i].Landing == null)
                port.Rx[i].Landing = (byte*)_buffers[--Count];
    }

    /// <summary>Nothing more is received there.</summary>
    public void TakeBack(ClientPort port)
    {
        foreach (ref RxFrame frame in port.Rx.AsSpan())
        {
            if (frame.Landing != null)
                Add(frame.Landing);
            frame.Landing = null;
        }
    }
}
