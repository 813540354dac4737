namespace Rum.FastPath.Drivers;

/// <summary>A driver that sends from buffers of its own, into which frames can be sealed instead of copied.</summary>
internal interface IBufferedDriver
{
    /// <summary>As <see cref="IDriver.Send"/>, but the writer fills the buffers.</summary>
    int Send(ReadOnlySpan<TxFrame> frames, IFrameWriter writer);
}
