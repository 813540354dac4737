using Rum.S3.Bodies;
using Rum.S3.Http;

namespace Rum.S3.Store;

// Objects' bytes on their way to the silos and back.
internal sealed partial class ObjectStore
{
    private const int NearBytes = 64 << 10,
        PiecesMax = 8;

    /// <summary>
    /// Stores a body's bytes. They are nobody's until the database takes them; if that doesn't come about,
    /// <see cref="GiveBack"/>.
    /// </summary>
    public async Task<IReadOnlyList<Run>> StoreAsync(Payload payload, BodyChecks checks, CancellationToken cancellation)
    {
        if (!_space.TryClaim(payload.Length, out Run run))
            throw S3Error.Full("the data file has no free range of that size.");
        try
        {
            await MarkAsync(run);
            long bytes = await WriteAsync(run, payload, checks, cancellation);
            if (bytes != run.Length && !payload.MayBeShorter)
                throw new S3Error(400, "IncompleteBody", $"Received {bytes} of the declared {run.Length} bytes.");
            checks.End(payload);
            Counters.Receive(bytes);
            Run stored = new(run.Start, bytes),
                rest = new(run.Start + Run.Taking(bytes), run.Taken.Length - Run.Taking(bytes));
            _cleaner.Free([rest]);
            return bytes == 0 ? [] : [stored];
        }
        catch
        {
            GiveBack([run]);
            throw;
        }
    }

    /// <summary>Reads bytes of an object from some place on, as many as lie together there.</summary>
    public async ValueTask<int> ReadAsync(IReadOnlyList<Run> runs, long offset, Memory<byte> to)
    {
        foreach (Run run in runs)
        {
            if (offset < run.Length)
            {
                int bytes = (int)Math.Min(to.Length, run.Length - offset);
                await ReadAsync(run.Start + offset, to[..bytes]);
                // Another server could have written something else there.
                if (!_pulse.IsFresh)
                    await ConfirmAsync(CancellationToken.None);
                return bytes;
            }
            offset -= run.Length;
        }
        return 0;
    }

    // Returns, or throws, when nothing is on its way any more.
    private async Task<long> WriteAsync(Run run, Payload payload, BodyChecks checks, CancellationToken cancellation)
    {
        bool isLarge = run.Length > Piece.Bytes;
        // Sums take longest, and should never wait: there are as many as silos that are slow for a moment need.
        var pieces = new Queue<Piece>();
        try
        {
            long at = 0;
            for (int turn = 0; ; turn++)
            {
                bool isNew = pieces.Count == 0 || (pieces.Count < PiecesMax && !pieces.Peek().HasEnded);
                Piece piece = isNew ? new Piece() : pieces.Dequeue();
                pieces.Enqueue(piece);
                int bytes = await piece.FillAsync(
                    payload,
                    isLarge ? Piece.BytesAfter(turn) : Piece.Bytes,
                    cancellation
                );
                if (bytes == 0)
                    break;
                if (at + bytes > run.Length)
                    throw S3Error.InvalidRequest("The body is longer than its declared length.");
                piece.Begin(_data, run.Start + at, bytes, checks, isLarge);
                at += bytes;
            }
            foreach (Piece piece in pieces)
                await piece.EndAsync();
            return at;
        }
        finally
        {
            foreach (Piece piece in pieces)
                await piece.DisposeAsync();
        }
    }

    // A silo of this machine is read by the call itself, if it is a short one. From others as much as possible is to be
    // under way at once.
    private async ValueTask ReadAsync(long start, Memory<byte> to)
    {
        while (to.Length > 0)
        {
            int bytes = Math.Min(to.Length, NearBytes);
            ValueTask<int> first = _data.ReadAsync(start, to[..bytes]);
            (start, to) = (start + bytes, to[bytes..]);
            if (first.IsCompleted)
            {
                await first;
                continue;
            }
            ValueTask<int> others = to.Length > 0 ? _data.ReadAsync(start, to) : default;
            try
            {
                await first;
            }
            finally
            {
                // The buffer is theirs until they end.
                await others;
            }
            return;
        }
    }

    private async ValueTask MarkAsync(Run run)
    {
        if (run.Length == 0 || IsMarked(run))
            return;
        await Metadata.ChangeAsync(change =>
        {
            change.Mark(run);
            return true;
        });
        lock (_marked)
        {
            for (long zone = run.Start / Change.ZoneBytes; zone * Change.ZoneBytes < run.End; zone++)
                _marked.Add(zone);
        }
    }

    private bool IsMarked(Run run)
    {
        lock (_marked)
        {
            for (long zone = run.Start / Change.ZoneBytes; zone * Change.ZoneBytes < run.End; zone++)
                if (!_marked.Contains(zone))
                    return false;
            return true;
        }
    }
}
