using Garnet.networking;

namespace Rum.KeyValue.Sessions;

/// <summary>The network of a session that has no client.</summary>
internal sealed unsafe class NoNetwork : INetworkSender
{
    /// <inheritdoc/>
    public MaxSizeSettings GetMaxSizeSettings { get; } = new();

    /// <inheritdoc/>
    public string RemoteEndpointName => "";

    /// <inheritdoc/>
    public string LocalEndpointName => "";

    /// <inheritdoc/>
    public bool IsLocalConnection() => true;

    /// <inheritdoc/>
    public void Enter()
    {
        // Nobody else uses it.
    }

    /// <inheritdoc/>
    public void EnterAndGetResponseObject(out byte* head, out byte* tail) => throw new NotSupportedException();

    /// <inheritdoc/>
    public void Exit()
    {
        // As above.
    }

    /// <inheritdoc/>
    public void ExitAndReturnResponseObject() => throw new NotSupportedException();

    /// <inheritdoc/>
    public void GetResponseObject() => throw new NotSupportedException();

    /// <inheritdoc/>
    public void ReturnResponseObject() => throw new NotSupportedException();

    /// <inheritdoc/>
    public byte* GetResponseObjectHead() => null;

    /// <inheritdoc/>
    public byte* GetResponseObjectTail() => null;

    /// <inheritdoc/>
    public bool SendResponse(int offset, int size) => throw new NotSupportedException();

    /// <inheritdoc/>
    public void SendResponse(byte[] buffer, int offset, int count, object context) => throw new NotSupportedException();

    /// <inheritdoc/>
    public void SendCallback(object context) => throw new NotSupportedException();

    /// <inheritdoc/>
    public void DisposeNetworkSender(bool waitForSendCompletion)
    {
        // There is none.
    }

    /// <inheritdoc/>
    public void Throttle()
    {
        // Nothing is sent.
    }

    /// <inheritdoc/>
    public bool TryClose() => false;

    /// <inheritdoc/>
    public void Dispose()
    {
        // There is none.
    }
}
