using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>Has workers hash evicted pages. They share a batch, because the next one waits for it.</summary>
internal sealed unsafe class BatchHashes(WorkerPool workers, PageHash hash, IProcessMemory memory)
{
    private const int PartPages = 64;

    private readonly HashTask?[] _parts = new HashTask?[IProcessMemory.BatchPagesMax / PartPages];

    // So many pages at the front of the batch were given to workers.
    private int _pages;

    internal bool IsPending => _pages > 0 && Array.Exists(_parts, static part => part is { IsPending: true });

    /// <inheritdoc cref="IProcessMemory.HashOf"/>
    internal ulong? this[int index] => index < _pages ? _parts[index / PartPages]!.Hashes[index % PartPages] : null;

    /// <summary>The outcomes of a batch are there. It may be called again.</summary>
    internal void Begin(int pages)
    {
        while (pages - _pages >= WorkerPool.PagesMin && workers.Active > 0)
        {
            HashTask part = _parts[_pages / PartPages] ??= new(hash, memory, _pages);
            part.Count = Math.Min(pages - _pages, PartPages);
            if (!workers.TryBegin(part))
                return;
            _pages += part.Count;
        }
    }

    internal void EndBatch() => _pages = 0;

    private sealed class HashTask(PageHash hash, IProcessMemory memory, int first) : WorkerTask
    {
        internal ulong?[] Hashes { get; } = new ulong?[PartPages];

        internal int Count { get; set; }

        private protected override bool TryFinish()
        {
            for (int i = 0; i < Count; i++)
            {
                bool hasImage = memory.OutcomeOf(first + i) is PageOutcome.Moved or PageOutcome.Copied;
                Hashes[i] = hasImage ? hash.Of(memory.ImageOf(first + i)) : null;
            }
            return true;
        }
    }
}
