namespace Rum.Native.Tests;

/// <summary>The heap limits of .NET, Java and Node.js in a job.</summary>
public sealed class RuntimeTests(RuntimeWorkloads workloads) : IClassFixture<RuntimeWorkloads>
{
    private const int LocalMib = 400;

    [Theory]
    [InlineData("dotnet", "dotnet Records.dll")]
    // As the child of another .NET program.
    [InlineData("dotnet", "COMPlus_GCTotalPhysicalMemory=0X00008000000 bash -c 'dotnet Records.dll'")]
    [InlineData("java", "java Records")]
    [InlineData("java", "java -Dchild=-Xmx1g -XX:+UseG1GC Records")]
    [InlineData("java", "echo +UseParallelGC > flags; java -XX:Flags=flags Records")]
    [InlineData("node", "node records.js")]
    public async Task A_runtime_gets_a_larger_heap_and_prints_no_notice(string runtime, string script) =>
        Assert.InRange(int.Parse(await workloads.RunAsync(runtime, LocalMib, script)), 8000, 8500);

    [Theory]
    [InlineData("dotnet", "DOTNET_GCHeapHardLimitPercent=20 dotnet Records.dll")]
    [InlineData("dotnet", "COMPlus_GCTotalPhysicalMemory=8000000 dotnet Records.dll")]
    [InlineData(
        "dotnet",
        """
            sed 's/"framework"/"configProperties":{"System.GC.HeapHardLimitPercent":30},&/' Records.*.json > own.json
            dotnet exec --runtimeconfig own.json Records.dll
            """
    )]
    [InlineData("java", "java -Xmx64m Records")]
    [InlineData("java", "echo -XX:MaxRAMPercentage=60 > arguments; java @arguments Records")]
    [InlineData("java", "echo -Xmx64m > options; java -XX:VMOptionsFile=options Records")]
    [InlineData("java", "echo MaxHeapSize=64m > flags; java -XX:Flags=flags Records")]
    [InlineData("java", "JAVA_TOOL_OPTIONS=-Xmx64m java Records")]
    [InlineData("java", "JDK_JAVA_OPTIONS=-Xmx64m java Records")]
    [InlineData("java", "_JAVA_OPTIONS=-XX:MaxRAM=300m java Records")]
    [InlineData("java", "ulimit -v 6000000; MALLOC_ARENA_MAX=2 java Records")]
    [InlineData("node", "node --max_heap_size=100 records.js")]
    [InlineData("node", "NODE_OPTIONS=--max-old-space-size=100 node records.js")]
    public Task A_size_that_the_user_has_set_stays(string runtime, string script) =>
        IsAsWithoutRumAsync(runtime, script);

    [Fact]
    [Trait("kind", "long")]
    public async Task Options_that_are_linked_into_a_Java_image_stay()
    {
        await workloads.RunAsync("java", 1000, "jlink --add-modules java.base --add-options=-Xmx64m --output image");
        await IsAsWithoutRumAsync("java", "image/bin/java Records");
    }

    [Theory, InlineData(200), InlineData(LocalMib), InlineData(1000)]
    public async Task Java_keeps_its_limit_on_direct_buffers(int mib) =>
        Assert.InRange(
            await JavaFlagAsync(mib, "MaxDirectMemorySize") - await JavaFlagAsync(mib, "MaxHeapSize", "LD_PRELOAD="),
            -2 << 20,
            2 << 20
        );

    [Fact]
    public async Task A_collector_is_tuned_for_the_memory_that_the_job_is_given() =>
        Assert.Equal(100 << 20, await JavaFlagAsync(1000, "InitialHeapSize", "RUM_RUN_MEMORY=400M"));

    [Fact]
    public Task Node_accepts_code_that_was_cached_without_RUM() =>
        IsAsWithoutRumAsync("node", "node -p 'v8.cachedDataVersionTag()'");

    [Fact]
    public async Task A_limit_above_the_cgroup_namespace_counts()
    {
        Assert.SkipUnless(Directory.Exists("/sys/fs/cgroup/memory"), "only cgroup v1 shows such a limit");
        const string script = """
            export root=/sys/fs/cgroup/memory
            own=$root$(sed -n 's/.*:memory://p' /proc/self/cgroup)
            [ -d $own ] || own=$root/${own##*/}
            mkdir $own/inner
            (echo 0 > $own/inner/cgroup.procs
            exec unshare -Cm sh -c 'umount $root; mount -t cgroup -o memory none $root; exec dotnet Records.dll')
            until rmdir $own/inner 2> /dev/null; do sleep 0.1; done
            """;
        Assert.InRange(int.Parse(await workloads.RunAsync("dotnet", LocalMib, script)), 8000, 8500);
    }

    [Theory, InlineData("", "False"), InlineData("DASK_DISTRIBUTED__WORKER__MEMORY__PAUSE=0.5", "0.5")]
    public async Task Dask_is_told_not_to_pause_unless_the_user_has_chosen(string setting, string expected)
    {
        Needs.Program("python3");
        const string program = "import os; print(os.environ['DASK_DISTRIBUTED__WORKER__MEMORY__PAUSE'])";
        Assert.Equal(
            expected,
            (await workloads.RunAsync("node", LocalMib, $"{setting} python3 -c \"{program}\"")).Trim()
        );
    }

    [Theory, InlineData("--no-heap-sizing"), InlineData("--no-children")]
    public Task An_option_keeps_the_defaults(string option) =>
        IsAsWithoutRumAsync("dotnet", "dotnet Records.dll", option);

    [Theory]
    [InlineData("dotnet", "dotnet Records.dll")]
    [InlineData("java", "java Records")]
    [InlineData("node", "node records.js")]
    [Trait("kind", "long")]
    public async Task Live_data_may_exceed_local_memory(string runtime, string command) =>
        Assert.Contains(
            await workloads.RunAsync(runtime, 2000, $"{command} 280 1 1000"),
            (await workloads.RunAsync(runtime, 200, $"{command} 280 1 1000")).Split('\n')
        );

    [Theory]
    [InlineData("dotnet", LocalMib, "dotnet Records.dll 150 8 1000")]
    [InlineData("dotnet", LocalMib, "dotnet Records.dll 150 8 1000000")]
    [InlineData("java", LocalMib, "java Records 70 20 1000")]
    [SoakData("java", 1800, "java -XX:+UseG1GC Records 300 10 1000")]
    [SoakData("node", LocalMib, "node records.js 130 8 1000")]
    [InlineData("node", 300, "node records.js 40 16 1000")]
    [InlineData("node", 300, "node -e 'new worker_threads.Worker(`./records.js`, { argv: [40, 16, 1000] })'")]
    [Trait("kind", "long")]
    public async Task Garbage_is_collected_before_it_would_be_paged(string runtime, int mib, string command) =>
        Assert.Matches(@"evictions +0\b", await workloads.RunAsync(runtime, mib, $"exec {command}", "--stats"));

    private async Task<long> JavaFlagAsync(int mib, string flag, string setting = "") =>
        long.Parse(
            await workloads.RunAsync(
                "java",
                mib,
                $"{setting} java -XX:+PrintFlagsFinal -version 2>&1 | awk '$2 == \"{flag}\" {{ print $4 }}'"
            )
        );

    private async Task IsAsWithoutRumAsync(string runtime, string script, params string[] options) =>
        Assert.Equal(
            await workloads.RunAsync(runtime, LocalMib, $"exec 2> /dev/null; unset LD_PRELOAD; {script}"),
            await workloads.RunAsync(runtime, LocalMib, $"exec 2> /dev/null; {script}", options)
        );
}
