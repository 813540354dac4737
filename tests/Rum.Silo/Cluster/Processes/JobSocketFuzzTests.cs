namespace Rum.Cluster.Tests.Processes;

[Trait("kind", "fuzz")]
[Trait("plane", "static")]
public sealed class JobSocketFuzzTests
{
    [Fact]
    public async Task A_job_keeps_its_memory_through_damaged_messages_to_its_pager()
    {
        Needs.FaultsInSystemCalls();
        using var directory = new TemporaryDirectory();
        string program = NativeProgram.CompileOwn("job_messages", directory);
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        using var job = RumProcess.Start(
            new Dictionary<string, string> { ["RUM_MACHINES"] = cluster.Machines },
            ["run", "--require", "--stats", "--cache", "24M", "--", program, $"{Fuzz.Seed(1)}"]
        );
        Assert.True(await job.ExitAsync() == 0, job.Said);
        Assert.Matches("evictions +[1-9]", job.Said);
    }
}
