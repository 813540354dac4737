using Rum.Testing;

namespace Rum.Client.Child;

/// <summary>A user's tests, which change their process's default cluster.</summary>
internal static class TestSilos
{
    internal static async Task<int> Run(string[] _)
    {
        await Task.WhenAll(TestAsync(), TestAsync());
        Console.WriteLine($"restored {Environment.GetEnvironmentVariable("RUM_MACHINES")}");
        try
        {
            await RumTestSilo.StartAsync(long.MaxValue);
        }
        catch (InvalidOperationException e)
        {
            Console.WriteLine(e.Message);
        }
        RumTestSilo abandoned = await RumTestSilo.StartAsync();
        Console.WriteLine($"abandoned {abandoned.ConnectionString}");
        return 0;
    }

    private static async Task TestAsync()
    {
        await using RumTestSilo silo = await RumTestSilo.StartAsync();
        RumMemory.Init();
        Console.WriteLine($"visit {++RumMemory.Span(RumMemory.GetOrAlloc(1 << 20, "hello"), 1)[0]}");
        RumMemory.End();
    }
}
