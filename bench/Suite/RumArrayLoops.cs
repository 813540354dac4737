using System.Diagnostics;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.Bench;

/// <summary>Sums a <see cref="RumArray{T}"/> of ones. It prints pages a second.</summary>
internal static class RumArrayLoops
{
    private const int PageValues = Layout.PageSize / sizeof(float);

    /// <summary>Measures against a running silo. A local array is also summed in other ways.</summary>
    public static async Task<int> RunAsync(string machines, int mib, int cacheMib)
    {
        var options = new RumClientOptions { Machines = machines, CacheBytes = (long)cacheMib << 20 };
        await using RumClient client = await RumClient.ConnectAsync(options);
        RumSegment segment = await client.AllocateAsync((long)mib << 20);
        var array = new RumArray<float>(segment);
        bool isLocal = mib < cacheMib;
        List<string> rates = [];
        Time("fill", 1, array.Length, () => array.Chunks().Sum(static chunk => Fill(chunk.Span)));
        Time("scan", isLocal ? 20 : 2, array.Length, () => array.Chunks().Sum(static chunk => Sum(chunk.Span)));
        if (isLocal)
        {
            float[] floats = new float[array.Length];
            Fill(floats);
            RumArray<float> part = array.Slice(0, array.Length / 8);
            Time("floats", 20, array.Length, () => Sum(floats));
            Time("indexer", 4, part.Length, () => SumByIndex(part));
            Time("copies", 1, part.Length, () => SumByCopies(segment, part.Length));
        }
        Console.WriteLine($"{{{string.Join(',', rates)}}}");
        return ExitCode.Ok;

        void Time(string name, int passes, long values, Func<long> sum)
        {
            var clock = Stopwatch.StartNew();
            for (int pass = 0; pass < passes; pass++)
                if (sum() != values)
                    throw new CommandFailedException(ExitCode.Failed, "the array has a wrong sum");
            rates.Add($"\"{name}\":{(long)(passes * values / PageValues / clock.Elapsed.TotalSeconds)}");
        }
    }

    private static long Fill(Span<float> values)
    {
        values.Fill(1);
        return values.Length;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static long Sum(ReadOnlySpan<float> values)
    {
        long total = 0;
        for (int at = 0; at < values.Length; at += PageValues)
        {
            Vector<float> sums = default;
            foreach (Vector<float> some in MemoryMarshal.Cast<float, Vector<float>>(values.Slice(at, PageValues)))
                sums += some;
            total += (long)Vector.Sum(sums);
        }
        return total;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static long SumByIndex(RumArray<float> array)
    {
        double sum = 0;
        for (long i = 0; i < array.Length; i++)
            sum += array[i];
        return (long)sum;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static long SumByCopies(RumSegment segment, long count)
    {
        double sum = 0;
        Span<float> value = [0];
        for (long i = 0; i < count; i++)
        {
            segment.Read(i * sizeof(float), MemoryMarshal.AsBytes(value));
            sum += value[0];
        }
        return (long)sum;
    }
}
