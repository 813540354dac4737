using Rum.Core;
using Rum.Sqlite.Files;

namespace Rum.Tests.Sqlite;

/// <summary>
/// Files in memory that remember each change, so that they can be had as a power cut after any of them leaves them.
/// </summary>
internal sealed class RecordedFiles : IStoredFiles
{
    private const int Page = 4096;

    private readonly Dictionary<string, Content> _files = [];
    private readonly List<Change> _changes = [];

    private enum Kind
    {
        Create,
        Delete,
        Write,
        Pieces,
        Flush,
        Resize,
    }

    /// <summary>Asked before each write that would grow a file.</summary>
    public Func<bool> IsFull { get; set; } = static () => false;

    /// <summary>Changes so far.</summary>
    public int Count => _changes.Count;

    /// <summary>
    /// The files as they are found after a cut within a change: those before it are whole, of its pages some are there.
    /// <paramref name="skipped"/> is a change that was lost though it had returned: what must not be.
    /// </summary>
    public RecordedFiles CutAt(int change, Random random, int skipped = -1)
    {
        var left = new RecordedFiles();
        for (int i = 0; i <= change && i < _changes.Count; i++)
        {
            if (i == skipped)
                continue;
            Change one = _changes[i];
            if (i < change)
                left.Apply(one);
            else if (one.Kind == Kind.Write)
                left.Tear(one, random);
            else if (one.Kind == Kind.Pieces)
                Array.ForEach(one.Parts!, part => left.Tear(part, random));
            else if (random.Next(2) == 0)
                left.Apply(one);
        }
        foreach (Content file in left._files.Values)
            file.Measure();
        left._changes.Clear();
        return left;
    }

    public bool Exists(string name) => _files.ContainsKey(name);

    public IStoredFile? Open(string name, bool create)
    {
        if (!_files.ContainsKey(name))
        {
            if (!create)
                return null;
            Do(new Change(Kind.Create, name));
        }
        return new File(this, name);
    }

    public bool Delete(string name)
    {
        if (!_files.ContainsKey(name))
            return false;
        Do(new Change(Kind.Delete, name));
        return true;
    }

    private void Do(Change change)
    {
        _changes.Add(change);
        Apply(change);
    }

    private void Apply(Change change)
    {
        switch (change.Kind)
        {
            case Kind.Create:
                _files[change.Name] = new Content();
                break;
            case Kind.Delete:
                _files.Remove(change.Name);
                break;
            case Kind.Write:
                _files[change.Name].Write(change.Offset, change.Bytes);
                break;
            case Kind.Pieces:
                Array.ForEach(change.Parts!, Apply);
                break;
            case Kind.Flush:
                _files[change.Name].Flushed = _files[change.Name].Length;
                break;
            case Kind.Resize:
                _files[change.Name].Resize((int)change.Offset);
                break;
        }
    }

    private void Tear(Change write, Random random)
    {
        for (int at = 0; at < write.Bytes.Length; )
        {
            int next = Math.Min(write.Bytes.Length, at + Page - (int)((write.Offset + at) % Page));
            if (random.Next(4) > 0)
                _files[write.Name].Write(write.Offset + at, write.Bytes.AsSpan(at, next - at));
            at = next;
        }
    }

    private sealed record Change(Kind Kind, string Name, long Offset = 0, byte[]? Data = null, Change[]? Parts = null)
    {
        public byte[] Bytes => Data ?? [];
    }

    private sealed class Content
    {
        public byte[] Bytes { get; private set; } = [];

        public int Length { get; private set; }

        public int Flushed { get; set; }

        public void Write(long offset, ReadOnlySpan<byte> from)
        {
            int end = (int)offset + from.Length;
            if (end > Bytes.Length)
                Bytes = [.. Bytes, .. new byte[Math.Max(end - Bytes.Length, Bytes.Length)]];
            from.CopyTo(Bytes.AsSpan((int)offset));
            Length = Math.Max(Length, end);
        }

        public void Resize(int length)
        {
            if (length > Length)
                Write(Length, new byte[length - Length]);
            else
                Bytes.AsSpan(length).Clear();
            Length = Flushed = length;
        }

        public void Measure() => Length = Math.Max(Flushed, Bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1);
    }

    private sealed class File(RecordedFiles files, string name) : IStoredFile
    {
        public long Length => files._files[name].Length;

        public int Read(long offset, Span<byte> to)
        {
            Content file = files._files[name];
            int bytes = (int)Math.Clamp(file.Length - offset, 0, to.Length);
            if (bytes > 0)
                file.Bytes.AsSpan((int)offset, bytes).CopyTo(to);
            return bytes;
        }

        public void Write(ReadOnlySpan<WrittenPiece> pieces, ReadOnlySpan<byte> buffer)
        {
            var parts = new Change[pieces.Length];
            for (int i = 0; i < parts.Length; i++)
                parts[i] = new Change(
                    Kind.Write,
                    name,
                    pieces[i].Offset,
                    buffer.Slice(pieces[i].Start, pieces[i].Bytes).ToArray()
                );
            if (parts.Any(part => part.Offset + part.Bytes.Length > Length) && files.IsFull())
                throw new OutOfRemoteMemoryException(RumError.OutOfMemory, "The silos are full.");
            files.Do(new Change(Kind.Pieces, name, Parts: parts));
        }

        public void Flush() => files.Do(new Change(Kind.Flush, name));

        public void SetLength(long length) => files.Do(new Change(Kind.Resize, name, length));

        public void Dispose() { }
    }
}
