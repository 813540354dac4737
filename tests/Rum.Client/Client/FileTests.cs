namespace Rum.Client.Tests;

/// <summary>Files on remote memory by the .NET types.</summary>
public sealed class FileTests(Silo silo)
{
    [Fact]
    public async Task A_file_can_be_disposed_after_calls_that_were_never_made()
    {
        RumClient client = await silo.ConnectAsync();
        RumDirectory directory = await client.OpenDirectoryAsync("file tests: never made");
        RumFile file = await directory.OpenFileAsync("a");
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            file.FlushAsync(new CancellationToken(canceled: true)).AsTask()
        );
        await client.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => file.SetLengthAsync(1).AsTask());

        // Its session may be gone by now.
        Exception? failure = await Record.ExceptionAsync(() =>
            file.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1))
        );
        Assert.True(failure is not TimeoutException, "it waits for ever");
    }

    [Fact]
    public async Task What_was_written_is_read_in_any_pieces_and_after_the_directory_was_opened_again()
    {
        await using RumClient client = await silo.ConnectAsync();
        byte[] model = new byte[3 << 20];
        await using (RumDirectory directory = await client.OpenDirectoryAsync("file tests: pieces"))
        {
            await using RumFile file = await directory.OpenFileAsync("a");
            var random = new Random(1);
            long length = 0;
            for (int i = 0; i < 400; i++)
            {
                int at = random.Next(model.Length),
                    count = Math.Min(
                        random.Next(4) == 0 ? random.Next(300_000) : random.Next(5_000),
                        model.Length - at
                    );
                random.NextBytes(model.AsSpan(at, count));
                await file.WriteAsync(at, model.AsMemory(at, count));
                if (count > 0)
                    length = Math.Max(length, at + count);
                Assert.Equal(length, file.Length);
                await CheckAsync(file, model, random.Next(model.Length), random.Next(100_000));
            }

            await CheckAsync(file, model, 0, model.Length);
        }

        await using (RumDirectory directory = await client.OpenDirectoryAsync("file tests: pieces"))
        {
            await using RumFile file = await directory.OpenFileAsync("a", create: false);
            await CheckAsync(file, model, 0, model.Length);
            Assert.Equal(["a"], directory.ListFiles().Select(found => found.Name));
            Assert.True(await directory.DeleteFileAsync("a"));
            Assert.False(await directory.DeleteFileAsync("a"));
            Assert.Empty(directory.ListFiles());
            await Assert.ThrowsAsync<SegmentBusyException>(async () =>
                await client.DeleteDirectoryAsync("file tests: pieces")
            );
        }

        Assert.True(await client.DeleteDirectoryAsync("file tests: pieces"));
        Assert.False(await client.DeleteDirectoryAsync("file tests: pieces"));
    }

    [Fact]
    public async Task Threads_that_write_side_by_side_in_the_same_pages_lose_nothing()
    {
        await using RumClient client = await silo.ConnectAsync();
        await using RumDirectory directory = await client.OpenDirectoryAsync("file tests: neighbours");
        await using RumFile file = await directory.OpenFileAsync("a");
        const int Writers = 8,
            Each = 500,
            Bytes = 100;
        await Task.WhenAll(
            Enumerable
                .Range(0, Writers)
                .Select(writer =>
                    Task.Run(async () =>
                    {
                        byte[] mine = new byte[Bytes];
                        Array.Fill(mine, (byte)(writer + 1));
                        for (int i = 0; i < Each; i++)
                            await file.WriteAsync(((long)i * Writers + writer) * Bytes, mine);
                    })
                )
        );
        byte[] all = new byte[Writers * Each * Bytes];
        Assert.Equal(all.Length, await file.ReadAsync(0, all));
        for (int i = 0; i < all.Length; i++)
            Assert.Equal((i / Bytes % Writers) + 1, all[i]);
        Assert.True(await directory.DeleteFileAsync("a"));
    }

    [Fact]
    public async Task Engines_have_many_operations_under_way_with_buffers_and_functions_of_their_own()
    {
        await using RumClient client = await silo.ConnectAsync();
        await using RumDirectory directory = await client.OpenDirectoryAsync("file tests: engine");
        await using RumFile file = await directory.OpenFileAsync("a");
        const int Pages = 2_000,
            Bytes = 4096;
        nint memory = System.Runtime.InteropServices.Marshal.AllocHGlobal(Pages * Bytes);
        try
        {
            for (int i = 0; i < Pages * Bytes / 8; i++)
                System.Runtime.InteropServices.Marshal.WriteInt64(memory, i * 8, i * 31L);
            await AllAsync((page, done) => file.Write((long)page * Bytes, memory + (page * Bytes), Bytes, done, page));
            for (int i = 0; i < Pages * Bytes / 8; i++)
                System.Runtime.InteropServices.Marshal.WriteInt64(memory, i * 8, -1);
            await AllAsync((page, done) => file.Read((long)page * Bytes, memory + (page * Bytes), Bytes, done, page));
            for (int i = 0; i < Pages * Bytes / 8; i++)
                Assert.Equal(i * 31L, System.Runtime.InteropServices.Marshal.ReadInt64(memory, i * 8));
        }
        finally
        {
            System.Runtime.InteropServices.Marshal.FreeHGlobal(memory);
        }

        static async Task AllAsync(Action<int, RumFileCompletion> begin)
        {
            var all = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            int left = Pages;
            for (int page = 0; page < Pages; page++)
            {
                begin(page, (state, bytes, error) =>
                {
                    if (error is not null || bytes != Bytes)
                        all.TrySetException(
                            (Exception?)error ?? new InvalidOperationException($"page {state}: {bytes} bytes")
                        );
                    if (Interlocked.Decrement(ref left) == 0)
                        all.TrySetResult();
                });
            }

            await all.Task.WaitAsync(Eventually.Patience);
        }
    }

    private static async Task CheckAsync(RumFile file, byte[] model, int at, int count)
    {
        byte[] read = new byte[count];
        int expected = (int)Math.Clamp(file.Length - at, 0, count);
        Assert.Equal(expected, await file.ReadAsync(at, read));
        Assert.True(
            model.AsSpan(at, expected).SequenceEqual(read.AsSpan(0, expected)),
            $"{count} bytes at {at} differ"
        );
    }
}
