namespace Rum.Cluster.Tests.Programs;

/// <summary>A running holder.c, whose cache is too small to keep what it writes.</summary>
internal sealed class Holder : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public Holder(TestCluster cluster, string? library = null, string? key = null)
    {
        Needs.Userfaultfd();
        Process = NativeProgram.Start(
            NativeProgram.CompileOwn("holder", _directory),
            new()
            {
                ["RUM_MACHINES"] = cluster.Machines,
                ["RUM_KEY_FILE"] = key ?? cluster.KeyFile ?? "",
                ["RUM_CACHE"] = "1M",
                ["RUM_START_TIMEOUT"] = "60",
                ["LD_LIBRARY_PATH"] = library ?? "",
            }
        );
    }

    public NativeProgram Process { get; }

    /// <summary>Runs a program that obeys some lines and exits.</summary>
    public static async Task RunAsync(TestCluster cluster, params string[] lines)
    {
        using var holder = new Holder(cluster);
        await holder.DoAsync(lines);
        Assert.True(await holder.Process.EndAsync() == 0, holder.Process.Output);
    }

    public async Task DoAsync(params string[] lines)
    {
        foreach (string line in lines)
            Assert.Equal((line, "done"), (line, await AskAsync(line)));
    }

    public async Task<string> AskAsync(string line)
    {
        int before = Process.PrintedLines.Length;
        Process.Say(line);
        await Eventually.Async(
            () => Process.PrintedLines.Length > before || Process.HasExited,
            $"an answer to '{line}'",
            () => Process.Output
        );
        return Process.PrintedLines.ElementAtOrDefault(before) ?? $"exited: {Process.Output}";
    }

    public void Dispose()
    {
        Process.Dispose();
        _directory.Dispose();
    }
}
