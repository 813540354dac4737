using Rum.Core;
using Rum.Pager.Common;

namespace Rum.Pager.Abi;

/// <summary>
/// What C has of directories and files: numbers that look like pointers. One that was closed is recognised, as its
/// place's next one differs, and so is one of the other kind. Looking up takes no lock.
/// </summary>
/// <remarks>|generation 43|index 20|<paramref name="kind"/> 1|</remarks>
internal sealed class FileHandles<T>(string what, int kind)
    where T : class
{
    private const int KindBits = 1,
        IndexBits = 20;

    private readonly Lock _gate = new();
    private Entry[] _entries = [];
    private readonly Stack<int> _free = new();

    private sealed record Entry(nint Handle, T? Value);

    /// <summary>A handle, never 0.</summary>
    public nint Add(T value)
    {
        lock (_gate)
        {
            if (_free.Count == 0)
            {
                int before = _entries.Length,
                    after = Math.Max(16, before * 2);
                if (before >= 1 << IndexBits)
                    throw new CallException(RumError.OutOfMemory, $"{before:N0} of {what} are open; close some.");
                var entries = new Entry[after];
                _entries.CopyTo(entries, 0);
                for (int i = after - 1; i >= before; i--)
                {
                    entries[i] = new Entry(((nint)i << KindBits) | kind, null);
                    _free.Push(i);
                }
                Volatile.Write(ref _entries, entries);
            }
            int index = _free.Pop();
            nint handle = _entries[index].Handle + (1 << (IndexBits + KindBits));
            Volatile.Write(ref _entries[index], new Entry(handle, value));
            return handle;
        }
    }

    /// <summary>What a handle stands for. Throws BadPointer.</summary>
    public T this[nint handle]
    {
        get
        {
            Entry[] entries = Volatile.Read(ref _entries);
            int index = IndexOf(handle);
            return
                (uint)index < (uint)entries.Length
                && Volatile.Read(ref entries[index]) is { Value: { } value } entry
                && entry.Handle == handle
                ? value
                : throw Bad(handle);
        }
    }

    /// <summary>Ends a handle; returns what it stood for.</summary>
    public T Remove(nint handle)
    {
        lock (_gate)
        {
            T value = this[handle];
            int index = IndexOf(handle);
            Volatile.Write(ref _entries[index], new Entry(handle, null));
            _free.Push(index);
            return value;
        }
    }

    /// <summary>Ends all handles.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            for (int i = 0; i < _entries.Length; i++)
            {
                if (_entries[i].Value is null)
                    continue;
                Volatile.Write(ref _entries[i], new Entry(_entries[i].Handle, null));
                _free.Push(i);
            }
        }
    }

    private static int IndexOf(nint handle) => (int)(handle >> KindBits) & ((1 << IndexBits) - 1);

    private CallException Bad(nint handle) =>
        new(
            RumError.BadPointer,
            handle == 0
                ? $"NULL is not a valid handle for {what}."
                : $"0x{handle:x} is not among {what} that this process has open."
        );
}
