using Rum.Cluster.Tests.Programs;

namespace Rum.Cluster.Tests.Documents;

/// <summary>What the documents promise is tried.</summary>
public sealed class ReadmeTests
{
    [Fact]
    public async Task TheCExampleCompilesAndRuns()
    {
        using var directory = new TemporaryDirectory();
        File.WriteAllText(directory.File("program.c"), SampleSilo.Block("README.md", "c"));
        string program = NativeProgram.Compile(directory.File("program.c"), directory);
        using var silo = new SampleSilo(directory);
        await silo.SaysAsync("42 42", program);
    }

    [Fact]
    public async Task TheCSharpExampleCompilesAndRunsTwice()
    {
        using var directory = new TemporaryDirectory();
        string program = await CSharpProgram.CompileAsync(SampleSilo.Block("README.md", "csharp"), directory);
        using var silo = new SampleSilo(directory);
        await silo.SaysAsync("42", "dotnet", program);
        await silo.SaysAsync("42", "dotnet", program);
    }
}
