using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Silo.Snapshots.Files;

/// <summary>A snapshot file on a silo's disk, read by control requests to that silo.</summary>
internal sealed class RemoteFile(ICouncil silo, string siloName, ulong pin, ulong number) : IFileReader
{
    public string Name { get; private set; } = "";

    public long Length { get; private set; }

    /// <summary>Opens a silo's part of a snapshot. Throws <see cref="CouncilUnreachableException"/> too.</summary>
    public static async Task<SavedPart> OpenPartAsync(
        ICouncil silo,
        string name,
        ulong snapshot,
        CancellationToken stop
    )
    {
        return await SavedPart.OpenWithRepairsAsync(name, snapshot, OpenAsync, ReportAsync, stop);

        async ValueTask ReportAsync(ulong number, long position) =>
            await silo.AskAsync(ReadSnapshotFile.Damage(number, position), stop);

        async ValueTask<IFileReader> OpenAsync(ulong number, CancellationToken cancellation)
        {
            var file = new RemoteFile(silo, name, snapshot, number);
            SnapshotBytesAnswer answer = await file.AskAsync(0, 0, cancellation);
            (file.Name, file.Length) = ($"{answer.Path} on silo {name}", answer.FileLength);
            return file;
        }
    }

    public async ValueTask<int> ReadAsync(Memory<byte> to, long at, CancellationToken stop)
    {
        int done = 0;
        while (done < to.Length)
        {
            int wanted = Math.Min(to.Length - done, ReadSnapshotFile.LengthMax);
            byte[] bytes = (await AskAsync(at + done, wanted, stop)).Bytes;
            bytes.AsSpan(0, Math.Min(bytes.Length, wanted)).CopyTo(to.Span[done..]);
            done += Math.Min(bytes.Length, wanted);
            if (bytes.Length < wanted)
                break;
        }
        return done;
    }

    public void Dispose()
    {
        // The silo keeps nothing open for a reader.
    }

    private async Task<SnapshotBytesAnswer> AskAsync(long at, int length, CancellationToken stop)
    {
        CouncilAnswer answer = await silo.AskAsync(new ReadSnapshotFile(pin, number, at, length), stop);
        return answer switch
        {
            SnapshotBytesAnswer bytes => bytes,
            { Error: Core.RumError.NotFound } => throw new SnapshotFileException($"silo {siloName}: {answer.Message}"),
            _ => throw new CouncilUnreachableException($"silo {siloName}: {answer.Message}") { SilosAnswer = true },
        };
    }
}
