using System.Buffers.Binary;

namespace Rum.Client.Child;

/// <summary>
/// A journal in a file on remote memory: records of one size, each with its number all over, written some at a time.
/// </summary>
internal static class Journal
{
    private const int RecordBytes = 1_000,
        AtATime = 4,
        PerLine = 20;

    /// <summary>
    /// Waits for the directory, checks what others left there ("found N"), and goes on from there ("acked N") until it
    /// is killed, or told to end by a line.
    /// </summary>
    internal static async Task<int> Write(string[] args)
    {
        await using RumClient client = await RumClient.ConnectAsync();
        await using RumDirectory directory = await client.OpenDirectoryAsync(
            args[0],
            options: new RumDirectoryOptions { Wait = TimeSpan.FromMinutes(1) }
        );
        await using RumFile file = await directory.OpenFileAsync("journal");
        long count = await CheckAsync(file);
        if (count < 0)
            return 1;
        Console.WriteLine($"found {count}");
        Task<string?> told = Task.Run(Console.In.ReadLineAsync);
        for (int turn = 1; !told.IsCompleted; turn++)
        {
            await Task.WhenAll(
                Enumerable
                    .Range(0, AtATime)
                    .Select(i => file.WriteAsync((count + i) * RecordBytes, Record(count + i)).AsTask())
            );
            count += AtATime;
            if (turn % PerLine == 0)
                Console.WriteLine($"acked {count}");
        }

        Console.WriteLine($"ended {count}");
        return 0;
    }

    /// <summary>
    /// Makes a file, then deletes the one before, again and again, each time of another byte, until it is told to end.
    /// So there is always one, however slow its readers are.
    /// </summary>
    internal static async Task<int> Replace(string[] args)
    {
        await using RumClient client = await RumClient.ConnectAsync();
        await using RumDirectory directory = await client.OpenDirectoryAsync(args[0]);
        byte[] bytes = new byte[300_000];
        Task<string?> told = Task.Run(Console.In.ReadLineAsync);
        for (int life = 1; !told.IsCompleted; life++)
        {
            // The next one takes the places that the deleted one had.
            (string name, string before) = life % 2 == 0 ? ("even", "odd") : ("odd", "even");
            Array.Fill(bytes, (byte)(life % 250 + 1));
            await using (RumFile file = await directory.OpenFileAsync(name))
                await file.WriteAsync(0, bytes);
            Console.WriteLine($"acked {life}");
            if (life > 1)
                await directory.DeleteFileAsync(before);
        }

        return 0;
    }

    /// <summary>Only checks what is there, as a reader.</summary>
    internal static async Task<int> Read(string[] args)
    {
        await using RumClient client = await RumClient.ConnectAsync();
        await using RumDirectory directory = await client.OpenDirectoryAsync(args[0], RumAccess.Read);
        await using RumFile file = await directory.OpenFileAsync("journal", create: false);
        long count = await CheckAsync(file);
        Console.WriteLine($"found {count}");
        return count < 0 ? 1 : 0;
    }

    /// <summary>
    /// How many whole records there are; less than 0: one is wrong. Behind the last that was acknowledged some of the
    /// next ones may be missing.
    /// </summary>
    private static async Task<long> CheckAsync(RumFile file)
    {
        byte[] found = new byte[RecordBytes];
        long whole = 0,
            end = (file.Length + RecordBytes - 1) / RecordBytes;
        for (long i = 0; i < end; i++)
        {
            int read = await file.ReadAsync(i * RecordBytes, found);
            if (found.AsSpan(0, read).SequenceEqual(Record(i)))
            {
                if (whole == i)
                    whole++;
            }
            else if (i < end - AtATime)
            {
                Console.WriteLine(
                    $"VIOLATION: record {i} of {end} is wrong: "
                        + $"{BinaryPrimitives.ReadInt64LittleEndian(found)}, {read} bytes"
                );
                return -1;
            }
        }

        return whole;
    }

    // Its last byte isn't zero: a file that nobody flushed ends with the last such one.
    private static byte[] Record(long number)
    {
        byte[] record = new byte[RecordBytes];
        for (int at = 0; at < RecordBytes; at += 8)
            BinaryPrimitives.WriteInt64LittleEndian(record.AsSpan(at), ~number);
        return record;
    }
}
