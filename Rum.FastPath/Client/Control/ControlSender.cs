using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;

namespace Rum.FastPath.Client;

/// <summary>
/// Sends control messages that want no answer, each once: what council members say to each other. One thread.
/// </summary>
internal sealed unsafe class ControlSender : IDisposable
{
    private readonly IDriver _driver;
    private readonly FrameLink _link;
    private uint _counter;
    private long _framesHeld;

    /// <summary>A sender over a driver that is its own from now on.</summary>
    public ControlSender(IDriver driver)
    {
        _driver = driver;
        _link = new FrameLink(driver);
    }

    /// <summary>Sends a message. What the driver doesn't take is lost, as anything may be.</summary>
    public void Send(PeerAddress to, ReadOnlySpan<byte> message)
    {
        if (_link.FragmentsFor(message.Length) > FrameCodec.FragmentsMax)
            return;
        _driver.Look();
        fixed (byte* payload = message)
        {
            ControlFrame control = default;
            FrameCodec.Start(&control.Header, FrameType.Control);
            control.RequestCounter = ++_counter;
            control.MessageCrc = Crc32C.Compute(payload, message.Length);
            _link.SendMessage(to, control.Header, payload, message.Length);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _link.Dispose();
        _driver.Dispose();
    }

    /// <summary>
    /// Whether a frame has had to wait for a key since the last call. It leaves at a later Send or <see cref="Look"/>.
    /// </summary>
    internal bool TakeHeld()
    {
        long before = _framesHeld;
        _framesHeld = _driver is SealedDriver keyed ? keyed.FramesHeld : 0;
        return _framesHeld != before;
    }

    /// <summary>Takes the responses to handshakes, and sends what has waited for them.</summary>
    internal void Look() => _driver.Look();
}
