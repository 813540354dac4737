namespace Rum.Testing;

/// <summary>
/// An empty development silo for a test. Until it is disposed, it is the default cluster of this process and of new
/// child processes: <see cref="RumClient"/> and <see cref="RumMemory"/> find it without options. Thread-safe.
/// </summary>
public sealed class RumTestSilo : IAsyncDisposable
{
    // Another process may take a port before the silo binds it.
    private const int StartsMax = 3;

    private const string Waiting =
        "Another RumTestSilo of this process is not disposed yet. A process has one RUM session, so its test silos "
        + "take turns. Dispose that silo, or share it between the tests.";

    private static readonly SemaphoreSlim Turn = new(1);

    private readonly ChildSilo _silo;
    private readonly Dictionary<string, string?> _replaced = [];
    private int _disposed;

    private RumTestSilo(ChildSilo silo)
    {
        _silo = silo;
        foreach ((string name, string value) in silo.Launch.ClientVariables)
        {
            _replaced[name] = Environment.GetEnvironmentVariable(name);
            Environment.SetEnvironmentVariable(name, value);
        }
    }

    /// <summary>For <c>AddRumClient</c> and <see cref="RumClientOptions.Parse"/>.</summary>
    public string ConnectionString => _silo.Launch.ConnectionString;

    /// <summary>For the shared map's option <c>Endpoints</c>.</summary>
    public string MapEndpoint => _silo.Launch.MapEndpoint;

    /// <summary>The address of the silo's dashboard.</summary>
    public Uri Dashboard => _silo.Launch.Dashboard;

    /// <summary>The last 1,000 lines that the silo has printed.</summary>
    public string Log => _silo.Log;

    /// <summary>
    /// Starts a silo, and returns when it serves. A process has one session, so this first waits until the process's
    /// previous test silo is disposed.
    /// </summary>
    /// <param name="memoryBytes">Its capacity, at least 1 MiB. Only stored pages take memory.</param>
    /// <param name="cancellationToken">Cancels the start, and leaves no process behind.</param>
    /// <exception cref="InvalidOperationException">The silo exited; the message has its log.</exception>
    /// <exception cref="TimeoutException">It waited ten minutes for its turn, or two for the silo.</exception>
    /// <exception cref="PlatformNotSupportedException">This is not x86-64 Linux.</exception>
    public static async Task<RumTestSilo> StartAsync(
        long memoryBytes = SiloLaunch.DefaultMemoryBytes,
        CancellationToken cancellationToken = default
    )
    {
        if (!await Turn.WaitAsync(TimeSpan.FromMinutes(1), cancellationToken).ConfigureAwait(false))
        {
            Console.Error.WriteLine(Waiting);
            if (!await Turn.WaitAsync(TimeSpan.FromMinutes(9), cancellationToken).ConfigureAwait(false))
                throw new TimeoutException(Waiting);
        }
        try
        {
            return new RumTestSilo(await LaunchAsync(memoryBytes, cancellationToken).ConfigureAwait(false));
        }
        catch
        {
            Turn.Release();
            throw;
        }
    }

    /// <summary>Stops the silo, which discards its data. Dispose its clients first.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        foreach ((string name, string? value) in _replaced)
            Environment.SetEnvironmentVariable(name, value);
        Turn.Release();
        await _silo.DisposeAsync().ConfigureAwait(false);
    }

    private static async Task<ChildSilo> LaunchAsync(long memoryBytes, CancellationToken cancellation)
    {
        for (int starts = 1; ; starts++)
        {
            var silo = new ChildSilo(new SiloLaunch(memoryBytes));
            bool serves = false;
            try
            {
                serves = await silo.WaitUntilServingAsync(cancellation).ConfigureAwait(false);
            }
            finally
            {
                if (!serves)
                    await silo.DisposeAsync().ConfigureAwait(false);
            }
            if (serves)
                return silo;
            if (starts == StartsMax)
                throw new InvalidOperationException($"The silo exited at its start. Its log:\n{silo.Log}");
        }
    }
}
