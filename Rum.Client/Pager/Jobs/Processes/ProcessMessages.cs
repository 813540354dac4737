using Rum.Core;
using Rum.Pager.Linux;

namespace Rum.Pager.Jobs;

/// <summary>
/// Reads the messages of a process's userfaultfd, also while its mover works. A change of the mappings then stops the
/// mover, and stays in its queue until the pager knows which pages were taken before it.
/// </summary>
internal sealed unsafe class ProcessMessages(
    Userfaultfd faults,
    ControlArea control,
    CopiedRuns copies,
    ChangeQueue changes,
    RecentMoves moves
)
{
    private readonly UserfaultfdAbi.Message[] _messages = new UserfaultfdAbi.Message[16];

    /// <summary>Whether there may be messages.</summary>
    internal bool IsReadable { get; set; }

    /// <summary>Queues the changes among them. The result is valid until the next call.</summary>
    /// <param name="hasPendingWork">The table cannot follow a change yet, so nothing is read after one.</param>
    /// <param name="waits">False: the pager has other work until the mover is between two steps.</param>
    internal ReadOnlySpan<UserfaultfdAbi.Message> Read(bool hasPendingWork, bool waits)
    {
        if (!hasPendingWork)
            return ReadNow(landing: 0);
        bool mayRead = changes.IsEmpty && control.EnterGate(waits);
        // A mover whose run has landed stays in the gate until its own message is read.
        long landing = mayRead ? 0 : copies.FindLanded();
        ReadOnlySpan<UserfaultfdAbi.Message> messages = mayRead || landing != 0 ? ReadNow(landing) : [];
        control.LeaveGate(closed: !changes.IsEmpty);
        return messages;
    }

    private ReadOnlySpan<UserfaultfdAbi.Message> ReadNow(long landing)
    {
        int count;
        fixed (UserfaultfdAbi.Message* messages = _messages)
            count = Math.Max(faults.ReadNow(messages, _messages.Length), 0);
        IsReadable = count == _messages.Length;
        foreach (ref readonly UserfaultfdAbi.Message message in _messages.AsSpan(0, count))
        {
            long first = (long)(message.Start >> Layout.PageShift),
                second = (long)(message.Address >> Layout.PageShift);
            switch (message.Event)
            {
                case UserfaultfdAbi.EventRemap when second == landing:
                    copies.Confirm();
                    landing = 0;
                    break;
                case UserfaultfdAbi.EventRemap:
                    Add(new(ChangeKind.Remap, first, (long)(message.Length >> Layout.PageShift), second));
                    break;
                case UserfaultfdAbi.EventRemove:
                    Add(new(ChangeKind.Discard, first, second - first));
                    break;
                case UserfaultfdAbi.EventUnmap:
                    Add(new(ChangeKind.Unmap, first, second - first));
                    break;
            }
        }
        return _messages.AsSpan(0, count);
    }

    private void Add(MappingChange change) => changes.Add(change, mayBeLate: moves.Add(change));
}
