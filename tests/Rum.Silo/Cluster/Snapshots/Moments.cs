using System.Globalization;

namespace Rum.Cluster.Tests.Recovery;

/// <summary>Runs moments.c and the command line against one cluster.</summary>
internal sealed class Moments(string program, TestCluster cluster, string keyFile = "")
{
    /// <summary>The moment of a new segment.</summary>
    public const long First = 1024;

    /// <summary>The steps that a writer has flushed, each with the Unix time in milliseconds just after that.</summary>
    public static (long Step, long TimeMs)[] Steps(NativeProgram writer) =>
        [
            .. from line in writer.Lines
            where line.StartsWith("step ", StringComparison.Ordinal)
            select (Number(line, 1), Number(line, 2)),
        ];

    public static long MomentOf(NativeProgram run) =>
        Number(run.Lines.Single(static line => line.StartsWith("moment ", StringComparison.Ordinal)), 1);

    public NativeProgram Start(params string[] arguments) =>
        NativeProgram.Start(
            program,
            new()
            {
                ["RUM_MACHINES"] = cluster.Machines,
                ["RUM_KEY_FILE"] = keyFile,
                ["RUM_CACHE"] = "8M",
            },
            arguments
        );

    public async Task CreateAsync(string name, int copies)
    {
        using NativeProgram run = await RunAsync("create", name, $"{copies}");
    }

    public async Task WriteAsync(string name, int steps)
    {
        using NativeProgram run = await RunAsync("write", name, $"{steps}");
    }

    /// <summary>Fails if the segment is not entirely from one moment.</summary>
    public async Task<long> VerifyAsync(string name)
    {
        using NativeProgram run = await RunAsync("verify", name);
        return MomentOf(run);
    }

    /// <summary>
    /// Runs <c>rum</c> with the cluster's root key, checks its exit code, and returns all its output.
    /// </summary>
    public async Task<string> RumAsync(int exit, params string[] arguments)
    {
        CommandResult run = await cluster.RumAsync(arguments);
        Assert.True(run.Exit == exit, $"rum {string.Join(' ', arguments)}:\n{run.Said}");
        return run.Said;
    }

    public RumProcess StartRum(params string[] arguments) =>
        RumProcess.Start(
            new Dictionary<string, string>
            {
                ["RUM_MACHINES"] = cluster.Machines,
                ["RUM_KEY_FILE"] = cluster.KeyFile ?? "",
            },
            arguments
        );

    private async Task<NativeProgram> RunAsync(params string[] arguments)
    {
        Needs.Userfaultfd();
        NativeProgram run = Start(arguments);
        try
        {
            Assert.True(await run.ExitAsync() == 0, $"moments {string.Join(' ', arguments)}:\n{run.Output}");
            return run;
        }
        catch
        {
            run.Dispose();
            throw;
        }
    }

    private static long Number(string line, int word) =>
        long.Parse(line.Split(' ')[word], CultureInfo.InvariantCulture);
}
