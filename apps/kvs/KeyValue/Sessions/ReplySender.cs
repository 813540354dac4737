using System.Buffers;
using System.Text;
using Garnet.networking;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Lookups;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Sessions;

/// <summary>
/// Where the engine's session writes its replies: to the client, or, for what this server asks the engine itself, into
/// a buffer. Other threads send published messages, under the lock of the network's own sender.
/// </summary>
internal sealed unsafe class ReplySender(INetworkSender network, LookupCounter? lookups = null) : INetworkSender
{
    private const int BlockSize = 1 << 16;

    private readonly ArrayBufferWriter<byte> _caught = new();
    private ReplyTracker _tracker;
    private byte[]? _block;

    /// <inheritdoc/>
    public MaxSizeSettings GetMaxSizeSettings => network.GetMaxSizeSettings;

    /// <inheritdoc/>
    public string RemoteEndpointName => network.RemoteEndpointName;

    /// <inheritdoc/>
    public string LocalEndpointName => network.LocalEndpointName;

    /// <summary>What was caught since <see cref="Catch"/>.</summary>
    public ReadOnlySpan<byte> Caught => _caught.WrittenSpan;

    private bool Catches { get; set; }

    /// <summary>From now on what the engine replies goes into <see cref="Caught"/>.</summary>
    public void Catch()
    {
        // Pinned, since the engine keeps pointers into it between two calls.
        _block ??= GC.AllocateUninitializedArray<byte>(BlockSize, pinned: true);
        _caught.ResetWrittenCount();
        Catches = true;
    }

    /// <summary>Replies go to the client again.</summary>
    public void Release() => Catches = false;

    /// <summary>Sends replies of this server's own. Not while the engine holds the sender.</summary>
    public void Send(ReadOnlySpan<byte> replies)
    {
        if (replies.IsEmpty)
            return;
        network.EnterAndGetResponseObject(out _, out _);
        try
        {
            int error = _tracker.FindError(replies, 0);
            SendBlocks(error < 0 ? replies : Reworded(replies, error));
        }
        finally
        {
            network.ExitAndReturnResponseObject();
        }
    }

    /// <summary>Sends a message that ends with a string, under <see cref="Enter"/>. Any thread.</summary>
    public void Push(ReadOnlySpan<byte> start, ReadOnlySpan<byte> text)
    {
        network.EnterAndGetResponseObject(out byte* head, out byte* tail);
        try
        {
            long length = start.Length + (long)text.Length + 2;
            if (length > tail - head)
            {
                SendBlocks(start);
                SendBlocks(text);
                SendBlocks("\r\n"u8);
                return;
            }
            var block = new Span<byte>(head, (int)length);
            start.CopyTo(block);
            text.CopyTo(block[start.Length..]);
            "\r\n"u8.CopyTo(block[^2..]);
            network.SendResponse(0, block.Length);
        }
        finally
        {
            network.ExitAndReturnResponseObject();
        }
    }

    /// <inheritdoc/>
    public bool IsLocalConnection() => network.IsLocalConnection();

    /// <inheritdoc/>
    public void Enter() => network.Enter();

    /// <inheritdoc/>
    public void Exit() => network.Exit();

    /// <inheritdoc/>
    public void EnterAndGetResponseObject(out byte* head, out byte* tail)
    {
        if (Catches)
        {
            head = Block;
            tail = Block + BlockSize;
        }
        else
        {
            network.EnterAndGetResponseObject(out head, out tail);
        }
    }

    /// <inheritdoc/>
    public void ExitAndReturnResponseObject()
    {
        if (!Catches)
            network.ExitAndReturnResponseObject();
    }

    /// <inheritdoc/>
    public void GetResponseObject()
    {
        if (!Catches)
            network.GetResponseObject();
    }

    /// <inheritdoc/>
    public void ReturnResponseObject()
    {
        if (!Catches)
            network.ReturnResponseObject();
    }

    /// <inheritdoc/>
    public byte* GetResponseObjectHead() => Catches ? Block : network.GetResponseObjectHead();

    /// <inheritdoc/>
    public byte* GetResponseObjectTail() => Catches ? Block + BlockSize : network.GetResponseObjectTail();

    /// <inheritdoc/>
    public bool SendResponse(int offset, int size)
    {
        if (!Catches)
        {
            var replies = new ReadOnlySpan<byte>(network.GetResponseObjectHead() + offset, size);
            lookups?.See(replies);
            int error = _tracker.FindError(replies, 0);
            if (error < 0)
                return network.SendResponse(offset, size);
            SendBlocks(Reworded(replies, error));
            return true;
        }
        _caught.Write(new ReadOnlySpan<byte>(Block + offset, size));
        return true;
    }

    /// <inheritdoc/>
    public void SendResponse(byte[] buffer, int offset, int count, object context)
    {
        if (Catches)
            _caught.Write(buffer.AsSpan(offset, count));
        else
            network.SendResponse(buffer, offset, count, context);
    }

    /// <inheritdoc/>
    public void SendCallback(object context) => network.SendCallback(context);

    /// <inheritdoc/>
    public void DisposeNetworkSender(bool waitForSendCompletion) => network.DisposeNetworkSender(waitForSendCompletion);

    /// <inheritdoc/>
    public void Throttle() => network.Throttle();

    /// <inheritdoc/>
    public bool TryClose() => network.TryClose();

    /// <inheritdoc/>
    public void Dispose() => network.Dispose();

    // With a block of the network at hand; without one afterwards, as the engine expects it.
    private void SendBlocks(ReadOnlySpan<byte> replies)
    {
        while (true)
        {
            byte* head = network.GetResponseObjectHead();
            int length = Math.Min(replies.Length, (int)(network.GetResponseObjectTail() - head));
            replies[..length].CopyTo(new Span<byte>(head, length));
            network.SendResponse(0, length);
            replies = replies[length..];
            if (replies.IsEmpty)
                return;
            network.GetResponseObject();
        }
    }

    private ReadOnlySpan<byte> Reworded(ReadOnlySpan<byte> replies, int error)
    {
        var all = new ArrayBufferWriter<byte>(replies.Length + 256);
        int from = 0;
        while (error >= 0)
        {
            int end = _tracker.EndOfError(replies, error);
            if (end < 0)
                break;
            all.Write(replies[from..(error + 1)]);
            all.Write(Encoding.Latin1.GetBytes(ErrorTexts.Of(replies[(error + 1)..(end - 2)])));
            all.Write("\r\n"u8);
            from = end;
            error = _tracker.FindError(replies, end);
        }
        all.Write(replies[from..]);
        return all.WrittenSpan;
    }

    private byte* Block =>
        (byte*)
            System.Runtime.CompilerServices.Unsafe.AsPointer(
                ref System.Runtime.InteropServices.MemoryMarshal.GetArrayDataReference(_block!)
            );
}
