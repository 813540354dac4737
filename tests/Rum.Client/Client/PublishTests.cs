namespace Rum.Client.Tests;

/// <summary>Drafts, versions and their followers.</summary>
public class PublishTests(Silo silo)
{
    private readonly string _name = $"published {Guid.NewGuid()}";

    [Fact]
    public async Task A_reader_keeps_its_version_through_publications_and_the_deletion()
    {
        await using RumClient client = await silo.ConnectAsync();
        await using IAsyncEnumerator<RumSegment> versions = client.FollowAsync(_name).GetAsyncEnumerator();
        Task<bool> arrival = versions.MoveNextAsync().AsTask();
        await using RumDraft draft = await client.CreateDraftAsync(_name, 6 << 20);
        new RumArray<long>(draft.Segment).Fill(1);
        Assert.Empty(await client.ListNamesAsync(_name));
        ulong version = await draft.PublishAsync();
        await arrival.WaitAsync(Eventually.Patience);
        RumSegment first = versions.Current;
        Assert.Equal((version, true), (first.Id.Value, first.IsPublished));
        Assert.Throws<ObjectDisposedException>(() => draft.Segment.Write(0, 2L));
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await draft.PublishAsync());
        await Assert.ThrowsAsync<SegmentReadOnlyException>(async () => await client.OpenAsync(_name));

        using RumPin pin = await first.PinAsync(0, 8);
        await using RumDraft clone = await client.CloneDraftAsync(_name);
        await clone.Segment.ResizeAsync(16);
        clone.Segment.Write(0, 2L);
        await clone.PublishAsync();
        await versions.MoveNextAsync().AsTask().WaitAsync(Eventually.Patience);
        Assert.True(await client.DeleteAsync(_name));
        Assert.False(await client.DeleteAsync(_name));
        Assert.Equal(
            (16, 2, 1),
            (versions.Current.Length, versions.Current.Read<long>(0), versions.Current.Read<long>(8))
        );
        await first.RefreshAsync();
        Assert.Equal((6 << 20, 1), (first.Length, ValueOf(first)));
        Assert.Equal(1, ValueOf(await first.CloneAsync()));
    }

    [Fact]
    public async Task A_draft_of_an_ordinary_segment_loses_no_write_of_others()
    {
        await using RumClient client = await silo.ConnectAsync();
        RumSegment writer = await client.AllocateAsync(8, RumAllocation.Named(_name));
        await Assert.ThrowsAsync<SegmentBusyException>(async () => await client.CloneDraftAsync(_name));
        await writer.DisposeAsync();
        RumDraft stale = await client.CloneDraftAsync(_name),
            blocked = await client.CreateDraftAsync(_name, 8);
        await using (writer = await client.OpenAsync(_name))
        {
            writer.Write(0, 5L);
            await Assert.ThrowsAsync<SegmentBusyException>(async () => await blocked.PublishAsync());
        }

        await Assert.ThrowsAsync<SegmentChangedException>(async () => await stale.PublishAsync());
        RumDraft draft = await client.CloneDraftAsync(_name);
        RumSegment ordinary = await client.OpenAsync(_name, RumAccess.Read);
        new RumArray<long>(draft.Segment)[0]++;
        await draft.PublishAsync();
        RumSegment published = await client.OpenAsync(_name, RumAccess.Read);
        // The refresh meets the newer version, and must not let go of it.
        await ordinary.RefreshAsync();
        RumMemory.Free(published.Key);
        await ordinary.RefreshAsync();
        Assert.Equal((5, 6), (ValueOf(ordinary), ValueOf(await published.CloneAsync())));
    }

    [Fact]
    public async Task Concurrent_leases_and_opens_see_whole_versions_in_their_order()
    {
        const int Last = 20;
        await using RumClient client = await silo.ConnectAsync();
        await using var follower = new RumFollower(client, _name);
        Task<RumVersionLease> waiting = follower.AcquireAsync().AsTask();
        ulong version = await PublishAsync(client, 1);
        using RumVersionLease kept = await waiting.WaitAsync(Eventually.Patience);
        Assert.Equal((version, version), (kept.Version, follower.Version));
        Task[] readers = [.. Enumerable.Range(0, 4).Select(it => Task.Run(() => ReadAsync(opens: it > 0)))];
        for (int value = 2; value <= Last; value++)
            await PublishAsync(client, value);
        await Task.WhenAll(readers).WaitAsync(Eventually.Patience);

        await follower.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await follower.AcquireAsync());
        RumSegment oldest = kept.Segment;
        Assert.Equal(1, ValueOf(oldest));
        kept.Dispose();
        await Eventually.Async(
            () => Record.Exception(() => ValueOf(oldest)) is ObjectDisposedException,
            "its last lease closes a version"
        );
        await client.DeleteAsync(_name);

        async Task ReadAsync(bool opens)
        {
            for (long seen = 1; seen < Last; await Task.Yield())
            {
                using RumVersionLease lease = await follower.AcquireAsync();
                await using RumSegment? opened = opens ? await client.OpenAsync(_name, RumAccess.Read) : null;
                long value = ValueOf(opened ?? lease.Segment);
                Assert.InRange(value, seen, Last);
                seen = value;
            }
        }
    }

    [Fact]
    public async Task A_dictionary_is_published_and_changed_as_a_clone()
    {
        await using RumClient client = await silo.ConnectAsync();
        RumDraft draft = await client.CreateDraftAsync(_name, 1);
        await using (var prices = await RumDictionary<string, int>.CreateInAsync(draft))
        {
            for (int i = 0; i < 5000; i++)
                prices[$"item {i}"] = i;
        }

        await draft.PublishAsync();
        var first = await RumDictionary<string, int>.OpenAsync(client, _name, RumAccess.Read);
        draft = await client.CloneDraftAsync(_name);
        RumDictionary<string, int>.Open(draft.Segment)["item 7"] = -7;
        ulong version = await draft.PublishAsync();
        var second = await RumDictionary<string, int>.OpenAsync(client, _name, RumAccess.Read);
        Assert.Equal((7, -7, 4999), (first["item 7"], second["item 7"], second["item 4999"]));
        RumNameInfo listed = Assert.Single(await client.ListNamesAsync(_name));
        Assert.Equal(
            (_name, "dictionary", version, true),
            (listed.Name, listed.Kind, listed.Version, listed.IsPublished)
        );
        Assert.True(await client.DeleteAsync(listed.Key));
    }

    [Fact]
    public async Task A_listing_has_more_names_than_one_answer()
    {
        await using RumClient client = await silo.ConnectAsync();
        string[] names =
        [
            .. Enumerable
                .Range(0, Rum.Silo.StateMachine.CouncilMachine.ListMax + 1)
                .Select(it => $"{_name} é{it:D200}"),
        ];
        await Task.WhenAll(
            names.Select(async it => await (await client.AllocateAsync(1, RumAllocation.Named(it))).DisposeAsync())
        );
        Assert.Equal(names, (await client.ListNamesAsync(_name)).Select(static it => it.Name));
        await Task.WhenAll(names.Select(it => client.DeleteAsync(it).AsTask()));
    }

    [Fact]
    public async Task RumMemory_publishes_by_address()
    {
        await using RumClient client = await silo.ConnectAsync();
        ulong version = 0;
        nint draft = RumMemory.AllocDraft(8, _name);
        RumMemory.Write(draft, [3]);
        Assert.Equal(0, RumMemory.GetNext(_name, ref version, out _, TimeSpan.Zero));
        RumMemory.Publish(draft);
        ulong published = RumMemory.Publish(RumMemory.CloneDraft(_name, out _));
        nint next = RumMemory.GetNext(_name, ref version, out long length, Timeout.InfiniteTimeSpan);
        byte[] read = new byte[2];
        RumMemory.Read(next, read);
        Assert.Equal((published, 8), (version, length));
        Assert.Equal([3, 0], read);
        await client.DeleteAsync(_name);
    }

    // All its values must be the same.
    private static long ValueOf(RumSegment version)
    {
        long value = version.Read<long>(0);
        foreach (RumReadOnlyChunk<long> chunk in new RumArray<long>(version).ReadOnlyChunks())
            Assert.False(chunk.Span.ContainsAnyExcept(value));
        return value;
    }

    private async Task<ulong> PublishAsync(RumClient client, long value)
    {
        await using RumDraft draft = await client.CreateDraftAsync(_name, 64 << 10);
        new RumArray<long>(draft.Segment).Fill(value);
        return await draft.PublishAsync();
    }
}
