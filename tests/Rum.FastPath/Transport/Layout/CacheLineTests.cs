using System.Runtime.CompilerServices;
using Rum.Bench;
using Rum.FastPath.Keys;
using Rum.FastPath.Server;
using Rum.Transport.Tests.Keys;

namespace Rum.Transport.Tests.Layouts;

/// <summary>No cache line that one engine writes on the page path is used by another.</summary>
[Collection(nameof(CacheLineTests))]
[CollectionDefinition(nameof(CacheLineTests), DisableParallelization = true)]
public sealed class CacheLineTests
{
    [Theory]
    [InlineData(2), InlineData(4), InlineData(16)]
    public void Steered_reads_and_overwrites_change_only_lines_of_their_engine(int engines)
    {
        // So that static objects are not made between those of the first engine.
        new EngineRig(engines, TestKeys.Root, hasThreads: false).Dispose();
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: true, compacting: true);
        using var rig = new EngineRig(engines, TestKeys.Root, hasThreads: false);
        void Serve(int shard)
        {
            rig.Write(shard, 0, (byte)(shard + 1));
            Assert.True(rig.Read([shard], 0));
        }
        for (int round = 0; round < 3 * EngineRig.Shards; round++)
            Serve(round % EngineRig.Shards);

        // Handshakes have a thread of their own, and options never change.
        using var map = new MemoryMap(rig.Server.Engines, outside: static one =>
            one is EngineRig or HandshakeWorker or PageServerOptions
        );
        Assert.Empty(map.ChangedBy(GC.Collect));
        HashSet<MemoryMap.Part> written = [];
        Dictionary<long, int> writers = [];
        for (int engine = 0; engine < engines; engine++)
        {
            rig.OnlyEngine = engine;
            foreach ((MemoryMap.Part part, long line) in map.ChangedBy(() => Serve(engine)))
            {
                written.Add(part);
                // Slots and page tables are in shared regions. The arena's own state is not touched.
                Assert.True(
                    part.Owner == engine || part is { Owner: MemoryMap.Shared, IsNative: true },
                    $"engine {engine} writes {part}"
                );
                Assert.True(
                    writers.TryAdd(line, engine) || writers[line] == engine,
                    $"two engines write a line of {part}"
                );
            }
        }
        Assert.Superset(
            new HashSet<string>(["EngineState", "UdpDriver", "FrameKey", "RxFrame[]", "NativeRegion"]),
            written.Select(static part => part.Name).ToHashSet()
        );
        // A field that is set and reset within a poll shows no change, so every mutable object counts as written. So
        // does all of an array that has changed, unless it is a large one, which pads itself.
        bool IsWritten(MemoryMap.Part part, long line) =>
            part.IsMutable || writers.ContainsKey(line) || (written.Contains(part) && part.End - part.Start < 85_000);
        string shared = string.Join('\n', map.SharedLines(IsWritten).Distinct());
        Assert.True(shared.Length == 0, $"These share a cache line:\n{shared}");
    }

    [Fact]
    public void Counters_of_two_threads_side_by_side_are_found()
    {
        StrongBox<long>[] counters = [new(), new(), new(), new()];
        using var map = new MemoryMap(counters);
        Assert.NotEmpty(map.SharedLines(static (part, _) => part.IsMutable));
        Assert.Equal(2, Assert.Single(map.ChangedBy(() => counters[2].Value++)).Part.Owner);
    }
}
