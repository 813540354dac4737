using System.Diagnostics;
using System.Text.Json;

namespace Rum.Map.Bench;

/// <summary>The latencies of a workload over several turns. Each caller picks at random among its own keys.</summary>
internal sealed class Measurement(Workload workload, int callers)
{
    private readonly List<double> _latenciesUs = [];
    private TimeSpan _elapsed;

    public async Task RunAsync(TimeSpan time)
    {
        long start = Stopwatch.GetTimestamp();
        List<double>[] all = await Task.WhenAll(
            Enumerable.Range(0, callers).Select(one => CallAsync(one, start, time))
        );
        _elapsed += Stopwatch.GetElapsedTime(start);
        _latenciesUs.AddRange(all.SelectMany(static latencies => latencies));
    }

    public string ToJson(string name)
    {
        _latenciesUs.Sort();
        return JsonSerializer.Serialize(
            new
            {
                name,
                p50_us = _latenciesUs[_latenciesUs.Count / 2],
                p99_us = _latenciesUs[_latenciesUs.Count * 99 / 100],
                ops_per_s = _latenciesUs.Count / _elapsed.TotalSeconds,
            }
        );
    }

    private async Task<List<double>> CallAsync(int caller, long start, TimeSpan time)
    {
        var latenciesUs = new List<double>();
        for (long begin; Stopwatch.GetElapsedTime(start, begin = Stopwatch.GetTimestamp()) < time; )
        {
            await workload.Call((Random.Shared.Next(Workload.Keys / callers) * callers) + caller);
            latenciesUs.Add(Stopwatch.GetElapsedTime(begin).TotalMicroseconds);
        }
        return latenciesUs;
    }
}
