using System.Collections.Concurrent;

namespace Rum.KeyValue.Devices;

/// <summary>
/// Threads for the engine's callbacks that may wait for further reads and writes: those of pages and records with
/// collections or large values, which are in a file of their own. On the thread that ends all reads and writes they
/// would wait for themselves. What they wait for ends there at once, so that few are enough.
/// </summary>
internal sealed class Callbacks : IDisposable
{
    private const int Threads = 4;

    private readonly BlockingCollection<DeviceRequest> _ended = [];
    private int _started;

    /// <summary>Has one of them end a request.</summary>
    public void Add(DeviceRequest request)
    {
        if (Volatile.Read(ref _started) == 0 && Interlocked.Exchange(ref _started, 1) == 0)
        {
            for (int i = 0; i < Threads; i++)
                new Thread(Run) { IsBackground = true, Name = "rum-callbacks" }.Start();
        }
        try
        {
            _ended.Add(request);
        }
        catch (InvalidOperationException)
        {
            // The server ends, and these threads have; this one may still not wait.
            ThreadPool.UnsafeQueueUserWorkItem(static late => late.End(), request, preferLocal: false);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _ended.CompleteAdding();

    private void Run()
    {
        foreach (DeviceRequest request in _ended.GetConsumingEnumerable())
            request.End();
    }
}
