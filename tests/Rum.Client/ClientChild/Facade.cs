namespace Rum.Client.Child;

/// <summary>The static facade, from Init to End, twice.</summary>
internal static class Facade
{
    // Five times the cache.
    private const long Numbers = 2_500_000;

    internal static Task<int> Run(string[] args)
    {
        for (int round = 0; round < 2; round++)
        {
            RumMemory.Init();
            nint numbers = RumMemory.Alloc(Numbers * sizeof(long));
            for (long i = 0; i < Numbers; i += 100)
                RumMemory.At<long>(numbers, i) = i;
            numbers = RumMemory.Realloc(numbers, (Numbers + 1_000_000) * sizeof(long));
            RumMemory.Flush();
            for (long i = 0; i < Numbers; i += 100)
            {
                if (RumMemory.At<long>(numbers, i) == i)
                    continue;
                Console.WriteLine($"number {i} is {RumMemory.At<long>(numbers, i)}");
                return Task.FromResult(1);
            }

            RumMemory.Free(numbers);
            RumMemory.End();
        }

        Console.WriteLine("right");
        return Task.FromResult(0);
    }
}
