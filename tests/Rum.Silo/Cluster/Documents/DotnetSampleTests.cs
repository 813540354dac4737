using Rum.Cluster.Tests.Programs;

namespace Rum.Cluster.Tests.Documents;

/// <summary>
/// The program in docs/using/dotnet.md leaves memory with a name behind, which it must find when it is run again.
/// </summary>
public sealed class DotnetSampleTests
{
    [Fact]
    public async Task RunsTwice()
    {
        using var directory = new TemporaryDirectory();
        string program = await CSharpProgram.CompileAsync(
            SampleSilo.Block("docs/using/dotnet.md", "csharp") + "Console.WriteLine(table[42]);",
            directory
        );
        using var silo = new SampleSilo(directory);
        for (int run = 0; run < 2; run++)
            await silo.SaysAsync("9.99", "dotnet", program);
    }
}
