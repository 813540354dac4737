using Rum.Cluster.Tests.Programs;

namespace Rum.Cluster.Tests.Documents;

/// <summary>The programs in docs/using/files.md: the one in C# appends to a file, which that in C finds.</summary>
public sealed class FileSampleTests
{
    [Fact]
    public async Task BothAppendToOneFile()
    {
        using var directory = new TemporaryDirectory();
        string managed = await CSharpProgram.CompileAsync(Block("csharp"), directory);
        File.WriteAllText(
            directory.File("native.c"),
            $$"""
            #include <rum.h>
            #include <stdio.h>
            int main(void)
            {
                if (rum_init(NULL) != 0) { puts(rum_last_error()); return 1; }
                {{Block("c")}}
                printf("%.*s, %lld bytes\n", (int)read, buffer, (long long)read);
                return rum_end();
            }
            """
        );
        string native = NativeProgram.Compile(directory.File("native.c"), directory);
        using var silo = new SampleSilo(directory);
        await silo.SaysAsync("log: 5", "dotnet", managed);
        await silo.SaysAsync("log: 10", "dotnet", managed);
        await silo.SaysAsync("hellohellohello, 15 bytes", native);
        (int exit, _, string errors) = await RumProcess.RunAsync("segment", "show", "app", "--silo", silo.Address);
        Assert.True(exit == 0, errors);
        (exit, _, errors) = await RumProcess.RunAsync("segment", "show", "apps", "--silo", silo.Address);
        Assert.True(exit == 1 && errors.Contains("no segment or directory 'apps'"), errors);
    }

    private static string Block(string language) => SampleSilo.Block("docs/using/files.md", language);
}
