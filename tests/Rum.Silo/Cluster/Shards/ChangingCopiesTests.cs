using Rum.Cluster.Tests.Released;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Shards;

/// <summary>The number of copies changes under a program that writes and checks its pages all the while.</summary>
[Trait("kind", "long")]
public sealed class ChangingCopiesTests : IDisposable
{
    private const int Silos = 3;

    private readonly TemporaryDirectory _directory = new();
    private readonly TestCluster _cluster;

    public ChangingCopiesTests() =>
        _cluster = new TestCluster(Silos, "--plane", "static")
        {
            HasDefaults = true,
            Seats = true,
            Memory = "512M",
            CouncilMemory = "512M",
            KeyFile = _directory.File("cluster.key"),
        };

    public void Dispose()
    {
        _cluster.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task Copies_go_from_one_to_two_to_three_to_one_while_silos_are_killed()
    {
        await StartClusterAsync();
        await RumAsync("cluster", "copies", "1");
        using NativeProgram writer = await StartWriterAsync(library: null);

        await RumAsync("cluster", "copies", "2");
        await _cluster.RestartAsync(0);
        await HealedAsync(writer);
        await RumAsync("cluster", "copies", "3", "--no-wait");
        await _cluster.RestartAsync(1);
        await HealedAsync(writer, allocatedCopies: 3);
        await Task.WhenAll(_cluster.RestartAsync(0), _cluster.RestartAsync(2));
        await HealedAsync(writer, allocatedCopies: 3);
        await RumAsync("cluster", "copies", "1");
        await HealedAsync(writer, allocatedCopies: 1);

        await ExpectNothingLostAsync(writer);
    }

    [Fact]
    public async Task Small_files_get_further_copies_although_silos_reserve_half_of_their_memory_for_files()
    {
        await StartClusterAsync();
        await RumAsync("cluster", "copies", "1");
        string file = _directory.File("file"),
            text = string.Join('\n', Enumerable.Range(0, 100_000));
        await File.WriteAllTextAsync(file, text);
        // Enough extents for every silo to have some, and for their shares of a reservation to fill it.
        string[] names = [.. Enumerable.Range(0, 12).Select(static it => $"directory{it}/file")];
        foreach (string name in names)
            await RumAsync("file", "cp", file, $"rum:{name}");

        await RumAsync("cluster", "copies", "3");
        await Task.WhenAll(_cluster.RestartAsync(0), _cluster.RestartAsync(2));
        await Eventually.Async(
            async () => await _cluster.TryStatusAsync() is { } status && TestCluster.IsWhole(status, Silos),
            "all silos are up and vote"
        );
        foreach (string name in names)
            Assert.Equal(text, (await _cluster.RumAsync("file", "cat", name)).Output);
    }

    [Fact]
    public async Task A_released_cluster_with_one_copy_is_upgraded_and_raised_and_survives_each_kill()
    {
        string released = await ReleaseBuilds.GetAsync(ReleaseBuilds.Newest);
        _cluster.Program = Path.Combine(released, "rum.dll");
        await StartClusterAsync();
        using NativeProgram writer = await StartWriterAsync(released);

        _cluster.Program = null;
        for (int silo = 0; silo < Silos; silo++)
        {
            await RumAsync("silo", "drain", $"{_cluster.Address(silo)}");
            await _cluster.RestartAsync(silo);
            await HealedAsync(writer, allocatedCopies: 1);
        }
        await Eventually.Async(
            async () => (await _cluster.RumAsync("cluster", "copies", "2", "--all")).Exit == 0,
            "the upgrade is complete, and all data has two copies"
        );
        for (int silo = 0; silo < Silos; silo++)
        {
            await _cluster.RestartAsync(silo);
            await HealedAsync(writer, allocatedCopies: 2);
        }

        await ExpectNothingLostAsync(writer);
    }

    private static async Task ExpectNothingLostAsync(NativeProgram writer)
    {
        writer.Say("stop");
        Assert.True(await writer.ExitAsync() == 0, writer.Output);
        Assert.Contains("lost: 0", writer.Output);
    }

    private async Task StartClusterAsync()
    {
        Needs.Userfaultfd();
        (await WarmRum.RunAsync("key", "init", _cluster.KeyFile!)).Succeeded();
        await _cluster.StartAllAsync();
    }

    private async Task<NativeProgram> StartWriterAsync(string? library)
    {
        NativeProgram writer = NativeProgram.Start(
            NativeProgram.CompileOwn("replicas", _directory),
            new()
            {
                ["RUM_MACHINES"] = _cluster.Machines,
                ["RUM_KEY_FILE"] = _cluster.KeyFile!,
                ["RUM_CACHE"] = "4M",
                ["LD_LIBRARY_PATH"] = library ?? "",
            }
        );
        await writer.WaitForAsync("filled");
        await HealedAsync(writer, allocatedCopies: 1);
        return writer;
    }

    private async Task RumAsync(params string[] command) => (await _cluster.RumAsync(command)).Succeeded();

    private async Task HealedAsync(NativeProgram writer, int allocatedCopies = 2)
    {
        const long WrittenBytes = 160 << 20;
        ClusterReport? last = null;
        await Eventually.Async(
            async () =>
            {
                Assert.False(writer.HasExited, writer.Output);
                last = await _cluster.TryStatusAsync();
                return last is not null
                    && TestCluster.IsWhole(last, Silos)
                    && last.ChargedBytes / WrittenBytes == allocatedCopies;
            },
            $"all silos are up and vote, with {allocatedCopies} copies",
            () => $"{last}"
        );
    }
}
