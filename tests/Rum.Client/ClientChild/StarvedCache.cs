using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace Rum.Client.Child;

/// <summary>Makes 200 concurrent synchronous calls of each kind while every thread of the pool is blocked.</summary>
internal static class StarvedCache
{
    internal static Task<int> Run(string[] endpoints)
    {
        int threads = Environment.ProcessorCount;
        if (!ThreadPool.SetMaxThreads(threads, threads))
            return Task.FromResult(2);
        using var blocked = new CountdownEvent(threads);
        for (int i = 0; i < threads; i++)
            ThreadPool.QueueUserWorkItem(_ =>
            {
                blocked.Signal();
                Thread.Sleep(Timeout.Infinite);
            });
        blocked.Wait();

        using ServiceProvider services = new ServiceCollection()
            .AddRumSharedCache(options =>
                (options.Endpoints, options.Timeout, options.ConnectTimeout) = (
                    endpoints[0],
                    TimeSpan.FromMinutes(2),
                    null
                )
            )
            .BuildServiceProvider();
        IDistributedCache cache = services.GetRequiredService<IDistributedCache>();
        int wrong = 0;
        Thread[] callers = [.. Enumerable.Range(0, 200).Select(i => new Thread(() => Call($"starved {i}", i)))];
        Array.ForEach(callers, static caller => caller.Start());
        Array.ForEach(callers, static caller => caller.Join());
        return Task.FromResult(wrong == 0 ? 0 : 1);

        void Call(string key, int number)
        {
            // One value is larger than a socket's buffer.
            string value = key.PadRight(number == 0 ? 6 << 20 : 100);
            cache.SetString(key, value);
            cache.Refresh(key);
            bool found = cache.GetString(key) == value;
            cache.Remove(key);
            if (!found || cache.Get(key) is not null)
                Interlocked.Increment(ref wrong);
        }
    }
}
