namespace Rum.Cluster.Tests.Segments;

/// <summary>Runs the roles of Programs/versions.c, and reads what they report.</summary>
internal sealed class VersionPrograms : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly List<NativeProgram> _started = [];
    private readonly string _program;

    public VersionPrograms(TestCluster cluster)
    {
        Needs.Userfaultfd();
        _program = NativeProgram.CompileOwn("versions", _directory);
        Environment = new()
        {
            ["RUM_MACHINES"] = cluster.Machines,
            ["RUM_CACHE"] = "1M",
            ["RUM_START_TIMEOUT"] = "60",
        };
    }

    public Dictionary<string, string> Environment { get; }

    public IReadOnlyList<NativeProgram> Started => _started;

    /// <summary>The versions that a program has published or checked.</summary>
    public static (ulong Version, string Digest)[] ReportsOf(NativeProgram program) =>
        [
            .. from line in program.Lines
            let words = line.Split(' ')
            where words is ["published" or "read", _, _]
            select (ulong.Parse(words[1], null), words[2]),
        ];

    /// <summary>Waits until a program reports this version or a later one.</summary>
    public static Task ReachesAsync(NativeProgram program, ulong version) =>
        Eventually.Async(
            () =>
            {
                Assert.False(program.HasExited, program.Output);
                return NewestOf(program) >= version;
            },
            $"a program reaches version {version}",
            () => program.Output
        );

    /// <summary>Has a writer publish so many MiB; 0: a changed clone.</summary>
    public static async Task<(ulong Version, string Digest)> PublishAsync(NativeProgram writer, int mib)
    {
        ulong before = NewestOf(writer);
        writer.Say($"{mib}");
        await ReachesAsync(writer, before + 1);
        return ReportsOf(writer)[^1];
    }

    public NativeProgram Start(string role)
    {
        _started.Add(NativeProgram.Start(_program, Environment, role));
        return _started[^1];
    }

    /// <summary>Checks the current version in a new process.</summary>
    public async Task<(ulong Version, string Digest)> ReadAsync()
    {
        NativeProgram reader = Start("once");
        Assert.True(await reader.ExitAsync() == 0, reader.Output);
        return Assert.Single(ReportsOf(reader));
    }

    public void Dispose()
    {
        _started.ForEach(static it => it.Dispose());
        _directory.Dispose();
    }

    private static ulong NewestOf(NativeProgram program) => ReportsOf(program).LastOrDefault().Version;
}
