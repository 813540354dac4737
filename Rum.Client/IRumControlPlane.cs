namespace Rum;

/// <summary>
/// Another way to find the silos than a machines file, such as Orleans. Disposed after the clients that use it.
/// </summary>
public interface IRumControlPlane : IAsyncDisposable
{
    /// <summary>
    /// Makes itself ready and returns the settings to connect with: where the silos are.
    /// </summary>
    ValueTask<RumClientOptions> PrepareAsync(RumClientOptions options, CancellationToken cancellationToken = default);
}
